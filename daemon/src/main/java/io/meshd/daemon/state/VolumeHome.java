package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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
 * @param own the sources that the slot has written to as its own, as in its specs, each with the ID
 *     of the node that has the data. One on another node than the home was left behind. Null for
 *     none
 * @param superseded by node ID, the volumes of which checked moves have made the present copy; null
 *     for none
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record VolumeHome(
    String nodeId,
    Map<String, String> left,
    @Nullable String releasedTask,
    @Nullable Map<String, String> mounts,
    @Nullable String hostname,
    @Nullable Map<String, String> copies,
    @Nullable Map<String, String> own,
    @Nullable Map<String, List<String>> superseded) {

  private static final Duration REPORTED = Duration.ofDays(7);

  /** From this number of old copies on, those on removed nodes are forgotten. */
  private static final int MAX_COPIES = 32;

  /** The home of a slot that is not known to have run, such as an imported one. */
  public static VolumeHome on(String nodeId, @Nullable String hostname) {
    return new VolumeHome(nodeId, Map.of(), null, null, hostname, null, null, null);
  }

  /** The lowest {@link CommandFormat} that knows this record. */
  public int format() {
    if (own != null || superseded != null) {
      return CommandFormat.STORED_HOLDS;
    }
    if (hostname != null || copies != null) {
      return CommandFormat.HELD_SLOTS;
    }
    return mounts == null ? CommandFormat.VOLUME_HOMES : CommandFormat.NODE_DATA;
  }

  /** {@link #own}, or an empty map. */
  public Map<String, String> ownSources() {
    return own == null ? Map.of() : own;
  }

  /** Whether the slot's data is a checked, newer copy of what that node has in the volume. */
  public boolean superseded(String id, String volume) {
    return superseded != null && superseded.getOrDefault(id, List.of()).contains(volume);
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

  /** The node, or null if it is not in the state. */
  public @Nullable NodeRecord node(ClusterState state) {
    if (!nodeId.isEmpty()) {
      return state.nodes().get(nodeId);
    }
    List<NodeRecord> named =
        state.presentNodes().stream().filter(node -> node.hostname().equals(hostname)).toList();
    return named.size() == 1 ? named.getFirst() : null;
  }

  /** Equal for the homes on one node. */
  public String key(ClusterState state) {
    NodeRecord node = node(state);
    return node != null ? node.id() : nodeId.isEmpty() ? String.valueOf(hostname) : nodeId;
  }

  /** The hostname of the node, also after its removal; its ID if that is unknown. */
  public String hostname(ClusterState state) {
    return hostname(state.nodes(), nodeId, hostname);
  }

  /** The same for a node of {@link #oldCopies}. */
  public String hostnameOfCopy(ClusterState state, String id) {
    return hostname(state.nodes(), id, oldCopies().get(id));
  }

  /** The present hostname of a node, or else the stored one, or else its ID. */
  public static String hostname(Map<String, NodeRecord> nodes, String id, @Nullable String stored) {
    NodeRecord node = nodes.get(id);
    return node != null ? node.hostname() : stored == null || stored.isEmpty() ? id : stored;
  }

  /** With the present ID and hostname of its node. */
  public VolumeHome named(ClusterState state) {
    NodeRecord node = node(state);
    if (node == null) {
      return this;
    }
    Map<String, String> sources = new TreeMap<>(ownSources());
    sources.replaceAll((_, id) -> id.equals(nodeId) ? node.id() : id);
    return new VolumeHome(
            node.id(), left, releasedTask, mounts, node.hostname(), copies, null, superseded)
        .withOwn(sources);
  }

  /** Without what managers of that {@link CommandFormat} do not know. */
  public VolumeHome knownTo(int format) {
    return format >= CommandFormat.STORED_HOLDS
        ? this
        : new VolumeHome(nodeId, left, releasedTask, mounts, hostname, copies, null, null);
  }

  /** On another node, for a slot that leaves nothing behind. */
  public VolumeHome at(String id, ClusterState state) {
    return new VolumeHome(id, Map.of(), null, mounts, state.hostname(id), copies, own, null);
  }

  /** After a deliberate move, which ends the warnings of earlier ones too. */
  public VolumeHome movedTo(String id, Map<String, NodeRecord> nodes) {
    String name = hostname(nodes, id, null);
    Map<String, String> old = copiesWith(nodeId, hostname, nodes);
    old.remove(id);
    old.values().remove(name);
    return new VolumeHome(id, Map.of(), null, mounts, name, old.isEmpty() ? null : old, own, null);
  }

  /** After the slot has started on another node without its data. */
  public VolumeHome leftFor(String id, Map<String, NodeRecord> nodes, Instant now) {
    Map<String, String> recent = recentlyLeft(now);
    recent.put(nodeId, Times.format(now));
    recent.remove(id);
    VolumeHome moved = movedTo(id, nodes);
    return new VolumeHome(
        id, Map.copyOf(recent), null, mounts, moved.hostname, moved.copies, own, null);
  }

  /** After that move. Until it is done, its target has at most a partial copy. */
  public VolumeHome after(SlotMove move, Map<String, NodeRecord> nodes) {
    if (move.phase() != SlotMove.Phase.DONE) {
      Map<String, String> old = copiesWith(move.to(), null, nodes);
      return new VolumeHome(nodeId, left, releasedTask, mounts, hostname, old, own, superseded);
    }
    VolumeHome moved = movedTo(move.to(), nodes);
    // Without a copy, the sources are whatever the target has.
    return move.volumes().isEmpty() ? moved.withMounts(null) : moved;
  }

  /** This home, to which a checked move has copied those volumes from {@code before}. */
  public VolumeHome superseding(VolumeHome before, List<String> volumes) {
    Map<String, List<String>> all = new TreeMap<>();
    for (String id : oldCopies().keySet()) {
      List<String> there =
          volumes.stream()
              .filter(volume -> id.equals(before.nodeId) || before.superseded(id, volume))
              .toList();
      if (!there.isEmpty()) {
        all.put(id, there);
      }
    }
    return new VolumeHome(
        nodeId, left, releasedTask, mounts, hostname, copies, own, all.isEmpty() ? null : all);
  }

  private Map<String, String> copiesWith(
      String id, @Nullable String name, Map<String, NodeRecord> nodes) {
    Map<String, String> all = oldCopies();
    if (all.size() >= MAX_COPIES) {
      all.keySet().retainAll(nodes.keySet());
    }
    if (!id.isEmpty()) {
      all.put(id, Objects.requireNonNullElse(name, ""));
    }
    all.replaceAll((one, stored) -> hostname(nodes, one, stored));
    return all;
  }

  public VolumeHome released(String taskId) {
    return new VolumeHome(nodeId, left, taskId, mounts, hostname, copies, own, superseded);
  }

  public VolumeHome withMounts(@Nullable Map<String, String> found) {
    return new VolumeHome(nodeId, left, releasedTask, found, hostname, copies, own, superseded);
  }

  public VolumeHome withoutSuperseded() {
    return new VolumeHome(nodeId, left, releasedTask, mounts, hostname, copies, own, null);
  }

  public VolumeHome withoutCopyOn(String id) {
    Map<String, String> old = oldCopies();
    old.remove(id);
    Map<String, String> stored = old.isEmpty() ? null : old;
    return new VolumeHome(nodeId, left, releasedTask, mounts, hostname, stored, own, superseded);
  }

  public VolumeHome withOwn(Map<String, String> sources) {
    Map<String, String> stored = sources.isEmpty() ? null : sources;
    return new VolumeHome(nodeId, left, releasedTask, mounts, hostname, copies, stored, superseded);
  }
}
