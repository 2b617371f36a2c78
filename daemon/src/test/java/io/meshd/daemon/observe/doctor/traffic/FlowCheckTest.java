package io.meshd.daemon.observe.doctor.traffic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FlowCheckTest {
  private final Notes notes = new Notes("n1", "flows");

  @Test
  void namesClientThatUsedUpItsShare() {
    FlowCheck.judge(600, 1000, 7, Map.of("10.0.1.3 on net", 400L, "10.0.1.4 on net", 200L), notes);
    Finding finding = notes.findings().getFirst();
    assertEquals(1, notes.findings().size());
    assertEquals(Result.WARNING, finding.result());
    assertTrue(finding.text().startsWith("10.0.1.3 on net uses 400 of 1000 flows"), finding.text());
  }

  @Test
  void namesNoClientWhenManyHaveFewFlows() {
    FlowCheck.judge(999, 1000, 0, Map.of("10.0.1.3 on net", 9L, "10.0.1.4 on net", 8L), notes);
    assertEquals("999 of 1000 flows to virtual IPs are in use", notes.findings().getFirst().text());
  }

  @ParameterizedTest
  @CsvSource({"810, 0, WARNING", "800, 0, OK", "10, 5, NOTE", "0, 0, OK"})
  void distinguishesFullTableFromEarlierRefusals(long active, long refused, Result result) {
    FlowCheck.judge(active, 1000, refused, Map.of(), notes);
    assertEquals(1, notes.findings().size());
    assertEquals(result, notes.findings().getFirst().result());
  }
}
