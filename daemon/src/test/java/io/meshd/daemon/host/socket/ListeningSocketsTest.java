package io.meshd.daemon.host.socket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.dataplane.sys.Netns;
import java.io.Closeable;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Finds real servers in a namespace with the addresses 10.1.0.5 and 10.2.0.5. */
@Tag("root")
class ListeningSocketsTest {
  private static final InetAddress FIRST = InetAddress.ofLiteral("10.1.0.5");
  private static final InetAddress SECOND = InetAddress.ofLiteral("10.2.0.5");

  private static Closeable tcp(Path netns, String address, int port) throws Exception {
    return Netns.call(netns, () -> new ServerSocket(port, 1, InetAddress.ofLiteral(address)));
  }

  @Test
  void explainsWhyPacketFindsNoServer() throws Exception {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path netns = scratch.make("task");
      ScratchNamespaces.ip(
          netns,
          "addr add " + FIRST.getHostAddress() + "/24 dev lo",
          "addr add " + SECOND.getHostAddress() + "/24 dev lo");
      try (Closeable all = tcp(netns, "0.0.0.0", 80);
          Closeable own = tcp(netns, "127.0.0.1", 81);
          Closeable one = tcp(netns, "10.1.0.5", 82);
          DatagramSocket names =
              Netns.call(netns, () -> new DatagramSocket(new InetSocketAddress("0.0.0.0", 53)))) {
        ListeningSockets sockets = ListeningSockets.of(netns);
        assertNull(sockets.missing("tcp", 80, FIRST), all + " takes it");
        assertNull(sockets.missing("tcp", 82, FIRST), one + " takes it");
        assertNull(sockets.missing("tcp", 82, null));
        assertNull(sockets.missing("udp", 53, SECOND), names + " takes it");
        assertEquals(
            "nothing is listening on :81 in this task, only on 127.0.0.1: its server must listen"
                + " on 0.0.0.0",
            sockets.missing("tcp", 81, FIRST),
            own + " is nobody's way in");
        assertEquals(
            "nothing is listening on :82 in this task, only on 10.1.0.5: its server must listen"
                + " on 0.0.0.0",
            sockets.missing("tcp", 82, SECOND));
        assertEquals("nothing is listening on :53 in this task", sockets.missing("tcp", 53, FIRST));
        assertEquals(
            "nothing is listening on :80/udp in this task", sockets.missing("udp", 80, FIRST));
      }
      assertThrows(
          IOException.class, () -> ListeningSockets.of(scratch.folder().resolve("missing")));
    }
  }
}
