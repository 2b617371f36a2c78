package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Open connections and UDP sessions pass from one ingress to the next, through a real holder. */
@Timeout(300)
@Tag("root")
class HandoverTest extends PublishedUdpPort {
  @TempDir private Path directory;
  private ServerSocketChannel task;
  private Backend backend;
  private boolean running;

  private record Pair(Socket client, Socket task) {}

  @BeforeEach
  void startWithKeeper() throws Exception {
    task = namespaces.listenInNode();
    opened.add(task);
    backend =
        TestPorts.backend("a", "127.0.0.1", ((InetSocketAddress) task.getLocalAddress()).getPort());
    opened.add(
        () -> {
          if (running) {
            ingress.close();
          }
          SocketKeeper.open(sockets()).release();
        });
    start(tcp(backend));
  }

  private Path sockets() {
    return directory.resolve("sockets.json");
  }

  private static IngressPort tcp(Backend... backends) {
    return TestPorts.port(PORT, "web", List.of(backends));
  }

  private void start(IngressPort... ports) throws Exception {
    ingress = namespaces.open(sockets());
    running = true;
    ingress.apply(List.of(ports));
  }

  private void stop() {
    ingress.handOver();
    running = false;
    ingress.close();
  }

  private Socket connect(String own) throws Exception {
    InetAddress address = InetAddress.ofLiteral(own);
    Socket client = namespaces.inHost(() -> new Socket(address, PORT, address, 0));
    opened.add(client);
    return client;
  }

  private Pair pair(String own) throws Exception {
    Pair pair = new Pair(connect(own), task.accept().socket());
    opened.add(pair.task);
    assertPasses(pair.client, pair.task);
    return pair;
  }

  private static void assertPasses(Socket from, Socket to) throws IOException {
    from.getOutputStream().write(7);
    assertEquals(7, to.getInputStream().read());
  }

  private static void assertReset(Socket socket) {
    assertThrows(SocketException.class, () -> socket.getInputStream().read());
  }

  private int descriptorsLeft() throws IOException {
    return Files.readString(sockets()).split("handover", -1).length - 1;
  }

  /** Nobody reads until the proxy holds bytes: in a buffer for small writes, else in a pipe. */
  @ParameterizedTest
  @ValueSource(ints = {1000, 1 << 20})
  void unsentBytesOfBothDirectionsArriveOnce(int writeSize) throws Exception {
    byte[] data = new byte[16 << 20];
    new Random(1).nextBytes(data);
    Pair pair = pair("127.0.0.1");
    List<FutureTask<Boolean>> writers = new ArrayList<>();
    for (Socket socket : List.of(pair.client, pair.task)) {
      socket.setSendBufferSize(1 << 18);
      socket.setReceiveBufferSize(1 << 18);
      writers.add(
          new FutureTask<>(
              () -> {
                for (int at = 0; at < data.length; at += writeSize) {
                  socket.getOutputStream().write(data, at, Math.min(writeSize, data.length - at));
                }
                socket.shutdownOutput();
                return true;
              }));
      Thread.ofPlatform().daemon().start(writers.getLast());
    }
    int read = 0;
    for (int stalls = 0; stalls < 2; ) {
      stop();
      boolean stalled = descriptorsLeft() == 7; // the record, two sockets, two pipes
      start(tcp(backend));
      if (stalled) {
        stalls++;
        assertReads(pair, data, read, read + 3_000_000);
        read += 3_000_000;
      }
    }
    assertReads(pair, data, read, data.length);
    assertEquals(-1, pair.client.getInputStream().read());
    assertEquals(-1, pair.task.getInputStream().read());
    for (FutureTask<Boolean> writer : writers) {
      assertTrue(writer.get());
    }
    await().until(() -> counter(IngressCounter.COMPLETED) == 1);
    assertEquals(0, ingress.counters().get(Ingress.CARRIED_NOW));
  }

  private static void assertReads(Pair pair, byte[] data, int from, int to) throws IOException {
    for (Socket socket : List.of(pair.client, pair.task)) {
      assertArrayEquals(
          Arrays.copyOfRange(data, from, to), socket.getInputStream().readNBytes(to - from));
    }
  }

  @Test
  void halfClosesAndResetsBeforeAndDuringRestartArePassedOn() throws Exception {
    Pair before = pair("127.0.0.1");
    Pair during = pair("::1");
    Pair aborted = pair("127.0.0.1");
    before.client.shutdownOutput();
    assertEquals(-1, before.task.getInputStream().read());
    stop();
    during.task.shutdownOutput();
    aborted.task.setSoLinger(true, 0);
    aborted.task.close();
    start(tcp(backend));

    assertReset(aborted.client);
    assertEquals(-1, during.client.getInputStream().read());
    assertPasses(during.client, during.task);
    during.client.close();
    assertEquals(-1, during.task.getInputStream().read());
    before.task.getOutputStream().write(new byte[50_000]);
    before.task.close();
    assertEquals(50_000, before.client.getInputStream().readAllBytes().length);
    await().until(() -> counter(IngressCounter.COMPLETED) == 2);
  }

