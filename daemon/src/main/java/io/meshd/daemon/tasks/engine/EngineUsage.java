package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.ApiEnum;
import io.meshd.daemon.host.disk.DiskThreads;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out what takes the space of the Docker Engine. The Engine walks all volumes for that, which
 * can take minutes, so a count outlasts its caller, and a later one gets the result. Thread-safe.
 */
public final class EngineUsage {
  private static final Duration LIMIT = Duration.ofMinutes(30);

  /** How long a result waits for a caller. */
  private static final Duration KEPT = Duration.ofMinutes(15);

  /** Versions from 1.52 on have other fields. */
  private static final String API_VERSION = "1.44";

  /** Part of the tags that protect the images of Compose projects. */
  private static final String KEPT_TAG = "meshd-kept-";

  private final Engine engine;
  private @Nullable FutureTask<List<Item>> count;
  private long endNanos;

  public enum Kind implements ApiEnum {
    /** Only one that no container uses, and that meshd does not keep by a tag. */
    IMAGE,
    LOG,
    WRITABLE_LAYER,
    VOLUME,
    BUILD_CACHE
  }

  /**
   * @param id of an image, or the path of a log's present file; otherwise the name
   * @param bytes of an image: without the layers that it shares
   * @param references all tags and digests of an image
   */
  public record Item(Kind kind, String id, String name, long bytes, Set<String> references) {
    Item(Kind kind, String id, String name, long bytes) {
      this(kind, id, name, bytes, Set.of());
    }
  }

  public EngineUsage(Engine engine) {
    this.engine = engine;
  }

  /** Returns null if the count has not finished in that time. */
  public @Nullable List<Item> read(Duration wait) throws IOException, InterruptedException {
    FutureTask<List<Item>> running = running();
    try {
      List<Item> items = running.get(wait.toNanos(), TimeUnit.NANOSECONDS);
      forget(running);
      return items;
    } catch (TimeoutException _) {
      return null;
    } catch (ExecutionException e) {
      forget(running);
      throw new IOException(Objects.requireNonNull(e.getCause()).getMessage(), e);
    }
  }

  private synchronized FutureTask<List<Item>> running() {
    if (count == null || (count.isDone() && System.nanoTime() - endNanos > KEPT.toNanos())) {
      count = new FutureTask<>(this::count);
      Thread.ofVirtual().name("engine-usage").start(count);
    }
    return count;
  }

  private synchronized void forget(FutureTask<List<Item>> done) {
    count = done.equals(count) ? null : count;
  }

  private List<Item> count() throws IOException {
    try {
      File root = new File(engine.document("/info").path("DockerRootDir").asText());
      JsonNode usage = engine.document(API_VERSION, "/system/df", LIMIT);
      return DiskThreads.call(() -> items(usage, root));
    } finally {
      synchronized (this) {
        endNanos = System.nanoTime();
      }
    }
  }

  private static List<Item> items(JsonNode usage, File root) {
    List<Item> all = new ArrayList<>();
    for (JsonNode image : usage.path("Images")) {
      String id = image.path("Id").asText();
      long own = image.path("Size").asLong() - Math.max(0, image.path("SharedSize").asLong());
      String name = image.at("/RepoTags/0").asText(image.at("/RepoDigests/0").asText(id));
      if (image.path("Containers").asLong() <= 0
          && !image.path("RepoTags").toString().contains(KEPT_TAG)) {
        Set<String> references =
            Stream.of("RepoTags", "RepoDigests")
                .flatMap(field -> image.path(field).valueStream())
                .map(JsonNode::asText)
                .filter(one -> !one.startsWith("<none>"))
                .collect(Collectors.toSet());
        all.add(new Item(Kind.IMAGE, id, name, own, references));
      }
    }
    for (JsonNode container : usage.path("Containers")) {
      String id = container.path("Id").asText();
      String name = container.at("/Names/0").asText(id).replaceFirst("^/", "");
      all.add(new Item(Kind.WRITABLE_LAYER, name, name, container.path("SizeRw").asLong()));
      // The Engine does not count logs. One without a limit is never rotated.
      File log = new File(root, "containers/%1$s/%1$s-json.log".formatted(id));
      all.add(new Item(Kind.LOG, log.toString(), name, log.length()));
    }
    for (JsonNode volume : usage.path("Volumes")) {
      String name = volume.path("Name").asText();
      all.add(new Item(Kind.VOLUME, name, name, volume.at("/UsageData/Size").asLong()));
    }
    for (JsonNode entry : usage.path("BuildCache")) {
      if (!entry.path("Shared").asBoolean()) {
        String id = entry.path("ID").asText();
        all.add(new Item(Kind.BUILD_CACHE, id, id, entry.path("Size").asLong()));
      }
    }
    return all;
  }
}
