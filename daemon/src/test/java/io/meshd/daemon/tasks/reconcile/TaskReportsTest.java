package io.meshd.daemon.tasks.reconcile;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TaskReportsTest {
  private static final Duration NEVER = Duration.ofDays(100_000);

  private final BlockingQueue<List<Command.Report>> sent = new LinkedBlockingQueue<>();

  @Test
  void stepsOfQuickStartAreNotReported() throws Exception {
    try (TaskReports reports = new TaskReports(sent::add, NEVER, NEVER)) {
      for (Phase phase : List.of(Phase.ACCEPTED, Phase.PREPARING, Phase.STARTING, Phase.RUNNING)) {
        reports.onStatus("t1", status(phase, null));
      }
      assertEquals(List.of(TaskState.RUNNING), states());
    }
  }

  @Test
  void stepsOfSlowStartAreReported() throws Exception {
    try (TaskReports reports = new TaskReports(sent::add, Duration.ofMillis(1), NEVER)) {
      reports.onStatus("t1", status(Phase.PREPARING, null));
      assertEquals(List.of(TaskState.PREPARING), states());
    }
  }

  @Test
  void openPortAndEndAreReportedAtOnce() throws Exception {
    try (TaskReports reports = new TaskReports(sent::add, NEVER, NEVER)) {
      reports.onStatus("t1", status(Phase.STARTING, List.of("80/tcp")));
      assertEquals(List.of(TaskState.STARTING), states());
      reports.onStatus("t2", status(Phase.REJECTED, null));
      assertEquals(List.of(TaskState.REJECTED), states());
    }
  }

  @Test
  void containerOfOneOffTaskIsReportedAtOnce() throws Exception {
    TestCluster cluster = TestCluster.of(1);
    Services.ServiceSpec spec =
        Json.MAPPER.readValue(
            """
            {"Name":"db","TaskTemplate":{"ContainerSpec":{"Image":"db"}}}""",
            Services.ServiceSpec.class);
    cluster.done(new Command.CreateOneOff(TestCluster.AT, "t1", spec, 1, "n1", null));
    try (TaskReports reports = new TaskReports(sent::add, NEVER, NEVER)) {
      reports.onState(cluster.state());
      reports.repeat(
          "t1", TaskReports.stateOf(status(Phase.PREPARING, null)).withContainer("c1", null));
      assertEquals(List.of(TaskState.PREPARING), states());
    }
  }

  @Test
  void manyStartingTasksAreReportedTogetherUntilOneEndsOrFewAreLeft() throws Exception {
    try (TaskReports reports = new TaskReports(sent::add, NEVER, NEVER)) {
      for (int i = 0; i < TaskReports.MANY + 20; i++) {
        reports.onStatus("t" + i, status(Phase.STARTING, null));
      }
      reports.onStatus("t0", status(Phase.FAILED, null));
      assertEquals(TaskState.FAILED, states().getFirst());
      for (int i = 1; i <= 20; i++) {
        reports.onStatus("t" + i, status(Phase.RUNNING, null));
      }
      assertEquals(Collections.nCopies(20, TaskState.RUNNING), states());
    }
  }

  @Test
  void tasksThatNeverStartDelayOthersOnlyUntilNextTick() throws Exception {
    try (TaskReports reports = new TaskReports(sent::add, NEVER, Duration.ofMillis(1))) {
      for (int i = 0; i < TaskReports.MANY; i++) {
        reports.onStatus("t" + i, status(Phase.PREPARING, null));
      }
      reports.onStatus("rejected", status(Phase.REJECTED, null));
      while (!states().contains(TaskState.REJECTED)) {
        // the steps may come in several batches
      }
      reports.onStatus("quick", status(Phase.RUNNING, null));
      assertEquals(List.of(TaskState.RUNNING), states());
    }
  }

  private List<TaskState> states() throws InterruptedException {
    return sent.take().stream().map(report -> report.status().state()).toList();
  }

  private static TaskStatus status(Phase phase, @Nullable List<String> openPorts) {
    return new TaskStatus(
        phase,
        Instant.EPOCH,
        "",
        null,
        null,
        null,
        List.of(),
        null,
        null,
        openPorts,
        null,
        null,
        null);
  }
}
