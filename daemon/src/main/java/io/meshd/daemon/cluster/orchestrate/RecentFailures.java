package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Counts on which nodes a service's tasks have failed or were rejected lately, whatever the task
 * history keeps. As in Swarm, a node is avoided from five failures in five minutes on (swarmkit's
 * countRecentFailures). Fewer only decide between nodes with equally many tasks of the service.
 *
 * <p>Here the restart delay grows, so that a crash loop has too few failures in five minutes. All
 * failures of a loop therefore count as long as its last one. Tasks of an earlier version of the
 * service do not count: perhaps their image did not exist. Not thread-safe.
 */
final class RecentFailures {
  /** How long a failure counts; its cause may be gone by then. */
  private static final Duration COUNTS = Duration.ofMinutes(5);

  /** Longest time between two failures of one crash loop. */
  private static final Duration LOOP_GAP = RestartTiming.STABLE.plus(RestartTiming.MAX_DELAY);

  private static final int AVOID_FROM = 5;

  /**
   * Crashes in a row from which a slot tries other nodes; most have nothing to do with the node.
   */
  private static final int MOVE_FROM = 3;

  /** Failures in a row of one slot. */
  private static final class Streak {
    final long specVersion;
    final Map<String, Integer> byNode = new HashMap<>();
    Instant last = Instant.EPOCH;

    /** The state versions of the last two failures; 0 unless this leader has seen them happen. */
    long lastVersion;

    long previousVersion;
    int length;
    final Set<String> rejectedBy = new HashSet<>();

    Streak(long specVersion) {
      this.specVersion = specVersion;
    }
  }

  /**
   * The failures of one service, by node ID.
   *
   * @param suspicious rejections and crash loops, which may be the node's fault
   */
  record Counts(Map<String, Integer> all, Map<String, Integer> suspicious) {
    boolean avoids(String nodeId) {
      return all.getOrDefault(nodeId, 0) >= AVOID_FROM;
    }

    int suspicious(String nodeId) {
      return suspicious.getOrDefault(nodeId, 0);
    }
  }

  /** By service ID and slot, the oldest first. */
  private final Map<String, Map<Long, List<Streak>>> streaks = new HashMap<>();

  private ClusterState known = ClusterState.empty();

  /** Counts the tasks that have failed since the last call; at first, those of the history. */
  void follow(ClusterState state) {
    List<TaskRecord> failed = new ArrayList<>();
    RecordMap.changes(
        known.tasks(),
        state.tasks(),
        (id, old, task) -> {
          if (task != null && hasFailed(task) && !hasFailed(old)) {
            failed.add(task);
          }
        });
    RecordMap.changes(
        known.services(),
        state.services(),
        (id, old, service) -> {
          if (service == null) {
            streaks.remove(id);
          }
        });
    boolean witnessed = known.version() > 0;
    known = state;
    failed.stream()
        .filter(task -> state.services().containsKey(task.serviceId()))
        .sorted(Comparator.comparing(TaskRecord::updatedAt))
        .forEach(task -> add(task, witnessed));
  }

  private static boolean hasFailed(@Nullable TaskRecord task) {
    return task != null
        && (task.status().state() == TaskState.FAILED
            || task.status().state() == TaskState.REJECTED);
  }

  private void add(TaskRecord task, boolean witnessed) {
    Instant at = Times.parse(task.updatedAt(), Instant.EPOCH);
    List<Streak> ofSlot =
        streaks
            .computeIfAbsent(task.serviceId(), _ -> new HashMap<>())
            .computeIfAbsent(task.slot(), _ -> new ArrayList<>());
    ofSlot.removeIf(old -> old.specVersion != task.specVersion() || !within(COUNTS, old.last, at));
    if (ofSlot.isEmpty() || !within(LOOP_GAP, ofSlot.getLast().last, at)) {
      ofSlot.add(new Streak(task.specVersion()));
    }
    Streak streak = ofSlot.getLast();
    streak.byNode.merge(task.nodeId(), 1, Integer::sum);
    streak.previousVersion = streak.lastVersion;
    streak.lastVersion = witnessed ? task.version() : 0;
    streak.last = at;
    streak.length++;
    if (task.status().state() == TaskState.REJECTED) {
      streak.rejectedBy.add(task.nodeId());
    }
  }

  /** In either direction, because a clock may have been set back. */
  private static boolean within(Duration time, Instant one, Instant other) {
    return Duration.between(one, other).abs().compareTo(time) <= 0;
  }

  /** The IDs of the nodes that have rejected tasks in the latest failures of that task's slot. */
  Set<String> rejectedBy(TaskRecord task) {
    List<Streak> ofSlot = streaks.getOrDefault(task.serviceId(), Map.of()).get(task.slot());
    return ofSlot == null ? Set.of() : ofSlot.getLast().rejectedBy;
  }

  /**
   * Whether the task's failure is the first in a row of its slot. Failures from before the node's
   * last change, such as its return, or from before this leader's start do not count, because each
   * reboot fails all tasks of a node.
   */
  boolean isFirst(TaskRecord task, NodeRecord node) {
    List<Streak> ofSlot = streaks.getOrDefault(task.serviceId(), Map.of()).get(task.slot());
    return ofSlot != null && ofSlot.getLast().previousVersion < node.version();
  }

  Counts of(ServiceRecord service, Instant now) {
    Counts counts = new Counts(new HashMap<>(), new HashMap<>());
    for (List<Streak> ofSlot : streaks.getOrDefault(service.id(), Map.of()).values()) {
      for (Streak streak : ofSlot) {
        if (streak.specVersion == service.specVersion() && within(COUNTS, streak.last, now)) {
          addTo(counts.all, streak);
          if (!streak.rejectedBy.isEmpty() || streak.length >= MOVE_FROM) {
            addTo(counts.suspicious, streak);
          }
        }
      }
    }
    return counts;
  }

  private static void addTo(Map<String, Integer> counts, Streak streak) {
    streak.byNode.forEach((nodeId, count) -> counts.merge(nodeId, count, Integer::sum));
  }
}
