package io.meshd.daemon.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.NodeRole;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.NodeIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GossipAddressTest {
  private static final X509Certificate ROOT = ClusterCa.create().root();

  /** This machine has 127.0.0.0/8, and sends to all of it from 127.0.0.1. */
  @ParameterizedTest
  @CsvSource({
    "0.0.0.0, 127.0.0.2, 127.0.0.2, false, all",
    "127.0.0.2, 127.0.0.2, 127.0.0.3, false, 127.0.0.2",
    "127.0.0.3, 127.0.0.2, 127.0.0.3, false, 127.0.0.2",
    "127.0.0.3, 192.0.2.77, 127.0.0.3, false, all",
    "127.0.0.1, 127.0.0.9, 127.0.0.9, true, 127.0.0.1",
    "127.0.0.3, 127.0.0.9, 127.0.0.9, true, all",
  })
  void followsListenAddressUnlessThatCutsTheNodeOff(
      String listen, String advertised, String vtep, boolean translated, String expected)
      throws IOException {
    NodeIdentity identity =
        NodeIdentity.of("n1", "c", NodeRole.WORKER, null, ROOT, ROOT, List.of())
            .withControl(advertised, advertised + ":2377")
            .withDataPath(vtep, 4789)
            .withTranslated(translated);
    InetAddress chosen = GossipAddress.of(identity, InetAddress.ofLiteral(listen));
    assertEquals(expected, chosen.isAnyLocalAddress() ? "all" : chosen.getHostAddress());
  }
}