  /** The client's window is full, so the proxy holds back the reset. */
  @Test
  void bytesBeforeResetReachSlowClientAfterRestart() throws Exception {
    Socket client =
        namespaces.inHost(
            () -> {
              Socket socket = new Socket();
              socket.setReceiveBufferSize(2048);
              socket.connect(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), PORT));
              return socket;
            });
    opened.add(client);
    try (Socket server = task.accept().socket()) {
      server.getOutputStream().write(new byte[12_000]);
      await().until(() -> counter(IngressCounter.BYTES_TO_CLIENT) == 12_000);
      server.setSoLinger(true, 0);
    }
    for (int i = 0; i < 2; i++) { // the first successor sees the reset at the latest
      stop();
      start(tcp(backend));
      await().until(() -> counter(IngressCounter.RESUMED) == 1);
    }
    assertEquals(12_000, client.getInputStream().readNBytes(12_000).length);
    assertReset(client);
  }

  @Test
  void connectingClientKeepsItsProxyHeaderAndFirstBytes() throws Exception {
    namespaces.addDeafLink();
    ingress.apply(List.of(proxied(TestPorts.backend("deaf", "10.77.0.2", 80))));
    Socket client = connect("127.0.0.1");
    client.getOutputStream().write(7);
    client.shutdownOutput();
    await().until(() -> ingress.connections(1, _ -> true).size() == 1);
    stop();
    start(proxied(backend));
    try (SocketChannel accepted = task.accept()) {
      ByteBuffer bytes = ByteBuffer.wrap(accepted.socket().getInputStream().readAllBytes());
      assertEquals(28 + 1, bytes.limit());
      assertEquals(client.getLocalPort(), bytes.getShort(24) & 0xffff);
      assertEquals(7, bytes.get(28));
    }
  }

  private static IngressPort proxied(Backend backend) {
    return TestPorts.port(
        IngressPort.Protocol.TCP,
        PORT,
        null,
        "web",
        IngressPort.ClientAddress.PROXY_V2,
        PreservationConfig.NONE,
        IngressPort.Balancing.DEFAULT,
        List.of(backend),
        true);
  }

  @Test
  void resumedConnectionsAreListedCountedAndCheckedLikeOthers() throws Exception {
    Pair unlisted = pair("127.0.0.1");
    Pair removed = pair("127.0.1.1");
    Pair lost = pair("127.0.1.2");
    stop();
    unlisted.client.getOutputStream().write(7);
    start(tcp(backend).withAllow(List.of("127.0.1.0/24")));
    assertReset(unlisted.task);
    assertReset(unlisted.client);
    assertEquals(2, counter(IngressCounter.RESUMED));
    assertEquals(2, ingress.counters().get(Ingress.CARRIED_NOW));
    assertEquals(2, ingress.ports().getFirst().backends().getFirst().carried().open());

    ingress.apply(List.of(tcp(backend).withAllow(List.of("127.0.1.2"))));
    assertReset(removed.client);
    ingress.apply(List.of()); // an open connection outlasts its port, and then a restart too
    stop();
    start();
    assertPasses(lost.task, lost.client);
    ConnectionInfo listed = ingress.connections(9, "web"::equals).getFirst();
    assertEquals(
        List.of("5353/tcp", lost.client.getLocalPort(), backend, "open"),
        Arrays.asList(listed.port(), listed.clientPort(), listed.backend(), listed.state()));
    ingress.apply(List.of(), Set.of("a"));
    assertReset(lost.client);
  }

  @Test
  void udpSessionsKeepTheirTasks() throws Exception {
    Backend a = named("a");
    Backend b = named("b");
    publish(a, b);
    Map<DatagramSocket, String> tasks = new HashMap<>();
    for (int i = 0; i < 10; i++) {
      DatagramSocket client = client(i % 2 == 0 ? "127.0.0.1" : "::1");
      tasks.put(client, ask(client, "x"));
    }
    ask(client("127.0.1.1"), "x");
    stop();
    start(port(null, b, a).withAllow(List.of("127.0.0.1", "::1")));
    for (var entry : tasks.entrySet()) {
      assertEquals(entry.getValue(), ask(entry.getKey(), "y"));
    }
    assertEquals(10, ingress.sessions(_ -> true).size());
    assertEquals(10, counter(IngressCounter.UDP_SESSION_RESUMED));
    assertEquals(0, counter(IngressCounter.UDP_SESSION_OPENED));

    stop();
    start(port(null, b));
    for (DatagramSocket client : tasks.keySet()) {
      assertEquals("b", ask(client, "z"));
    }
  }

  @Test
  void udpResponseDuringRestartReachesItsClient() throws Exception {
    UdpBackend slow = UdpBackend.answersWhenTold("late", namespaces, opened);
    publish(slow.backend());
    DatagramSocket client = client("127.0.0.1");
    client.send(new DatagramPacket(new byte[1], 1));
    slow.awaitQuestion();
    stop();
    slow.answer();
    start(port(null, slow.backend()));
    assertEquals("late", receive(client));
  }

  @Test
  void clientsAreResetWhenHolderEndsWithoutSuccessor() throws Exception {
    Pair pair = pair("127.0.0.1");
    stop();
    int holder = Json.MAPPER.readTree(sockets().toFile()).path("Pid").asInt();
    assertEquals(0, Libc.kill(-holder, Libc.SIGKILL));
    assertReset(pair.client);
    assertReset(pair.task);
  }

  /** An older version settles without taking what it does not know. */
  @Test
  void clientsAreResetByOlderSuccessor() throws Exception {
    Pair pair = pair("127.0.0.1");
    stop();
    SocketKeeper.open(sockets()).settle();
    assertReset(pair.client);
  }

  @Test
  void clientsAreResetIfFormatIsUnknown() throws Exception {
    Pair pair = pair("127.0.0.1");
    stop();
    Files.writeString(sockets(), Files.readString(sockets()).replace("format 1", "format 99"));
    start(tcp(backend));
    assertReset(pair.client);
    assertFalse(Files.readString(sockets()).contains("handover"));
  }

  /** The next daemon may be of a later version. */
  @Test
  void formatIsStableAndIgnoresAddedFields() throws IOException {
    String upstream =
        """
        {"fd":9,"backend":{"taskId":"a","address":"10.0.1.3","ipv6":"fd00::3","port":80,\
        "weight":100,"local":true,"readySinceMillis":5}}\
        """;
    String relay =
        """
        {"unsent":3,"pipeOut":10,"pipeIn":11,"endRead":true,"endPassed":false,"writeFailed":true}\
        """;
    String written =
        """
        {"descriptors":7,"connections":[{"port":"80/tcp","service":"web",\
        "client":{"fd":8,"ipv4":true,"high":0,"low":1,"port":2},"begunNanos":3,"phase":"OPEN",\
        "preserved":true,"proxyHeaderDue":false,"upstream":%1$s,"toBackend":%2$s,"toClient":%2$s}],\
        "sessions":[{"listener":"port\\t53/udp","peer":[1,2,3,4,5,6,0],"upstream":%1$s,\
        "ipv6":false,"preserving":true,"begunNanos":1,"lastSeenNanos":2,"answered":true,\
        "conversation":true,"retired":false}]}\
        """
            .formatted(upstream, relay);
    Handover read = Json.MAPPER.readValue(written.replace("{", "{\"later\":1,"), Handover.class);
    assertEquals(written, Json.text(read));
    assertEquals("handover\tformat 1", Handover.RECORD);
    assertEquals(
        "[NEW, CONNECTING, OPEN, DRAINING_TO_CLIENT, DRAINING_TO_BACKEND]",
        Arrays.toString(Handover.Phase.values()));
  }

  @Test
  void stoppingCompletesHandshakesAndRefusesNewOnes() throws Exception {
    namespaces.nftInHost(
        "add table inet t; add chain inet t c { type filter hook input priority 0; };"
            + " add rule inet t c tcp dport %d tcp flags & syn == 0 drop".formatted(PORT));
    Socket halfOpen = connect("127.0.0.1");

    ingress.stopListening();

    assertThrows(ConnectException.class, () -> connect("127.0.0.1"));
    assertThrows(ConnectException.class, () -> connect("::1"));
    namespaces.nftInHost("delete table inet t");
    halfOpen.getOutputStream().write(7);
    task.socket().setSoTimeout(60_000);
    try (Socket accepted = task.socket().accept()) {
      assertEquals(7, accepted.getInputStream().read());
      assertPasses(accepted, halfOpen);
    }
  }

  /** The holder still has the socket if a daemon is killed while it stops. */
  @Test
  void listenerThatRefusedAcceptsAgainInTheNextProcess() throws Exception {
    ingress.stopListening();
    stop();

    start(tcp(backend));

    var _ = pair("127.0.0.1");
  }
}
