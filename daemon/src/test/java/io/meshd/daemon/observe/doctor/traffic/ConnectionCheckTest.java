package io.meshd.daemon.observe.doctor.traffic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectionCheckTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0, 0, OK, 0 of at most 1000 connections",
    "800, 0, 0, OK, 800 of at most 1000 connections",
    "801, 0, 0, WARNING, will be refused soon",
    "940, 5, 12, WARNING, 7 more were refused in the last second",
    "10, 12, 12, NOTE, 12 were refused for lack of capacity since meshd started",
  })
  void warnsBeforeAndWhileClientsAreRefused(
      long open, long before, long after, Result result, String text) {
    Notes notes = new Notes("n1", "connections");
    ConnectionCheck.judge(counters(open, before), counters(open, after), notes);
    assertEquals(1, notes.findings().size());
    Finding finding = notes.findings().getFirst();
    assertEquals(result, finding.result());
    assertTrue(finding.text().contains(text), finding.text());
  }

  private static Map<String, Long> counters(long open, long refused) {
    return Map.of(
        Ingress.CARRIED_NOW, open, Ingress.CARRIED_LIMIT, 1000L, "ingress.failed.share", refused);
  }
}
