package io.meshd.daemon.network.ingress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class HalfOpenProbeTest {
  private static final String IP = "127.0.0.1";
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral(IP);
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @Test
  void serverNeverAcceptsAProbe() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 50, LOOPBACK)) {
      HalfOpenProbe.probe(null, IP, server.getLocalPort(), LIMIT);
      try (Socket client = new Socket(LOOPBACK, server.getLocalPort());
          Socket first = server.accept()) {
        assertEquals(client.getLocalPort(), first.getPort());
      }
    }
  }

  @Test
  void closedPortRefuses() throws IOException {
    try (Socket bound = new Socket()) {
      bound.bind(new InetSocketAddress(LOOPBACK, 0));
      assertThrows(
          ConnectException.class, () -> HalfOpenProbe.probe(null, IP, bound.getLocalPort(), LIMIT));
    }
  }

  /** A server with a full backlog drops SYNs, as a firewall does. */
  @Test
  void silentPortTimesOut() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
        Socket _ = new Socket(LOOPBACK, server.getLocalPort());
        Socket _ = new Socket(LOOPBACK, server.getLocalPort())) {
      assertThrows(
          SocketTimeoutException.class,
          () -> HalfOpenProbe.probe(null, IP, server.getLocalPort(), Duration.ofMillis(200)));
    }
  }
}
