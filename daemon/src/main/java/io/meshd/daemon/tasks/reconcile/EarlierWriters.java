package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a task with a writable mount from starting beside its predecessor. The leader cannot ensure
 * that: it gives up the tasks of a node that is down, and forgets those of a removed service and
 * those that a restored backup lacks.
 */
final class EarlierWriters {
  private EarlierWriters() {}

  /**
   * The name of a predecessor that has yet to end on this node, or null. One that the leader still
   * wants, as with start-first, does not count.
   */
  static @Nullable String find(TaskRecord next, TaskRuntime tasks, ClusterState state) {
    TaskStatus own = tasks.status(next.id());
    if (own == null
        || own.phase().compareTo(TaskStatus.Phase.STARTING) >= 0
        || !ServiceSpecs.writesToMounts(next.spec())) {
      return null;
    }
    for (String id : new TreeSet<>(tasks.ids())) {
      DesiredTask other = tasks.task(id);
      TaskStatus status = tasks.status(id);
      TaskRecord record = state.tasks().get(id);
      if (other != null
          && status != null
          && !status.phase().terminal()
          && (record == null || !record.reachable())
          && !mayOverlap(other, next, state)
          && precedes(other, next, state)) {
        return other.name();
      }
    }
    return null;
  }

  /** With start-first, the user has chosen that the service's tasks share their mounts. */
  private static boolean mayOverlap(DesiredTask other, TaskRecord next, ClusterState state) {
    ServiceRecord service = state.services().get(next.serviceId());
    return service != null
        && service.id().equals(other.serviceId())
        && ServiceSpecs.startsFirst(service.spec());
  }

  /** Slots need not match for a service's only task, or in a new service of the same name. */
  private static boolean precedes(DesiredTask other, TaskRecord next, ClusterState state) {
    if (!other.serviceName().equals(next.serviceName())) {
      return false;
    }
    String slot = other.name().replace(other.id(), "");
    return next.name().startsWith(slot)
        || !other.serviceId().equals(next.serviceId())
        || state.tasks().values().stream()
            .noneMatch(
                task ->
                    task.reachable()
                        && task.serviceId().equals(next.serviceId())
                        && !task.id().equals(next.id()));
  }
}
