package io.meshd.testcluster.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ForwardedPorts;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * {@code meshctl port-forward} on a manager. {@code TcpClientsTest} has it over TCP, {@code
 * OneTerminalTest} with a demoted manager, and {@code DowngradeTest} with an older node.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PortForwardTest {
  private static final String SERVER =
      """
      import hashlib, queue, select, socket, struct, threading
      results = queue.Queue()
      def digest(c): c.sendall(hashlib.sha256(c.makefile("rb").read()).hexdigest().encode())
      def speak_first(c):
          c.sendall(b"hello"); c.shutdown(socket.SHUT_WR)
          results.put(len(c.makefile("rb").read()))
      def flood(c):
          c.settimeout(1); sent = 0
          try:
              while sent < 200 << 20: sent += c.send(bytes(65536))
          except TimeoutError: pass
          results.put(sent)
      def result(c): c.sendall(str(results.get()).encode())
      def reset(c):
          c.recv(1); c.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
      def hold(c):
          c.sendall(b"!")
          try: c.recv(1)
          except ConnectionResetError: results.put("reset")
      def leave_unread(c):
          closed = select.poll(); closed.register(c, select.POLLRDHUP); closed.poll()
      def run(handler, c):
          with c: handler(c)
      def accept(server, handler):
          while True: threading.Thread(target=run, args=(handler, server.accept()[0])).start()
      overlay = socket.gethostbyname(socket.gethostname())
      assert not overlay.startswith("127.")
      foreign = socket.socket()
      foreign.setsockopt(socket.SOL_IP, 15, 1) # IP_FREEBIND
      foreign.bind((overlay.rsplit(".", 1)[0] + ".250", 7007)); foreign.listen()
      for port, (host, handler) in enumerate([("127.0.0.1", digest), (overlay, speak_first),
              ("::1", flood), ("0.0.0.0", result), ("::", reset), ("127.0.0.2", hold)], 7001):
          family = socket.AF_INET6 if ":" in host else socket.AF_INET
          server = socket.create_server((host, port), family=family)
          threading.Thread(target=accept, args=(server, handler)).start()
      threading.Thread(target=accept, args=(socket.create_server(("", 7009)), leave_unread)).start()
      print("listening", flush=True)
      """;

  private static final String CLIENT =
      """
      import hashlib, os, socket, struct
      def connect(port): return socket.create_connection(("127.0.0.1", 10000 + port), 120)
      def read(c): return c.makefile("rb").read()
      def result(): return read(connect(7004)).decode()
      def is_reset(port):
          try:
              c = connect(port); c.sendall(b"?"); read(c)
          except (ConnectionResetError, BrokenPipeError): return True
          return False
      """;

  private final Cluster cluster = Cluster.shared(PortForwardTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private ForwardedPorts forwarded;

  @BeforeAll
  void start() throws IOException {
    cluster.createNetwork("forwarded");
    services.create(
        "peer",
        List.of("--network=forwarded", "--constraint=node.hostname==n3"),
        "/usr/bin/python3",
        "-c",
        SERVER);
    await().until(() -> meshctl("service logs --raw peer").out().contains("listening"));
    forwarded =
        forward(
            "peer 17001:7001 17002:7002 17003:7003 17004:7004 17005:7005 17006:7006 17007:7007 17008:7008");
  }

  @AfterAll
  void down() {
    try (cluster) {
      forwarded.close();
    }
  }

  private ForwardedPorts forward(String arguments) throws IOException {
    return ForwardedPorts.start(cluster, "n1", "exec meshctl port-forward " + arguments);
  }

  private CommandResult meshctl(String line) {
    return cluster.meshctl("n1", line.split(" ", -1));
  }

  private String client(String script) {
    return cluster.run("n1", "/usr/bin/python3", "-c", CLIENT + script).orFail().strip();
  }

  private static void assertFails(String cause, CommandResult result) {
    assertTrue(result.exitCode() == 1 && result.err().contains(cause), result.toString());
  }

  @Test
  void passesClientsHalfCloseToServerOnLoopback() throws IOException {
    client(
        """
        data = os.urandom(5 << 20)
        c = connect(7001); c.sendall(data); c.shutdown(socket.SHUT_WR)
        assert read(c).decode() == hashlib.sha256(data).hexdigest()
        """);
    for (String node : List.of("n1", "n3")) {
      String log = Files.readString(cluster.state().resolve(node + "/meshd.log"));
      assertTrue(
          log.lines().anyMatch(line -> line.matches(".*verb=port-forward .*name=peer.1.*uid=0.*")),
          node);
    }
  }

  @Test
  void passesHalfCloseOfServerOnOverlayAddress() {
    assertEquals(
        "3000000",
        client(
            """
            c = connect(7002); assert read(c) == b"hello"
            c.sendall(bytes(3000000)); c.close()
            print(result())
            """));
  }

  @Test
  void slowReaderStopsTheServerAndLosesNothing() {
    client(
        """
        c = connect(7003); sent = int(result())
        assert sent < 64 << 20, sent # the kernel's buffers of four sockets
        assert len(read(c)) == sent
        """);
  }

  @Test
  void passesResetsBothWays() throws IOException {
    client(
        """
        assert is_reset(7005)
        c = connect(7006); c.recv(1)
        c.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0)); c.close()
        assert result() == "reset"
        """);
    forwarded.awaitOutput("peer:7005: the connection to the task failed: Connection reset");
  }

  @Test
  void reportsNoResetAfterTheClientHasClosed() throws IOException {
    try (ForwardedPorts own = forward("peer 18009:7009 18005:7005")) {
      own.awaitOutput("peer:7005");
      client(
          """
          c = connect(8009); c.sendall(b"bye"); c.shutdown(socket.SHUT_WR)
          try: read(c); assert False
          except ConnectionResetError: pass
          assert is_reset(8005)
          """);
      own.awaitOutput("peer:7005: the connection to the task failed");
      assertFalse(Files.readString(own.output()).contains("peer:7009:"));
    }
  }

  @Test
  void refusesPortsWithoutAServerOnTheTasksOwnAddresses() throws IOException {
    client("assert is_reset(7007) and is_reset(7008)");
    forwarded.awaitOutput("Cannot assign requested address");
    forwarded.awaitOutput("cannot connect to port 7008 of task peer.1");
    forwarded.awaitOutput("connection refused, because nothing listens there");
  }

  @Test
  void limitsConnectionsAndFreesThem() throws IOException {
    client(
        """
        def served(c):
            try: return c.recv(1) == b"!"
            except ConnectionResetError: return False
        held = [c for c in [connect(7006) for _ in range(140)] if served(c)]
        assert 120 <= len(held) <= 128, len(held)
        assert os.system("meshctl exec peer true") == 0
        """);
    forwarded.awaitOutput("too many forwarded connections");
    await().until(() -> meshctl("exec peer ss -Htn state established").orFail().isBlank());
    await().untilAsserted(() -> client("c = connect(7006); assert c.recv(1) == b'!'"));
  }

  @Test
  void newConnectionFollowsAContainerToAnotherNode() throws IOException {
    cluster.sh(
        "n1",
        """
        meshctl service create -d --no-resolve-image --init --name moving --network forwarded \
          --constraint node.hostname==n2 -e 'NODE={{.Node.Hostname}}' busybox \
          sh -c 'echo $NODE >/index.html; exec httpd -f -h / -p 127.0.0.1:80'
        """);
    services.awaitTask("moving");
    try (ForwardedPorts _ = forward("moving.1 17080:80")) {
      awaitPage("n2");
      meshctl(
              "service update -d --no-resolve-image --constraint-rm node.hostname==n2 --constraint-add node.hostname==n1 moving")
          .orFail();
      awaitPage("n1");
    }
  }

  private void awaitPage(String text) {
    await()
        .untilAsserted(
            () -> assertEquals(text, cluster.sh("n1", "curl -fsS -m 60 127.0.0.1:17080").strip()));
  }

  @Test
  void refusesAtTheStart() {
    services.create("onhost", List.of("--network=host"), "sleep", "100000");
    assertFails("uses the host's network", meshctl("port-forward onhost :22"));
    assertFails("nobody not found", meshctl("port-forward nobody :22"));
    assertFails("not a swarm manager", cluster.meshctl("n3", "port-forward", "peer", ":7001"));
  }
}
