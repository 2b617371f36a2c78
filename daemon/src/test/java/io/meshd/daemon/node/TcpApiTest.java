package io.meshd.daemon.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.http.HttpWire;
import io.meshd.api.http.UnixHttp;
import io.meshd.api.tls.MutualTls;
import io.meshd.api.tls.TlsFiles;
import io.meshd.daemon.cluster.command.Requester;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.security.UserCertificate;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The API over TCP on a real socket. The tests run the passes of its loop themselves. */
@Timeout(300)
class TcpApiTest {
  /** No client gets its source port on this address, so a free port stays free. */
  private static final String HOST = "127.0.0.76";

  @SuppressWarnings("TimeInStaticInitializer") // the certificates are valid for days around it
  private static final Instant NOW = Instant.now().truncatedTo(ChronoUnit.SECONDS);

  private static final Instant END = NOW.plus(Duration.ofDays(100));
  private static final Instant PAST = NOW.minus(Duration.ofDays(1));
  private static final UserCertificate CA = UserCertificate.root("CN=ca", END);
  private static final UserCertificate OTHER_CA = UserCertificate.root("CN=other", END);
  private static final UserCertificate SERVER = CA.server(HOST, END);
  private static final UserCertificate CLIENT = CA.client("CN=ci", END);

  private final ApiServer server =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofMinutes(5)));
  private final CompletableFuture<byte[]> uploaded = new CompletableFuture<>();
  private InetSocketAddress address;
  private TlsFiles files;
  private TcpApi api;

  @BeforeEach
  void prepare(@TempDir Path directory) throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.ofLiteral(HOST))) {
      address = new InetSocketAddress(free.getInetAddress(), free.getLocalPort());
    }
    files =
        new TlsFiles(directory.resolve("ca"), directory.resolve("cert"), directory.resolve("key"));
    Files.writeString(files.ca(), CA.chainPem());
    install(SERVER);
    api = new TcpApi(server, address, files);
    Routes routes = server.routes();
    routes.add(
        Routes.Access.LOCAL,
        "GET",
        "/who",
        call -> call.respondRaw(200, "text/plain", who(call).getBytes(UTF_8)));
    routes.add(
        Routes.Access.LOCAL,
        "POST",
        "/echo",
        call -> {
          Exchange.Upgraded raw = call.upgrade("application/octet-stream");
          raw.out().write(raw.in().readAllBytes());
        });
    routes.addFallback(
        call -> {
          Exchange.RawConnection raw = call.takeOver();
          raw.out().write("HTTP/1.1 200 OK\r\n\r\nearly".getBytes(UTF_8));
          raw.endOutput().run();
          uploaded.complete(raw.in().readAllBytes());
        });
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  private static String who(Exchange call) {
    return Requester.of(call, "").fields().toString();
  }

  private void install(UserCertificate pair) throws IOException {
    Files.writeString(files.cert(), pair.chainPem());
    Files.writeString(files.key(), pair.keyPem());
  }

  private String problem(Instant now) {
    String message = assertThrows(IOException.class, () -> api.update(now)).getMessage();
    assertEquals(message, api.status().problem());
    return String.valueOf(message);
  }

  private static MutualTls tls(UserCertificate client) throws IOException {
    return new MutualTls(List.of(CA.certificate()), client.certifiedKey());
  }

  private Socket connect() throws IOException {
    return new Socket(address.getAddress(), address.getPort());
  }

  /** A client that resumes its sessions, and like Docker's sends no FIN when its output ends. */
  private UnixHttp http(UserCertificate client) throws IOException {
    MutualTls tls = tls(client);
    return new UnixHttp(
        new HttpWire.Dialer() {
          @Override
          public HttpWire connect() throws IOException {
            Socket tcp =
                new Socket(address.getAddress(), address.getPort()) {
                  @Override
                  public void shutdownOutput() {}
                };
            SSLSocket socket = tls.client(tcp, HOST);
            return new HttpWire(
                socket.getInputStream(), socket.getOutputStream(), socket::shutdownOutput, tcp);
          }

          @Override
          public String authority() {
            return HOST;
          }
        },
        "test");
  }

  private static String who(UnixHttp http) throws IOException {
    Map<String, String> claims =
        Map.of(Requester.CLIENT_HEADER, "10.0.0.1,01,admin", Requester.USER_HEADER, "0");
    try (UnixHttp.Answer answer = http.send("GET", "/who", claims, null, false)) {
      return new String(answer.body().readAllBytes(), UTF_8);
    }
  }

  private void awaitRefusals(String reason, long count) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(server::counters, all -> all.getOrDefault("api.refused." + reason, 0L) >= count);
  }

  private void assertServes(UserCertificate pair) throws IOException {
    try (SSLSocket socket = tls(CLIENT).client(connect(), HOST)) {
      assertEquals(pair.certificate(), socket.getSession().getPeerCertificates()[0]);
    }
  }

  @Test
  void admitsOnlyValidClientCertificatesOfTheCas() throws IOException {
    UserCertificate third = UserCertificate.root("CN=third", END);
    Files.writeString(files.ca(), "# two CAs\n" + third.chainPem() + CA.chainPem());
    api.update(NOW);
    assertEquals("{cert=CN=ci, serial=0ABC, client=127.0.0.1}", who(http(CLIENT)));
    UserCertificate chained = third.intermediate("CN=team", END).client("CN=panel", END);
    assertTrue(who(http(chained)).startsWith("{cert=CN=panel,"));

    UserCertificate namesake = UserCertificate.root("CN=ca", END);
    for (UserCertificate refused :
        List.of(
            OTHER_CA.client("CN=ci", END),
            namesake.client("CN=ci", END),
            CLIENT.client("CN=admin", END),
            SERVER,
            CA.client("CN=ci", PAST))) {
      assertThrows(IOException.class, () -> who(http(refused)));
    }
    awaitRefusals("certificate-foreign", 4);
    awaitRefusals("certificate-expired", 1);
    assertNull(server.counters().get("api.refused.tls-malformed"));
  }

  @Test
  void eachDirectionEndsByItself() throws Exception {
    api.update(NOW);
    byte[] data = new byte[1 << 20];
    new Random(1).nextBytes(data);
    try (UnixHttp.Answer answer = http(CLIENT).send("POST", "/echo", null, true)) {
      answer.send(new ByteArrayInputStream(data));
      assertArrayEquals(data, answer.body().readAllBytes());
    }
    try (UnixHttp.Answer answer = http(CLIENT).send("POST", "/relayed", null, true)) {
      assertEquals("early", new String(answer.body().readAllBytes(), UTF_8));
      answer.send(new ByteArrayInputStream(data));
      assertArrayEquals(data, uploaded.get());
    }
  }

  /** As socat does with piped input. */
  @Test
  void servesRequestThatArrivesWithTheEndOfTheHandshakeAndOfTheInput() throws IOException {
    api.update(NOW);
    try (SSLSocket socket = tls(CLIENT).client(new CorkedSocket(address), HOST)) {
      socket.getOutputStream().write("GET /who HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(UTF_8));
      socket.shutdownOutput();
      String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
      assertTrue(response.contains("cert=CN=ci"), response);
    }
  }

  /** Sends what was written only before a read, or together with its FIN. */
  private static final class CorkedSocket extends Socket {
    private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();

    CorkedSocket(InetSocketAddress server) throws IOException {
      super(server.getAddress(), server.getPort());
    }

    @Override
    public OutputStream getOutputStream() {
      return unsent;
    }

    @Override
    public InputStream getInputStream() throws IOException {
      return new FilterInputStream(super.getInputStream()) {
        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          send();
          return super.read(bytes, offset, length);
        }
      };
    }

    @Override
    public void shutdownOutput() throws IOException {
      send();
      super.shutdownOutput();
    }

    private void send() throws IOException {
      if (unsent.size() > 0) {
        unsent.writeTo(super.getOutputStream());
        unsent.reset();
      }
    }
  }

  @Test
  void renewalTakesEffectWhenBothFilesMatch() throws IOException {
    api.update(NOW);
    try (UnixHttp.Answer open = http(CLIENT).send("POST", "/echo", null, true)) {
      UserCertificate renewed = CA.intermediate("CN=servers", END).server(HOST, END);
      Files.writeString(files.key(), renewed.keyPem());
      assertEquals(
          "%s is not the key of the first certificate in %s; the previous certificate stays in use"
              .formatted(files.key(), files.cert()),
          problem(NOW));
      install(CA.server(HOST, PAST));
      assertTrue(problem(NOW).contains("expired at " + PAST));
      install(CA.client("CN=client", END));
      assertTrue(problem(NOW).contains("its extendedKeyUsage lacks serverAuth"));
      assertServes(SERVER);

      install(renewed);
      api.update(NOW);
      assertNull(api.status().problem());
      assertServes(renewed);
      open.send(new ByteArrayInputStream(new byte[] {7}));
      assertEquals(7, open.body().read());
    }
  }

  @Test
  void removedOrExpiredCaLosesItsClientsAndTheirConnections() throws IOException {
    UserCertificate ending = UserCertificate.root("CN=ending", NOW.plus(Duration.ofDays(1)));
    Files.writeString(files.ca(), CA.chainPem() + OTHER_CA.chainPem() + ending.chainPem());
    api.update(NOW);
    UnixHttp removed = http(OTHER_CA.client("CN=a", END));
    UnixHttp expired = http(ending.client("CN=b", END));
    try (UnixHttp.Answer open = removed.send("POST", "/echo", null, true)) {
      Files.writeString(files.ca(), CA.chainPem() + ending.chainPem());
      Files.delete(files.key()); // must not delay it
      assertTrue(problem(NOW).startsWith(files.key() + " cannot be read: no such file"));
      assertEquals(-1, open.body().read());
    }
    assertThrows(IOException.class, () -> who(removed));
    assertTrue(who(expired).contains("CN=b"));

    install(SERVER);
    api.update(NOW.plus(Duration.ofDays(2)));
    assertThrows(IOException.class, () -> who(expired));
    assertTrue(who(http(CLIENT)).contains("CN=ci"));

    Files.writeString(files.ca(), "");
    assertEquals(files.ca() + " has no certificate in PEM format", problem(NOW));
    await().atMost(Duration.ofMinutes(1)).untilAsserted(this::assertClosed);
  }

  private void assertClosed() {
    assertThrows(ConnectException.class, () -> connect().close());
  }

  @Test
  void namesEachProblemAndOpensWhenItIsGone() throws IOException {
    assertEquals(
        files.ca() + " has no valid CA: its certificate expired at " + END,
        problem(END.plusSeconds(1)));
    Files.writeString(files.key(), SERVER.chainPem());
    assertEquals(files.key() + " has no private key in PEM format", problem(NOW));
    Files.writeString(files.key(), SERVER.keyPem().replace("PRIVATE", "ENCRYPTED PRIVATE"));
    assertEquals(files.key() + " has a passphrase: remove it with openssl pkey", problem(NOW));
    Files.writeString(files.key(), SERVER.keyPem().substring(0, 60));
    assertEquals(files.key() + " ends in the middle of a block PRIVATE KEY", problem(NOW));
    Files.delete(files.key());
    Files.createDirectory(files.key());
    assertEquals(files.key() + " cannot be read: it is not a regular file", problem(NOW));
    Files.delete(files.key());
    assertClosed();

    install(CA.server(HOST, PAST));
    try (ServerSocket _ = new ServerSocket(address.getPort(), 1, address.getAddress())) {
      assertTrue(problem(NOW).matches("port \\d+/tcp is already in use by .* api-addr .*"));
    }
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> problem(NOW),
            ("the certificate in " + files.cert() + " expired at " + PAST)::equals);
    install(SERVER);
    api.update(NOW);
    assertServes(SERVER);
  }

  @Test
  void silentConnectionsAreLimitedAndKeepNoClientOut() throws IOException {
    api.update(NOW);
    List<Socket> silent = new ArrayList<>();
    try {
      for (int i = 0; i < 140; i++) {
        silent.add(connect());
      }
      awaitRefusals("source-crowd", 1);
      assertTrue(who(http(CLIENT)).contains("CN=ci"));
    } finally {
      for (Socket socket : silent) {
        socket.close();
      }
    }
  }

  /** dockerd 28.5 gives the same results. */
  @Tag("root")
  @ParameterizedTest
  @CsvSource({
    "DNS:x.good.test, true",
    "DNS:a_b.good.test, true",
    "DNS:x.bad.test, false",
    "IP:127.0.0.1, true",
    "IP:10.0.0.1, false",
    "email:a@bad.test, true"
  })
  void enforcesNameConstraintsOfTheCa(String name, boolean admitted, @TempDir Path directory)
      throws Exception {
    String script =
        """
        set -e
        new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@"; }
        new -keyout ca-key -out ca -subj /CN=limited -addext \\
          'nameConstraints=critical,permitted;DNS:good.test,permitted;IP:127.0.0.0/255.0.0.0'
        new -keyout key -out cert -subj /CN=ci -CA ca -CAkey ca-key -addext "subjectAltName=$0"
        """;
    assertEquals(
        0,
        new ProcessBuilder("sh", "-c", script, name)
            .directory(directory.toFile())
            .start()
            .waitFor());
    Files.writeString(files.ca(), Files.readString(directory.resolve("ca")));
    api.update(Instant.now());

    Process client =
        new ProcessBuilder(
                "curl",
                "-fsk",
                "--noproxy",
                "*",
                "--cert",
                "cert",
                "--key",
                "key",
                "https://%s:%d/who".formatted(HOST, address.getPort()))
            .directory(directory.toFile())
            .start();

    assertEquals(admitted, client.waitFor() == 0);
  }
}
