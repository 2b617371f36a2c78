package io.meshd.daemon.tasks.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class DrainTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private static TaskSockets sockets(int connections, long accepted) {
    return new TaskSockets(Set.of(80), Set.of(), () -> connections, accepted);
  }

  private static Drain drain() {
    return new Drain(0, 10 * SECOND);
  }

  @Test
  void endsAfterQuietTimeWithoutConnections() {
    assertFalse(drain().over(SECOND / 2, sockets(0, 7)));
    assertTrue(drain().over(SECOND, sockets(0, 7)));
    assertFalse(drain().over(9 * SECOND, sockets(1, 7)));
    assertTrue(drain().over(10 * SECOND, sockets(1, 7)));
    assertTrue(new Drain(0, 0).over(0, sockets(0, 7)), "without grace there is no drain");
  }

  @Test
  void newConnectionProlongsDrain() {
    Drain drain = drain();
    assertFalse(drain.over(0, sockets(0, 7)));
    assertFalse(drain.over(SECOND * 9 / 10, sockets(0, 8)));
    assertFalse(drain.over(SECOND * 18 / 10, sockets(0, 8)));
    assertTrue(drain.over(SECOND * 19 / 10, sockets(0, 8)));
  }

  @Test
  void drainEndsDespiteNewConnectionsForEver() {
    Drain drain = drain();
    for (int tenth = 0; tenth < 50; tenth++) {
      assertFalse(drain.over(SECOND * tenth / 10, sockets(0, tenth)));
    }
    assertTrue(drain.over(5 * SECOND, sockets(0, 50)));
  }

  @Test
  void countsConnectionsTwicePerSecondOnceTaskIsQuiet() {
    AtomicInteger counts = new AtomicInteger();
    TaskSockets busy = new TaskSockets(Set.of(80), Set.of(), counts::incrementAndGet, 7);
    Drain drain = drain();
    for (int tenth = 0; tenth < 30; tenth++) {
      assertFalse(drain.over(SECOND * tenth / 10, busy));
    }
    assertEquals(4, counts.get());
    assertTrue(drain.over(3 * SECOND, sockets(0, 7)));
  }

  @Test
  void taskWithoutSocketsIsNotDrained() {
    assertTrue(drain().over(0, new TaskSockets(Set.of(), Set.of(), () -> 0, 0)));
    assertFalse(drain().over(0, new TaskSockets(Set.of(), Set.of(53), () -> 0, 0)));
  }

  @Test
  void readsSocketsOfProcess() throws IOException {
    long self = ProcessHandle.current().pid();
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket open = new ServerSocket(0);
        ServerSocket own = new ServerSocket(0, 1, loopback);
        DatagramSocket datagrams = new DatagramSocket(0);
        Socket client = new Socket()) {
      TaskSockets before = TaskSockets.of(self);
      int connections = before.connections().getAsInt();
      client.connect(new InetSocketAddress(loopback, open.getLocalPort()));
      TaskSockets sockets = TaskSockets.of(self);
      assertTrue(sockets.accepted() > before.accepted());
      assertTrue(sockets.listening().contains(open.getLocalPort()));
      assertFalse(sockets.listening().contains(own.getLocalPort()), "loopback is nobody's way in");
      assertTrue(sockets.datagrams().contains(datagrams.getLocalPort()));
      assertFalse(sockets.servesNobody());
      assertEquals(connections, sockets.connections().getAsInt(), "over loopback");
    }
    assertThrows(IOException.class, () -> TaskSockets.of(Long.MAX_VALUE));
  }
}
