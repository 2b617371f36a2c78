package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.daemon.state.GenericResources;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the tasks of each node and adds up their reservations. For a changed task, the old record
 * is subtracted and the new one added, so the cost of a change does not grow with the cluster.
 */
final class NodeLoads {
  private static final ServiceSpecs.Reserved NOTHING = new ServiceSpecs.Reserved(0, 0);

  private final Map<String, Load> byNode = new HashMap<>();

  private static final class Load {
    int unfinished;
    int tasks;
    ServiceSpecs.Reserved reserved = NOTHING;
    final Map<String, Integer> tasksOfService = new HashMap<>();
    final Map<String, Long> genericResources = new HashMap<>();
  }

  /** {@code old} is null for a new task, {@code next} for a deleted one. */
  void change(@Nullable TaskRecord old, @Nullable TaskRecord next) {
    if (old != null) {
      count(old, -1);
    }
    if (next != null) {
      count(next, 1);
    }
  }

  private void count(TaskRecord task, int sign) {
    if (!task.nodeId().isEmpty() && !task.status().state().terminal()) {
      Load load = reserve(task.nodeId(), task.spec(), sign);
      if (task.wanted()) {
        count(load, task.serviceId(), sign);
      }
      load.unfinished += sign;
      if (load.unfinished == 0) {
        byNode.remove(task.nodeId());
      }
    }
  }

  /** Adds a task that is about to be created. */
  void add(String nodeId, String serviceId, Services.TaskSpec spec) {
    count(reserve(nodeId, spec, 1), serviceId, 1);
  }

  private static void count(Load load, String serviceId, int sign) {
    load.tasks += sign;
    int left = load.tasksOfService.merge(serviceId, sign, Integer::sum);
    if (left == 0) {
      load.tasksOfService.remove(serviceId);
    }
  }

  private Load reserve(String nodeId, Services.TaskSpec spec, int sign) {
    Load load = byNode.computeIfAbsent(nodeId, id -> new Load());
    ServiceSpecs.Reserved taken = ServiceSpecs.reserved(spec);
    load.reserved =
        load.reserved.plus(
            new ServiceSpecs.Reserved(sign * taken.nanoCpus(), sign * taken.memoryBytes()));
    GenericResources.reserved(spec)
        .forEach((kind, count) -> load.genericResources.merge(kind, sign * count, Long::sum));
    return load;
  }

  /** Tasks that are to run on the node. */
  int tasks(String nodeId) {
    Load load = byNode.get(nodeId);
    return load == null ? 0 : load.tasks;
  }

  /** Tasks of one service that are to run on the node. */
  int tasks(String nodeId, String serviceId) {
    Load load = byNode.get(nodeId);
    return load == null ? 0 : load.tasksOfService.getOrDefault(serviceId, 0);
  }

  /** Resources reserved by the node's unfinished tasks. */
  ServiceSpecs.Reserved reserved(String nodeId) {
    Load load = byNode.get(nodeId);
    return load == null ? NOTHING : load.reserved;
  }

  /** How many generic resources of a kind the node's unfinished tasks have. */
  long genericResources(String nodeId, String kind) {
    Load load = byNode.get(nodeId);
    return load == null ? 0 : load.genericResources.getOrDefault(kind, 0L);
  }
}
