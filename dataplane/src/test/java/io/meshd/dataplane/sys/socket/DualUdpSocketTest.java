package io.meshd.dataplane.sys.socket;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class DualUdpSocketTest {
  @Test
  void socketOfKernelWithoutIpv6AnswersFromAskedAddress() throws Exception {
    try (DualUdpSocket server = DualUdpSocket.bindIpv4(new byte[4], 0, false);
        DatagramSocket client = new DatagramSocket(0, InetAddress.ofLiteral("127.0.0.1"))) {
      SocketAddress bound = new SocketAddress();
      Errno.check(
          Libc.getsockname(server.fd(), bound.address(), bound.lengthAddress()), "getsockname");
      InetSocketAddress asked =
          new InetSocketAddress(InetAddress.ofLiteral("127.0.0.7"), bound.port());
      client.setSoTimeout(60_000);
      client.connect(asked);
      client.send(new DatagramPacket(new byte[] {1}, 1));
      assertThrows(
          PortUnreachableException.class,
          () -> client.receive(new DatagramPacket(new byte[1], 1)),
          "the socket is deaf");

      server.deaf(false);
      client.send(new DatagramPacket(new byte[] {2}, 1));
      DatagramBatch batch = new DatagramBatch();
      await().until(() -> batch.receive(server.fd()) == 1);
      DatagramPeer peer = new DatagramPeer();
      batch.peer(0, peer);
      assertEquals(client.getLocalPort(), peer.port());
      assertEquals(client.getLocalAddress(), InetAddress.getByAddress(peer.remoteAddress()));
      assertEquals(asked.getAddress(), InetAddress.getByAddress(peer.askedAddress()));
      assertEquals(1, batch.send(server.fd(), 0, 1, peer.copy()));
      DatagramPacket answer = new DatagramPacket(new byte[1], 1);
      client.receive(answer); // connected, so it takes answers from the asked address only
      assertArrayEquals(new byte[] {2}, answer.getData());
    }
  }
}
