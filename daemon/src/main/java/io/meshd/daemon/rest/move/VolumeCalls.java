package io.meshd.daemon.rest.move;

import io.meshd.api.Json;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.SlotMove;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The calls between the nodes of a move. {@link VolumeRoutes} serves them. */
final class VolumeCalls {
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  private VolumeCalls() {}

  /** From the leader to both nodes, before the move begins: their {@link Readiness}. */
  static final NodeCall<Needs> CHECK =
      NodeCall.of(Access.MANAGERS, "volumes/check", CommandFormat.VOLUME_CALLS)
          .withJson(Needs.class);

  /** From the leader: a {@link Found} for each volume. */
  static final NodeCall<Request> INSPECT = call(Access.MANAGERS, "volumes");

  /** From the leader to the target: lines of {@link io.meshd.api.Moves.Report}. */
  static final NodeCall<Request> RECEIVE = call(Access.MANAGERS, "volumes/receive");

  /**
   * From the target to the source: one volume's {@link VolumeDefinition}, then its {@link
   * ArchiveStream}.
   */
  static final NodeCall<Request> SEND = call(Access.NODES, "volumes/send");

  /** From the leader to the target of a cancelled move: the names of the copies that remain. */
  static final NodeCall<Request> DISCARD = call(Access.MANAGERS, "volumes/discard");

  /**
   * @param version of a state that has the move, for which a node waits
   * @param chunked whether the caller knows the {@link ArchiveStream}; 0.9 does not
   */
  record Request(String moveId, List<String> volumes, long version, boolean chunked) {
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

  /**
   * @param image to pull, with that login
   * @param binds the paths that must exist
   * @param volumes those to measure
   * @param copies whether the node must be able to run tar
   */
  record Needs(
      @Nullable String image,
      @Nullable RegistryAuth login,
      List<String> binds,
      List<String> volumes,
      boolean copies) {
    Needs {
      binds = List.copyOf(binds);
      volumes = List.copyOf(volumes);
    }
  }

  /**
   * After a problem, and while the node is pulling, the other fields mean nothing.
   *
   * @param usedBytes of the volumes; null if unknown
   * @param remap the first user and group of the Engine's userns-remap; null without one
   */
  record Readiness(
      @Nullable String problem,
      boolean pulling,
      @Nullable Long usedBytes,
      long spareBytes,
      @Nullable String remap) {}

  /** The leader's request for all volumes of a move. */
  static Request request(ClusterAccess cluster, SlotMove move) {
    return new Request(move.id(), move.volumes(), cluster.control().state().version(), true);
  }

  /** Sends that request, and reads a JSON response. */
  static <T> T ask(
      ClusterAccess cluster,
      NodeCall<Request> call,
      NodeRecord node,
      SlotMove move,
      Duration limit,
      Class<T> type)
      throws IOException, InterruptedException {
    try (InputStream answer = call.open(cluster.nodes(), node, request(cluster, move), limit)) {
      return Json.MAPPER.readValue(answer.readNBytes(MAX_RESPONSE_BYTES), type);
    }
  }

  private static NodeCall<Request> call(Access callers, String name) {
    return NodeCall.of(callers, name).withJson(Request.class);
  }
}
