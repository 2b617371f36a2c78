package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The node that has a slot's current data. It is stored with the service, because the task history
 * is trimmed, and a service may be scaled to 0.
 *
 * @param nodeId empty for an imported slot whose node is known only by its hostname
 * @param left when the slot left other nodes without its data, by their IDs. Users are warned of
 *     these for a week
 * @param releasedTask a task whose replacement may go elsewhere, because a user has asked for that
 * @param mounts what each source is that the slot has mounted: a {@link io.meshd.api.SourceKind},
 *     or a {@link io.meshd.api.MountData} if no node of log format 17 has reported it. Null if no
 *     task is known to have run
 * @param hostname that of the node, which names it after its removal; null before log format 17
 * @param copies the hostnames of the nodes with an older or partial copy, by their IDs; null for
 *     none
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record VolumeHome(
    String nodeId,
    Map<String, String> left,
    @Nullable String releasedTask,
    @Nullable Map<String, String> mounts,
    @Nullable String hostname,
    @Nullable Map<String, String> copies) {

  private static final Duration REPORTED = Duration.ofDays(7);

  /** The home of a slot that is not known to have run, such as an imported one. */
  public static VolumeHome on(String nodeId, @Nullable String hostname) {
    return new VolumeHome(nodeId, Map.of(), null, null, hostname, null);
  }

  /** The lowest {@link CommandFormat} that knows this record. */
  public int format() {
    if (hostname != null || copies != null) {
      return CommandFormat.HELD_SLOTS;
    }
    return mounts == null ? CommandFormat.VOLUME_HOMES : CommandFormat.NODE_DATA;
  }

  /** The entries of {@code left} from the last week. */
  public Map<String, String> recentlyLeft(Instant now) {
    Map<String, String> recent = new TreeMap<>(left);
    recent.values().removeIf(at -> Times.parse(at, now).plus(REPORTED).isBefore(now));
    return recent;
  }

  /** {@link #copies}, with the nodes of {@code left}, whose hostnames may be unknown and empty. */
  public Map<String, String> oldCopies() {
    Map<String, String> all = new TreeMap<>(Objects.requireNonNullElse(copies, Map.of()));
    left.keySet().forEach(id -> all.putIfAbsent(id, ""));
    return all;
  }

  /** Whether that node has an old copy. A node that has joined again has another ID. */
  public boolean hasOldCopyOn(NodeRecord node) {
    Map<String, String> all = oldCopies();
    return !node.id().equals(nodeId)
        && (all.containsKey(node.id()) || all.containsValue(node.hostname()));
  }

  public VolumeHome movedTo(String otherNodeId, Instant now) {
    Map<String, String> earlier = recentlyLeft(now);
    earlier.put(nodeId, Times.format(now));
    earlier.remove(otherNodeId);
    return new VolumeHome(otherNodeId, Map.copyOf(earlier), null, null, null, null);
  }

  public VolumeHome released(String taskId) {
    return new VolumeHome(nodeId, left, taskId, mounts, hostname, copies);
  }

  public VolumeHome withMounts(Map<String, String> found) {
    return new VolumeHome(nodeId, left, releasedTask, found, hostname, copies);
  }
}
