package io.meshd.daemon.cluster.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.join.JoinClient;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ConnectionLimits;
import io.meshd.daemon.http.PatientLimits;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.JoinToken;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.daemon.state.format.Command;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The refusals on :2377, one for each reason, over real sockets and TLS. */
@Timeout(300)
@Tag("slow")
final class ControlPortRefusalsTest {
  /** For a time limit that the test's peer exceeds on purpose. */
  private static final Duration SHORT = Duration.ofMillis(700);

  /** For all other time limits: on a busy machine a good peer needs many seconds. */
  private static final Duration PATIENT = PatientLimits.VALUES.unauthenticated();

  /** Much longer than {@link #SHORT}. */
  private static final int TIMEOUT_MILLIS = 60_000;

  private static final Duration HANG = Duration.ofSeconds(90);

  /** Several times as many connections as {@link PatientLimits} admits. */
  private static final int FLOOD = Boolean.getBoolean("meshd.long") ? 2000 : 500;

  @TempDir Path folder;
  private TestManager manager;
  private final List<AutoCloseable> closing = new ArrayList<>();

  @SuppressWarnings("NullAway.Init") // set before each test
  ControlPortRefusalsTest() {}

  @BeforeEach
  void start() throws Exception {
    manager = TestManager.create(folder.resolve("manager"));
  }

