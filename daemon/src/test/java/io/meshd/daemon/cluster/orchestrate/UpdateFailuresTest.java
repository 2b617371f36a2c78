package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Ended tasks that count as failures of an update, in virtual time. */
class UpdateFailuresTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  private static Services.ServiceSpec service(
      long replicas, Services.@Nullable UpdateConfig config, String command) {
    return service(replicas, config, command, null, null);
  }

  private static Services.ServiceSpec service(
      long replicas,
      Services.@Nullable UpdateConfig config,
      String command,
      @Nullable String restart,
      @Nullable String constraint) {
    Services.RestartPolicy policy =
        restart == null ? null : new Services.RestartPolicy(restart, null, null, null);
    Services.Placement placement =
        constraint == null ? null : new Services.Placement(List.of(constraint), null, null, null);
    Services.ServiceSpec spec =
        with(spec("web", replicas), TestCluster.task(List.of(command), policy, placement, null));
    return config == null ? spec : with(spec, config);
  }

  private static Services.UpdateConfig config(
      Duration delay, String onFailure, Duration monitor, double ratio) {
    return new Services.UpdateConfig(
        1L, delay.toNanos(), onFailure, monitor.toNanos(), ratio, null);
  }

  private String updateState() {
    Services.UpdateStatus status = cluster.service("web").updateStatus();
    return status == null ? "" : String.valueOf(status.state());
  }

  private static boolean runs(TaskRecord task, String command) {
    return List.of(command).equals(task.spec().containerSpec().command());
  }

  private long running(String command) {
    return sim.running().stream().filter(task -> runs(task, command)).count();
  }

  @Test
  void updateReplacesTasksThatWaitForRestart() {
    sim.crashing = task -> runs(task, "false");
    cluster.done(createService("s", service(3, null, "false")));
    sim.run(Duration.ofMinutes(10));
    assertEquals(0, sim.running().size());
    cluster.done(cluster.update("web", service(3, null, "true")));
    sim.settle();
    assertEquals("updating", updateState());
    assertEquals(3, running("true"), "no restart delay holds an update up");
    sim.run(MINUTE);
    assertEquals("completed", updateState());
  }

  @Test
  void updateBeginsWithTaskThatDoesNotRun() {
    sim.crashing = task -> runs(task, "v1") && task.slot() == 3;
    cluster.done(createService("s", service(3, null, "v1")));
    sim.settle();
    sim.mostDown = 0;
    cluster.done(cluster.update("web", service(3, null, "v2")));
    sim.run(MINUTE);
    assertEquals("completed", updateState());
    assertEquals(1, sim.mostDown);
  }

  @Test
  void updateAtRestartTimeCanFailToo() {
    sim.crashing = task -> true;
    Services.UpdateConfig config = config(Duration.ZERO, "rollback", Duration.ofSeconds(5), 0);
    cluster.done(createService("s", service(1, config, "v1")));
    sim.settle();
    sim.now = sim.now.plus(MINUTE);
    cluster.done(cluster.update("web", service(1, config, "v2")));
    sim.settle();
    assertEquals("rollback_paused", updateState(), "neither the new version runs nor the old");
  }

  @Test
  void updatePlacesTasksThatNeverRan() {
    cluster.done(createService("s", service(2, null, "v1", null, "node.labels.a==b")));
    sim.settle();
    assertEquals(0, sim.running().size());
    cluster.done(cluster.update("web", service(2, null, "v2")));
    sim.run(MINUTE);
    assertEquals(2, running("v2"));
    assertEquals("completed", updateState());
  }

  @Test
  void updateRunsFinishedTasksAgain() {
    cluster.done(createService("s", service(2, null, "v1", "none", null)));
    sim.settle();
    for (TaskRecord task : sim.running()) {
      cluster.report(sim.at(), TaskState.COMPLETE, task.id());
    }
    sim.run(MINUTE);
    assertEquals(0, sim.running().size());
    cluster.done(cluster.update("web", service(2, null, "v2", "none", null)));
    sim.run(MINUTE);
    assertEquals(2, running("v2"));
    assertEquals("completed", updateState());
  }

  @Test
  void endAfterTheMonitorTimeIsNoFailure() {
    Services.UpdateConfig slow =
        config(Duration.ofMinutes(5), "rollback", Duration.ofSeconds(5), 0);
    cluster.done(createService("s", service(3, slow, "v1")));
    sim.settle();
    cluster.done(cluster.update("web", service(3, slow, "v2")));
    sim.run(Duration.ofMinutes(3));
    crash("v2");
    sim.run(Duration.ofHours(1));
    assertEquals("completed", updateState());
    assertEquals(3, running("v2"));
  }

  @Test
  void lastTaskIsMonitoredLongerThanTheDelay() {
    Services.UpdateConfig slow =
        config(Duration.ofSeconds(15), "rollback", Duration.ofSeconds(5), 0);
    cluster.done(createService("s", service(2, slow, "v1")));
    sim.settle();
    cluster.done(cluster.update("web", service(2, slow, "v2")));
    sim.run(Duration.ofMillis(15_000 + 15_900));
    assertEquals("updating", updateState());
    cluster.report(sim.at(), TaskState.FAILED, sim.running().getLast().id());
    sim.run(Duration.ofHours(1));
    assertEquals("rollback_completed", updateState());
    assertEquals(2, running("v1"));
  }

  @Test
  void endWithinTheMonitorTimeIsAFailure() {
    Services.UpdateConfig slow = config(Duration.ZERO, "rollback", Duration.ofMinutes(5), 0);
    cluster.done(createService("s", service(3, slow, "v1")));
    sim.settle();
    cluster.done(cluster.update("web", service(3, slow, "v2")));
    sim.run(Duration.ofMinutes(3));
    assertEquals("updating", updateState());
    crash("v2");
    sim.run(Duration.ofHours(1));
    assertEquals("rollback_completed", updateState());
    assertEquals(3, running("v1"));
  }

  @Test
  void monitorTimeOfZeroIsTheDefault() {
    Services.UpdateConfig none = config(Duration.ZERO, "pause", Duration.ZERO, 0);
    cluster.done(createService("s", service(1, none, "v1")));
    sim.settle();
    cluster.done(cluster.update("web", service(1, none, "v2")));
    sim.run(Duration.ofSeconds(4));
    crash("v2");
    sim.settle();
    assertEquals("paused", updateState());
  }

  @Test
  void oneShotTaskIsNotStartedTwice() {
    Services.UpdateConfig startFirst =
        new Services.UpdateConfig(1L, null, "continue", null, null, "start-first");
    cluster.done(createService("s", service(1, startFirst, "v1", "none", null)));
    sim.settle();
    sim.stuck = task -> runs(task, "v2");
    cluster.done(cluster.update("web", service(1, startFirst, "v2", "none", null)));
    sim.settle();
    TaskRecord next = sim.tasks(task -> runs(task, "v2")).getFirst();
    cluster.report(sim.at(), TaskState.FAILED, next.id());
    sim.run(MINUTE);
    assertEquals("completed", updateState());
    assertEquals(2, cluster.state().tasks().size());
    assertEquals(1, running("v1"));
  }

  @Test
  void imagePullDoesNotCountAsRunTime() {
    Services.UpdateConfig slow = config(Duration.ofSeconds(1), "pause", Duration.ofSeconds(5), 0);
    cluster.done(createService("s", service(3, slow, "v1")));
    sim.settle();
    sim.stuck = task -> runs(task, "v2");
    sim.crashing = task -> runs(task, "v2");
    cluster.done(cluster.update("web", service(3, slow, "v2")));
    sim.run(Duration.ofMinutes(20));
    assertEquals("updating", updateState());
    sim.stuck = task -> false;
    sim.run(MINUTE);
    assertEquals("paused", updateState());
    assertEquals(2, running("v1"));
  }

  @Test
  void crashLoopOfOneSlotIsOneFailure() {
    Services.UpdateConfig some =
        config(Duration.ofSeconds(1), "rollback", Duration.ofSeconds(5), 0.3);
    cluster.done(createService("s", service(10, some, "v1")));
    sim.settle();
    sim.crashing = task -> runs(task, "v2") && task.slot() == 3;
    cluster.done(cluster.update("web", service(10, some, "v2")));
    sim.run(Duration.ofMinutes(10));
    assertEquals("completed", updateState());
    assertEquals(9, running("v2"));
  }

  @Test
  void failuresAboveRatioStopUpdate() {
    Services.UpdateConfig some = config(Duration.ofSeconds(1), "pause", Duration.ofSeconds(5), 0.3);
    cluster.done(createService("s", service(10, some, "v1")));
    sim.settle();
    sim.crashing = task -> runs(task, "v2") && task.slot() <= 4;
    cluster.done(cluster.update("web", service(10, some, "v2")));
    sim.run(Duration.ofMinutes(10));
    assertEquals("paused", updateState());
    assertEquals(6, running("v1"));
  }

  @Test
  void newLeaderDoesNotCountLongRunningTaskAsFailure() {
    Services.UpdateConfig slow =
        config(Duration.ofMinutes(10), "rollback", Duration.ofSeconds(5), 0);
    cluster.done(createService("s", service(2, slow, "v1")));
    sim.settle();
    cluster.done(cluster.update("web", service(2, slow, "v2")));
    sim.run(Duration.ofMinutes(3));
    crash("v2");
    sim.newLeader();
    sim.run(Duration.ofHours(1));
    assertEquals("completed", updateState());
  }

  @Test
  void returningNodeStartsNoUpdateOfGlobalService() {
    Services.ServiceMode global = new Services.ServiceMode(null, new Services.Global());
    cluster.done(createService("s", with(service(1, null, "v1"), global)));
    sim.settle();
    cluster.status(2, NodeRecord.NodeState.DOWN);
    cluster.done(cluster.update("web", with(service(1, null, "v2"), global)));
    sim.run(MINUTE);
    assertEquals("completed", updateState());
    Services.UpdateStatus before = cluster.service("web").updateStatus();
    cluster.status(2, NodeRecord.NodeState.READY);
    sim.run(MINUTE);
    assertEquals(3, running("v2"));
    assertEquals(before, cluster.service("web").updateStatus());
  }

  private void crash(String command) {
    TaskRecord task =
        sim.running().stream().filter(one -> runs(one, command)).findFirst().orElseThrow();
    cluster.report(sim.at(), TaskState.FAILED, task.id());
    assertTrue(sim.decide().commands().stream().noneMatch(Command.RemoveTasks.class::isInstance));
  }
}
