package io.meshd.daemon.observe.overview;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Overviews.Load;
import io.meshd.api.Overviews.PortReading;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.network.ingress.PortStatus.BackendStats;
import io.meshd.daemon.network.ingress.PortStatus.Usage;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeReadingTest {
  @Test
  void portSumsFailuresOfItsBackends() {
    Usage none = new Usage(0, 0, 0, 0);
    PortStatus port =
        new PortStatus(
            "8080/tcp",
            "web",
            new Usage(2, 9, 100, 200),
            List.of(new BackendStats("t1", none, 3, true), new BackendStats("t2", none, 1, false)),
            true,
            true,
            null);
    assertEquals(
        new PortReading("8080/tcp", true, new Load(2, 9, 4, 100, 200), null),
        NodeReading.port(port));
  }
}
