package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.port;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Progress of rolling updates, in virtual time. */
class UpdateDecisionsTest {
  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  private Services.ServiceSpec changed(
      long replicas, Services.@Nullable UpdateConfig config, String... command) {
    Services.ServiceSpec spec =
        with(spec("web", replicas), TestCluster.task(List.of(command), null, null, null));
    return config == null ? spec : with(spec, config);
  }

  private String updateState() {
    Services.UpdateStatus status = cluster.service("web").updateStatus();
    return status == null ? "" : String.valueOf(status.state());
  }

  private long outdated() {
    long version = cluster.service("web").specVersion();
    return sim.running().stream().filter(t -> t.specVersion() < version).count();
  }

  @Test
  void replacesOneTaskAtATimeWithDelay() {
    cluster.done(createService("s", changed(3, null, "v1")));
    sim.settle();
    sim.mostDown = 0;
    Services.UpdateConfig slow =
        new Services.UpdateConfig(1L, 5_000_000_000L, null, null, null, null);
    cluster.done(cluster.update("web", changed(3, slow, "v2")));
    sim.settle();
    assertEquals("updating", updateState());
    assertEquals(2, outdated());
    sim.run(Duration.ofMillis(4_900));
    // The same update again does not shorten the delay.
    cluster.done(cluster.update("web", changed(3, slow, "v2")));
    sim.settle();
    assertEquals(2, outdated());
    sim.run(Duration.ofMillis(200));
    assertEquals(1, outdated());
    sim.run(Duration.ofSeconds(5));
    assertEquals(0, outdated());
    sim.run(Duration.ofMinutes(1));
    assertEquals("completed", updateState());
    assertEquals(1, sim.mostDown);
    assertEquals(3, sim.tasks(t -> t.desiredState() == TaskState.SHUTDOWN).size());
    assertTrue(sim.decide().commands().isEmpty());
  }

  @Test
  void repeatedUpdateWaitsForTaskThatHasNotStarted() {
    cluster.done(createService("s", changed(3, null, "v1")));
    sim.settle();
    sim.stuck = task -> List.of("v2").equals(task.spec().containerSpec().command());
    for (int i = 0; i < 3; i++) {
      cluster.done(cluster.update("web", changed(3, null, "v2")));
      sim.run(Duration.ofMinutes(1));
      assertEquals("updating", updateState());
      assertEquals(2, sim.running().size());
    }
    sim.stuck = task -> false;
    sim.run(Duration.ofMinutes(1));
    assertEquals("completed", updateState());
    assertEquals(0, outdated());
  }

  @Test
  void startFirstNeverRunsFewerTasks() {
    cluster.done(createService("s", changed(4, null, "v1")));
    sim.settle();
    sim.mostDown = 0;
    Services.UpdateConfig config =
        new Services.UpdateConfig(2L, null, null, null, null, "start-first");
    cluster.done(cluster.update("web", changed(4, config, "v2")));
    sim.run(Duration.ofMinutes(1));
    assertEquals("completed", updateState());
    assertEquals(0, sim.mostDown);
    assertEquals(0, outdated());
    assertEquals(4, sim.running().size());
  }

  @Test
  void startFirstKeepsTasksSpread() {
    Services.UpdateConfig config =
        new Services.UpdateConfig(1L, 5_000_000_000L, null, null, null, "start-first");
    cluster.done(createService("s", changed(3, config, "v1")));
    sim.settle();
    for (String command : List.of("v2", "v3")) {
      cluster.done(cluster.update("web", changed(3, config, command)));
      sim.run(Duration.ofMinutes(1));
      assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
    }
  }

  @Test
  void oldTaskStaysUntilNewOneListensOnAllItsPorts() {
    Services.UpdateConfig config =
        new Services.UpdateConfig(1L, null, null, null, null, "start-first");
    cluster.done(createService("s", changed(1, config, "v1")));
    sim.settle();
    sim.stuck = task -> true;
    for (String command : List.of("v2", "v3")) {
      cluster.done(cluster.update("web", changed(1, config, command)));
      sim.settle();
      TaskRecord newest = sim.tasks(cluster.service("web")::isUpToDate).getFirst();
      cluster.done(opening(newest, "80/tcp"));
      sim.settle();
      // The task of v2 has clients, so that it is not ended for v3 either.
      assertEquals(
          command.equals("v2") ? 2 : 3,
          sim.tasks(task -> task.desiredState() == TaskState.RUNNING).size());
    }
    sim.stuck = task -> false;
    sim.run(Duration.ofMinutes(1));
    assertEquals(0, outdated());
    assertEquals(1, sim.running().size());
    assertEquals(0, sim.mostDown);
  }

