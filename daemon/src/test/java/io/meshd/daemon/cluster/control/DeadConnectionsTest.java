package io.meshd.daemon.cluster.control;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.http.Routes;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.TlsContexts;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls on connections that have died without a reset. */
@Tag("root")
final class DeadConnectionsTest extends ManagerAndNodes {
  private static String ask(ClusterClient client, FaultyRelay relay, String method)
      throws Exception {
    try (InputStream body =
        call(client, relay.address(), method, "/echo?a=%20b", Map.of("X-A", "c"), new byte[0])
            .body()) {
      return new String(body.readAllBytes(), UTF_8).strip();
    }
  }

  @Test
  void repeatsGetOnNewConnection() throws Exception {
    manager
        .server
        .routes()
        .add(
            Routes.Access.NODES,
            "GET",
            "/echo",
            exchange -> exchange.respond(200, exchange.query("a") + exchange.header("X-A")));
    NodeCredentials node = new NodeCredentials(manager.join("w1"));
    TlsDialer dialer = new TlsDialer(() -> TlsContexts.clientOfManagers(node), LIMIT, LIMIT);
    ClusterClient client =
        closing(new ClusterClient(dialer, Duration.ofMillis(500), node::certificate));
    FaultyRelay relay = closing(new FaultyRelay(manager.identity.controlAddress()));
    String refusal = ask(client, relay, "POST");
    relay.forget();
    assertEquals("\" bc\"", ask(client, relay, "GET"));
    assertEquals(refusal, ask(client, relay, "POST"));
  }

  @Test
  void bodyThatStopsFails() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket client = new Socket(server.getInetAddress(), server.getLocalPort());
        Socket _ = server.accept();
        InputStream body = TimedBody.of(client.getInputStream(), Duration.ofMillis(50))) {
      assertThrows(SocketTimeoutException.class, body::readAllBytes);
    }
  }
}
