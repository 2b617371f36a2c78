package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;

import io.meshd.dataplane.sys.Netns;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Datagrams that come faster than a node takes them. */
@Timeout(300)
@Tag("root")
class OverrunTest {
  private static final int BURST = 1000;

  @Test
  void datagramsThatFindNoRoomAreCounted() throws Exception {
    try (TestNamespaces namespaces = new TestNamespaces()) {
      String ours = namespaces.add("nA");
      String theirs = namespaces.add("nB");
      TestNode.join(ours, "10.99.0.1", theirs, "10.99.0.2");
      // A node without tables reads nothing.
      try (TestNode node = new TestNode(namespaces, ours, "10.99.0.1");
          DatagramSocket sender =
              Netns.call(TestNamespaces.path(theirs), () -> new DatagramSocket())) {
        DatagramPacket datagram =
            new DatagramPacket(
                new byte[1400], 1400, new InetSocketAddress("10.99.0.1", TestNode.PORT));
        await()
            .until(
                () -> {
                  for (int i = 0; i < BURST; i++) {
                    sender.send(datagram);
                  }
                  return node.counter("dropped.underlay_overrun") > 0;
                });
      }
    }
  }
}
