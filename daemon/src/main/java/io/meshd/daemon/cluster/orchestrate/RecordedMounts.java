package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.ApiEnum;
import io.meshd.api.Containers;
import io.meshd.api.MountData;
import io.meshd.api.SourceKind;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.volume.SlotSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Updates {@link VolumeHome#mounts} from the reports of a slot's tasks. */
final class RecordedMounts {
  /** Above this size, the record forgets the sources that only earlier specs had. */
  private static final int MAX_SOURCES = 32;

  private RecordedMounts() {}

  /**
   * The record with the mounts of a task. A directory that was once on a network file system stays
   * shared, because a node that has lost the mount sees only the local directory below it.
   */
  static Map<String, String> after(@Nullable Map<String, String> known, TaskRecord task) {
    Map<String, String> before = Objects.requireNonNullElse(known, Map.of());
    List<Containers.Mount> mounts = ServiceSpecs.mounts(task.spec());
    List<String> found = Objects.requireNonNullElse(task.status().mountData(), List.of());
    Map<String, String> result = new TreeMap<>(before.size() > MAX_SOURCES ? Map.of() : before);
    for (int i = 0; i < mounts.size(); i++) {
      Containers.Mount mount = mounts.get(i);
      if (SlotSource.isStorage(mount)) {
        String source = String.valueOf(mount.source());
        String old = before.get(source);
        String word = i < found.size() ? found.get(i) : MountData.of(mount).word();
        boolean keeps =
            kind(word) == null
                ? kind(old) != null
                : kind(word) == SourceKind.DIRECTORY && kind(old) == SourceKind.SHARED;
        result.put(source, keeps && old != null ? old : word);
      }
    }
    return result;
  }

  /** The entries that are true on every node. */
  static Map<String, String> shared(@Nullable Map<String, String> known) {
    Map<String, String> shared = new TreeMap<>(Objects.requireNonNullElse(known, Map.of()));
    shared.values().removeIf(word -> !SourceKind.SHARED.matches(word));
    return shared;
  }

  /** Whether the node has, or without a record may have, data of the slot. */
  static boolean hasLocal(@Nullable Map<String, String> known) {
    return known == null
        || known.values().stream()
            .anyMatch(
                word -> {
                  SourceKind kind = kind(word);
                  return kind == null ? !MountData.NONE.matches(word) : kind.isLocal();
                });
  }

  private static @Nullable SourceKind kind(@Nullable String word) {
    return ApiEnum.find(SourceKind.values(), word);
  }
}
