package io.meshd.daemon.tasks.container;

import com.google.common.hash.Hashing;
import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.SourceKind;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.tasks.container.SourceContents.Source;
import io.meshd.daemon.tasks.container.SourceMarks.Mark;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a held slot from starting with an empty directory in place of its volume, directory or
 * file. A source that has vanished was pruned, or is on a disk that is not mounted, and a database
 * would take the empty one for its first start. Other tasks that mount it are refused too, since
 * they would hide the loss.
 *
 * <p>A file has an entry for each slot, with the sources of its tasks on this node. It has only
 * their digests, because mounts are not stored in plaintext. A corrupt file is renamed. Until a
 * person deletes it, a slot without a new entry starts only if its sources have data.
 *
 * <p>All methods block, and are thread-safe.
 */
public final class UsedSources {
  private static final Logger LOG = LoggerFactory.getLogger(UsedSources.class);

  /** A system's cleaners empty these. */
  private static final List<String> TEMPORARY = List.of("/tmp", "/var/tmp");

  /** How many sources of a slot's earlier specs are kept. */
  private static final int EARLIER_SOURCES = 32;

  private static final String CORRUPT = "used-sources.unreadable";

  /**
   * @param sources their digests, the most recently used first
   * @param marks by those digests; null from meshd 0.9
   * @param accepted the digests of the slot's own sources at its last move without a copy. Its
   *     tasks may only read these, or share them with further replicas. Null for none
   */
  private record Entry(
      HeldSlots.Slot slot,
      List<String> sources,
      @Nullable Map<String, Mark> marks,
      @Nullable List<String> accepted) {
    Entry {
      Objects.requireNonNull(slot);
      sources = List.copyOf(sources);
      accepted = accepted == null || accepted.isEmpty() ? null : accepted;
    }

    Mark mark(String digest) {
      return marks == null ? Mark.NONE : marks.getOrDefault(digest, Mark.NONE);
    }

    boolean isOf(HeldSlots.Slot other) {
      return slot.serviceId().equals(other.serviceId()) && slot.number() == other.number();
    }
  }

  private record Stored(List<Entry> entries) {
    Stored {
      entries = List.copyOf(entries);
    }
  }

  private final Path file;
  private final SourceMarks marks;
  private final SourceContents contents;
  private final HeldSlots slots;

  UsedSources(Path directory, Engine engine, HeldSlots slots) {
    this.file = directory.resolve("used-sources");
    this.marks = new SourceMarks(new EngineCalls(engine));
    this.contents = new SourceContents(engine);
    this.slots = slots;
  }

  /** Whether the mount's source can vanish. A plugin or a volume's options find the data again. */
  public static boolean covers(Containers.Mount mount) {
    String path = SourceKind.boundPath(mount);
    return path == null
        ? SourceKind.of(mount) == SourceKind.VOLUME
        : SourceKind.of(mount).isLocal()
            && TEMPORARY.stream().noneMatch(top -> (path + "/").startsWith(top + "/"));
  }

  /**
   * Records the sources of a task whose container has started.
   *
   * @param kinds the result of {@link FoundMounts#of}
   * @return false if the node's state lacks the task
   */
  boolean record(DesiredTask task, List<String> kinds) throws IOException {
    HeldSlots.Writer writer = slots.writer(task.id());
    if (writer == null) {
      return false;
    }
    add(writer.slot(), marksOf(own(task, kinds)));
    return true;
  }

  /** The marks of those sources that exist, by their digests. */
  private Map<String, Mark> marksOf(List<Source> sources) throws IOException {
    Map<String, Mark> found = new LinkedHashMap<>();
    for (Source source : sources) {
      Mark mark = marks.of(source);
      if (mark != null) {
        found.put(digest(source), mark);
      }
    }
    return found;
  }

  /** The task's sources that have its slot's own data. */
  private List<Source> own(DesiredTask task, List<String> kinds) throws IOException {
    HeldSlots.Writer writer = slots.writer(task.id());
    if (writer == null) {
      return List.of();
    }
    List<String> accepted = accepted(writer.slot());
    List<Containers.Mount> mounts = mounts(task);
    return IntStream.range(0, Math.min(mounts.size(), kinds.size()))
        .filter(i -> !SourceKind.NO_DATA.matches(kinds.get(i)) && covers(mounts.get(i)))
        .filter(
            i -> writer.mounts().contains(i) || accepted.contains(digest(Source.of(mounts.get(i)))))
        .mapToObj(i -> Source.of(mounts.get(i)))
        .toList();
  }

  private List<String> accepted(HeldSlots.Slot slot) throws IOException {
    return read().stream()
        .filter(entry -> entry.isOf(slot) && slots.nameIfHere(entry.slot) != null)
        .flatMap(entry -> Stream.ofNullable(entry.accepted).flatMap(List::stream))
        .toList();
  }

  /** Whether the mount's source is recorded, or will be when the task has started. */
  boolean protects(DesiredTask task, List<String> kinds, Containers.Mount mount)
      throws IOException {
    Source source = Source.of(mount);
    return own(task, kinds).contains(source) || !entriesWith(source).isEmpty();
  }

  private synchronized void add(HeldSlots.Slot slot, Map<String, Mark> found) throws IOException {
    Map<String, Mark> all = new LinkedHashMap<>(found);
    for (Entry old : current().stream().filter(entry -> entry.isOf(slot)).toList()) {
      for (String digest : old.sources) {
        // A rollback may mount an earlier source again, and a disk may go while its task runs.
        if (old.mark(digest).isLost(found.get(digest))) {
          all.put(digest, old.mark(digest));
        }
      }
    }
    List<String> kept = all.keySet().stream().limit(found.size() + EARLIER_SOURCES).toList();
    all.keySet().retainAll(kept);
    if (!kept.isEmpty()) {
      put(new Entry(slot, kept, all, accepted(slot)));
    }
  }

