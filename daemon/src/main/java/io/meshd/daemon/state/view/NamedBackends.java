package io.meshd.daemon.state.view;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.HashSet;
import java.util.Set;

/**
 * Chooses the tasks behind a service's name and virtual IP, which lead to every port of a task. A
 * task that does not listen on all its published ports yet is among them only while the service has
 * no other, so that nobody is refused by a new task whom an old one would answer.
 */
public final class NamedBackends {
  private final Set<String> complete = new HashSet<>();

  public NamedBackends(ClusterState state) {
    for (TaskRecord task : state.tasks().values()) {
      NodeRecord node = state.nodes().get(task.nodeId());
      boolean up = node != null && node.status() != NodeRecord.NodeState.DOWN;
      if (task.serving() && up && task.status().state() == TaskState.RUNNING) {
        complete.add(task.serviceId());
      }
    }
  }

  public boolean include(TaskRecord task) {
    return task.serving()
        && (task.status().state() == TaskState.RUNNING || !complete.contains(task.serviceId()));
  }
}
