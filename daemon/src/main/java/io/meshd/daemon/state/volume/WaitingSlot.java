package io.meshd.daemon.state.volume;

import io.meshd.api.SourceKind;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.StartOrder;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tells users why a slot waits for its data, and how to end the wait.
 *
 * @param name such as db.1
 * @param nodes the hostnames of the nodes with the data
 * @param fix the commands that end the wait; empty if it ends by itself
 */
public record WaitingSlot(
    String name, long slot, SlotHold.Reason reason, List<String> nodes, String text, String fix) {

  /** The slots of a service whose task has no node because of their data, the lowest first. */
  public static List<WaitingSlot> all(
      VolumeWriters cluster, ServiceRecord service, List<TaskRecord> tasks, Instant now) {
    List<WaitingSlot> all = new ArrayList<>();
    for (TaskRecord task : tasks) {
      if (task.nodeId().isEmpty()
          && task.wanted()
          && !StartOrder.waits(task)
          && LocalVolumes.areTracked(service)) {
        long slot = task.slot();
        SlotHold hold =
            SlotHold.of(
                cluster, service, slot, cluster.recorded(service, slot), List.of(task), now);
        if (!hold.mayLeave()) {
          all.add(of(cluster, service, slot, hold, null));
        }
      }
    }
    all.sort(Comparator.comparingLong(WaitingSlot::slot));
    return all;
  }

  /**
   * @param hold one that does not let the slot leave
   * @param detail what only the scheduler knows: why the node cannot take the task
   */
  public static WaitingSlot of(
      VolumeWriters cluster,
      ServiceRecord service,
      long slot,
      SlotHold hold,
      @Nullable String detail) {
    ClusterState state = cluster.state();
    String name = service.name() + "." + slot;
    List<String> nodes = hold.homes().stream().map(home -> home.hostname(state)).sorted().toList();
    String data = hold.describeSources(state, service, slot);
    VolumeWriters.Move move = cluster.moveOf(service, slot, hold.sources());
    if (move != null) {
      String moved = move.service().name() + "." + move.slot();
      String to = state.hostname(move.move().to());
      return new WaitingSlot(
          name,
          slot,
          hold.reason(),
          nodes,
          "waiting for the move of %s%s to %s"
              .formatted(
                  moved,
                  move.move().from().isEmpty() ? "" : " from " + state.hostname(move.move().from()),
                  to),
          move.move().phase() != SlotMove.Phase.COPYING
              ? ""
              : "if it was interrupted, run `meshctl service move %1$s %2$s` again, or `meshctl service move --cancel %1$s`"
                  .formatted(moved, to));
    }
    String text =
        switch (hold.reason()) {
          case SEVERAL_HOMES ->
              "waiting for a choice between the nodes %s, which have different data for its %s"
                  .formatted(String.join(", ", nodes), data);
          case LEFT_BEHIND ->
              "waiting because its %s stayed on %s when it moved to %s"
                  .formatted(data, leftOn(state, hold), nodes.getFirst());
          case WRITER_FIRST -> "waiting for the service that writes to its " + data;
          default ->
              "waiting for node %s, which has its %s: %s"
                  .formatted(nodes.getFirst(), data, condition(hold.reason(), detail));
        };
    String fix = fix(state, service, slot, hold, nodes.isEmpty() ? "" : nodes.getFirst());
    if (hold.until() != null) {
      fix += "; it starts without its data at " + hold.until().truncatedTo(ChronoUnit.SECONDS);
    }
    return new WaitingSlot(name, slot, hold.reason(), nodes, text, fix);
  }

  /** How a slot gets to another node with its data. */
  public static String howToMove(
      ClusterState state, ServiceRecord service, long slot, SlotHold hold) {
    String name = service.name() + "." + slot;
    Map<String, String> labels = Objects.requireNonNullElse(service.spec().labels(), Map.of());
    String project = labels.get(ComposeLabels.NODE);
    if (project != null
        && Constraint.of(service.spec().taskTemplate()).contains(ComposeLabels.tieTo(project))) {
      return howToMoveProject(
          state, labels.getOrDefault(SpecOutline.STACK_LABEL, ""), project, hold);
    }
    if (project == null && hold.sources().stream().allMatch(one -> one.kind().isNamedVolume())) {
      return "move it with its data by `meshctl service move %s NODE`".formatted(name);
    }
    return "%scopy its data while it is stopped, and run `meshctl service move --no-copy %s NODE`"
        .formatted(
            hold.sources().stream().allMatch(one -> one.kind() == SourceKind.FILE)
                ? "add :ro to the mount if it only reads there, or "
                : "",
            name);
  }

  private static String howToMoveProject(
      ClusterState state, String stack, String projectNodeId, SlotHold hold) {
    String node = state.hostname(projectNodeId);
    if (hold.homes().stream().allMatch(home -> home.nodeId().equals(projectNodeId))) {
      return ComposeLabels.howToLeave(stack, node);
    }
    return "copy its current data to the project's node %1$s and deploy there with --accept-data, or move the label %2$s from %1$s to the node that has that data"
        .formatted(node, ComposeLabels.PROJECT + stack);
  }

  /** The hostname of the node with the first source that a slot has left behind. */
  static String leftOn(ClusterState state, SlotHold hold) {
    String id = String.valueOf(hold.sources().getFirst().writtenOn());
    return hold.homes().getFirst().hostnameOfCopy(state, id);
  }

  /** How a slot gets back to the data that it has left behind, or goes on without it. */
  private static String howToReturn(ClusterState state, String name, SlotHold hold) {
    return "to return to that data, and leave what it has on %3$s, run `meshctl service move --no-copy %1$s %2$s`; to use whatever %3$s has, such as a copy that you have made, run `meshctl service move --no-copy %1$s %3$s`"
        .formatted(name, leftOn(state, hold), hold.homes().getFirst().hostname(state));
  }

  private static @Nullable NodeRecord homeNode(ClusterState state, SlotHold hold) {
    return hold.homes().isEmpty() ? null : hold.homes().getFirst().node(state);
  }

  private static String condition(SlotHold.Reason reason, @Nullable String detail) {
    return switch (reason) {
      case PAUSED -> "it is paused";
      case DRAINED -> "it is drained";
      case DOWN -> "it is down";
      case NO_ENGINE -> "it has no Docker Engine";
      case NOT_IN_CLUSTER -> "it is not in the cluster";
      case EXCLUDED -> "the constraints exclude it";
      default -> Objects.requireNonNullElse(detail, "it cannot take the task");
    };
  }

  private static String fix(
      ClusterState state, ServiceRecord service, long slot, SlotHold hold, String node) {
    String name = service.name() + "." + slot;
    String noCopy = "`meshctl service move --no-copy " + name + " %s`";
    String without = "to start it with whatever another node has, run " + noCopy.formatted("NODE");
    String with = howToMove(state, service, slot, hold);
    NodeRecord home = homeNode(state, hold);
    boolean canMove = LocalVolumes.canMoveFrom(state, service, home == null ? "" : home.id());
    // A slot that only follows another service's volume has nothing to take along.
    boolean ownsData =
        service.homes().containsKey(slot) && hold.sources().stream().anyMatch(SlotSource::hasData);
    String orWith = canMove && ownsData ? ", or " + with : "";
    String orWithout = canMove ? "; " + without : "";
    return switch (hold.reason()) {
      case PAUSED, DRAINED ->
          "run `meshctl node update --availability active %s`%s".formatted(node, orWith);
      case DOWN -> "start " + node + orWithout;
      case NO_ENGINE -> "start Docker on " + node + orWithout;
      case NOT_IN_CLUSTER ->
          hold.homes().getFirst().nodeId().isEmpty()
              ? "let " + node + " join; " + without
              : (hasJoinedAgain(state, node)
                      ? "%s has joined again as a new node, without its labels: if it has kept its disk, run %s; %s"
                      : "once %s has joined again, run %s; %s")
                  .formatted(node, noCopy.formatted(node), without);
      case EXCLUDED ->
          "let the constraints allow %s again%s%s"
              .formatted(node, home != null && home.up() ? orWith : "", orWithout);
      case LEFT_BEHIND -> howToReturn(state, name, hold);
      case SEVERAL_HOMES ->
          "run "
              + noCopy.formatted("NODE")
              + " with the one that has the right data"
              + (ownsData ? ", or " + with : "");
      case AT_HOME ->
          (service.runningUpdate() != null && service.previousSpec() != null
                  ? "if its update is the cause, roll that back"
                  : "remove the cause")
              + orWith;
      case NO_DATA, RELEASED, GIVEN_UP, WRITER_FIRST, MOVING -> "";
    };
  }

  private static boolean hasJoinedAgain(ClusterState state, String hostname) {
    return state.nodes().values().stream()
        .anyMatch(node -> node.hostname().equals(hostname) && node.up());
  }

  /** The text with the fix, as the error of the pending task. */
  public String error() {
    return fix.isEmpty() ? text : text + "; " + fix;
  }
}
