package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.TaskHealth;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers when tasks of services under update began to run. The record of an ended task no longer
 * has this time, which tells a task that crashed at once from one whose image took minutes to pull.
 * Every manager collects the times from each version of the state, so a new leader has them too.
 */
final class TaskStarts implements StateListener {
  private static final Instant NOT_YET = Instant.MAX;

  /** When each task began to run, by its node's clock. */
  private final Map<String, Instant> starts = new ConcurrentHashMap<>();

  // Used by the thread that brings the states.
  private ClusterState known = ClusterState.empty();
  private final Set<String> updating = new HashSet<>();

  @Override
  public void onState(ClusterState state) {
    boolean begins = followUpdates(state);
    if (updating.isEmpty()) {
      starts.clear();
    } else {
      // An update that begins makes all tasks news.
      RecordMap.changes(
          begins ? Map.of() : known.tasks(),
          state.tasks(),
          (id, old, task) -> {
            if (task == null) {
              starts.remove(id);
            } else if (updating.contains(task.serviceId())) {
              note(task);
            }
          });
      if (begins) {
        starts.keySet().retainAll(state.tasks().keySet());
      }
    }
    known = state;
  }

  /** Finds the services under update; true when there is a new one. */
  private boolean followUpdates(ClusterState state) {
    int before = updating.size();
    Set<String> ended = new HashSet<>();
    RecordMap.changes(
        known.services(),
        state.services(),
        (id, old, service) -> {
          if (service != null && RollingUpdate.active(service)) {
            updating.add(id);
          } else {
            ended.add(id);
          }
        });
    boolean begins = updating.size() > before;
    updating.removeAll(ended);
    return begins;
  }

  private void note(TaskRecord task) {
    if (task.status().state().terminal()) {
      return;
    }
    if (!task.status().started() || !TaskHealth.isGood(task.status().health())) {
      starts.putIfAbsent(task.id(), NOT_YET);
    } else if (starts.getOrDefault(task.id(), NOT_YET).equals(NOT_YET)) {
      starts.put(task.id(), Times.parse(task.status().timestamp(), Instant.MIN));
    }
  }

  /**
   * Whether an ended task never ran, or ended within that time after its start. If its start was
   * not observed, the time since its creation counts.
   */
  boolean endedWithin(TaskRecord task, Duration time) {
    Instant end = Times.parse(task.status().timestamp(), Instant.MAX);
    Instant start = starts.getOrDefault(task.id(), Times.parse(task.createdAt(), Instant.MIN));
    return start.equals(NOT_YET) || !end.isAfter(start.plus(time));
  }
}
