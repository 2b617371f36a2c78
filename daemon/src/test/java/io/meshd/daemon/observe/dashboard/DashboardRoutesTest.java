package io.meshd.daemon.observe.dashboard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.RawHttpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who gets the dashboard's data. */
@Tag("root")
class DashboardRoutesTest {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  @TempDir Path directory;
  private final ApiServer server =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofSeconds(60)));
  private int port;

  private void open(@Nullable DashboardToken token) throws IOException {
    InetSocketAddress address = new InetSocketAddress(LOOPBACK, 0);
    new DashboardRoutes(address, token, call -> call.respond(200, "data"))
        .addToPlain(server.routes());
    port = server.openPlain(address).getPort();
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  private RawHttpClient.Answer get(String target, String host, String header) throws IOException {
    try (RawHttpClient client = RawHttpClient.over(new Socket(LOOPBACK, port))) {
      client.send("GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\n" + header + "\r\n");
      return client.read(false);
    }
  }

  @Test
  void withoutTokenOnlyLocalhostAndAddressesGetData() throws IOException {
    open(null);
    for (String host : List.of("localhost", "localhost:7980", "127.0.0.1:7980", "[::1]:7980")) {
      assertEquals(200, get("/overview", host, "").status(), host);
    }
    for (String host : List.of("a.example", "localhost.a.example", "127.0.0.1.a.example:7980")) {
      assertEquals(403, get("/overview", host, "").status(), host);
    }
  }

  @Test
  void tokenCountsOnlyInItsHeader() throws IOException {
    DashboardToken token = DashboardToken.in(directory.resolve("token"));
    open(token);
    String text = token.text();
    assertEquals(200, get("/overview", "n1", "Authorization: Bearer " + text + "\r\n").status());
    assertEquals(401, get("/overview?token=" + text, "localhost", "").status());
    assertEquals(401, get("/overview", "localhost", "Cookie: token=" + text + "\r\n").status());
  }

  @Test
  void tokenHas256BitsAndStaysUntilItsFileIsRemoved() throws IOException {
    Path file = directory.resolve("token");
    String first = DashboardToken.in(file).text();
    assertEquals(32, Base64.getUrlDecoder().decode(first).length);
    assertEquals(first, DashboardToken.in(file).text());
    Files.delete(file);
    assertNotEquals(first, DashboardToken.in(file).text());
  }

  @Test
  void pageMayUseOnlyItsOwnFilesAndServer() throws IOException {
    open(null);
    String policy =
        String.valueOf(get("/", "localhost", "").headers().get("content-security-policy"));
    assertTrue(policy.startsWith("default-src 'none';"), policy);
    assertTrue(policy.matches("([a-z-]+ '(none|self)'(; |$))+"), policy);
  }
}
