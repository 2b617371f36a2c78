package io.meshd.daemon.observe.service;

import static java.util.stream.Collectors.groupingBy;

import com.google.common.collect.Comparators;
import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.AwaitedNode;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskRuns;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.volume.VolumeWriters;
import io.meshd.daemon.state.volume.WaitingSlot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.commons.lang3.StringUtils;

/**
 * Finds the {@link Gap}s and crash loops of one service. A replica is its tasks or their {@link
 * TaskRuns}, newest first.
 */
final class Replicas {
  private static final int CRASHES_OF_A_LOOP = 3;
  private static final int ERROR_CHARS = 300;

  // Intervals between restarts: longer ones are no series, and shorter ones are a fault.
  private static final Duration RARE = Duration.ofDays(2);
  private static final Duration FREQUENT = Duration.ofHours(6);

  /** The leader creates a service's tasks within this time of its change. */
  private static final Duration CREATION = Duration.ofSeconds(30);

  private final ClusterState state;
  private final ServiceRecord service;
  private final List<TaskRecord> tasks;
  private final Instant now;
  private final boolean job;
  private final boolean global;

  /** A task that is told to stop may hold the port, address or resources that another waits for. */
  private final boolean anyStops;

  private final boolean firstStart;

  Replicas(ClusterState state, ServiceRecord service, List<TaskRecord> all, Instant now) {
    this.state = state;
    this.service = service;
    this.now = now;
    job = ServiceSpecs.job(service.spec());
    global = ServiceSpecs.global(service.spec());
    tasks =
        all.stream()
            .filter(task -> task.desiredState() != TaskState.REMOVE)
            .filter(task -> Objects.equals(task.jobIteration(), service.jobIteration()))
            // A task that is to run is the newest, whatever the leaders' clocks said.
            .sorted(
                Comparator.comparing(TaskRecord::wanted)
                    .thenComparing(task -> time(task.createdAt()))
                    .reversed())
            .flatMap(task -> TaskRuns.all(task, state).stream())
            .toList();
    anyStops = all.stream().anyMatch(this::stops);
    Services.UpdateStatus update = service.updateStatus();
    firstStart =
        (update == null || update.completedAt() != null) && tasks.stream().allMatch(this::isFirst);
  }

  ServiceCondition judge(VolumeWriters writers) {
    if (ComposeLabels.isStopped(service.spec())) {
      return new ServiceCondition(
          service, 0, 0, 0, null, 0, null, null, null, null, List.of(), null);
    }
    Collection<List<TaskRecord>> all =
        tasks.stream()
            .collect(
                groupingBy(
                    task -> global ? AwaitedNode.shownNodeId(task) : Long.toString(task.slot())))
            .values();
    List<List<TaskRecord>> wanted = all.stream().filter(this::needsTask).toList();
    List<Gap> gaps = new ArrayList<>();
    wanted.stream()
        .filter(replica -> replica.stream().noneMatch(this::isReady))
        .forEach(replica -> gaps.add(gap(replica)));
    long present = (long) wanted.size() - gaps.size();
    long desired = desired(wanted.size(), all.size() - wanted.size());
    long ready = Math.min(present, desired);
    if (ready == desired) {
      gaps.clear(); // of surplus replicas
    } else if (gaps.isEmpty()) {
      gaps.add(withoutTask());
    }
    String stoppedFor = ComposeLabels.stoppedFor(service.spec());
    if (stoppedFor != null) {
      gaps.replaceAll(
          gap ->
              new Gap(
                  Gap.Kind.BLOCKED,
                  gap.since(),
                  "a deploy has stopped it for the job " + stoppedFor));
    }
    boolean outage = ready == 0 && !job && canHaveClients();
    Comparator<Gap> order = Comparator.comparing(Gap::kind).thenComparing(Gap::reason);
    List<Gap> overdue = gaps.stream().filter(gap -> gap.isOverdue(now, outage)).toList();
    List<TaskRecord> crashes =
        wanted.stream().flatMap(replica -> lastCrashOfLoop(replica).stream()).toList();
    return new ServiceCondition(
        service,
        desired,
        ready,
        Math.min(overdue.size(), desired - ready),
        (overdue.isEmpty() ? gaps : overdue).stream().min(order).map(Gap::reason).orElse(null),
        crashes.size(),
        crashes.stream()
            .max(Comparator.comparing(task -> time(task.updatedAt())))
            .map(this::describe)
            .orElse(null),
        all.stream()
            .flatMap(replica -> restarts(replica).stream())
            .max(Comparator.comparing(ServiceCondition.Restarts::faulty))
            .orElse(null),
        all.stream()
            .filter(this::hasGivenUp)
            .map(replica -> describe(replica.getFirst()))
            .findFirst()
            .orElse(null),
        anyStops ? null : BlockedUpdate.of(service, tasks, now, this::describe),
        WaitingSlot.all(writers, service, tasks, now),
        wanted.stream()
            .map(List::getFirst)
            .filter(task -> task.status().staysStopped())
            .findFirst()
            .orElse(null));
  }

