package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Sets;
import io.meshd.daemon.host.disk.DiskThreads;
import io.meshd.daemon.host.disk.DiskUsage;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineDirectories;
import io.meshd.daemon.tasks.engine.EngineEvents;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.daemon.tasks.engine.TaskContainers;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes old images while the Engine's disk is too full, the longest unused first.
 *
 * <p>An image is removed only if all of this holds:
 *
 * <ol>
 *   <li>This node has pulled it ({@link PulledImages}), and it has gained no name since.
 *   <li>No container, running or stopped, has had it or mounted it for the minimum age.
 *   <li>The leader says that the cluster does not need it.
 *   <li>No task has asked for it since the round began.
 *   <li>The Engine removes it without force.
 * </ol>
 */
public final class ImageCleanup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ImageCleanup.class);
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  /** A round ends so many percentage points below the limit, as the kubelet's does. */
  private static final int MARGIN = 5;

  private static final Map<String, List<String>> EVENTS =
      Map.of("type", List.of("container", "image"), "event", List.of("create", "delete", "load"));

  /**
   * @param limit the percentage of the disk at which a round begins; null for no cleanup
   * @param minAge how long an image must have been unused
   */
  public record Settings(@Nullable Integer limit, Duration minAge) {
    public static final Settings DEFAULT = new Settings(85, Duration.ofHours(1));
  }

  /** Says whether the cluster needs the image with that ID and those names. */
  @FunctionalInterface
  public interface Leader {
    boolean needs(String id, Set<String> names) throws IOException, InterruptedException;
  }

  private final EngineCalls calls;
  private final Settings settings;

  private final PulledImages pulled;
  private final EngineEvents events;
  private final ControlLoop loop;

  /** Held for writing during a removal, so that no task finds an image which is about to go. */
  private final ReadWriteLock removal = new ReentrantReadWriteLock(true);

  /**
   * The IDs of mounted images by container and reference, as first seen: a tag may move. Null
   * before the first pass.
   */
  private @Nullable Map<String, Set<String>> mounts;

  private volatile Leader leader = (_, _) -> true;

  /** {@code file}: has the {@link PulledImages}. */
  public ImageCleanup(Engine engine, Path file, Settings settings) throws IOException {
    this.calls = new EngineCalls(engine);
    this.settings = settings;

    pulled = new PulledImages(file);
    events = new EngineEvents(engine, "image-events", EVENTS, _ -> {}, this::onEvent);
    loop =
        new ControlLoop("image-cleanup", "remove old images", this::pass)
            .every(Collections.min(List.of(INTERVAL, settings.minAge)))
            .stuckAfter(Duration.ofHours(1))
            .quiet();
  }

  public void start(Leader ofCluster) {
    leader = ofCluster;
    if (settings.limit != null) {
      loop.start();
      events.start();
    }
  }

  /** The IDs of the images that this node removes once they are old and not needed. */
  public Set<String> removable() {
    return settings.limit == null ? Set.of() : pulled.ids();
  }

  /** Inspects an image that is about to be used, which keeps it. Null if the Engine lacks it. */
  @Nullable JsonNode use(String reference) throws IOException {
    try {
      removal.readLock().lockInterruptibly();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the task is being stopped");
    }
    try {
      JsonNode image = inspect(reference);
      if (image != null) {
        pulled.markUsed(image.path("Id").asText());
      }
      return image;
    } finally {
      removal.readLock().unlock();
    }
  }

  /** Keeps the tag of an image that a Compose project uses. */
  void keepTag(String reference) throws IOException {
    JsonNode image = pulled.ids().isEmpty() ? null : inspect(reference);
    if (image != null) {
      pulled.releaseTags(image.path("Id").asText());
    }
  }

  /** The Engine's images, for {@link #afterPull}. Null if pulls are not recorded. */
  @Nullable JsonNode beforePull() throws IOException {
    try {
      return settings.limit == null ? null : list();
    } catch (IOException e) {
      if (e instanceof NoEngineException || Thread.currentThread().isInterrupted()) {
        throw e;
      }
      // A corrupt image or a slow disk can fail the list, which must not keep tasks from starting.
      LOG.warn(
          "cannot list the images, so a pulled one will not be cleaned up: {}", e.getMessage());
      return null;
    }
  }

  /** Records the image if the pull has brought it. A failed pull may have filled the disk too. */
  void afterPull(@Nullable JsonNode before, String reference) throws IOException {
    if (before != null) {
      JsonNode image = inspect(reference);
      if (image != null) {
        pulled.add(before, image);
      }
      loop.wake();
    }
  }

  private JsonNode list() throws IOException {
    return calls.get("/images/json?all=true");
  }

  private @Nullable JsonNode inspect(String reference) throws IOException {
    return calls.find("/images/" + reference + "/json");
  }

  /**
   * Forgets an image that the user has loaded or run. A deleted one is forgotten at once, because
   * the user may pull it again before the next pass.
   */
  private void onEvent(JsonNode event) {
    JsonNode attributes = event.at("/Actor/Attributes");
    if (event.path("Type").asText().equals("image")) {
      pulled.forget(event.at("/Actor/ID").asText());
      loop.wake();
    } else if (!attributes.has(CreateRequest.LABEL) && !pulled.ids().isEmpty()) {
      try {
        JsonNode image = inspect(attributes.path("image").asText());
        if (image != null) {
          pulled.forget(image.path("Id").asText());
          loop.wake();
        }
      } catch (IOException e) {
        LOG.debug("cannot inspect the image of a new container: {}", e.getMessage());
      }
    }
  }

  /** The file is written last, because a full disk must not prevent its own cleanup. */
  private void pass() throws IOException, InterruptedException {
    try {
      if (!pulled.ids().isEmpty()) {
        Instant now = Instant.now();
        pulled.setUsed(usedByContainers(), now);
        removeWhileFull(pulled.unusedAt(now.minus(settings.minAge)), now.minus(settings.minAge));
      }
    } catch (NoEngineException _) {
      // doctor reports the Engine itself.
    } finally {
      pulled.save();
    }
  }

  /** The Engine does not protect an image that is only mounted from a removal by its ID. */
  private Set<String> usedByContainers() throws IOException {
    Set<String> used = new HashSet<>();
    Map<String, Set<String>> mounted = new HashMap<>();
    for (JsonNode container : calls.get("/containers/json?all=true")) {
      String id = container.path("ImageID").asText();
      used.add(id);
      if (!TaskContainers.labels(container).has(CreateRequest.LABEL)) {
        pulled.forget(id);
      }
      for (JsonNode mount : container.path("Mounts")) {
        if (mount.path("Type").asText().equals("image")) {
          String reference = mount.path("Name").asText();
          String key = container.path("Id").asText() + " " + reference;
          Set<String> known = mounts == null ? null : mounts.get(key);
          mounted.put(key, known == null ? candidates(reference) : known);
        }
      }
    }
    mounts = mounted;
    mounted.values().forEach(used::addAll);
    return used;
  }

  /** A container from before this daemon's start may mount any image that has had the tag. */
  private Set<String> candidates(String reference) throws IOException {
    Set<String> ids = new HashSet<>(mounts == null ? pulled.named(reference) : Set.of());
    JsonNode image = inspect(reference);
    if (image != null) {
      ids.add(image.path("Id").asText());
    }
    return ids;
  }

  private void removeWhileFull(List<String> old, Instant unusedAt)
      throws IOException, InterruptedException {
    Integer limit = settings.limit;
    if (limit == null || old.isEmpty()) {
      return;
    }
    List<Path> directories = EngineDirectories.of(calls.get("/info"));
    if (usedPercent(directories) < limit) {
      return;
    }
    for (String id : old) {
      long used = usedPercent(directories);
      if (used < limit - MARGIN) {
        return;
      }
      Set<String> names = ownNames(id, unusedAt);
      if (names != null
          && !leader.needs(id, withDigests(id, names))
          && remove(id, names, unusedAt)) {
        LOG.info(
            "removed the unused image {} {}, because the Docker Engine's disk was {} % full",
            id, names, used);
      } else {
        pulled.markUsed(id); // so that it is not tried at every pass
      }
    }
  }

  /** In containerd's store, an image loses its digests with its tag, and so its repository. */
  private Set<String> withDigests(String id, Set<String> names) {
    PulledImages.Image record = pulled.find(id);
    return record == null
        ? names
        : Sets.union(names, Sets.filter(record.names(), name -> !PulledImages.isTag(name)));
  }

  /** Of the bytes or the inodes, whichever are scarcer; 0 if meshd cannot see the Engine's disk. */
  private static long usedPercent(List<Path> directories) throws IOException {
    if (directories.isEmpty()) {
      return 0;
    }
    return DiskThreads.call(
        () -> {
          Path images =
              Files.exists(directories.getLast()) ? directories.getLast() : directories.getFirst();
          if (!Files.exists(images)) {
            return 0L;
          }
          DiskUsage disk = DiskUsage.of(images);
          return Math.max(disk.bytes().percentUsed(), disk.inodes().percentUsed());
        });
  }

  /** The image's names; null unless it has only those of this node's pulls, and is still unused. */
  private @Nullable Set<String> ownNames(String id, Instant unusedAt) throws IOException {
    JsonNode image = inspect(id);
    PulledImages.Image record = pulled.find(id);
    if (image == null) {
      pulled.forget(id);
    }
    if (image == null || record == null || !record.wasUnusedAt(unusedAt)) {
      return null;
    }
    Set<String> names = new TreeSet<>(PulledImages.namesOf(image));
    return record.names().containsAll(names) ? names : null;
  }

  /** Returns false if the image has changed since the leader was asked, or the Engine keeps it. */
  private boolean remove(String id, Set<String> names, Instant unusedAt)
      throws IOException, InterruptedException {
    removal.writeLock().lockInterruptibly();
    try {
      if (!names.equals(ownNames(id, unusedAt))) {
        return false;
      }
      // Without force, the Engine takes an ID only if the image has one tag and one repository.
      if (names.stream().filter(PulledImages::isTag).count() > 1
          || names.stream().map(EngineImages::name).distinct().count() > 1) {
        for (String name : names) {
          delete(name);
        }
      }
      delete(id);
      pulled.forget(id);
      return true;
    } catch (RefusedException e) {
      LOG.info("cannot remove the unused image {} {}: {}", id, names, e.getMessage());
      return false;
    } finally {
      removal.writeLock().unlock();
    }
  }

  private void delete(String reference) throws IOException {
    try {
      calls.delete("/images/" + reference + "?noprune=true");
    } catch (RefusedException e) {
      if (!e.notFound()) {
        throw e;
      }
    }
  }

  /** Leaves all images to the user, for a node that leaves its cluster. */
  public void release() throws IOException {
    close();
    loop.finish();
    pulled.clear();
  }

  @Override
  public void close() {
    events.close();
    loop.close();
  }
}
