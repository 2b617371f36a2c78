package io.meshd.daemon.cluster.orchestrate;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.observe.doctor.cluster.ServiceCheck;
import io.meshd.daemon.observe.service.ServiceCondition;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the doctor and the metrics make of the states that the real scheduler produces. */
class ServiceConditionTest {
  private final Simulation sim = new Simulation(3);

  private static Services.ServiceSpec published(long replicas) {
    return TestCluster.with(TestCluster.spec("web", replicas), "vip", TestCluster.port(8080, 80));
  }

  private static Services.ServiceSpec with(Services.ServiceSpec spec, String path, String json) {
    ObjectNode tree = Json.MAPPER.valueToTree(spec);
    int slash = path.lastIndexOf('/');
    try {
      tree.withObject(path.substring(0, slash))
          .set(path.substring(slash + 1), Json.MAPPER.readTree(json.replace('\'', '"')));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Json.MAPPER.convertValue(tree, Services.ServiceSpec.class);
  }

  private static Services.ServiceSpec in(String mode, Services.ServiceSpec spec) {
    return with(spec, "/Mode", mode);
  }

  private static Services.ServiceSpec onSecondNode(Services.ServiceSpec spec) {
    return with(spec, "/TaskTemplate/Placement", "{'Constraints': ['node.hostname==host2']}");
  }

  private static Services.ServiceSpec changed(Services.ServiceSpec spec) {
    return with(spec, "/TaskTemplate/ForceUpdate", "1");
  }

  private void create(Services.ServiceSpec spec) {
    sim.cluster.done(new Command.CreateService(sim.at(), "s", spec));
    sim.settle();
  }

  private void update(Services.ServiceSpec spec) {
    long version = sim.cluster.service("web").version();
    sim.cluster.done(new Command.UpdateService(sim.at(), "web", version, spec, null));
  }

  private void setSecondNode(String availability) {
    long version = requireNonNull(sim.cluster.state().nodes().get("n2")).version();
    Nodes.NodeSpec spec = new Nodes.NodeSpec(null, Map.of(), "worker", availability);
    sim.cluster.done(new Command.UpdateNodeSpec(sim.at(), "n2", version, spec));
  }

  private ServiceCondition condition() {
    return ServiceCondition.all(sim.cluster.state(), sim.now).getFirst();
  }

  private String after(int seconds) {
    sim.run(Duration.ofSeconds(seconds));
    ServiceCondition now = condition();
    return "%d/%d".formatted(now.ready(), now.desired())
        + (now.down() ? " down" : now.missing() > 0 ? " missing " + now.missing() : "")
        + (now.crashLooping() > 0 ? " loop" : "")
        + (now.service().updatePaused() ? " paused" : "");
  }

  private void assertReason(String words) {
    assertTrue(String.valueOf(condition().reason()).contains(words), condition().reason());
  }

  /** Each task takes 20 s to stop and two minutes to start. Every step of the leader is judged. */
  private void assertSoundWhileSlow() {
    sim.stuck =
        task ->
            Times.parse(task.updatedAt(), sim.now)
                .plusSeconds(task.desiredState() == TaskState.RUNNING ? 120 : 20)
                .isAfter(sim.now);
    for (int step = 0; step < 150; step++) {
      assertEquals(0, condition().missing(), condition().reason());
      for (Command command : sim.decide().commands()) {
        sim.cluster.done(command);
        assertEquals(0, condition().missing(), condition().reason());
      }
      assertTrue(after(5).matches("./."), condition().reason());
    }
    assertEquals(condition().desired(), condition().ready());
  }

  @ParameterizedTest
  @CsvSource({"false, stop-first", "false, start-first", "true, stop-first", "true, start-first"})
  void slowStartUpdateScalingAndDrainAreNoFault(boolean global, String order) {
    UnaryOperator<Services.ServiceSpec> configured =
        spec ->
            with(
                global ? in("{'Global': {}}", spec) : spec,
                "/UpdateConfig",
                "{'Parallelism': 1, 'Order': '" + order + "'}");
    sim.cluster.done(new Command.CreateService(sim.at(), "s", configured.apply(published(3))));
    assertSoundWhileSlow();
    update(changed(configured.apply(published(3))));
    assertSoundWhileSlow();
    for (int replicas : new int[] {6, 3}) {
      update(changed(configured.apply(published(replicas))));
      assertSoundWhileSlow();
    }
    setSecondNode("drain");
    assertSoundWhileSlow();
  }

  @ParameterizedTest
  @CsvSource({"false, 0/2, no suitable node", "true, 0/1, no available node"})
  void serviceWithoutSuitableNodeIsDown(boolean global, String replicas, String reason) {
    create(onSecondNode(global ? in("{'Global': {}}", published(2)) : published(2)));
    sim.run(Duration.ofHours(1));
    setSecondNode("drain");

    assertEquals(replicas, after(1));
    assertEquals(replicas + " down", after(6));
    assertReason(reason);

    setSecondNode("active");
    assertEquals(global ? "1/1" : "2/2", after(1));
  }

  @Test
  void failedTaskWhoseSuccessorFindsNoNodeStaysAnOutage() {
    create(onSecondNode(published(1)));
    sim.run(Duration.ofHours(1));
    setSecondNode("pause");

    sim.cluster.report(sim.at(), TaskState.FAILED, sim.running().getFirst().id());

    for (int second = 1; second <= 15; second++) {
      assertEquals("0/1 down", after(1), "second " + second);
    }
    assertReason("is pending");
  }

  @Test
  void outageByLostNodeLastsWhileTheSuccessorStarts() {
    create(published(1));
    sim.run(Duration.ofHours(1));
    String node = sim.running().getFirst().nodeId();
    sim.stuck = task -> true;
    sim.cluster.done(new Command.SetNodeStatus(sim.at(), node, NodeState.DOWN, null));
    for (int second = 1; second <= 15; second++) {
      assertEquals("0/1 down", after(1), "second " + second);
    }
    assertReason("was lost with that node");
    sim.stuck = task -> task.nodeId().equals(node);
    assertEquals("1/1", after(10));
  }

  @Test
  void replicaThatFitsNowhereIsMissing() {
    create(with(published(4), "/TaskTemplate/Placement", "{'MaxReplicas': 1}"));

    assertEquals("3/4 missing 1", after(6));
    assertReason("max replicas per node");
  }

  @Test
  void slowReplacementOfOnlyTaskIsAnOutage() {
    create(published(1));
    sim.stuck = task -> true;
    update(changed(published(1)));
    assertEquals("0/1", after(11));
    assertEquals("0/1 down", after(1));
    assertReason("is stopping");

    sim.stuck = task -> task.desiredState() == TaskState.RUNNING;
    assertEquals("0/1 down", after(6));
    assertReason("is assigned on host");
  }

  @Test
  void startThatNeverEndsIsReported() {
    sim.stuck = task -> true;
    create(published(1));

    assertEquals("0/1", after(599));
    assertEquals("0/1 down", after(1));
  }

  @Test
  void taskOnNodeWithoutDaemonIsNotReady() {
    create(onSecondNode(published(1)));
    sim.cluster.done(new Command.SetNodeStatus(sim.at(), "n2", NodeState.DISCONNECTED, null));

    assertEquals("0/1", after(5));
    assertEquals("0/1 down", after(7));
    assertReason("host2, which runs no meshd");
  }

  @Test
  void crashLoopLastsUntilTaskIsStable() {
    sim.crashing = task -> true;
    create(published(1));
    assertEquals("0/1 down", after(1));
    assertEquals("0/1 down loop", after(10));

    sim.crashing = task -> false;
    assertEquals("1/1 loop", after(20));
    assertEquals("1/1", after(60));
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "1, true", "3, false", "5, false"})
  void crashLoopIsSeenAndSlowedWhateverTheHistoryLimit(int limit, boolean global) {
    long version = requireNonNull(sim.cluster.state().cluster()).version();
    sim.cluster.done(new Command.UpdateCluster(sim.at(), version, limit, null, null));
    sim.crashing = task -> true;
    create(onSecondNode(global ? in("{'Global': {}}", published(1)) : published(1)));
    assertEquals("0/1 down loop", after(11));
    assertEquals("0/1 down loop", after(110)); // restarts after 0, 5, 15, 35, 75 and 115 s
    assertEquals(5, sim.cluster.state().tasks().size());

    sim.crashing = task -> false;
    assertEquals("0/1 down loop", after(33));
    assertEquals("1/1 loop", after(2));
    assertEquals("1/1", after(60));
    assertEquals(Math.max(limit, 1), sim.cluster.state().tasks().size());
  }

