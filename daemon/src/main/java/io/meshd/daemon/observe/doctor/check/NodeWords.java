package io.meshd.daemon.observe.doctor.check;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;
import java.util.Locale;

/** Describes a node that is not ready, in the same words with and without a probe. */
public final class NodeWords {
  public static final String ADDRESS_FIX =
      "restore the address on its interface, or let the node leave the swarm and rejoin with its new"
          + " address";

  private static final int NAMED_SERVICES = 10;

  private NodeWords() {}

  public static String status(NodeRecord node) {
    return "the node's status is "
        + node.status().name().toLowerCase(Locale.ROOT)
        + (node.statusMessage() == null ? "" : " (" + node.statusMessage() + ")");
  }

  /** A clause that names the services on a lost node; otherwise empty. */
  public static String lostServices(NodeRecord node, ClusterState state) {
    if (!node.lost()) {
      return "";
    }
    List<String> names =
        state.tasks().values().stream()
            .filter(task -> task.nodeId().equals(node.id()) && task.status().started())
            .map(TaskRecord::serviceName)
            .distinct()
            .sorted()
            .toList();
    int more = names.size() - NAMED_SERVICES;
    return names.isEmpty()
        ? ""
        : "; it ran tasks of "
            + String.join(", ", names.subList(0, Math.min(names.size(), NAMED_SERVICES)))
            + (more > 0 ? " and " + more + " more" : "");
  }

  /**
   * The commands that remove a node. They name its ID, because a machine that has joined again has
   * two entries with one hostname.
   */
  public static String removal(NodeRecord node) {
    return (node.manager() ? "`meshctl node demote %s` and then ".formatted(node.id()) : "")
        + "`meshctl node rm %s`".formatted(node.id());
  }

  /** For a node that has left, or has been gone for a day. */
  public static String awayFix(NodeRecord node) {
    return (node.is(NodeCondition.LEFT)
            ? ""
            : "run `meshctl doctor --local` on the node, or if it is gone, ")
        + "remove its entry: "
        + removal(node);
  }

  /** Its address may belong to another machine by now. */
  public static boolean isAway(NodeRecord node) {
    return node.abandoned() || node.is(NodeCondition.LEFT);
  }
}
