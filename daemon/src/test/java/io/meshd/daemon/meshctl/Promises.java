package io.meshd.daemon.meshctl;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.UpdateState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the waiting commands promise with exit code 0, read from the cluster's state. It uses no
 * code of meshctl, of the API's routes or of the orchestrator.
 */
record Promises(ClusterState state) {
  enum Kind {
    REPLICATED,
    GLOBAL,
    JOB,
    PERIODIC
  }

  /** A service as its user has written it. */
  record Wanted(String name, Kind kind, int replicas, String script) {}

  /** Each replica runs that version or has completed it, and no other version is to run. */
  boolean isDeployed(Wanted wanted) {
    Optional<ServiceRecord> service = service(wanted.name);
    if (service.isEmpty() || !script(service.get().spec().taskTemplate()).equals(wanted.script)) {
      return false;
    }
    List<TaskRecord> tasks =
        tasks(wanted.name)
            .filter(task -> Objects.equals(task.jobIteration(), service.get().jobIteration()))
            .toList();
    if (tasks.stream()
        .anyMatch(task -> serves(task) && !script(task.spec()).equals(wanted.script))) {
      return false;
    }
    List<TaskRecord> good =
        tasks.stream()
            .filter(task -> script(task.spec()).equals(wanted.script) && counts(task, wanted.kind))
            .toList();
    // A silent node keeps its task of a global service, so that task is missing.
    Set<String> nodes = new HashSet<>(availableNodes());
    tasks.stream().filter(TaskRecord::reachable).forEach(task -> nodes.add(task.nodeId()));
    // Replicas that somebody has added meanwhile must run too.
    long replicas = Math.max(wanted.replicas, ServiceSpecs.replicas(service.get().spec()));
    return wanted.kind == Kind.GLOBAL
        ? good.stream().map(TaskRecord::nodeId).toList().containsAll(nodes)
        : good.stream().map(TaskRecord::slot).distinct().count() >= replicas;
  }

  /** The service runs whatever spec it has now, as after a rollback. */
  boolean runsItsSpec(String name, Kind kind) {
    return service(name)
        .filter(one -> isDeployed(new Wanted(name, kind, 0, script(one.spec().taskTemplate()))))
        .isPresent();
  }

  /** Whether the leader has declared the service's update complete, even if tasks have failed. */
  boolean hasCompletedUpdate(String name) {
    return service(name).filter(one -> one.updateIs(UpdateState.COMPLETED)).isPresent();
  }

  private boolean counts(TaskRecord task, Kind kind) {
    boolean complete = task.status().state() == TaskState.COMPLETE;
    return switch (kind) {
      case REPLICATED, GLOBAL -> serves(task);
      case JOB -> complete;
      case PERIODIC -> (complete && !hasFailedSince(task)) || serves(task);
    };
  }

  private boolean hasFailedSince(TaskRecord run) {
    return tasks(run.serviceName())
        .filter(task -> task.slot() == run.slot() && task.wanted())
        .map(task -> task.status().state())
        .anyMatch(Set.of(TaskState.FAILED, TaskState.REJECTED)::contains);
  }

  /** The node can be switched off. */
  boolean isDrained(String nodeId) {
    NodeRecord node = node(nodeId);
    return node.drained()
        && node.status() == NodeRecord.NodeState.READY
        && state.tasks().values().stream()
            .allMatch(task -> !task.nodeId().equals(nodeId) || task.status().state().terminal());
  }

  /** No move of one task spreads the service better, or as well and the nodes' totals better. */
  boolean isBalanced(String name) {
    for (String from : availableNodes()) {
      for (String to : availableNodes()) {
        long own = count(tasks(name), from) - count(tasks(name), to);
        long total =
            count(state.tasks().values().stream(), from)
                - count(state.tasks().values().stream(), to);
        if (own > 1 || (own == 1 && total > 1)) {
          return false;
        }
      }
    }
    return tasks(name)
        .filter(task -> task.wanted() && availableNodes().contains(task.nodeId()))
        .allMatch(this::serves);
  }

  /** Whether the leader has paused or rolled back an update. */
  boolean hasFailedUpdate() {
    return state.services().values().stream()
        .anyMatch(service -> service.updatePaused() || service.rolledBack());
  }

  private static long count(Stream<TaskRecord> tasks, String nodeId) {
    return tasks.filter(task -> task.nodeId().equals(nodeId) && task.reachable()).count();
  }

  private boolean serves(TaskRecord task) {
    return task.running() && !node(task.nodeId()).lost();
  }

  private List<String> availableNodes() {
    return state.nodes().values().stream()
        .filter(node -> node.active() && node.status() == NodeRecord.NodeState.READY)
        .map(NodeRecord::id)
        .toList();
  }

  private NodeRecord node(String id) {
    return Objects.requireNonNull(state.nodes().get(id));
  }

  private Optional<ServiceRecord> service(String name) {
    return state.services().values().stream().filter(one -> one.name().equals(name)).findAny();
  }

  private Stream<TaskRecord> tasks(String name) {
    return state.tasks().values().stream().filter(task -> task.serviceName().equals(name));
  }

  private static String script(Services.TaskSpec spec) {
    return String.join(" ", Objects.requireNonNull(spec.containerSpec().args()));
  }
}
