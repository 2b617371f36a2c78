package io.meshd.daemon.observe.doctor.peers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.peers.GossipCheck.Reached;
import io.meshd.dataplane.RoundTrip;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GossipCheckTest {
  private static final Reached ONLY_UDP = new Reached(true, false);
  private static final Reached ONLY_TCP = new Reached(false, true);

  @Test
  void slowStreamIsNotTakenForClosedPort() throws Exception {
    int port;
    try (ServerSocket busy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      port = busy.getLocalPort();
      await().until(() -> finding(ONLY_UDP, port).mend(), ExaminedNode.SLOW_FIX::equals);
      assertEquals(Result.ERROR, finding(ONLY_TCP, port).result());
    }
    assertEquals(Result.ERROR, finding(ONLY_UDP, port).result());
  }

  private static Finding finding(Reached reach, int port) throws InterruptedException {
    Notes notes = new Notes("n1", "gossip");
    GossipCheck.judgeFailures(
        Map.of(ControlCheckTest.onLoopback(port), reach), port, RoundTrip.NONE, notes);
    return notes.findings().getFirst();
  }
}
