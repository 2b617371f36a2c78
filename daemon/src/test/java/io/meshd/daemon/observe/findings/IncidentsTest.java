package io.meshd.daemon.observe.findings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.FixedText;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class IncidentsTest {
  private static final Instant NIGHT = Instant.parse("2026-01-03T03:00:00Z");

  private final TestCluster cluster = TestCluster.of(3);
  private final Incidents incidents = new Incidents();

  IncidentsTest() {
    cluster.done(TestCluster.createService("svc", TestCluster.spec("web", 1)));
    incidents.onState(cluster.state());
  }

  private void apply(Command command) {
    cluster.done(command);
    incidents.onState(cluster.state());
  }

  private static String at(int minute) {
    return Times.format(NIGHT.plus(Duration.ofMinutes(minute)));
  }

  private void outage(int minute, NodeCondition... conditions) {
    for (NodeCondition one : conditions) {
      apply(new Command.SetNodeStatus(at(minute), "n2", one.state(), one.text()));
    }
    apply(new Command.SetNodeStatus(at(minute), "n2", NodeRecord.NodeState.READY, null));
  }

  private List<String> found(int minute) {
    return incidents.findings("host1", cluster.state(), Instant.parse(at(minute))).stream()
        .map(one -> one.result().word() + " " + one.text())
        .toList();
  }

  @Test
  void outageIsOneNoteForADay() {
    outage(0, NodeCondition.SILENT, NodeCondition.FAILED);
    assertEquals(List.of("note node host2 dropped out at 2026-01-03 03:00:00 UTC"), found(1439));
    assertEquals(List.of(), found(1441));
  }

  @Test
  void thirdOutageInAnHourIsAWarningForAnHour() {
    outage(-70, NodeCondition.SILENT);
    outage(0, NodeCondition.SILENT);
    outage(20, NodeCondition.SILENT);
    assertTrue(found(21).getFirst().startsWith("note"));
    outage(50, NodeCondition.SILENT);
    assertEquals(
        List.of(
            "warning node host2 keeps dropping out: 3 times within an hour, last at 2026-01-03 03:50:00 UTC"),
        found(109));
    assertEquals(
        List.of("note node host2 dropped out at 2026-01-03 03:50:00 UTC (4 times within a day)"),
        found(111));
  }

  @Test
  void plannedAbsenceIsNoIncident() {
    outage(0, NodeCondition.STOPPED, NodeCondition.FAILED);
    outage(1, NodeCondition.LEFT);
    outage(2, NodeCondition.LOCKED);
    apply(new Command.SetNodeStatus(at(2), "n2", NodeRecord.NodeState.DISCONNECTED, null));
    outage(2, NodeCondition.SILENT, NodeCondition.FAILED);
    assertEquals(List.of(), found(3));
  }

  @Test
  void memoryIsBoundedAndGoesWithTheNode() {
    for (int i = 0; i < 150; i++) {
      outage(0, NodeCondition.SILENT);
    }
    assertTrue(found(1).getFirst().contains("at least 100 times"));
    apply(new Command.RemoveNode(at(1), "n2", true));
    cluster.node(2);
    assertEquals(List.of(), found(1));
  }

  @Test
  void killForMemoryIsNamedAndOtherKillsAreNot() {
    cluster.tasks("svc", "n2", "killed", "starved");
    fail("killed", "task: non-zero exit (137)");
    assertEquals(List.of(), found(1));
    fail("starved", FixedText.TASK_OUT_OF_MEMORY.text(137));
    assertEquals(
        List.of(
            "note service web: task web.2 on host2 was killed for lack of memory at 2026-01-03 03:00:00 UTC"),
        found(1));
  }

  private void fail(String task, String error) {
    var status = new TaskRecord.Status(TaskState.FAILED, at(0), "started", error, null, 137);
    apply(new Command.ReportTasks(at(0), List.of(new Command.Report(task, status))));
  }
}
