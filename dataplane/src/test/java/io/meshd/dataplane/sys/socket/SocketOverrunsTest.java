package io.meshd.dataplane.sys.socket;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SocketOverrunsTest {
  private static final int SENT = 100;

  @Test
  void countsWhatAFullSocketLoses() throws Exception {
    InetAddress loopback = InetAddress.ofLiteral("127.0.0.1");
    try (UdpSocket full = UdpSocket.bind(loopback, 0, "a test's socket");
        DatagramSocket sender = new DatagramSocket()) {
      full.receiveBuffer(4096);
      SocketAddress bound = new SocketAddress();
      Errno.check(
          Libc.getsockname(full.fd(), bound.address(), bound.lengthAddress()), "getsockname");
      SocketOverruns overruns = new SocketOverruns(full);
      assertEquals(0, overruns.next());
      for (int i = 0; i < SENT; i++) {
        sender.send(new DatagramPacket(new byte[1000], 1000, loopback, bound.port()));
      }
      DatagramBatch batch = new DatagramBatch();
      AtomicInteger received = new AtomicInteger();
      AtomicInteger lost = new AtomicInteger();
      // A busy kernel delivers some of them a moment after they were sent.
      await()
          .until(
              () -> {
                received.addAndGet(Math.max(0, batch.receive(full.fd())));
                lost.addAndGet(overruns.next());
                return received.get() + lost.get() == SENT;
              });
      assertTrue(lost.get() > 0, "the socket has room for all");
      assertEquals(0, overruns.next());
    }
  }
}
