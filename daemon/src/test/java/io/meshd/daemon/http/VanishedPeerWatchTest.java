package io.meshd.daemon.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.network.ingress.TwoNamespaces;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Streams of the API, such as logs, to clients that stop responding. Takes three minutes. */
@Tag("root")
@Tag("long")
@EnabledIfSystemProperty(named = "meshd.long", matches = "true")
class VanishedPeerWatchTest {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  private final BlockingQueue<String> ended = new LinkedBlockingQueue<>();

  @Test
  void streamToVanishedClientEndsAndOneToPausedClientGoesOn() throws Exception {
    try (TwoNamespaces namespaces = new TwoNamespaces();
        ApiServer server = new ApiServer(ApiServerTest.settings())) {
      server.routes().add(Routes.Access.ANYONE, "GET", "/stream/{name}", this::stream);
      int port =
          namespaces.inHost(() -> server.openPlain(new InetSocketAddress(LOOPBACK, 0))).getPort();
      try (Socket paused = namespaces.inHost(() -> follow(port, "paused"));
          Socket vanished = namespaces.inHost(() -> follow(port, "vanished"))) {
        namespaces.nftInHost(
            "add table ip t; add chain ip t in { type filter hook input priority 0; };"
                + " add rule ip t in tcp dport %d drop".formatted(vanished.getLocalPort()));

        assertEquals("vanished", ended.poll(6, TimeUnit.MINUTES)); // the kernel alone takes 15

        paused.getInputStream().skipNBytes(64 << 20);
        assertTrue(ended.isEmpty());
      }
    }
  }

  private void stream(Exchange exchange) throws IOException {
    byte[] bytes = new byte[16 * 1024];
    try (OutputStream out = exchange.stream(200, "text/plain")) {
      while (true) {
        out.write(bytes);
      }
    } finally {
      ended.add(exchange.param("name"));
    }
  }

  private static Socket follow(int port, String name) throws IOException {
    Socket client = new Socket(LOOPBACK, port);
    String request = "GET /stream/" + name + " HTTP/1.1\r\nHost: x\r\n\r\n";
    client.getOutputStream().write(request.getBytes(US_ASCII));
    client.getInputStream().skipNBytes(1000);
    return client;
  }
}