  private Command opening(TaskRecord task, String port) {
    TaskRecord.Status status =
        new TaskRecord.Status(
            TaskState.STARTING, sim.at(), null, null, 7, null, null, null, null, List.of(port));
    return new Command.ReportTasks(sim.at(), List.of(new Command.Report(task.id(), status)));
  }

  @Test
  void parallelismZeroReplacesAllAtOnce() {
    cluster.done(createService("s", changed(4, null, "v1")));
    sim.settle();
    cluster.done(
        cluster.update(
            "web", changed(4, new Services.UpdateConfig(0L, null, null, null, null, null), "v2")));
    sim.settle();
    assertEquals(0, outdated());
    assertEquals(4, sim.running().size());
  }

  @Test
  void failingUpdatePausesAndOtherTasksKeepRunning() {
    cluster.done(createService("s", changed(3, null, "v1")));
    sim.settle();
    long old = cluster.service("web").specVersion();
    sim.crashing = task -> task.specVersion() > old;
    Services.UpdateConfig slow =
        new Services.UpdateConfig(1L, 1_000_000_000L, null, null, null, null);
    cluster.done(cluster.update("web", changed(3, slow, "v2")));
    sim.run(Duration.ofMinutes(1));
    assertEquals("paused", updateState());
    assertEquals(2, sim.running().size());
    Services.UpdateStatus status = cluster.service("web").updateStatus();
    assertTrue(
        status != null
            && String.valueOf(status.message())
                .startsWith("update paused due to failure or early termination of task "));
    sim.crashing = task -> false;
    cluster.done(cluster.update("web", changed(3, slow, "v3")));
    sim.run(Duration.ofMinutes(2));
    assertEquals("completed", updateState());
    assertEquals(3, sim.running().size());
  }

  @Test
  void failingUpdateRollsBackIfConfigured() {
    Services.UpdateConfig config =
        new Services.UpdateConfig(1L, null, "rollback", null, null, null);
    cluster.done(createService("s", changed(3, config, "v1")));
    sim.settle();
    sim.crashing = task -> List.of("v2").equals(task.spec().containerSpec().command());
    cluster.done(cluster.update("web", changed(3, config, "v2")));
    sim.run(Duration.ofMinutes(2));
    assertEquals("rollback_completed", updateState());
    assertEquals(3, sim.running().size());
    assertEquals(
        List.of("v1"), cluster.service("web").spec().taskTemplate().containerSpec().command());
  }

  @Test
  void rollbackReplacesUpdatedTasksOnly() {
    Services.UpdateConfig config =
        new Services.UpdateConfig(1L, 1_000_000_000L, "rollback", null, null, null);
    cluster.done(createService("s", changed(3, config, "v1")));
    sim.settle();
    Set<String> before = Set.copyOf(sim.running().stream().map(TaskRecord::id).toList());
    sim.crashing = task -> List.of("v2").equals(task.spec().containerSpec().command());
    cluster.done(cluster.update("web", changed(3, config, "v2")));
    sim.run(Duration.ofMinutes(2));
    assertEquals("rollback_completed", updateState());
    assertEquals(2, sim.running().stream().filter(t -> before.contains(t.id())).count());
  }

  @Test
  void returnToEarlierSpecKeepsItsTasks() {
    Services.UpdateConfig slow =
        new Services.UpdateConfig(1L, 1_000_000_000L, null, null, null, null);
    cluster.done(createService("s", changed(3, slow, "v1")));
    sim.settle();
    Set<String> before = Set.copyOf(sim.running().stream().map(TaskRecord::id).toList());
    sim.crashing = task -> !List.of("v1").equals(task.spec().containerSpec().command());
    for (String command : List.of("v2", "v3")) {
      cluster.done(cluster.update("web", changed(3, slow, command)));
      sim.run(Duration.ofMinutes(1));
      assertEquals("paused", updateState());
    }
    cluster.done(cluster.update("web", changed(3, slow, "v1")));
    sim.run(Duration.ofMinutes(1));
    assertEquals("completed", updateState());
    assertEquals(3, sim.running().size());
    assertEquals(2, sim.running().stream().filter(t -> before.contains(t.id())).count());
  }

