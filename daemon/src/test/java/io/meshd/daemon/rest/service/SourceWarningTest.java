package io.meshd.daemon.rest.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.meshd.api.Services.ServiceSpec;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SourceWarningTest {
  private static final ServiceSpec WEB =
      TestCluster.with(TestCluster.spec("web", 1, "net"), null, TestCluster.port(8080, 80));

  private final TestCluster cluster = TestCluster.of(0);

  private List<String> update() {
    ServiceRecord old = cluster.service("web");
    cluster.done(cluster.update("web", WEB));
    return SourceWarning.of(old, cluster.state());
  }

  @Test
  void onlyFirstUpdateOfAPortOfTheEighthReleaseWarns() {
    cluster.node(1, Map.of("meshd.log-format", "16"));
    cluster.done(TestCluster.createNetwork("net", "net"));
    cluster.done(TestCluster.createService("web", WEB));
    cluster.describe("n1", CommandFormat.labels());

    assertLinesMatch(
        List.of("service web: .*8080/tcp from the ingress network \\(10.0.0.0/24\\), .*"),
        update());
    assertEquals(List.of(), update());
  }
}
