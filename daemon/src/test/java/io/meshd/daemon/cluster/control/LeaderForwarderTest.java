package io.meshd.daemon.cluster.control;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.command.Requester;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.PatientLimits;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.TlsContexts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A worker's server that forwards {@code /services/...} to the manager. */
@Timeout(300)
@Tag("root")
final class LeaderForwarderTest {
  private static final Duration LIMIT = Duration.ofSeconds(90);

  @TempDir Path folder;
  private TestManager manager;
  private ClusterClient toManager;
  private ClusterClient toWorker;
  private ApiServer worker;
  private String workerAddress;

  /** The leader's address, as the worker knows it. */
  private final AtomicReference<@Nullable String> leader = new AtomicReference<>();

  @SuppressWarnings("NullAway.Init") // set before each test
  LeaderForwarderTest() {}

  @BeforeEach
  void start() throws Exception {
    manager = TestManager.create(folder);
    NodeIdentity node = manager.join("w1");
    toManager = PatientClients.ofManagers(new NodeCredentials(node));
    toWorker = PatientClients.ofNodes(new NodeCredentials(manager.identity));
    LeaderForwarder forwarder =
        new LeaderForwarder(
            () -> List.of(manager.identity.controlAddress()), leader::get, toManager, LIMIT);
    worker = new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofMinutes(1)));
    for (String method : List.of("GET", "POST")) {
      worker
          .routes()
          .add(Routes.Access.LOCAL_AND_NODES, method, "/services/{rest...}", forwarder::forward);
    }
    InetSocketAddress bound =
        worker.openTls(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            TlsContexts.server(new NodeCredentials(node), List.of()),
            new NodeAuthorizer(manager::state, () -> true),
            Map.of(),
            PatientLimits.VALUES);
    workerAddress = "127.0.0.1:" + bound.getPort();
  }

  @AfterEach
  void stop() throws Exception {
    toWorker.close();
    toManager.close();
    worker.close();
    manager.close();
  }

  private HttpResponse<InputStream> call(String method, String target, String body)
      throws Exception {
    return ManagerAndNodes.call(
        toWorker,
        workerAddress,
        method,
        target,
        Map.of("Content-Type", "text/x", "User-Agent", "meshctl", "X-Meshd-Deploy", "5 shop"),
        body.getBytes(UTF_8));
  }

  private static String text(HttpResponse<InputStream> answer) throws IOException {
    try (InputStream body = answer.body()) {
      return new String(body.readAllBytes(), UTF_8).strip();
    }
  }

  @Test
  void forwardsWholeCallAndItsResponse() throws Exception {
    manager
        .server
        .routes()
        .add(
            Routes.Access.LOCAL_AND_NODES,
            "POST",
            "/services/{id}/update",
            exchange ->
                exchange.respondRaw(
                    201,
                    "text/plain",
                    String.join(
                            " ",
                            exchange.apiVersion(),
                            exchange.param("id"),
                            exchange.rawQuery(),
                            exchange.header("Content-Type"),
                            exchange.header("User-Agent"),
                            exchange.header("X-Meshd-Deploy"),
                            new String(exchange.body(), UTF_8),
                            exchange.peer() instanceof Caller.Remote remote ? remote.role() : "?")
                        .getBytes(UTF_8)));
    HttpResponse<InputStream> answer = call("POST", "/v1.41/services/a%20b/update?version=7", "{}");
    assertEquals(201, answer.statusCode());
    assertEquals("text/plain", answer.headers().firstValue("Content-Type").orElse(""));
    assertEquals("1.41 a b version=7 text/x meshctl 5 shop {} worker", text(answer));
  }

  /** {@code docker service ps $(docker service ls -q)} puts all IDs into the query. */
  @Test
  void forwardsQueryWithThousandsOfIds() throws Exception {
    manager
        .server
        .routes()
        .add(
            Routes.Access.LOCAL_AND_NODES,
            "GET",
            "/services/ps",
            exchange -> exchange.respond(200, exchange.rawQuery().length()));
    assertEquals("500000", text(call("GET", "/services/ps?" + "s".repeat(500_000), "")));
  }

  @Test
  void forwardsUserIdOnlyFromUnixSocket() throws Exception {
    manager
        .server
        .routes()
        .add(
            Routes.Access.LOCAL_AND_NODES,
            "GET",
            "/services/{id}",
            exchange ->
                exchange.respond(
                    200,
                    Requester.of(exchange, "").fields().entrySet().stream().toList().toString()));
    Path socket = folder.resolve("worker.sock");
    worker.openUnix(socket);
    String fromSocket = RawHttpClient.call(socket, "GET", "/services/web", "").text();
    assertTrue(fromSocket.startsWith("\"[uid=0, node="), fromSocket);
    assertTrue(fromSocket.contains(", role=worker, address=127.0.0.1"), fromSocket);
    String fromNode = text(call("GET", "/services/web", ""));
    assertTrue(fromNode.startsWith("\"[node="), fromNode);
  }

  @Test
  void returnsErrorsUnchanged() throws Exception {
    manager
        .server
        .routes()
        .add(
            Routes.Access.LOCAL_AND_NODES,
            "GET",
            "/services/{id}",
            exchange -> {
              throw new ApiException(404, "service web not found");
            });
    HttpResponse<InputStream> answer = call("GET", "/services/web", "");
    assertEquals(404, answer.statusCode());
    assertEquals("{\"message\":\"service web not found\"}", text(answer));
  }

  @Test
  void forwardsStreamUntilClientDisconnects() throws Exception {
    CountDownLatch second = new CountDownLatch(1);
    CountDownLatch disconnected = new CountDownLatch(1);
    manager
        .server
        .routes()
        .add(
            Routes.Access.LOCAL_AND_NODES,
            "GET",
            "/services/{id}/logs",
            exchange -> {
              exchange.onDisconnect(disconnected::countDown);
              try (OutputStream out = exchange.stream(200, "application/octet-stream")) {
                out.write("one\n".getBytes(UTF_8));
                assertTrue(second.await(90, TimeUnit.SECONDS));
                do {
                  out.write("more\n".getBytes(UTF_8));
                } while (!disconnected.await(10, TimeUnit.MILLISECONDS));
              }
            });
    HttpResponse<InputStream> answer = call("GET", "/services/web/logs?follow=1", "");
    try (InputStream body = answer.body()) {
      assertEquals("one\n", new String(body.readNBytes(4), UTF_8));
      second.countDown();
      assertEquals("more\n", new String(body.readNBytes(5), UTF_8));
    }
    assertTrue(disconnected.await(LIMIT.toMillis(), TimeUnit.MILLISECONDS));
  }

  @Test
  void givesUpOnFormerLeader() throws Exception {
    CountDownLatch called = new CountDownLatch(1);
    CountDownLatch answered = new CountDownLatch(1);
    manager
        .server
        .routes()
        .add(
            Routes.Access.LOCAL_AND_NODES,
            "POST",
            "/services/create",
            exchange -> {
              called.countDown();
              assertTrue(answered.await(30, TimeUnit.SECONDS));
            });
    leader.set(manager.identity.controlAddress());
    Thread.ofVirtual()
        .start(
            () -> {
              try {
                assertTrue(called.await(90, TimeUnit.SECONDS));
                leader.set("127.0.0.1:1");
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
    HttpResponse<InputStream> answer = call("POST", "/services/create", "{}");
    answered.countDown();
    assertEquals(503, answer.statusCode());
    assertTrue(text(answer).contains(RaftProposer.NO_LEADER));
  }

  @Test
  void givesUpOnUnfinishedResponse() throws Exception {
    try (PipedOutputStream manager = new PipedOutputStream();
        PipedInputStream answer = new PipedInputStream(manager)) {
      manager.write("{\"ID\":".getBytes(UTF_8));
      AtomicInteger checks = new AtomicInteger();
      assertThrows(
          IOException.class,
          () -> LeaderForwarder.readAll(answer, () -> checks.incrementAndGet() < 3, LIMIT));
      assertThrows(
          IOException.class,
          () -> LeaderForwarder.readAll(answer, () -> true, Duration.ofMillis(1)));
    }
  }

  @Test
  void reportsMissingManagerInSwarmsWords() throws Exception {
    manager.close();
    HttpResponse<InputStream> answer = call("GET", "/services/web", "");
    assertEquals(503, answer.statusCode());
    assertTrue(text(answer).contains(RaftProposer.NO_LEADER));
    manager = TestManager.reopen(folder);
  }

  @Test
  void breaksOffListingWhenLeaderLosesPower() throws Exception {
    CountDownLatch over = new CountDownLatch(1);
    manager
        .server
        .routes()
        .add(
            Routes.Access.LOCAL_AND_NODES,
            "GET",
            "/tasks",
            exchange -> {
              try (OutputStream out = exchange.stream(200, "application/json")) {
                out.write("[".getBytes(UTF_8));
                over.await();
              }
            });
    try (FaultyRelay relay = new FaultyRelay(manager.identity.controlAddress())) {
      leader.set(relay.address());
      var forwarder =
          new LeaderForwarder(
              () -> List.of(relay.address()), leader::get, toManager, Duration.ofMillis(50));
      worker.routes().add(Routes.Access.LOCAL_AND_NODES, "GET", "/tasks", forwarder::forward);
      try (InputStream body = call("GET", "/tasks", "").body()) {
        assertEquals('[', body.read());
        relay.freeze();
        leader.set(null);
        assertThrows(IOException.class, body::readAllBytes);
      }
    } finally {
      over.countDown();
    }
  }
}
