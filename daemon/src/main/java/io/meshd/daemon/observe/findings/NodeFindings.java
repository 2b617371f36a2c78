package io.meshd.daemon.observe.findings;

import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.api.Version;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.cluster.control.BusyNodeException;
import io.meshd.daemon.observe.doctor.check.EphemeralPorts;
import io.meshd.daemon.observe.doctor.check.NodeWords;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import java.util.Map;
import java.util.Objects;

/**
 * Reports the nodes that are too old, are not ready or do not respond. doctor's probes find the
 * cause.
 */
final class NodeFindings {
  private static final String FIND_CAUSE = "run `meshctl doctor`, which finds the cause";

  private NodeFindings() {}

  static void report(ClusterState state, Map<String, Throwable> failures, Notes all) {
    for (NodeRecord node : state.nodes().values()) {
      Notes notes = all.on(node);
      if (node.belowVersionFloor()) {
        reportTooOld(node, state, all.of("version").on(node));
      }
      String status = NodeWords.status(node) + NodeWords.lostServices(node, state);
      Throwable failure = failures.get(node.id());
      if (NodeWords.isAway(node)) {
        notes.error(FindingCode.NODE_UNREACHABLE, status, NodeWords.awayFix(node));
      } else if (node.lacksAddress()) {
        notes.error(FindingCode.ADDRESS_MISSING, status, NodeWords.ADDRESS_FIX);
      } else if (node.status() == NodeRecord.NodeState.DOWN) {
        notes.error(
            FindingCode.NODE_UNREACHABLE,
            status,
            FIND_CAUSE + "; if the node is permanently gone, run " + NodeWords.removal(node));
      } else if (node.status() != NodeRecord.NodeState.READY) {
        notes.error(
            node.responds() ? FindingCode.NODE_NOT_READY : FindingCode.NODE_UNREACHABLE,
            status,
            FIND_CAUSE);
      } else if (EphemeralPorts.lackedFor(failure)) {
        EphemeralPorts.report(node, all);
      } else if (failure != null) {
        boolean busy = failure instanceof BusyNodeException;
        notes.add(
            busy ? Result.WARNING : Result.ERROR,
            busy ? FindingCode.PEER_UNRESPONSIVE : FindingCode.NODE_UNREACHABLE,
            "%s, but it does not respond to requests: %s"
                .formatted(
                    status, Objects.requireNonNullElse(failure.getMessage(), failure.toString())),
            FIND_CAUSE);
      }
    }
  }

  private static void reportTooOld(NodeRecord node, ClusterState state, Notes notes) {
    String effect =
        node.manager()
            ? "no task is scheduled, and services and networks cannot be created or updated"
            : CommandFormat.agreed(state) < CommandFormat.CURRENT
                ? "it gets no new tasks, and blocks the features of meshd " + Version.TEXT
                : "it gets no new tasks";
    notes.error(
        FindingCode.NODE_TOO_OLD,
        "meshd %s on this node is older than %s: %s"
            .formatted(node.description().engine().engineVersion(), VersionFloor.RELEASE, effect),
        "install the package of meshd %s there, or stop meshd there and run %s"
            .formatted(Version.TEXT, NodeWords.removal(node)));
  }
}
