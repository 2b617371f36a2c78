package io.meshd.daemon.cluster.orchestrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.api.Services;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Simulates a cluster in virtual time: applies the leader's decisions until there are none, while
 * ready nodes start and end their tasks as told.
 */
final class Simulation {
  private static final int MOST_ROUNDS = 500;

  final TestCluster cluster;
  Instant now = Instant.parse("2026-01-02T03:04:05Z");

  /** Tasks that their node ignores. */
  Predicate<TaskRecord> stuck = task -> false;

  /** Tasks that end by themselves as soon as they run. */
  Predicate<TaskRecord> crashing = task -> false;

  /** Tasks that end with exit code 0 as soon as they run. */
  Predicate<TaskRecord> completing = task -> false;

  /** Highest number of missing running tasks of any service after any round. */
  int mostDown;

  private int next;
  private final Ids ids = () -> String.format("task%04d", next++);
  private final ServiceProblems problems = new ServiceProblems();
  private TaskStarts starts = new TaskStarts();
  private RemovedPorts removedPorts = new RemovedPorts();
  private RecentFailures failures = new RecentFailures();
  private Decisions leader = decisions();

  Simulation(int nodes) {
    cluster = TestCluster.of(nodes);
    cluster.machine().subscribe(starts);
    cluster.machine().subscribe(removedPorts);
  }

  /** Replaces the leader by one that knows the current state only, not its history. */
  void newLeader() {
    cluster.machine().unsubscribe(starts);
    cluster.machine().unsubscribe(removedPorts);
    starts = new TaskStarts();
    removedPorts = new RemovedPorts();
    failures = new RecentFailures();
    leader = decisions();
    cluster.machine().subscribe(starts);
    cluster.machine().subscribe(removedPorts);
  }

  private Decisions decisions() {
    return new Decisions(ids, starts, removedPorts, failures, problems);
  }

  String at() {
    return Times.format(now);
  }

  /** The leader's decision, which must be the same as if it looked at every service. */
  Decisions.Decision decide() {
    int before = next;
    Decisions.Decision complete = decisions().decide(cluster.state(), now);
    next = before;
    Decisions.Decision decision = leader.decide(cluster.state(), now);
    assertEquals(complete, decision);
    for (String id : cluster.state().services().keySet()) {
      assertFalse(problems.has(id, Step.DECIDE) || problems.has(id, Step.CHECK_NODE), "exception");
      assertFalse(problems.has(id, Step.CHECK_TASK), "exception");
    }
    return decision;
  }

  /** Runs until neither the leader nor a node has anything to do at this time. */
  void settle() {
    for (int round = 0; round < MOST_ROUNDS; round++) {
      List<Command> commands = decide().commands();
      commands.forEach(cluster::done);
      boolean moved = nodes();
      if (commands.isEmpty() && !moved) {
        return;
      }
    }
    throw new AssertionError("does not settle: " + decide().commands());
  }

  /** Advances the time, and settles whenever the leader wants to decide again. */
  void run(Duration time) {
    Instant end = now.plus(time);
    settle();
    for (int round = 0; round < MOST_ROUNDS; round++) {
      Instant wake = decide().wakeAt();
      if (wake == null || wake.isAfter(end)) {
        now = end;
        settle();
        return;
      }
      now = wake.isAfter(now) ? wake : now.plusMillis(1);
      settle();
    }
    throw new AssertionError("wakes too often");
  }

  private boolean nodes() {
    boolean moved = false;
    for (TaskRecord task : tasks(t -> !t.nodeId().isEmpty() && !t.status().state().terminal())) {
      NodeRecord node = cluster.state().nodes().get(task.nodeId());
      if (node == null || node.status() != NodeRecord.NodeState.READY || stuck.test(task)) {
        continue;
      }
      TaskState state = task.status().state();
      if (task.desiredState().compareTo(TaskState.RUNNING) > 0) {
        cluster.report(at(), TaskState.SHUTDOWN, task.id());
        moved = true;
      } else if (state != TaskState.RUNNING) {
        cluster.done(started(task));
        moved = true;
      } else if (crashing.test(task)) {
        cluster.report(at(), TaskState.FAILED, task.id());
        moved = true;
      } else if (completing.test(task)) {
        cluster.report(at(), TaskState.COMPLETE, task.id());
        moved = true;
      }
    }
    long wanted =
        cluster.state().services().values().stream()
            .filter(service -> !ServiceSpecs.global(service.spec()))
            .mapToLong(service -> ServiceSpecs.replicas(service.spec()))
            .sum();
    mostDown = (int) Math.max(mostDown, wanted - running().size());
    return moved;
  }

  /**
   * The report of a task that runs, with its host-mode ports unless it is on the host's network.
   */
  private Command started(TaskRecord task) {
    List<Services.PortConfig> ports =
        Objects.requireNonNull(cluster.state().services().get(task.serviceId())).ports().stream()
            .filter(port -> ServiceSpecs.host(port) && !ServiceSpecs.onHostNetwork(task.spec()))
            .toList();
    TaskRecord.Status running =
        new TaskRecord.Status(
            TaskState.RUNNING,
            at(),
            "running",
            null,
            17,
            null,
            ports.isEmpty() ? null : ports,
            null,
            null,
            null,
            0);
    return new Command.ReportTasks(
        at(), List.of(new Command.Report(task.id(), running).knownTo(cluster.state())));
  }

  List<TaskRecord> tasks(Predicate<TaskRecord> which) {
    return cluster.state().tasks().values().stream()
        .filter(which)
        .sorted(Comparator.comparing(TaskRecord::id))
        .toList();
  }

  List<TaskRecord> running() {
    return tasks(
        t -> t.status().state() == TaskState.RUNNING && t.desiredState() == TaskState.RUNNING);
  }

  /** Running tasks per node: n1=2, n2=1. */
  String spread() {
    return running().stream()
        .collect(Collectors.groupingBy(TaskRecord::nodeId, TreeMap::new, Collectors.counting()))
        .toString();
  }

  Set<Long> slots() {
    return running().stream().map(TaskRecord::slot).collect(Collectors.toCollection(HashSet::new));
  }
}
