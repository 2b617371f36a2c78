package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.Containers;
import io.meshd.api.MountData;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The node on which a slot last ran with {@link LocalVolumes}. It is stored with the service,
 * because the task history is trimmed, and a service may be scaled to 0.
 *
 * @param left when the slot left other nodes, by their IDs. They keep what it wrote there
 * @param releasedTask a task whose replacement may go elsewhere, because a user has asked for that
 * @param mounts a {@link MountData} for each source that the slot's last task there has mounted;
 *     null if that is not known
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record VolumeHome(
    String nodeId,
    Map<String, String> left,
    @Nullable String releasedTask,
    @Nullable Map<String, String> mounts) {
  private static final Duration REPORTED = Duration.ofDays(7);

  /** The entries of {@code left} from the last week. */
  public Map<String, String> recentlyLeft(Instant now) {
    Map<String, String> recent = new TreeMap<>(left);
    recent.values().removeIf(at -> Times.parse(at, now).plus(REPORTED).isBefore(now));
    return recent;
  }

  public VolumeHome movedTo(String otherNodeId, Instant now) {
    Map<String, String> earlier = recentlyLeft(now);
    earlier.put(nodeId, Times.format(now));
    earlier.remove(otherNodeId);
    return new VolumeHome(otherNodeId, Map.copyOf(earlier), null, null);
  }

  public VolumeHome released(String taskId) {
    return new VolumeHome(nodeId, left, taskId, mounts);
  }

  /** With the mounts of a task of this node. */
  public VolumeHome withMountsOf(TaskRecord task) {
    List<Containers.Mount> all = ServiceSpecs.mounts(task.spec());
    List<String> found = Objects.requireNonNullElse(task.status().mountData(), List.of());
    Map<String, String> bySource = new TreeMap<>();
    for (int i = 0; i < all.size(); i++) {
      Containers.Mount mount = all.get(i);
      if (LocalVolumes.isStorage(mount)) {
        bySource.put(
            String.valueOf(mount.source()),
            i < found.size() ? found.get(i) : MountData.of(mount).word());
      }
    }
    return new VolumeHome(nodeId, left, releasedTask, bySource);
  }
}
