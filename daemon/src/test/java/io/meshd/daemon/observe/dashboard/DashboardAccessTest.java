package io.meshd.daemon.observe.dashboard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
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
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who gets the dashboard's data. The server is on loopback, whatever address is configured. */
@Timeout(300)
class DashboardAccessTest {
  @TempDir Path folder;

  private final ApiServer server =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofMinutes(1)));
  private int port;

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  private Path tokenFile() {
    return folder.resolve("page-token");
  }

  private void serve(String configured) throws IOException {
    new DashboardRoutes(
            new InetSocketAddress(configured, 7980), tokenFile(), e -> e.respond(200, 1))
        .addToPlain(server.routes());
    port = server.openPlain(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)).getPort();
  }

  private RawHttpClient.Answer get(String target, String headers) throws IOException {
    try (RawHttpClient client =
        RawHttpClient.over(new Socket(InetAddress.getLoopbackAddress(), port))) {
      client.send("GET " + target + " HTTP/1.1\r\n" + headers + "\r\n\r\n");
      return client.read(false);
    }
  }

  @Test
  void onLoopbackNeedsNoTokenButLocalHostName() throws IOException {
    serve("127.0.0.1");

    for (String host : List.of("localhost", "localhost:7980", "127.0.0.1:7980", "[::1]:7980")) {
      assertEquals(200, get("/overview", "Host: " + host).status(), host);
    }
    for (String host : List.of("example.com", "localhost.example.com", "127.0.0.1.example.com")) {
      assertEquals(403, get("/overview", "Host: " + host).status(), host);
    }
    assertFalse(Files.exists(tokenFile()));
  }

  @Test
  void elsewhereTakesTokenOnlyFromHeader() throws IOException {
    serve("0.0.0.0");
    String token = Files.readString(tokenFile()).strip();
    String host = "Host: localhost";

    RawHttpClient.Answer served = get("/overview", host + "\r\nAuthorization: Bearer " + token);

    assertEquals(200, served.status());
    assertFalse(served.headers().containsKey("set-cookie"));
    assertEquals(401, get("/overview", host).status());
    assertEquals(401, get("/overview?token=" + token, host).status());
    assertEquals(401, get("/overview", host + "\r\nCookie: token=" + token).status());
  }

  @Test
  void tokenIsPrivateAndLastsUntilItsFileIsRemoved() throws IOException {
    String first = DashboardToken.in(tokenFile()).text();

    assertEquals(256 / 8, Base64.getUrlDecoder().decode(first).length);
    assertEquals(
        "rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(tokenFile())));
    assertEquals(first, DashboardToken.in(tokenFile()).text());
    Files.delete(tokenFile());
    assertNotEquals(first, DashboardToken.in(tokenFile()).text());
  }

  @Test
  void contentSecurityPolicyAllowsOnlyOwnServer() throws IOException {
    serve("127.0.0.1");

    String policy =
        get("/", "Host: localhost").headers().getOrDefault("content-security-policy", "");

    assertTrue(policy.startsWith("default-src 'none'; "), policy);
    for (String directive : policy.split("; ", -1)) {
      assertTrue(directive.matches("[a-z-]+ '(none|self)'"), directive);
    }
  }
}
