package io.meshd.daemon.cluster.orchestrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.common.collect.Comparators;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Simulates a cluster in virtual time: applies the leader's decisions until there are none, while
 * ready nodes start and end their tasks as their {@link TaskScript}s say. One thread at a time may
 * use it.
 */
public final class Simulation {
  private static final int MOST_ROUNDS = 500;

  final TestCluster cluster;
  volatile Instant now = Instant.parse("2026-01-02T03:04:05Z");

  /** Tasks that their node ignores. */
  Predicate<TaskRecord> stuck = task -> false;

  /** Tasks that end by themselves as soon as they run. */
  Predicate<TaskRecord> crashing = task -> false;

  /** Tasks that end with exit code 0 as soon as they run. */
  Predicate<TaskRecord> completing = task -> false;

  /** What the other tasks do. It is asked again at every step, so a test can change it. */
  public Function<TaskRecord, TaskScript> scripts = TaskScript::of;

  /** A pull of an image by a node's ID: it takes the script's {@code start}, or is rejected. */
  public BiFunction<String, String, TaskScript> pulls = (_, _) -> TaskScript.parse("");

  /** Whether the state machine may refuse the leader's commands without failing the test. */
  public boolean allowsRefusals;

  /** Highest number of missing running tasks of any service after any round. */
  int mostDown;

  private int next;
  private final Ids ids;
  private final ScriptedNodes scriptedNodes;

  /** Never started: the simulation runs the rounds in place of its thread. */
  private final Orchestrator orchestrator;

  private final ServiceProblems problems;
  private TaskStarts starts = new TaskStarts();
  private RemovedPorts removedPorts = new RemovedPorts();
  private RecentFailures failures = new RecentFailures();
  private Decisions leader;

  /** When the leader or a node has something to do next, as of the last round. */
  private Instant wakeAt = Instant.MAX;

  // The state's version and the time at the last comparison of the leader's decision.
  private long comparedVersion = -1;
  private Instant comparedAt = Instant.EPOCH;

  /** A cluster with numbered task IDs, whose nodes react immediately. */
  Simulation(int nodes) {
    this(TestCluster.of(nodes), "task%04d"::formatted, () -> Duration.ZERO);
  }

  /**
   * @param taskIds gives the ID of the nth task, and the same ID when it is asked again
   * @param latency gives the time that is added to each step of a task
   */
  public Simulation(TestCluster cluster, IntFunction<String> taskIds, Supplier<Duration> latency) {
    this.cluster = cluster;
    ids = () -> taskIds.apply(next++);
    scriptedNodes = new ScriptedNodes(cluster, latency);
    orchestrator = new Orchestrator(cluster.proposer(this::apply), _ -> {}, this::now, ids);
    problems = orchestrator.problems;
    leader = decisions();
    cluster.machine().subscribe(starts);
    cluster.machine().subscribe(removedPorts);
  }

  private Outcome apply(Command command) {
    return allowsRefusals ? cluster.apply(command) : cluster.done(command);
  }

  public Instant now() {
    return now;
  }

  /** See {@link Orchestrator#problems()}. */
  public Map<String, String> problems() {
    return orchestrator.problems();
  }

  /** Replaces the leader by one that knows the current state only, not its history. */
  public void newLeader() {
    problems.clear();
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

  public String at() {
    return Times.format(now);
  }

  /**
   * The leader's decision, which must be the same as if it looked at every service. While nothing
   * changes and nothing is due, the two are compared once a second.
   */
  Decisions.Decision decide() {
    if (cluster.state().version() == comparedVersion
        && now.isBefore(wakeAt)
        && Duration.between(comparedAt, now).toSeconds() == 0) {
      return leader.decide(cluster.state(), now);
    }
    comparedVersion = cluster.state().version();
    comparedAt = now;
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
      Decisions.Decision decision = decide();
      try {
        var _ = orchestrator.propose(decision.batches());
      } catch (InterruptedException e) {
        throw new AssertionError("interrupted", e);
      }
      wakeAt = Objects.requireNonNullElse(decision.wakeAt(), Instant.MAX);
      boolean moved = nodes();
      if (decision.batches().isEmpty() && !moved) {
        return;
      }
    }
    throw new AssertionError("does not settle: " + decide().commands());
  }

  /** Advances the time, and settles whenever the leader or a node has something to do. */
  public void run(Duration time) {
    Instant end = now.plus(time);
    settle();
    for (int round = 0; round < MOST_ROUNDS; round++) {
      if (wakeAt.isAfter(end)) {
        now = end;
        settle();
        return;
      }
      now = wakeAt.isAfter(now) ? wakeAt : now.plusMillis(1);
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
      Instant due = scriptedNodes.advance(task, script(task), now);
      moved |= !due.isAfter(now);
      wakeAt = Comparators.min(wakeAt, due);
    }
    Instant pulled = scriptedNodes.pull(pulls, now);
    moved |= !pulled.isAfter(now);
    wakeAt = Comparators.min(wakeAt, pulled);
    long wanted =
        cluster.state().services().values().stream()
            .filter(service -> !ServiceSpecs.global(service.spec()))
            .mapToLong(service -> ServiceSpecs.replicas(service.spec()))
            .sum();
    mostDown = (int) Math.max(mostDown, wanted - running().size());
    return moved;
  }

  private TaskScript script(TaskRecord task) {
    if (task.status().state() == TaskState.RUNNING && task.running()) {
      if (crashing.test(task)) {
        return TaskScript.parse("exit=1");
      }
      if (completing.test(task)) {
        return TaskScript.parse("exit=0");
      }
    }
    return scripts.apply(task);
  }

  public List<TaskRecord> tasks(Predicate<TaskRecord> which) {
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