  /** Restarts the manager with other time limits. Its counters start at zero. */
  private void restartWith(Duration handshake, Duration head, Duration body, Duration connection)
      throws Exception {
    manager.close();
    manager =
        TestManager.reopen(
            folder.resolve("manager"),
            new ConnectionLimits(200, 100, 10_000, 10_000, handshake, head, body, connection));
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : closing.reversed()) {
      each.close();
    }
    manager.close();
  }

  private Socket connectTcp() throws IOException {
    Socket socket = new Socket();
    closing.add(socket);
    String address = manager.identity.controlAddress();
    socket.connect(
        new InetSocketAddress(
            InetAddress.getLoopbackAddress(),
            Integer.parseInt(address.substring(address.indexOf(':') + 1))),
        TIMEOUT_MILLIS);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    return socket;
  }

  private SSLSocket connectTls(SSLContext context) throws IOException {
    Socket below = connectTcp();
    SSLSocket socket =
        (SSLSocket)
            context.getSocketFactory().createSocket(below, "127.0.0.1", below.getPort(), true);
    closing.add(socket);
    return socket;
  }

  private SSLSocket connectWithoutCertificate() throws IOException {
    return connectTls(TlsContexts.joining(JoinToken.parse(manager.workerToken())));
  }

  /** The handshake starts with the first read or write. */
  private SSLSocket connect(NodeIdentity identity) throws IOException {
    return connectTls(TlsContexts.clientOfManagers(new NodeCredentials(identity)));
  }

  private NodeIdentity joinWorker() throws InterruptedException {
    return manager.join("w1");
  }

  private long count(String reason) {
    return manager.server.counters().getOrDefault("control.refused." + reason, 0L);
  }

  private long unauthenticatedCount() {
    return manager.server.counters().getOrDefault("control.strangers", -1L);
  }

  private void awaitCount(String reason, long least) {
    await()
        .atMost(HANG)
        .untilAsserted(
            () -> assertTrue(count(reason) >= least, reason + " in " + manager.server.counters()));
  }

  /** Reads until the other side ends the connection, one way or the other. */
  private static void awaitEnd(Socket socket) throws IOException {
    try {
      while (socket.getInputStream().read() >= 0) {
        // data that was sent before the end
      }
    } catch (java.net.SocketTimeoutException e) {
      throw e;
    } catch (IOException _) {
      // a reset, or an alert
    }
  }

  /** An identity with a certificate that the given CA signs. */
  private NodeIdentity forged(ClusterCa ca, String nodeId, NodeRole role, Duration life) {
    KeyPair keys = NodeKeys.generate();
    X509Certificate certificate =
        ca.issue(keys.getPublic(), nodeId, role, manager.identity.clusterId(), life);
    return NodeIdentity.of(
        nodeId,
        manager.identity.clusterId(),
        role,
        keys.getPrivate(),
        certificate,
        manager.identity.root(),
        List.of());
  }

  private HttpResponse<InputStream> call(ClusterClient client, String method, String target)
      throws Exception {
    return ManagerAndNodes.call(
        client, manager.identity.controlAddress(), method, target, Map.of(), new byte[0]);
  }

  /** Sends a heartbeat over the client's open connection, if it still has one. */
  private int heartbeat(ClusterClient client) throws Exception {
    HttpResponse<InputStream> answer = call(client, "POST", AgentMessages.PAUSE);
    answer.body().readAllBytes();
    return answer.statusCode();
  }

  private ClusterClient client(NodeIdentity node) {
    ClusterClient client = PatientClients.ofManagers(new NodeCredentials(node));
    closing.add(client);
    return client;
  }

  @Test
  void closesConnectionThatIsNotTls() throws Exception {
    Socket http = connectTcp();
    http.getOutputStream()
        .write("GET /swarm HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    awaitEnd(http);
    awaitCount("not-tls", 1);
    Socket garbage = connectTcp();
    // A handshake record of TLS (RFC 8446, 5.1), and nonsense in it.
    garbage.getOutputStream().write(new byte[] {0x16, 3, 1, 0, 5, 1, 0, 0, 1, 77});
    awaitEnd(garbage);
    awaitCount("tls-malformed", 1);
  }

  @Test
  void closesUnfinishedHandshake() throws Exception {
    connectTcp().close();
    Socket ended = connectTcp();
    ended.getOutputStream().write(clientHello());
    ended.shutdownOutput();
    awaitCount("handshake-broken", 2);
    await().until(() -> unauthenticatedCount() == 0);

    restartWith(SHORT, PATIENT, PATIENT, PATIENT);
    Socket silent = connectTcp();
    Socket begun = connectTcp();
    begun.getOutputStream().write(new byte[] {0x16, 3, 1});
    awaitEnd(silent);
    awaitEnd(begun);
    awaitCount("handshake-slow", 2);
    await().until(() -> unauthenticatedCount() == 0);
  }

  private static byte[] clientHello() throws Exception {
    SSLEngine client = SSLContext.getDefault().createSSLEngine();
    client.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);
    return Arrays.copyOf(hello.array(), hello.position());
  }

  @Test
  void refusesTls12() throws Exception {
    SSLContext older = SSLContext.getInstance("TLSv1.2");
    older.init(null, new TrustManager[] {new TrustingAll()}, null);
    SSLSocket socket = connectTls(older);
    socket.setEnabledProtocols(new String[] {"TLSv1.2"});
    assertThrows(IOException.class, socket::startHandshake);
    awaitCount("tls-version", 1);
  }

  @Test
  void countsClientThatRejectsTheManagersCertificate() throws Exception {
    Socket below = connectTcp();
    // It trusts only public CAs, and stays connected, so that no reset follows its alert.
    SSLSocket socket =
        (SSLSocket)
            SSLContext.getDefault()
                .getSocketFactory()
                .createSocket(below, "127.0.0.1", below.getPort(), false);
    assertThrows(IOException.class, socket::startHandshake);
    awaitCount("certificate-rejected", 1);
    assertEquals(0, count("tls-malformed"));
  }

  @Test
  void refusesForeignAndExpiredCertificates() throws Exception {
    SSLSocket foreign =
        connect(
            forged(
                ClusterCa.create(),
                manager.identity.nodeId(),
                NodeRole.MANAGER,
                Duration.ofDays(1)));
    assertRefused(foreign);
    awaitCount("certificate-foreign", 1);
    SSLSocket expired =
        connect(
            forged(
                manager.ca(), manager.identity.nodeId(), NodeRole.MANAGER, Duration.ofMinutes(-1)));
    assertRefused(expired);
    awaitCount("certificate-expired", 1);
  }

  @Test
  void otherClusterWithTheSameCaFailsTheHandshake() throws Exception {
    KeyPair keys = NodeKeys.generate();
    String id = manager.identity.nodeId();
    X509Certificate certificate =
        manager.ca().issue(keys.getPublic(), id, NodeRole.MANAGER, "other", Duration.ofDays(1));
    NodeIdentity other =
        manager.identity.withRole(NodeRole.MANAGER, keys.getPrivate(), certificate);
    SSLSocket asOther = connect(other);
    assertThrows(SSLException.class, asOther::startHandshake);

    // A client that trusts the server, because it began as a node of its cluster.
    NodeCredentials credentials = new NodeCredentials(manager.identity);
    SSLContext context = TlsContexts.clientOfManagers(credentials);
    credentials.renew(keys.getPrivate(), certificate);
    assertRefused(connectTls(context));
    awaitCount("certificate-foreign", 1);
  }

  /** The server's refusal arrives during the client's last handshake messages, or after them. */
  private static void assertRefused(SSLSocket socket) {
    IOException refusal =
        assertThrows(
            IOException.class,
            () -> {
              socket.startHandshake();
              if (socket.getInputStream().read() < 0) {
                throw new IOException("closed");
              }
            });
    assertFalse(refusal instanceof java.net.SocketTimeoutException, "the connection stays open");
  }

  @Test
  void limitsTimeForHeadOfUnauthenticatedPeer() throws Exception {
    restartWith(PATIENT, SHORT, PATIENT, PATIENT);
    SSLSocket silent = connectWithoutCertificate();
    silent.startHandshake();
    awaitEnd(silent);
    awaitCount("request-slow", 1);

    SSLSocket slow = connectWithoutCertificate();
    slow.startHandshake();
    Thread.ofVirtual().start(() -> trickle(slow, "GET /x HTTP/1.1\r\nX-A: " + "a".repeat(4000)));
    awaitEnd(slow);
    awaitCount("request-slow", 2);
  }

  @Test
  void limitsTimeForBodyOfUnauthenticatedPeer() throws Exception {
    restartWith(PATIENT, PATIENT, SHORT, PATIENT);
    SSLSocket socket = connectWithoutCertificate();
    RawHttpClient.over(socket)
        .send("POST /mesh/v1/agent/join HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n{");
    awaitEnd(socket);
    awaitCount("body-slow", 1);
  }

  @Test
  void limitsUnauthenticatedPeerToOneShortRequest() throws Exception {
    SSLSocket large = connectWithoutCertificate();
    RawHttpClient http = RawHttpClient.over(large);
    http.send("POST /mesh/v1/agent/join HTTP/1.1\r\nHost: x\r\nContent-Length: 70000\r\n\r\n");
    assertEquals(413, http.read(false).status());
    awaitCount("request-malformed", 1);

    RawHttpClient longLine = RawHttpClient.over(connectWithoutCertificate());
    longLine.send("GET /" + "u".repeat(20_000) + " HTTP/1.1\r\n\r\n");
    assertEquals(414, longLine.read(false).status());

    RawHttpClient longHeaders = RawHttpClient.over(connectWithoutCertificate());
    longHeaders.send("GET / HTTP/1.1\r\nX: " + "h".repeat(20_000) + "\r\n\r\n");
    assertEquals(431, longHeaders.read(false).status());

    SSLSocket twice = connectWithoutCertificate();
    RawHttpClient second = RawHttpClient.over(twice);
    second.send("GET /swarm HTTP/1.1\r\nHost: x\r\n\r\nGET /swarm HTTP/1.1\r\nHost: x\r\n\r\n");
    RawHttpClient.Answer answer = second.read(false);
    assertEquals(404, answer.status());
    assertEquals("close", answer.headers().get("connection"));
    assertTrue(second.ended());
  }

  @Test
  void nodeMaySendLongerRequests() throws Exception {
    RawHttpClient http = RawHttpClient.over(connect(joinWorker()));
    String head = "POST /mesh/v1/agent/report HTTP/1.1\r\nHost: x\r\nX: " + "h".repeat(20_000);
    String body = "{\"reports\":[]}" + " ".repeat(70_000);
    http.send(head + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
    assertEquals(200, http.read(false).status());
    http.send(head + "\r\nContent-Length: " + ((4 << 20) + 1) + "\r\n\r\n");
    assertEquals(413, http.read(false).status());
  }

  @Test
  void limitsWholeConnectionOfUnauthenticatedPeer() throws Exception {
    restartWith(PATIENT, PATIENT, PATIENT, SHORT);
    awaitEnd(connectTcp());
    awaitCount("stranger-slow", 1);
  }

  private static void trickle(Socket socket, String text) {
    try {
      for (byte each : text.getBytes(StandardCharsets.US_ASCII)) {
        socket.getOutputStream().write(each);
        Thread.sleep(20); // the attack is its slowness
      }
    } catch (IOException _) {
      // closed by the server
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void closesMemberWithSlowRequestButNotIdleMember() throws Exception {
    // A joining node is unauthenticated, so its time for the head starts with the handshake.
    NodeIdentity node = joinWorker();
    restartWith(PATIENT, SHORT, SHORT, PATIENT);
    SSLSocket socket = connect(node);
    RawHttpClient http = RawHttpClient.over(socket);
    String heartbeat =
        "POST /mesh/v1/agent/report HTTP/1.1\r\nHost: x\r\nContent-Length: 14\r\n\r\n{\"reports\":[]}";
    http.send(heartbeat);
    assertEquals(200, http.read(false).status());
    await().pollDelay(Duration.ofMillis(1500)).until(() -> true); // more than head or body has
    http.send(heartbeat);
    assertEquals(200, http.read(false).status());
    http.send("GET /mesh/v1/agent/watch HTT");
    awaitEnd(socket);
    awaitCount("request-slow", 1);
  }

  @Test
  void refusesWorkerOnManagerRoutes() throws Exception {
    manager
        .server
        .routes()
        .add(Routes.Access.MANAGERS, "GET", "/managers", exchange -> exchange.respond(200, "x"));
    NodeIdentity node = joinWorker();
    assertEquals(403, call(client(node), "GET", "/managers").statusCode());
    awaitCount("role", 1);
    // The role in the cluster state counts, not the one in the certificate.
    NodeIdentity promoted =
        forged(manager.ca(), node.nodeId(), NodeRole.MANAGER, Duration.ofDays(1));
    assertEquals(403, call(client(promoted), "GET", "/managers").statusCode());
    awaitCount("role", 2);
  }

  @Test
  void refusesRemovedNodeAndEndsItsStreams() throws Exception {
    NodeIdentity node = joinWorker();
    manager
        .server
        .routes()
        .add(
            Routes.Access.NODES,
            "GET",
            "/stream",
            exchange -> {
              try (var out = exchange.stream(200, "text/plain")) {
                while (true) {
                  out.write("line\n".getBytes(StandardCharsets.US_ASCII));
                  Thread.sleep(20); // a stream that does not end by itself
                }
              }
            });
    ClusterClient client = client(node);
    assertEquals(200, call(client, "POST", AgentMessages.PAUSE).statusCode());
    HttpResponse<InputStream> stream = call(client, "GET", "/stream");
    HttpResponse<InputStream> watch = call(client, "GET", AgentMessages.WATCH);
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(stream.body(), StandardCharsets.US_ASCII));
    assertEquals("line", lines.readLine());

    manager.must(new Command.RemoveNode("2026-01-01T00:00:00Z", node.nodeId(), true));
    // Over the open connection, then over a new one.
    for (String target :
        List.of(
            AgentMessages.RENEW, AgentMessages.LEAVE, AgentMessages.REPORT, AgentMessages.PAUSE)) {
      HttpResponse<InputStream> answer = call(client, "POST", target);
      assertEquals(403, answer.statusCode(), target);
      assertEquals(
          "Permission denied: node " + node.nodeId() + " was removed from swarm",
          ErrorText.of(answer));
    }
    assertEquals(403, call(client(node), "GET", AgentMessages.WATCH).statusCode());
    assertThrows(
        IOException.class,
        () -> {
          while (lines.readLine() != null) {
            // data that was sent before the end
          }
        });
    try (InputStream body = watch.body()) {
      body.readAllBytes();
    } catch (IOException _) {
      // cut off, or ended in order
    }
    assertTrue(count("not-a-member") >= 5);
  }

  @Test
  void servesNodesDuringConnectionFlood() throws Exception {
    NodeIdentity node = joinWorker();
    ClusterClient client = client(node);
    assertEquals(200, heartbeat(client));
    List<Socket> flood = new ArrayList<>();
    for (int i = 0; i < FLOOD; i++) {
      flood.add(connectTcp());
      if (i % 100 == 0) {
        assertEquals(200, heartbeat(client));
        long open = unauthenticatedCount();
        assertTrue(
            open <= PatientLimits.VALUES.maxPerSource(), open + " unauthenticated connections");
      }
    }
    awaitCount("source-crowd", FLOOD - 2L * PatientLimits.VALUES.maxPerSource());
    // A node can still connect from the flooding address.
    assertEquals(200, heartbeat(client(node)));
    for (Socket each : flood) {
      each.close();
    }
  }

  @Test
  void countsBadTokensAndAcceptsNextGoodOne() throws Exception {
    String good = manager.workerToken();
    String bad = good.substring(0, good.length() - 25) + "0".repeat(25);
    for (int i = 0; i < 10; i++) {
      ApiException error =
          assertThrows(
              ApiException.class,
              () ->
                  PatientClients.join(
                      List.of(manager.identity.controlAddress()),
                      bad,
                      new JoinClient.Applicant(
                          "active", TestManager.description("w"), null, 2377, null)));
      assertEquals(400, error.status());
    }
    assertEquals(10L, manager.routes.counters().getOrDefault("control.refused.token", 0L));
    assertEquals(1, manager.state().nodes().size());
    assertNotNull(joinWorker());
    assertEquals(0L, manager.routes.counters().getOrDefault("control.refused.join", -1L));
    assertThrows(ApiException.class, () -> manager.join("w2", "2001:db8::2"));
    assertEquals(1L, manager.routes.counters().getOrDefault("control.refused.join", 0L));
  }

  @Test
  void refusesJoinWithImpossibleControlPort() {
    JoinClient.Applicant applicant =
        new JoinClient.Applicant("active", TestManager.description("w"), null, 65_536, null);
    List<String> managers = List.of(manager.identity.controlAddress());

    ApiException error =
        assertThrows(
            ApiException.class,
            () -> PatientClients.join(managers, manager.workerToken(), applicant));

    assertEquals("invalid control port 65536: it must be from 1 to 65535", error.text());
    assertEquals(1, manager.state().nodes().size());
  }

  /** Trusts every server, so that only the server can refuse the connection. */
  private static final class TrustingAll implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {
      // never called on a client
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {
      // trusted
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
