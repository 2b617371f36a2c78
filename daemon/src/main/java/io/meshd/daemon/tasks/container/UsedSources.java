package io.meshd.daemon.tasks.container;

import com.google.common.hash.Hashing;
import io.meshd.api.ApiEnum;
import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.disk.TimedFileCalls;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the Engine from creating a held slot's volume or directory a second time. One that has
 * vanished was pruned, or is on a disk that is not mounted, and a database would take the new one
 * for its first start. Other tasks that mount it are refused too, since they would hide the loss.
 *
 * <p>A file has an entry for each slot, with the sources of its tasks on this node. It has only
 * their digests, because mounts are not stored in plaintext. All methods block, and are
 * thread-safe.
 */
final class UsedSources {

  /** A system's cleaners empty these. */
  private static final List<String> TEMPORARY = List.of("/tmp", "/var/tmp");

  /** How many sources of a slot's earlier specs are kept. */
  private static final int EARLIER_SOURCES = 32;

  /** {@code sources}: the most recently used first. */
  private record Entry(HeldSlots.Slot slot, List<String> sources) {}

  private record Stored(List<Entry> entries) {}

  private final TimedFileCalls<Boolean> files = new TimedFileCalls<>(TimedFileCalls.LIMIT);
  private final Path file;
  private final EngineCalls calls;
  private final HeldSlots slots;

  UsedSources(Path directory, Engine engine, HeldSlots slots) {
    this.file = directory.resolve("used-sources");
    this.calls = new EngineCalls(engine);
    this.slots = slots;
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
    List<String> sources = new ArrayList<>();
    for (int index : writer.mounts()) {
      Containers.Mount mount = mounts(task).get(index);
      SourceKind kind =
          ApiEnum.find(SourceKind.values(), index < kinds.size() ? kinds.get(index) : null);
      if (kind != null && kind != SourceKind.NO_DATA && isCreatedEmpty(mount) && exists(mount)) {
        sources.add(digest(mount));
      }
    }
    add(writer.slot(), sources);
    return true;
  }

  private synchronized void add(HeldSlots.Slot slot, List<String> sources) throws IOException {
    List<Entry> before = read();
    List<Entry> after = new ArrayList<>();
    Set<String> all = new LinkedHashSet<>(sources);
    for (Entry old : before) {
      if (slots.nameIfHere(old.slot) == null) {
        continue;
      }
      if (old.slot.serviceId().equals(slot.serviceId()) && old.slot.number() == slot.number()) {
        all.addAll(old.sources); // a rollback may mount them again
      } else {
        after.add(old);
      }
    }
    if (!all.isEmpty()) {
      after.add(new Entry(slot, all.stream().limit(sources.size() + EARLIER_SOURCES).toList()));
    }
    if (!Set.copyOf(after).equals(Set.copyOf(before))) {
      DurableFiles.write(file, Json.bytes(new Stored(after)));
    }
  }

  /**
   * Checks the sources that the start of the task's container would create.
   *
   * @throws RefusedException if a source that a slot has written to no longer exists
   */
  void requirePresent(DesiredTask task) throws IOException {
    for (Containers.Mount mount : mounts(task)) {
      String owner = isCreatedEmpty(mount) ? owner(digest(mount)) : null;
      if (owner != null && !exists(mount)) {
        boolean bind = SocketPaths.isBind(mount);
        throw new RefusedException(
            409,
            "the %s %s with the data of %s no longer exists on this node: mount its disk%s, or restore it while the service is stopped; to start without that data, run `%s %2$s` there"
                .formatted(
                    bind ? "directory" : "volume",
                    mount.source(),
                    owner,
                    bind ? "" : " and restart Docker",
                    bind ? "mkdir -p" : "docker volume create"));
      }
    }
  }

  private synchronized @Nullable String owner(String digest) throws IOException {
    return read().stream()
        .filter(entry -> entry.sources.contains(digest))
        .flatMap(entry -> Stream.ofNullable(slots.nameIfHere(entry.slot)))
        .findFirst()
        .orElse(null);
  }

  /** Forgets everything, for a node that leaves its cluster. */
  synchronized void clear() throws IOException {
    DurableFiles.delete(file);
  }

  private List<Entry> read() throws IOException {
    Stored stored = DurableFiles.readOrSetAside(file, Stored.class);
    return stored == null ? List.of() : stored.entries;
  }

  /**
   * Whether the Engine puts an empty source in place of a missing one. It refuses other binds, and
   * a volume with a driver or options finds its data again by those.
   */
  private static boolean isCreatedEmpty(Containers.Mount mount) {
    if (!SocketPaths.isBind(mount)) {
      return SourceKind.of(mount) == SourceKind.VOLUME;
    }
    return BindDirectories.isCreated(mount)
        && TEMPORARY.stream().noneMatch(Path.of(String.valueOf(mount.source()))::startsWith);
  }

  private boolean exists(Containers.Mount mount) throws IOException {
    String source = String.valueOf(mount.source());
    return SocketPaths.isBind(mount)
        ? files.call(source, () -> Files.exists(Path.of(source)))
        : EngineVolume.find(source, calls) != null;
  }

  private static List<Containers.Mount> mounts(DesiredTask task) {
    return Objects.requireNonNull(task.container()).mounts();
  }

  private static String digest(Containers.Mount mount) {
    return Hashing.sha256()
        .hashString(String.valueOf(mount.source()), StandardCharsets.UTF_8)
        .toString();
  }
}