  private static boolean isStoppedByUser(TaskRecord task) {
    return task.status().staysStopped() && task.status().state() == TaskState.SHUTDOWN;
  }

  private boolean hasGivenUp(List<TaskRecord> replica) {
    return job
        && replica.getFirst().desiredState() == TaskState.COMPLETE
        && hasFailed(replica.getFirst())
        && replica.stream().noneMatch(Replicas::hasCompleted);
  }

  /** A series is over once a task has lasted twice as long as those before it. */
  private Optional<ServiceCondition.Restarts> restarts(List<TaskRecord> replica) {
    List<TaskRecord> ended =
        replica.stream()
            .dropWhile(task -> !task.status().state().terminal())
            .takeWhile(task -> RestartTiming.endedByItself(task) && service.isUpToDate(task))
            .limit(CRASHES_OF_A_LOOP)
            .toList();
    if (ended.size() < CRASHES_OF_A_LOOP || !replica.getFirst().wanted()) {
      return Optional.empty();
    }
    Instant last = time(ended.getFirst().updatedAt());
    Instant first = time(ended.getLast().createdAt());
    // The first figure lacks one restart delay, and the second the life of the newest task.
    Duration interval =
        Comparators.max(
            Duration.between(first, last).dividedBy(ended.size()),
            Duration.between(first, time(ended.getFirst().createdAt()))
                .dividedBy(ended.size() - 1L));
    if (interval.compareTo(RARE) > 0 || last.plus(interval.multipliedBy(2)).isBefore(now)) {
      return Optional.empty();
    }
    boolean crashes =
        ended.stream().allMatch(task -> hasFailed(task) && task.status().exitCode() != null);
    return Optional.of(
        new ServiceCondition.Restarts(
            interval, crashes && interval.compareTo(FREQUENT) < 0, describe(ended.getFirst())));
  }

  private long desired(long wanted, long finished) {
    if (job) {
      return wanted;
    }
    if (!global) {
      return Math.max(0, ServiceSpecs.replicas(service.spec()) - finished);
    }
    // A stack may have a global service for nodes that this cluster lacks.
    boolean expected =
        !service.ports().isEmpty()
            || (canHaveClients() && tasks.stream().anyMatch(task -> !hasCompleted(task)));
    return Math.max(wanted, expected ? 1 : 0);
  }

  private boolean canHaveClients() {
    return !service.ports().isEmpty() || !ServiceSpecs.attachments(service.spec()).isEmpty();
  }

  private boolean needsTask(List<TaskRecord> replica) {
    TaskRecord newest = replica.getFirst();
    if (job) {
      return newest.wanted() && replica.stream().noneMatch(Replicas::hasCompleted);
    }
    // Without published ports, a service may be meant to run once, or now and then.
    if (hasCompleted(newest) && service.ports().isEmpty()) {
      return false;
    }
    if (!global) {
      return true;
    }
    NodeRecord node = state.nodes().get(AwaitedNode.shownNodeId(newest));
    return newest.wanted()
        || (newest.desiredState() == TaskState.COMPLETE && node != null && !node.drained());
  }

  private Gap gap(List<TaskRecord> replica) {
    TaskRecord task = replica.getFirst();
    Instant changed = time(task.updatedAt());
    NodeRecord node = state.nodes().get(task.nodeId());
    if (node != null && !node.up() && !task.status().state().terminal()) {
      return new Gap(
          node.lost() ? Gap.Kind.FAILED : Gap.Kind.STOPPING,
          time(node.updatedAt()),
          "task %s is on %s, which %s"
              .formatted(
                  task.name(),
                  node.hostname(),
                  node.lost() ? "does not respond" : "runs no meshd"));
    }
    if (isStoppedByUser(task)) {
      return new Gap(Gap.Kind.FAILED, changed, describe(task));
    }
    if (hasFailed(task) || task.desiredState() == TaskState.COMPLETE) {
      boolean forGood = task.desiredState() == TaskState.COMPLETE;
      return new Gap(
          Gap.Kind.FAILED,
          changed,
          describe(task)
              + (forGood
                  ? "; its restart policy allows no other, unless you run `meshctl service update --force %s`"
                      .formatted(service.name())
                  : ""));
    }
    if (task.running() && task.status().reports(TaskHealth.UNHEALTHY)) {
      return new Gap(Gap.Kind.FAILED, changed, describe(task));
    }
    if (stops(task)) {
      // The leader sets the error of a task that its node does not stop.
      return task.status().err() == null
          ? new Gap(Gap.Kind.STOPPING, missedSince(task), "task " + task.name() + " is stopping")
          : new Gap(Gap.Kind.STOPPING, changed, describe(task));
    }
    TaskRecord before = replica.size() > 1 ? replica.get(1) : null;
    boolean afterFailure = before != null && hasFailed(before) && service.isUpToDate(before);
    if (FixedText.TASK_AWAITS_SERVICE.matches(task.status().err())) {
      Gap.Kind waiting = before == null ? Gap.Kind.FIRST_START : Gap.Kind.STARTING;
      return new Gap(waiting, time(task.createdAt()), describe(task));
    }
    NodeRecord former = before == null ? null : state.nodes().get(before.nodeId());
    if (before != null && former != null && former.lost() && !before.status().state().terminal()) {
      return new Gap(
          Gap.Kind.FAILED,
          changed,
          "its task on %s was lost with that node, and %s"
              .formatted(former.hostname(), describe(task)));
    }
    if (task.nodeId().isEmpty()) {
      Gap.Kind waiting = anyStops ? Gap.Kind.STOPPING : Gap.Kind.BLOCKED;
      return new Gap(
          afterFailure ? Gap.Kind.FAILED : waiting, time(task.createdAt()), describe(task));
    }
    if (task.status().state().terminal()) {
      return new Gap(Gap.Kind.STARTING, changed, describe(task));
    }
    if (before != null && afterFailure) {
      return new Gap(Gap.Kind.FAILED, changed, describe(before));
    }
    return firstStart
        ? new Gap(Gap.Kind.FIRST_START, changed, describe(task))
        : new Gap(Gap.Kind.STARTING, time(task.createdAt()), describe(task));
  }