  @Test
  void manualRollbackRestoresSpecAndHasItsMessage() {
    cluster.done(createService("s", changed(2, null, "v1")));
    sim.settle();
    cluster.done(cluster.update("web", changed(2, null, "v2")));
    sim.run(Duration.ofMinutes(1));
    assertEquals("completed", updateState());
    ServiceRecord service = cluster.service("web");
    cluster.done(
        new Command.UpdateService(
            sim.at(),
            "web",
            service.version(),
            changed(2, null, "v1"),
            "manually requested rollback"));
    sim.settle();
    assertEquals("rollback_started", updateState());
    sim.run(Duration.ofMinutes(1));
    assertEquals("rollback_completed", updateState());
    assertEquals(2, sim.running().size());
    assertTrue(
        sim.running().stream()
            .allMatch(t -> List.of("v1").equals(t.spec().containerSpec().command())));
  }

  @Test
  void scalingDownDrainsTasksFirst() {
    cluster.done(createService("s", changed(3, null, "v1")));
    sim.settle();
    sim.stuck = task -> true;
    cluster.done(cluster.update("web", changed(1, null, "v1")));
    sim.settle();
    assertEquals(2, sim.tasks(TaskRecord::draining).size());
    sim.stuck = task -> false;
    sim.settle();
    assertEquals(1, cluster.state().tasks().size());
  }

  @Test
  void stopFirstWaitsForOldTaskWithTimeout() {
    cluster.done(createService("s", changed(1, null, "v1")));
    sim.settle();
    String old = sim.running().getFirst().id();
    sim.stuck = task -> task.id().equals(old);
    cluster.done(cluster.update("web", changed(1, null, "v2")));
    sim.run(Duration.ofSeconds(50));
    assertEquals(0, sim.running().size());
    sim.run(Duration.ofSeconds(20));
    assertEquals(1, sim.running().size());
  }

  @Test
  void changeToStopFirstFreesPortForNewTask() {
    Services.UpdateConfig startFirst =
        new Services.UpdateConfig(1L, null, null, null, null, "start-first");
    Services.UpdateConfig stopFirst =
        new Services.UpdateConfig(1L, null, null, null, null, "stop-first");
    cluster.done(createService("s", holdingAPort(startFirst, "v1")));
    sim.settle();
    Set<String> old = Set.copyOf(sim.running().stream().map(TaskRecord::id).toList());
    assertEquals(3, old.size());
    for (String command : List.of("v2", "v3")) {
      cluster.done(cluster.update("web", holdingAPort(startFirst, command)));
      sim.run(Duration.ofMinutes(1));
      assertEquals(old, Set.copyOf(sim.running().stream().map(TaskRecord::id).toList()));
      // No task of the abandoned attempt is left to be scheduled.
      assertEquals(1, sim.tasks(t -> t.desiredState() == TaskState.RUNNING).size() - old.size());
    }
    cluster.done(cluster.update("web", holdingAPort(stopFirst, "v3")));
    sim.run(Duration.ofMinutes(1));
    assertEquals(3, sim.running().size());
    assertEquals(0, outdated());
    assertTrue(sim.running().stream().noneMatch(task -> old.contains(task.id())));
  }

  @Test
  void startFirstAddsHostPortBesideTasksWithoutIt() {
    Services.UpdateConfig startFirst =
        new Services.UpdateConfig(1L, null, null, null, null, "start-first");
    cluster.done(createService("s", changed(3, startFirst, "v1")));
    sim.settle();
    sim.mostDown = 0;
    cluster.done(cluster.update("web", holdingAPort(startFirst, "v1")));
    sim.run(Duration.ofMinutes(1));
    assertEquals("completed", updateState());
    assertEquals(0, outdated());
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
    assertEquals(0, sim.mostDown);
  }

