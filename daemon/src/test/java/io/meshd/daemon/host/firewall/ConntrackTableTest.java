package io.meshd.daemon.host.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sends datagrams from one port while the published port moves from one task to another. */
@Timeout(300)
@Tag("root")
class ConntrackTableTest {
  private static final int PUBLISHED = 5000;
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  @Test
  void busyUdpSenderReachesNewTask() throws Exception {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path host = scratch.make("host");
      try (DatagramSocket old = open(host);
          DatagramSocket next = open(host);
          DatagramSocket sender = open(host);
          DatagramSocket other = open(host)) {
        lead(host, old);
        send(sender, "1");
        assertEquals("1", receive(old));
        send(other, "other 1");
        assertEquals("other 1", receive(old));

        lead(host, next);
        send(sender, "2");
        assertEquals("2", receive(old), "the kernel keeps the way of a flow");

        ConntrackTable.forgetUdp(host, Set.of(PUBLISHED + 1));
        send(sender, "3");
        assertEquals("3", receive(old), "another port's flows were meant");

        ConntrackTable.forgetUdp(host, Set.of(PUBLISHED, PUBLISHED + 1));
        send(sender, "4");
        assertEquals("4", receive(next));
        send(other, "other 4");
        assertEquals("other 4", receive(next));
        old.setSoTimeout(1);
        assertThrows(SocketTimeoutException.class, () -> receive(old));
      }
    }
  }

  private static void lead(Path host, DatagramSocket to) throws IOException {
    NftScript.replaceTable(
            "ip",
            "test",
            """
              chain output {
                type nat hook output priority -100; policy accept;
                udp dport %d dnat to 127.0.0.1:%d
              }
            """
                .formatted(PUBLISHED, to.getLocalPort()))
        .apply(host);
  }

  private static DatagramSocket open(Path host) throws Exception {
    DatagramSocket socket =
        Netns.call(host, () -> new DatagramSocket(new InetSocketAddress(LOOPBACK, 0)));
    socket.setSoTimeout(60_000);
    return socket;
  }

  private static void send(DatagramSocket from, String text) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    from.send(new DatagramPacket(bytes, bytes.length, new InetSocketAddress(LOOPBACK, PUBLISHED)));
  }

  private static String receive(DatagramSocket at) throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[64], 64);
    at.receive(packet);
    return new String(packet.getData(), 0, packet.getLength(), StandardCharsets.UTF_8);
  }
}
