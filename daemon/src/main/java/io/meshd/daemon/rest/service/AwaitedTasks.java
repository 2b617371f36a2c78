package io.meshd.daemon.rest.service;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.UpdateState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Placeholders for the tasks that the update of a global service has yet to create.
 *
 * <p>Docker's client takes the nodes with an {@code _up-to-date} task for all nodes, and reports
 * success when those tasks have run for five seconds. Swarm creates the next task immediately;
 * meshd first pulls its image and stops the old one. The placeholders exist only in the response to
 * that filter, and have no ID.
 */
final class AwaitedTasks {
  private AwaitedTasks() {}

  /** One for each node that the update has not reached, or whose old task is still stopping. */
  static Stream<Tasks.Task> of(ServiceRecord service, ClusterState state) {
    boolean updating =
        service.updateIs(UpdateState.UPDATING) || service.updateIs(UpdateState.ROLLBACK_STARTED);
    if (!updating || !ServiceSpecs.mode(service.spec()).equals("global")) {
      return Stream.empty();
    }
    List<TaskRecord> tasks =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()))
            .toList();
    Set<String> updated =
        tasks.stream()
            .filter(task -> task.wanted() && service.isUpToDate(task))
            .map(TaskRecord::nodeId)
            .collect(Collectors.toSet());
    Map<String, TaskRecord> newest = new TreeMap<>();
    tasks.stream()
        .sorted(Comparator.comparing(TaskRecord::createdAt))
        .forEach(task -> newest.put(task.nodeId(), task));
    return newest.values().stream()
        .filter(task -> !service.isUpToDate(task) && !updated.contains(task.nodeId()))
        .flatMap(task -> Stream.ofNullable(state.nodes().get(task.nodeId())))
        .filter(node -> node.active() && node.status() != NodeRecord.NodeState.DOWN)
        .filter(node -> Constraint.allMatch(Constraint.of(service.spec().taskTemplate()), node))
        .map(node -> placeholder(service, node));
  }

  private static Tasks.Task placeholder(ServiceRecord service, NodeRecord node) {
    String at = service.updatedAt();
    return new Tasks.Task(
        "",
        new Services.Version(service.version()),
        at,
        at,
        Map.of(),
        ProcessImage.toImage(service.spec().taskTemplate()),
        service.id(),
        null,
        node.id(),
        new Tasks.TaskStatus(
            at, TaskState.NEW.word(), "waiting for the update", null, null, null, null),
        TaskState.READY.word(),
        null,
        null,
        null);
  }
}
