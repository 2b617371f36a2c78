package io.meshd.daemon.rest.move;

import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.CommandFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The calls between the nodes of a move. {@link VolumeRoutes} serves them. */
final class VolumeCalls {
  private VolumeCalls() {}

  /** From the leader: a {@link Found} for each volume. */
  static final NodeCall<Request> INSPECT = call(Access.MANAGERS, "volumes");

  /** From the leader to the target: lines of {@link io.meshd.api.Moves.Report}. */
  static final NodeCall<Request> RECEIVE = call(Access.MANAGERS, "volumes/receive");

  /** From the target to the source: one volume's {@link VolumeDefinition}, then its archive. */
  static final NodeCall<Request> SEND = call(Access.NODES, "volumes/send");

  /** From the leader to the target of a cancelled move: the names of the copies that remain. */
  static final NodeCall<Request> DISCARD = call(Access.MANAGERS, "volumes/discard");

  /** {@code version}: of a state that has the move, for which a node waits. */
  record Request(String moveId, List<String> volumes, long version) {
    Request {
      Objects.requireNonNull(moveId, "moveId");
      volumes = List.copyOf(volumes);
    }
  }

  /**
   * @param moveId of the move that has created the volume
   * @param users the names of its running, paused and restarting containers
   */
  record Found(
      String name, boolean exists, boolean copyable, @Nullable String moveId, List<String> users) {}

  private static NodeCall<Request> call(Access callers, String name) {
    return NodeCall.of(callers, name, CommandFormat.HELD_SLOTS).withJson(Request.class);
  }
}
