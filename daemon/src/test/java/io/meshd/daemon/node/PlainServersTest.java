package io.meshd.daemon.node;

import static org.awaitility.Awaitility.await;

import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PlainServersTest {
  @Test
  void opensWhenPortIsFree() throws Exception {
    ApiServer.Settings settings =
        new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofSeconds(20));
    try (PlainServers servers = new PlainServers(settings)) {
      InetSocketAddress taken;
      try (ServerSocketChannel other = ServerSocketChannel.open()) {
        other.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0));
        taken = (InetSocketAddress) other.getLocalAddress();
        servers.open(
            taken,
            routes ->
                routes.add(Routes.Access.ANYONE, "GET", "/up", call -> call.respond(200, "up")));
      }
      URI up = URI.create("http://127.0.0.1:" + taken.getPort() + "/up");
      await()
          .atMost(Duration.ofSeconds(60))
          .ignoreExceptions()
          .until(() -> ((HttpURLConnection) up.toURL().openConnection()).getResponseCode() == 200);
    }
  }
}