  /** Nobody misses a task without servers, such as a queue's worker, within its grace period. */
  private Instant missedSince(TaskRecord stopping) {
    Instant told = time(stopping.updatedAt());
    Long grace = stopping.spec().containerSpec().stopGracePeriod();
    return Objects.equals(stopping.status().listeners(), 0) && service.ports().isEmpty()
        ? Comparators.min(now, grace == null ? told.plusSeconds(10) : told.plusNanos(grace))
        : told;
  }

  /** For replicas of which the state has no task that is to run. */
  private Gap withoutTask() {
    Instant since =
        tasks.stream()
            .map(task -> time(task.updatedAt()))
            .reduce(time(service.updatedAt()), Comparators::max);
    if (anyStops) {
      return new Gap(Gap.Kind.STOPPING, since, "its last task is stopping");
    }
    return global
        ? new Gap(Gap.Kind.BLOCKED, since, "no available node is suitable for it")
        : new Gap(Gap.Kind.STARTING, since, "the leader has not created its tasks");
  }

  /** A loop ends with an update, or when a task has lived longer than those that failed. */
  private Optional<TaskRecord> lastCrashOfLoop(List<TaskRecord> replica) {
    TaskRecord newest = replica.getFirst();
    boolean ended = newest.status().state().terminal();
    List<TaskRecord> past = ended ? replica : replica.subList(1, replica.size());
    boolean loops =
        past.size() >= CRASHES_OF_A_LOOP
            && newest.wanted()
            && service.isUpToDate(past.getFirst())
            && (ended || time(newest.createdAt()).plus(RestartTiming.STABLE).isAfter(now))
            && RestartTiming.crashes(past, now) >= CRASHES_OF_A_LOOP;
    return loops ? Optional.of(past.getFirst()) : Optional.empty();
  }

  /** A worker does not have the errors of other nodes' tasks. */
  private String describe(TaskRecord task) {
    NodeRecord node = state.nodes().get(AwaitedNode.shownNodeId(task));
    String error = task.status().err();
    return "task %s %s%s%s"
        .formatted(
            task.name(),
            task.status().state() == TaskState.FAILED
                ? "has failed"
                : "is "
                    + (task.status().state() == TaskState.RUNNING && !task.status().runsWell()
                        ? task.status().health()
                        : task.status().state().word()),
            node == null ? "" : " on " + node.hostname(),
            error == null
                ? ""
                : ": " + StringUtils.abbreviate(error.replaceAll("\\p{Cc}+", " "), ERROR_CHARS));
  }

  /** A task that was created later is a successor, even if the cluster keeps no history. */
  private boolean isFirst(TaskRecord task) {
    return task.wanted()
        && !task.status().state().terminal()
        && time(task.createdAt()).isBefore(time(service.updatedAt()).plus(CREATION));
  }

  private boolean isReady(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return task.servesWell() && node != null && node.up();
  }

  private boolean stops(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return !task.wanted() && !task.status().state().terminal() && node != null && !node.lost();
  }

  private static boolean hasCompleted(TaskRecord task) {
    return task.status().state() == TaskState.COMPLETE;
  }

  private static boolean hasFailed(TaskRecord task) {
    return RestartTiming.endedByItself(task) && !hasCompleted(task);
  }

  private Instant time(String text) {
    return Times.parse(text, now);
  }
}
