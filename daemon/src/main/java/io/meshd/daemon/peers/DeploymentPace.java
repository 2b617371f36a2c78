package io.meshd.daemon.peers;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskState;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.view.ChangePace;
import io.meshd.gossip.protocol.TokenBucket;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds back states while a large stack is deployed, so that a node takes new services once in each
 * {@link #INTERVAL} and compiles its tables and names less often than at the {@link ChangePace}.
 *
 * <p>A state waits only if it just adds services and starts their first tasks. Everything that
 * existing connections depend on passes at once, and takes the held changes with it: updates,
 * removals, failed and replaced tasks, nodes, keys. Not thread-safe.
 */
@SuppressWarnings("ReferenceEquality") // versions share what has not changed
final class DeploymentPace {
  /** A deployment is large when it adds more services than this, plus one in each interval. */
  static final int FREE_SERVICES = 20;

  static final Duration INTERVAL = Duration.ofSeconds(1);

  /** How long a large deployment lasts after its last service; the tasks start in this time. */
  static final Duration AFTERMATH = Duration.ofSeconds(30);

  /** Tasks that are created within this time after their service are its first tasks. */
  static final Duration FIRST_TASKS = Duration.ofSeconds(10);

  private final TokenBucket services;
  private long largeUntilNanos;
  private long passedNanos;

  /** The last state that was passed on; null before the first one. */
  private @Nullable ClusterState passed;

  /** The last state that was offered, held or not. */
  private ClusterState offered = ClusterState.empty();

  DeploymentPace(long nowNanos) {
    services = new TokenBucket(FREE_SERVICES, INTERVAL, nowNanos);
    largeUntilNanos = nowNanos;
    passedNanos = nowNanos;
  }

  /** Returns how long the state must wait. Zero means that the caller passes it on now. */
  Duration offer(ClusterState state, long nowNanos) {
    if (passed != null) {
      countNewServices(state, nowNanos);
    }
    offered = state;
    if (passed != null && passed.hasSameRecords(state)) {
      return Duration.ZERO;
    }
    long left = passedNanos + INTERVAL.toNanos() - nowNanos;
    if (passed != null && left > 0 && nowNanos - largeUntilNanos < 0 && onlyStarts(passed, state)) {
      return Duration.ofNanos(left);
    }
    passed = state;
    passedNanos = nowNanos;
    return Duration.ZERO;
  }

  private void countNewServices(ClusterState state, long nowNanos) {
    RecordMap.changes(
        offered.services(),
        state.services(),
        (_, old, _) -> {
          if (old == null && !services.tryTake(nowNanos)) {
            largeUntilNanos = nowNanos + AFTERMATH.toNanos();
          }
        });
  }

  private static boolean onlyStarts(ClusterState old, ClusterState next) {
    return old.cluster() == next.cluster()
        && old.nodes() == next.nodes()
        && old.endpoints() == next.endpoints()
        && old.payloads() == next.payloads()
        && onlyAdds(old.networks(), next.networks())
        && onlyAdds(old.services(), next.services())
        && onlyAdds(old.nodeAddresses(), next.nodeAddresses())
        && RecordMap.allChanges(
            old.tasks(),
            next.tasks(),
            (before, task) -> task != null && starts(before, task, next));
  }

  private static <V> boolean onlyAdds(Map<String, V> old, Map<String, V> next) {
    return RecordMap.allChanges(old, next, (before, _) -> before == null);
  }

  /**
   * Whether the task is a first task of its service, and is new or closer to running than before.
   */
  private static boolean starts(@Nullable TaskRecord before, TaskRecord task, ClusterState state) {
    ServiceRecord service = state.services().get(task.serviceId());
    return service != null
        && task.desiredState() == TaskState.RUNNING
        && !task.status().state().terminal()
        && (before == null
            || (before.status().state().compareTo(task.status().state()) <= 0
                && task.attachments().containsAll(before.attachments())))
        && Times.parse(task.createdAt(), Instant.MAX)
            .isBefore(Times.parse(service.createdAt(), Instant.MIN).plus(FIRST_TASKS));
  }
}
