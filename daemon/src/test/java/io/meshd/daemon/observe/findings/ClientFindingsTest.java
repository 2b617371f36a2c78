package io.meshd.daemon.observe.findings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Overviews.Attempts;
import io.meshd.api.TaskState;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.TestCluster;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientFindingsTest {
  private final TestCluster cluster = TestCluster.of(2);
  private Instant now = Instant.parse(TestCluster.AT).plusSeconds(3600);

  ClientFindingsTest() {
    cluster.done(TestCluster.createService("app", TestCluster.spec("app", 1)));
    cluster.done(TestCluster.createService("db", TestCluster.spec("db", 1)));
  }

  private static Attempts attempts(String outcome, int firstSeconds, int lastSeconds) {
    return new Attempts(
        "app", "db", outcome, "5432/tcp", firstSeconds * 1000L, lastSeconds * 1000L);
  }

  private List<String> found(Attempts... reported) {
    Notes notes = new Notes("host1", "clients");
    ClientFindings.report(List.of(reported), cluster.state(), now, notes);
    return notes.findings().stream().map(one -> one.code() + " " + one.subject()).toList();
  }

  @Test
  void failuresOfAllNodesMustSpanAMinute() {
    assertEquals(List.of(), found(attempts("denied", 80, 30)));
    assertEquals(
        List.of("client_denied service/db"),
        found(attempts("denied", 80, 30), attempts("denied", 20, 1)));
  }

  @Test
  void oneSuccessOnAnyNodeEndsTheWarning() {
    assertEquals(List.of(), found(attempts("denied", 300, 1), attempts("accepted", 40, 40)));
  }

  @Test
  void changedServerEndsTheWarningUntilTheNextDenial() {
    now = Instant.parse(TestCluster.AT).plusSeconds(5);
    assertEquals(List.of(), found(attempts("denied", 300, 10)));
    assertEquals(List.of("client_denied service/db"), found(attempts("denied", 300, 1)));
  }

  @Test
  void fixForAServiceWithoutTheLabelUsesTheFlag() {
    Notes notes = new Notes("host1", "clients");
    ClientFindings.report(List.of(attempts("denied", 300, 1)), cluster.state(), now, notes);
    String fix = String.valueOf(notes.findings().getFirst().fix());
    assertTrue(
        fix.contains("`meshctl service update --allow-from-add service/app:5432/tcp db`"), fix);
  }

  @Test
  void readyTaskEndsTheWarning() {
    assertEquals(List.of("client_finds_no_task service/db"), found(attempts("no_task", 70, 1)));
    cluster.tasks("db", "n2", "t1");
    cluster.report(TaskState.RUNNING, "t1");
    assertEquals(List.of(), found(attempts("no_task", 70, 1)));
  }

  @Test
  void removedClientIsNoFinding() {
    assertEquals(List.of(), found(new Attempts("gone", "db", "denied", "80/tcp", 90_000, 0)));
  }
}
