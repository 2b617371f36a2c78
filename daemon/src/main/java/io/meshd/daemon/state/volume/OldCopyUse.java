package io.meshd.daemon.state.volume;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.VolumeHome;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a slot from beginning to mount a volume on a node from which another service has moved it,
 * or is moving it.
 *
 * @param next the service with the spec that the slot's next task would get
 * @param hold the slot's hold under that spec
 */
public record OldCopyUse(VolumeWriters writers, ServiceRecord next, long slot, SlotHold hold) {

  /**
   * Why that task must not start, and what to do; or null.
   *
   * @param present the service as the slot runs it now
   */
  public @Nullable String refusal(ServiceRecord present) {
    List<String> mounted =
        SlotSource.of(present, slot, null).stream()
            .map(one -> one.nameOn(present, slot, null))
            .toList();
    for (SlotSource source : SlotSource.of(next, slot, next.homes().get(slot))) {
      if (source.own() && !mounted.contains(source.nameOn(next, slot, null))) {
        String refusal =
            hold.reason() == SlotHold.Reason.MOVING
                ? duringMove(source)
                : afterMove(source, !mounted.isEmpty());
        if (refusal != null) {
          return refusal;
        }
      }
    }
    return null;
  }

  private @Nullable String duringMove(SlotSource source) {
    VolumeWriters.Move moving = writers.moveOf(next, slot, List.of(source));
    VolumeHome home = next.homes().get(slot);
    if (moving == null
        || moving.service().id().equals(next.id())
        || home == null
        || !home.nodeId().equals(moving.move().from())) {
      return null;
    }
    return "%s.%d cannot begin to mount volume %s while %s is moving it to %s: wait until the move has ended"
        .formatted(
            next.name(),
            slot,
            source.nameOn(next, slot, null),
            moving.service().name(),
            writers.state().hostname(moving.move().to()));
  }

  /** {@code movable}: whether the slot has sources, without which it cannot be moved. */
  private @Nullable String afterMove(SlotSource source, boolean movable) {
    ClusterState state = writers.state();
    // A node that the constraints exclude may get its label back.
    NodeRecord node =
        hold.reason() == SlotHold.Reason.EXCLUDED
            ? hold.homes().getFirst().node(state)
            : hold.requiredNode(state);
    List<VolumeHome> homes = node == null ? List.of() : writers.takenFrom(next, slot, source, node);
    if (node == null || homes.isEmpty()) {
      return null;
    }
    String name = next.name() + "." + slot;
    String target = homes.getFirst().hostname(state);
    String step =
        movable
            ? "first run `meshctl service move %s %s`".formatted(name, target)
            : "remove %s and create it again with that volume".formatted(next.name());
    return "%s would get an old or empty copy of volume %s on %s, because another service has moved that volume to %s: %s, or move that service back"
        .formatted(name, source.nameOn(next, slot, null), node.hostname(), target, step);
  }
}
