package io.meshd.daemon.rest.move;

import io.meshd.api.Moves;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.SlotSource;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The slot that a user has named, in one version of the state. */
record MovedSlot(ClusterState state, ServiceRecord service, long number) {

  /** {@code reference}: {@code SERVICE[.SLOT]}. */
  static MovedSlot find(ClusterState state, String reference) {
    String[] parts = reference.split("\\.", 2);
    ServiceRecord service = Lookup.service(state, parts[0]);
    if (ServiceSpecs.global(service.spec())) {
      throw new ApiException(
          400, "service %s is global, so its tasks cannot move".formatted(service.name()));
    }
    long first = ServiceSpecs.job(service.spec()) ? 0 : 1;
    long replicas = ServiceSpecs.replicas(service.spec());
    TreeSet<Long> used = new TreeSet<>(service.moves().keySet());
    state.tasks().values().stream()
        .filter(task -> task.serviceId().equals(service.id()) && task.wanted())
        .forEach(task -> used.add(task.slot()));
    if (used.isEmpty() || parts.length > 1) {
      used.addAll(service.homes().keySet());
    }
    long usual = used.isEmpty() ? first : used.first();
    if (parts.length == 1) {
      if (replicas > 1 || used.size() > 1) {
        throw new ApiException(
            400,
            "service %1$s has several slots: name one, such as %1$s.%2$d"
                .formatted(service.name(), usual));
      }
      return new MovedSlot(state, service, usual);
    }
    long number = parts[1].matches("\\d{1,9}") ? Long.parseLong(parts[1]) : -1;
    if (!used.contains(number)
        && (number < first || (replicas > 0 && number >= first + replicas))) {
      throw new ApiException(
          404,
          "service %1$s has no such slot: `meshctl service ps %1$s` lists them"
              .formatted(service.name()));
    }
    return new MovedSlot(state, service, number);
  }

  /** A node that has left and joined again is listed twice; its hostname means the present one. */
  static NodeRecord target(ClusterState state, String reference) {
    List<NodeRecord> named =
        state.nodes().values().stream()
            .filter(node -> node.hostname().equals(reference) && !node.is(NodeCondition.LEFT))
            .toList();
    List<NodeRecord> present = NodeRecord.preferUp(named, NodeRecord::up);
    return present.size() == 1 ? present.getFirst() : Lookup.node(state, reference);
  }

  String name() {
    return service.name() + "." + number;
  }

  @Nullable VolumeHome home() {
    return service.homes().get(number);
  }

  /** The ID of the node with the slot's data; empty if there is none. */
  String homeId() {
    VolumeHome home = home();
    return home == null ? "" : home.nodeId();
  }

  @Nullable SlotMove move() {
    return service.moves().get(number);
  }

  List<SlotSource> sources() {
    return SlotSource.of(service, number, home());
  }

  /** The sources that the slot writes and that hold it. */
  List<SlotSource> ownSources() {
    VolumeHome home = home();
    return home == null ? List.of() : SlotHold.ownSources(state, service, number, home);
  }

  List<String> names(List<SlotSource> sources, NodeRecord node) {
    return sources.stream().map(source -> source.nameOn(service, number, node)).toList();
  }

  /** The other slots whose data is on that node. */
  List<MovedSlot> othersOn(NodeRecord node) {
    return state.services().values().stream()
        .flatMap(one -> one.homes().keySet().stream().map(slot -> new MovedSlot(state, one, slot)))
        .filter(other -> other.homeId().equals(node.id()) && !other.name().equals(name()))
        .toList();
  }

  boolean has(TaskRecord task) {
    return task.serviceId().equals(service.id()) && task.slot() == number;
  }

  List<TaskRecord> tasks() {
    return state.tasks().values().stream().filter(this::has).toList();
  }

  /** The tasks that an update or a rollback has yet to replace. */
  List<TaskRecord> outdatedTasks() {
    return tasks().stream().filter(task -> task.wanted() && !service.isUpToDate(task)).toList();
  }

  /** The advice for a move that is refused because of {@link #outdatedTasks}. */
  String howToEndUpdate() {
    return "let that finish, or %s, and repeat the move"
        .formatted(
            service.rollbackUndoesUpdate(tasks())
                ? "undo it with `meshctl service rollback %s`".formatted(service.name())
                : "scale %s to 0".formatted(service.name()));
  }

  /** Also names a node that has been removed. */
  String hostname(String nodeId) {
    VolumeHome home = home();
    return home != null && nodeId.equals(home.nodeId())
        ? home.hostname(state)
        : state.hostname(nodeId);
  }

  /** What the client gets. */
  Moves.Move describe(SlotMove move, @Nullable String warning) {
    return describe(move, warning, List.of(), List.of());
  }

  Moves.Move describe(
      SlotMove move, @Nullable String warning, List<String> notes, List<Moves.Move> others) {
    return new Moves.Move(
        move.id(),
        service.id(),
        number,
        name(),
        move.from(),
        hostname(move.from()),
        move.to(),
        hostname(move.to()),
        move.phase() == SlotMove.Phase.COPYING ? move.volumes() : List.of(),
        warning,
        notes.isEmpty() ? null : notes,
        others.isEmpty() ? null : others);
  }
}