  @Test
  void failedUpdateIsPaused() {
    create(published(3));
    update(changed(published(3)));
    sim.crashing = sim.cluster.service("web")::isUpToDate;
    sim.run(Duration.ofSeconds(1));
    assertTrue(condition().service().updatePaused());

    sim.crashing = task -> false;
    update(published(3));
    assertEquals("3/3", after(60));
  }

  @Test
  void taskThatFailedForGoodIsMissing() {
    sim.crashing = task -> true;
    create(
        with(TestCluster.spec("web", 1), "/TaskTemplate/RestartPolicy", "{'Condition': 'none'}"));

    assertEquals("0/1 down", after(1));
    assertReason("its restart policy allows no other");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "{'Replicated': {'Replicas': 0}} | any",
        "{'Replicated': {'Replicas': 2}} | on-failure",
        "{'Replicated': {'Replicas': 2}} | any",
        "{'Global': {}} | none",
        "{'ReplicatedJob': {'TotalCompletions': 3}} | any",
        "{'GlobalJob': {}} | any"
      })
  void finishedWorkIsNoFault(String mode, String restart) {
    sim.completing = task -> true;
    Services.ServiceSpec spec = in(mode, TestCluster.spec("web", 1));
    create(with(spec, "/TaskTemplate/RestartPolicy", "{'Condition': '" + restart + "'}"));

    assertEquals("0/0", after(700));
  }

  @Test
  void jobThatFitsNowhereIsMissingButNotDown() {
    setSecondNode("drain");
    create(onSecondNode(in("{'ReplicatedJob': {}}", TestCluster.spec("web", 1))));

    assertEquals("0/1 missing 1", after(6));
    assertFalse(condition().down());
  }

  private String findings() {
    return ServiceCheck.of("host1", sim.cluster.state(), sim.now).stream()
        .map(finding -> finding.result() + " " + finding.text() + "; " + finding.mend())
        .collect(Collectors.joining("\n"));
  }

  private void report(TaskRecord task, TaskRecord.Status status) {
    sim.cluster.done(
        new Command.ReportTasks(sim.at(), List.of(new Command.Report(task.id(), status))));
  }

  @ParameterizedTest
  @CsvSource({"FAILED, 137, WARNING", "COMPLETE, 0, NOTE"})
  void slowRestartsAreNamedUntilOneTaskLasts(TaskState end, int exitCode, String result) {
    create(TestCluster.spec("web", 1));
    for (int i = 0; i < 3; i++) {
      sim.run(Duration.ofSeconds(95));
      report(
          sim.running().getFirst(),
          new TaskRecord.Status(end, sim.at(), null, null, null, exitCode));
      sim.run(Duration.ofSeconds(5));
    }
    assertTrue(
        findings().startsWith(result + " service web restarts about every 100 s"), findings());

    sim.run(Duration.ofSeconds(201));
    assertTrue(findings().startsWith("OK"), findings());
  }

  @Test
  void jobThatHasGivenUpIsNamed() {
    sim.crashing = _ -> true;
    create(
        with(
            in("{'GlobalJob': {}}", TestCluster.spec("web", 1)),
            "/TaskTemplate/RestartPolicy",
            "{'Condition': 'none'}"));

    assertTrue(findings().startsWith("WARNING job web has failed"), findings());
  }

  @Test
  void fixNamesTheUnmetConstraint() {
    create(
        with(
            published(1),
            "/TaskTemplate/Placement",
            "{'Constraints': ['node.role==worker', 'node.labels.disk==ssd']}"));
    sim.run(Duration.ofSeconds(10));

    assertTrue(
        findings().contains("no ready and active node has `node.labels.disk==ssd`:"), findings());
  }

  @ParameterizedTest
  @CsvSource({"0, 0/1", "1, 0/1 down"})
  void gracePeriodIsAnOutageOnlyForServers(int listeners, String expected) {
    sim.cluster.done(TestCluster.createNetwork("net", "net"));
    Services.ServiceSpec spec =
        with(
            TestCluster.spec("web", 1, "net"),
            "/TaskTemplate/ContainerSpec/StopGracePeriod",
            "3600000000000");
    create(spec);
    TaskRecord task = sim.running().getFirst();
    report(task, task.status().withListeners(listeners));
    sim.stuck = _ -> true;

    update(changed(spec));

    assertEquals(expected, after(1800));
  }
}