  @Test
  void pendingTaskDoesNotBlockUpdateOfOthers() {
    Services.UpdateConfig config = new Services.UpdateConfig(1L, null, null, null, null, null);
    cluster.status(2, NodeRecord.NodeState.DOWN);
    cluster.done(createService("s", holdingAPort(config, "v1")));
    sim.settle();
    assertEquals(2, sim.running().size());
    cluster.done(cluster.update("web", holdingAPort(config, "v2")));
    sim.run(Duration.ofMinutes(5));
    assertEquals(2, sim.running().size());
    assertEquals(0, outdated());
  }

  @Test
  void nodeLostDuringUpdateDoesNotHoldItUp() {
    Services.UpdateConfig slow =
        new Services.UpdateConfig(1L, 60_000_000_000L, null, null, null, null);
    cluster.done(createService("s", holdingAPort(slow, "v1")));
    sim.settle();
    cluster.done(cluster.update("web", holdingAPort(slow, "v2")));
    sim.settle();
    assertEquals(2, outdated());
    cluster.status(3, NodeRecord.NodeState.DOWN);
    sim.run(Duration.ofMinutes(5));
    assertEquals("{n1=1, n2=1}", sim.spread());
    assertEquals(0, outdated());
    cluster.status(3, NodeRecord.NodeState.READY);
    sim.run(Duration.ofMinutes(5));
    assertEquals("{n1=1, n2=1, n3=1}", sim.spread());
    assertEquals("completed", updateState());
  }

  @Test
  void endOfLongRunningTaskIsNoUpdateFailure() {
    Services.UpdateConfig slow =
        new Services.UpdateConfig(1L, 3_600_000_000_000L, "rollback", null, null, null);
    cluster.done(createService("s", changed(3, slow, "v1")));
    sim.settle();
    cluster.done(cluster.update("web", changed(3, slow, "v2")));
    sim.run(Duration.ofMinutes(30));
    long version = cluster.service("web").specVersion();
    TaskRecord first =
        sim.running().stream().filter(t -> t.specVersion() == version).findFirst().orElseThrow();
    cluster.report(sim.at(), TaskState.FAILED, first.id());
    sim.run(Duration.ofHours(5));
    assertEquals("completed", updateState());
    assertEquals(0, outdated());
  }

  private Services.ServiceSpec holdingAPort(Services.UpdateConfig config, String command) {
    return with(changed(3, config, command), null, TestCluster.hostPort(53, 53));
  }

  @Test
  void publishingPortReplacesOnlyTasksWithoutNetwork() {
    cluster.done(createService("s", spec("web", 2)));
    sim.settle();
    Set<String> before = Set.copyOf(sim.running().stream().map(TaskRecord::id).toList());
    cluster.done(cluster.update("web", with(spec("web", 2), null, port(8080, 80))));
    sim.run(Duration.ofMinutes(1));
    assertEquals(2, sim.running().size());
    assertTrue(sim.running().stream().noneMatch(t -> before.contains(t.id())));
    Set<String> attached = Set.copyOf(sim.running().stream().map(TaskRecord::id).toList());
    cluster.done(cluster.update("web", with(spec("web", 2), null, port(8080, 80), port(8081, 81))));
    sim.run(Duration.ofMinutes(1));
    assertEquals(attached, Set.copyOf(sim.running().stream().map(TaskRecord::id).toList()));
    assertEquals("completed", updateState());
  }

  @Test
  void updateOfOnlyPortsOrEndpointModeCompletesAndKeepsTasks() {
    cluster.done(TestCluster.createNetwork("net", "net"));
    Services.ServiceSpec web = spec("web", 2, "net");
    cluster.done(createService("s", web));
    sim.settle();
    List<TaskRecord> before = sim.running();

    for (Services.ServiceSpec next :
        List.of(with(web, "dnsrr"), web, with(web, "vip", TestCluster.port(8080, 80)))) {
      cluster.done(cluster.update("web", next));
      sim.run(Duration.ofSeconds(4));
      assertEquals("updating", updateState());
      sim.run(Duration.ofSeconds(2));
      assertEquals("completed", updateState());
      assertEquals(before, sim.running());
    }

    cluster.done(cluster.update("web", cluster.service("web").spec()));
    sim.settle();
    assertEquals("", updateState());
  }
}
