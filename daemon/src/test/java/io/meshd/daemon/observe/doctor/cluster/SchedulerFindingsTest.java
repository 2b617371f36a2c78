package io.meshd.daemon.observe.doctor.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SchedulerFindingsTest {
  private final TestCluster cluster = TestCluster.of(1);

  private List<String> findings(Map<String, String> problems) {
    return SchedulerFindings.of("host1", new TreeMap<>(problems), cluster.state()).stream()
        .map(finding -> finding.result() + " " + finding.text())
        .toList();
  }

  @Test
  void eachProblemIsAnErrorThatNamesItsService() {
    cluster.done(TestCluster.createService("s", TestCluster.spec("web", 1)));
    assertEquals(List.of("OK no errors for any service (1)"), findings(Map.of()));
    assertEquals(
        List.of("ERROR all services: a", "ERROR removed service gone: b", "ERROR service web: c"),
        findings(Map.of("", "a", "gone", "b", "s", "c")));
  }
}
