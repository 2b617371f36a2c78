package io.meshd.daemon.cluster.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SettingChangesTest {
  private static Services.ServiceSpec web(Services.PortConfig... ports) {
    return TestCluster.with(TestCluster.spec("web", 1), null, ports);
  }

  @Test
  void longListEndsWithNumberOfOmittedKeys() {
    Services.PortConfig[] listed =
        IntStream.range(1000, 1100)
            .mapToObj(number -> TestCluster.port(number, 80).with(null, List.of(), null))
            .toArray(Services.PortConfig[]::new);

    String removed = SettingChanges.between(web(listed), web()).removed();

    assertTrue(removed.startsWith("port.1000.allow "), removed);
    assertTrue(removed.endsWith(" port.1014.allow +85"), removed);
  }

  @Test
  void explicitDefaultIsNoChange() {
    var explicit = new Services.PortConfig(null, null, 80, 80, null, "0.0.0.0", "", null, null);

    assertEquals(
        SettingChanges.NONE, SettingChanges.between(web(TestCluster.port(80, 80)), web(explicit)));
  }
}
