package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.state.AwaitedNode;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One bad service, node or command does not hold up the others, and is reported. */
@Tag("slow")
class FaultIsolationTest {
  private final TestCluster cluster = TestCluster.of(2);
  private StateMachine machine = cluster.machine();
  private @Nullable Orchestrator orchestrator;

  /** The commands that the log does not take, and its response. */
  private volatile Predicate<Command> refused = _ -> false;

  private volatile Outcome.Reason reason = Outcome.Reason.NO_SPACE;

  private final Proposer proposer =
      new Proposer() {
        @Override
        public boolean confirm() {
          return true;
        }

        @Override
        public synchronized Outcome propose(Command command) {
          return refused.test(command)
              ? new Outcome.Refused(reason, "not taken")
              : machine.apply(command);
        }

        @Override
        public ClusterState state() {
          return machine.state();
        }
      };

  private void start() {
    orchestrator =
        new Orchestrator(proposer, machine::subscribe, InstantSource.system(), Ids.random());
    orchestrator.start();
  }

  @AfterEach
  void stop() {
    if (orchestrator != null) {
      orchestrator.stop();
    }
  }

  private Map<String, String> problems() {
    return orchestrator == null ? Map.of() : orchestrator.problems();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofMinutes(2))
        .until(condition);
  }

  private List<TaskRecord> tasks(String serviceId) {
    return machine.state().tasks().values().stream()
        .filter(task -> task.serviceId().equals(serviceId))
        .toList();
  }

  private void report(String taskId, TaskState state) {
    String at = Times.format(Instant.now());
    TaskRecord.Status status = new TaskRecord.Status(state, at, null, null, null, null);
    proposer.propose(new Command.ReportTasks(at, List.of(new Command.Report(taskId, status))));
  }

  /** Continues with a stored state that the API would not have accepted. */
  private void corrupt(String text, String replacement) {
    String json = new String(StateCodec.encode(cluster.state()), UTF_8);
    assertTrue(json.contains(text), json);
    machine = new StateMachine(StateCodec.decode(json.replace(text, replacement).getBytes(UTF_8)));
  }

  private static Services.ServiceSpec constrained(String name, long replicas, String constraint) {
    Services.Placement placement = new Services.Placement(List.of(constraint), null, null, null);
    return with(spec(name, replicas), TestCluster.task(List.of("x"), null, placement, null));
  }

  private static Services.ServiceSpec restartingAfter(String name, long replicas, long nanos) {
    Services.RestartPolicy policy = new Services.RestartPolicy("any", nanos, null, null);
    return with(spec(name, replicas), TestCluster.task(List.of("x"), policy, null, null));
  }

  @Test
  void waitOfCenturiesDoesNotEndTheLoop() {
    Services.ServiceSpec spec = spec("patient", 0);
    Services.TaskSpec task = spec.taskTemplate();
    cluster.done(
        createService(
            "patient",
            spec.withTaskTemplate(
                task.with(task.containerSpec().withStopGracePeriod(Long.MAX_VALUE), "process"))));
    cluster.tasks("patient", "n1", "t");
    cluster.report(TaskState.RUNNING, "t");
    start();
    await(() -> cluster.task("t").desiredState() == TaskState.SHUTDOWN);
    // Only the clock ends this restart delay, so the loop waits with both times.
    proposer.propose(createService("after", restartingAfter("after", 1, 100_000_000)));
    await(() -> tasks("after").size() == 1);
    report(tasks("after").getFirst().id(), TaskState.FAILED);
    await(() -> tasks("after").size() == 2);
    proposer.propose(createService("last", spec("last", 1)));
    await(() -> tasks("last").size() == 1);
    assertEquals(Map.of(), problems());
  }

  @Test
  void exceptionForOneServiceIsReportedAndSparesTheOthers() {
    cluster.done(createService("bad", constrained("bad", 2, "node.role!=none")));
    cluster.tasks("bad", "n1", "t");
    cluster.done(createService("good", spec("good", 2)));
    corrupt("[\"x\"]", "[\"x\"],\"Mounts\":[null]");
    start();
    await(() -> tasks("good").size() == 2 && !problems().isEmpty());
    assertEquals(Set.of("bad"), problems().keySet());
    assertTrue(String.valueOf(problems().get("bad")).startsWith("scheduling fails: internal"));
    assertEquals(TaskState.RUNNING, tasks("bad").getFirst().desiredState());
    proposer.propose(new Command.RemoveService(AT, "bad"));
    report("t", TaskState.SHUTDOWN);
    await(() -> tasks("bad").isEmpty() && problems().isEmpty());
  }

  @Test
  void exceptionForOneNodeSkipsOnlyThatNode() {
    Services.ServiceSpec web = constrained("web", 2, "node.platform.os==linux");
    cluster.done(createService("web", web));
    cluster.done(
        createService(
            "agent",
            with(
                constrained("agent", 1, "node.platform.os==linux"),
                new Services.ServiceMode(null, new Services.Global()))));
    corrupt("\"host2\",\"Platform\"", "\"host2\",\"Lost\"");
    start();
    await(() -> problems().containsKey("agent"));
    assertEquals(List.of("n1", "n1"), tasks("web").stream().map(TaskRecord::nodeId).toList());
    TaskRecord pending =
        tasks("agent").stream().filter(task -> task.nodeId().isEmpty()).findAny().orElseThrow();
    assertEquals("n2", AwaitedNode.shownNodeId(pending));
    assertEquals(
        "no suitable node (internal error on 1 node, see meshctl doctor)", pending.status().err());
    assertTrue(String.valueOf(problems().get("agent")).contains("internal error for node n2"));
  }

  @Test
  void refusedGrowthIsReportedAndStopsNoRestart() {
    cluster.done(createService("big", restartingAfter("big", Long.MAX_VALUE, 0)));
    cluster.tasks("big", "n1", "t");
    refused =
        command ->
            command instanceof Command.CreateTasks create
                && create.tasks().stream().anyMatch(task -> task.slot() > 1);
    start();
    await(() -> !problems().isEmpty());
    assertEquals(Map.of("big", "new tasks cannot be created: not taken"), problems());
    report("t", TaskState.FAILED);
    proposer.propose(createService("small", spec("small", 1)));
    await(() -> tasks("big").size() == 2 && tasks("small").size() == 1);
    proposer.propose(cluster.update("big", restartingAfter("big", 1, 0)));
    await(() -> problems().isEmpty());
  }

  private void removeTwoServicesWhileOneCannotBeDeleted() {
    for (String name : List.of("a", "b")) {
      cluster.done(createService(name, spec(name, 1)));
      cluster.tasks(name, "", "task-" + name);
      cluster.done(new Command.RemoveService(AT, name));
    }
    refused =
        command ->
            command instanceof Command.RemoveTasks remove && remove.taskIds().contains("task-a");
    start();
    await(() -> tasks("b").isEmpty());
  }

  @Test
  void refusedBatchIsSplitByService() {
    removeTwoServicesWhileOneCannotBeDeleted();
    await(() -> problems().equals(Map.of("a", "old tasks cannot be deleted: not taken")));
    refused = _ -> false;
    await(() -> tasks("a").isEmpty() && problems().isEmpty());
  }

  @Test
  void commandThatAlwaysTimesOutLetsLaterOnesPass() {
    reason = Outcome.Reason.UNKNOWN;
    removeTwoServicesWhileOneCannotBeDeleted();
    assertEquals(1, tasks("a").size());
  }

  @Test
  void commandsAreSplitByBytes() {
    Simulation sim = new Simulation(2);
    Services.ServiceSpec large =
        with(spec("large", 50), TestCluster.task(List.of("x".repeat(200_000)), null, null, null));
    sim.cluster.done(createService("s", large));
    assertEquals(5, sim.decide().commands().size());

    Plan plan = new Plan("s", null, sim.now, Ids.random(), Set.of());
    sim.settle();
    sim.running().forEach(task -> plan.explain(task, "x".repeat(50_000), null));
    List<Batches.Batch> batches = Batches.of(List.of(plan), new ServiceProblems(), AT);
    assertEquals(25, batches.size());
    batches.forEach(one -> assertTrue(StateCodec.encode(one.command()).length < 128 << 10));
  }

  @Test
  void exceptionForOneTaskSparesItsService() {
    cluster.done(createService("web", constrained("web", 2, "node.platform.os==linux")));
    cluster.tasks("web", "n2", "t");
    corrupt("\"host2\",\"Platform\"", "\"host2\",\"Lost\"");

    start();

    await(() -> problems().getOrDefault("web", "").contains("internal error for task t:"));
    assertEquals(
        List.of("n1", "n2"),
        tasks("web").stream()
            .filter(TaskRecord::reachable)
            .map(TaskRecord::nodeId)
            .sorted()
            .toList());
  }
}