  /** Records the volumes that a move has copied here, on which no task may start for long. */
  void recordCopies(String serviceId, long slot, List<String> volumes) throws IOException {
    Map<String, Mark> found = new LinkedHashMap<>();
    volumes.forEach(name -> found.put(digest(new Source(name, null, null)), Mark.NONE));
    add(new HeldSlots.Slot(serviceId, slot, Instant.now().toString()), found);
  }

  /**
   * Lets the slot start with whatever this node has in its sources now. Its {@code own} ones are
   * protected from now on, or, if they are missing, once a task has created them.
   */
  void accept(String serviceId, long slot, List<Source> own) throws IOException {
    Map<String, Mark> found = marksOf(own);
    put(
        new Entry(
            new HeldSlots.Slot(serviceId, slot, Instant.now().toString()),
            List.copyOf(found.keySet()),
            found,
            own.stream().map(UsedSources::digest).toList()));
  }

  private synchronized void put(Entry entry) throws IOException {
    List<Entry> after = new ArrayList<>(current());
    after.removeIf(old -> old.isOf(entry.slot));
    after.add(entry);
    if (!Set.copyOf(after).equals(Set.copyOf(read()))) {
      DurableFiles.write(file, Json.bytes(new Stored(after)));
    }
  }

  /**
   * Checks the sources of a task whose container is to start.
   *
   * @throws RefusedException if a source that a slot has written to has vanished, or may have
   */
  void requirePresent(DesiredTask task) throws IOException {
    for (Containers.Mount mount : mounts(task)) {
      boolean mayMountIt = sharesMounts(mount) && marks.of(Source.of(mount)) != null;
      String loss = covers(mount) && !mayMountIt ? findLoss(Source.of(mount)) : null;
      if (loss != null) {
        throw new RefusedException(409, loss);
      }
    }
    HeldSlots.Writer writer = slots.writer(task.id());
    Path corrupt = file.resolveSibling(CORRUPT);
    if (writer == null
        || !Files.exists(corrupt)
        || current().stream().anyMatch(entry -> entry.isOf(writer.slot()))) {
      return;
    }
    for (Containers.Mount mount : writer.mounts().stream().map(mounts(task)::get).toList()) {
      if (covers(mount) && contents.of(Source.of(mount)) != SourceContents.Content.DATA) {
        throw new RefusedException(
            409,
            "%s is missing or empty, and this node cannot tell whether it had data, because its record %s is corrupt: check that all of the node's disks are mounted and that no data is missing, then delete that file"
                .formatted(mount.source(), corrupt));
      }
    }
  }

  /** A container such as mergerfs has such a bind in order to mount the disk there itself. */
  public static boolean sharesMounts(Containers.Mount mount) {
    Containers.BindOptions options = mount.bindOptions();
    return options != null
        && List.of("shared", "rshared").contains(String.valueOf(options.propagation()));
  }

  /** Says which slot has lost its data in that source, and what to do; null if none has. */
  @Nullable String findLoss(Source source) throws IOException {
    List<Entry> owners = entriesWith(source);
    Mark now = owners.isEmpty() ? null : marks.of(source);
    for (Entry owner : owners) {
      Mark before = owner.mark(digest(source));
      String slot = slots.nameIfHere(owner.slot);
      if (slot != null && before.isLost(now)) {
        return describeLoss(source, slot, before, now);
      }
    }
    return null;
  }

  boolean exists(Source source) throws IOException {
    return marks.of(source) != null;
  }

  private String describeLoss(Source source, String slot, Mark before, @Nullable Mark now) {
    String noun = source.volume() != null ? "volume" : before.file() ? "file" : "directory";
    boolean missing = now == null || (before.file() && !now.file());
    return "the %s %s with the data of %s %s: mount its disk%s, or restore it while the service is stopped; to start without that data, %srun `meshctl service move --no-copy %3$s %s`"
        .formatted(
            noun,
            source.describe(),
            slot,
            missing ? "no longer exists on this node" : "was on a disk that is no longer mounted",
            missing && source.path() == null ? " and restart Docker" : "",
            missing && source.path() != null ? "create an empty " + source.path() + " and " : "",
            slots.nodeName());
  }

  private List<Entry> entriesWith(Source source) throws IOException {
    String digest = digest(source);
    return read().stream()
        .filter(entry -> entry.sources.contains(digest) && slots.nameIfHere(entry.slot) != null)
        .toList();
  }

  /** Forgets everything, for a node that leaves its cluster. */
  synchronized void clear() throws IOException {
    DurableFiles.delete(file);
    DurableFiles.delete(file.resolveSibling(CORRUPT));
  }

  /** The entries of the slots whose data on this node still matters. */
  private List<Entry> current() throws IOException {
    return read().stream().filter(entry -> slots.nameIfHere(entry.slot) != null).toList();
  }

  private synchronized List<Entry> read() throws IOException {
    try {
      Stored stored = DurableFiles.read(file, Stored.class);
      return stored == null ? List.of() : stored.entries;
    } catch (DurableFiles.CorruptFileException _) {
      DurableFiles.rename(file, CORRUPT);
      LOG.error(
          "{} is corrupt: renamed it to {}; until that file is deleted, tasks whose own volumes or directories are missing or empty are rejected",
          file,
          CORRUPT);
      return List.of();
    }
  }

  private static List<Containers.Mount> mounts(DesiredTask task) {
    return Objects.requireNonNull(task.container()).mounts();
  }

  private static String digest(Source source) {
    return Hashing.sha256().hashString(source.describe(), StandardCharsets.UTF_8).toString();
  }
}
