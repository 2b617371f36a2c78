package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Overviews;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.AuditLines;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.rest.system.ClusterEvents;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The loop with a real state machine and clock; {@link DecisionsTest} covers its decisions. */
class OrchestratorTest {
  private final TestCluster cluster = TestCluster.of(2);

  /** Applies proposals directly, one at a time. */
  private final Proposer proposer =
      new Proposer() {
        @Override
        public boolean confirm() {
          return true;
        }

        @Override
        public synchronized Outcome propose(Command command) {
          return StateCodec.decodeOutcome(cluster.machine().apply(StateCodec.encode(command)));
        }

        @Override
        public ClusterState state() {
          return cluster.machine().state();
        }
      };

  private final Orchestrator orchestrator =
      new Orchestrator(
          proposer, cluster.machine()::subscribe, InstantSource.system(), Ids.random());

  /** Long enough that only a hang reaches it, even on a busy machine. */
  private static ConditionFactory await() {
    return Awaitility.await().atMost(Duration.ofMinutes(2));
  }

  @AfterEach
  void stop() {
    orchestrator.stop();
  }

  private long tasks(TaskState state) {
    return cluster.state().tasks().values().stream()
        .filter(task -> task.status().state() == state)
        .count();
  }

  private void report(TaskRecord task, TaskState state) {
    String at = Instant.now().toString();
    proposer.propose(
        new Command.ReportTasks(
            at,
            List.of(
                new Command.Report(
                    task.id(), new TaskRecord.Status(state, at, null, null, null, null)))));
  }

  @Test
  void createsAndRestartsTasksByItself() {
    orchestrator.start();
    orchestrator.start();
    proposer.propose(
        createService(
            "s",
            TestCluster.with(
                spec("web", 3),
                TestCluster.task(
                    List.of("x"),
                    new Services.RestartPolicy("any", 300_000_000L, null, null),
                    null,
                    null))));
    await().until(() -> tasks(TaskState.ASSIGNED) == 3);
    TaskRecord first = cluster.state().tasks().values().iterator().next();
    report(first, TaskState.FAILED);
    // Only the clock wakes the loop for this restart.
    await().until(() -> tasks(TaskState.ASSIGNED) == 3);
    assertEquals(1, tasks(TaskState.FAILED));
  }

  /** Another service has taken the old port. Other services are not held up. */
  @Test
  void refusedRollbackPausesUpdateWithReason() {
    Services.ServiceSpec before =
        TestCluster.with(
            TestCluster.with(
                spec("web", 1), new Services.UpdateConfig(1L, null, "rollback", null, null, null)),
            null,
            TestCluster.port(8080, 80));
    orchestrator.start();
    proposer.propose(createService("s", before));
    await().until(() -> tasks(TaskState.ASSIGNED) == 1);
    TaskRecord first = newest();
    report(first, TaskState.RUNNING);
    proposer.propose(
        cluster.update(
            "web",
            TestCluster.with(
                TestCluster.with(before, null, new Services.PortConfig[0]),
                TestCluster.task(List.of("v2"), null, null, null))));
    proposer.propose(
        createService("t", TestCluster.with(spec("other", 0), null, TestCluster.port(8080, 80))));
    report(first, TaskState.SHUTDOWN);
    await()
        .until(
            () ->
                !newest().id().equals(first.id())
                    && newest().status().state() == TaskState.ASSIGNED);
    report(newest(), TaskState.FAILED);
    await()
        .untilAsserted(
            () -> {
              Services.UpdateStatus status = cluster.service("web").updateStatus();
              assertTrue(
                  status != null
                      && String.valueOf(status.message())
                          .startsWith("update paused because it cannot be rolled back: port"),
                  String.valueOf(status));
            });
    proposer.propose(createService("u", spec("later", 1)));
    await().until(() -> newest().serviceId().equals("u"));
  }

  @Test
  void automaticRollbackNamesItsSettingsInAuditLineAndEvent() {
    ClusterEvents events = new ClusterEvents(Clock.systemUTC());
    cluster.machine().subscribe(events);
    cluster.done(TestCluster.createNetwork("net", "net"));
    Services.ServiceSpec web =
        TestCluster.with(
            spec("web", 1, "net"),
            new Services.UpdateConfig(1L, null, "rollback", null, null, null));
    Services.ServiceSpec updated = web.withTaskTemplate(web.taskTemplate().withForceUpdate(1));
    try (AuditLines audit = new AuditLines()) {
      orchestrator.start();
      proposer.propose(createService("s", withRules(web, "0.0.0.0/0", null)));
      await().until(() -> tasks(TaskState.ASSIGNED) == 1);
      TaskRecord first = newest();
      report(first, TaskState.RUNNING);
      Services.Policy policy = new Services.Policy(List.of("app"), null);
      proposer.propose(cluster.update("web", withRules(updated, "192.0.2.0/24", policy)));
      report(first, TaskState.SHUTDOWN);
      await()
          .until(
              () -> isUpdated(newest().spec()) && newest().status().state() == TaskState.ASSIGNED);
      report(newest(), TaskState.FAILED);
      // The leader's second command, which drops the failed spec, must add no line.
      await()
          .until(
              () -> {
                ServiceRecord now = cluster.service("web");
                return !isUpdated(now.spec().taskTemplate()) && !now.keepsFailedSpec();
              });
      orchestrator.stop();

      assertEquals(
          List.of(
              "accepted verb=rollback kind=service name=web id=s changed=port.8080.allow"
                  + " removed=allow-from by=leader"),
          audit.all());
    }
    List<String> changes = events.recent().stream().map(Overviews.Event::text).toList();
    assertTrue(
        changes.stream()
            .anyMatch(
                text ->
                    text.contains("rollback started")
                        && text.endsWith("changed port.8080.allow, removed allow-from")),
        changes.toString());
  }

  private static boolean isUpdated(Services.TaskSpec spec) {
    return Objects.equals(spec.forceUpdate(), 1L);
  }

  private static Services.ServiceSpec withRules(
      Services.ServiceSpec spec, String clients, Services.@Nullable Policy policy) {
    Services.PortConfig port = TestCluster.port(8080, 80).with(null, List.of(clients), null);
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels(),
        spec.taskTemplate(),
        spec.mode(),
        spec.updateConfig(),
        null,
        null,
        new Services.EndpointSpec(null, List.of(port), null, null, policy, null, null));
  }

  private TaskRecord newest() {
    return cluster.state().tasks().values().stream()
        .max(Comparator.comparing(TaskRecord::createdAt))
        .orElseThrow();
  }

  @Test
  void stoppedLoopProposesNothingAndCanRestart() {
    orchestrator.start();
    orchestrator.stop();
    proposer.propose(createService("s", spec("web", 2)));
    assertEquals(0, cluster.state().tasks().size());
    orchestrator.start();
    await().until(() -> tasks(TaskState.ASSIGNED) == 2);
  }
}
