package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.SourceKind;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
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
          && (precedes(other, next, state) || leavesDataTo(other, tasks.task(next.id()), state))) {
        return other.name();
      }
    }
    return null;
  }

  /**
   * Whether the tasks write to the same source, and the first one's service was removed or stopped,
   * as after a rename. A service that goes on running shares the source on purpose.
   */
  private static boolean leavesDataTo(
      DesiredTask other, @Nullable DesiredTask next, ClusterState state) {
    return next != null
        && !Collections.disjoint(written(other), written(next))
        && state.tasks().values().stream()
            .noneMatch(task -> task.wanted() && task.serviceId().equals(other.serviceId()));
  }

  /** The names of the volumes, and the node's paths, to which the task writes data. */
  private static List<String> written(DesiredTask task) {
    return Stream.ofNullable(task.container())
        .flatMap(container -> container.mounts().stream())
        .filter(SourceKind::writesData)
        .flatMap(
            mount ->
                Stream.concat(
                    Stream.ofNullable(mount.source()),
                    Stream.ofNullable(SourceKind.boundPath(mount))))
        .map(source -> source.replaceFirst("/+$", ""))
        .toList();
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
