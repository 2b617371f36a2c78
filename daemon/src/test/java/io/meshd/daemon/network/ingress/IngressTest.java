package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.network.ingress.IngressPort.Backend;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Published ports as seen by clients and other processes of the host. */
@Timeout(300)
@Tag("root")
class IngressTest {
  private static final int PORT = 8080;

  @TempDir private Path folder;
  private TwoNamespaces namespaces;
  private Ingress ingress;
  private final List<AutoCloseable> opened = new ArrayList<>();

  @BeforeEach
  void open() throws Exception {
    namespaces = new TwoNamespaces();
    opened.add(namespaces);
    ingress = namespaces.open();
    opened.add(ingress);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : opened.reversed()) {
      resource.close();
    }
  }

  @Test
  void balancesEvenlyOverReadyBackends() throws Exception {
    publish(named("a").backend(), named("b").backend(), named("c").backend());
    Map<String, Integer> answers = new TreeMap<>();
    for (int i = 1; i <= 30; i++) {
      answers.merge(ask("127.0.0.1"), 1, Integer::sum);
      // An open connection counts as load, which would change the next choice.
      int asked = i;
      await().until(() -> counter(IngressCounter.COMPLETED) == asked);
    }
    assertEquals(Map.of("a", 10, "b", 10, "c", 10), answers);
  }

  @Test
  void answersIpv4AndIpv6ClientsOnOneListener() throws Exception {
    publish(named("a").backend());
    assertEquals("a", ask("127.0.0.1"));
    assertEquals("a", ask("::1"));
    assertEquals(1, listenLines());
  }

  @Test
  void portWithoutBackendRefusesAndStaysBound() throws Exception {
    reopen(BackendLimits.ORDINARY);
    publish();
    assertThrows(ConnectException.class, () -> namespaces.connect("127.0.0.1", PORT));
    assertThrows(ConnectException.class, () -> namespaces.connect("::1", PORT));
    assertEquals(0, listenLines());
    assertThrows(BindException.class, () -> listenAsAnother(false));

    publish(named("a").backend());
    assertEquals("a", ask("127.0.0.1"));
    assertThrows(BindException.class, () -> listenAsAnother(false));

    publish();
    await().until(() -> counter(IngressCounter.LISTEN_CLOSED) == 1);
    assertEquals(0, listenLines());
    assertThrows(ConnectException.class, () -> namespaces.connect("127.0.0.1", PORT));
    assertThrows(BindException.class, () -> listenAsAnother(false));
    assertEquals(1, counter(IngressCounter.LISTEN_OPENED));
    assertEquals(1, counter(IngressCounter.LISTEN_CLOSED));
  }

  /** An update looks like this to a node that hears of the new task a little late. */
  @Test
  void clientWaitsForSuccessorOfLastBackend() throws Exception {
    publish(named("old").backend());
    publish();
    try (SocketChannel connection = namespaces.connect("127.0.0.1", PORT)) {
      await().until(() -> counter(IngressCounter.ACCEPTED) == 1);
      publish(named("new").backend());
      assertEquals("new", readAll(connection));
    }
  }

  @Test
  void refusesAtOnceWhenServiceWantsNoTasks() throws Exception {
    publish(named("a").backend());
    IngressPort empty = TestPorts.port(PORT, "web", List.of());
    ingress.apply(
        List.of(
            TestPorts.port(
                empty.protocol(),
                PORT,
                null,
                "web",
                empty.clientAddress(),
                empty.preserving(),
                empty.balancing(),
                List.of(),
                false)));
    assertThrows(ConnectException.class, () -> namespaces.connect("127.0.0.1", PORT));
  }

  @Test
  void clientWaitsForSuccessorOfBackendThatRefuses() throws Exception {
    TestBackend old = named("old");
    publish(old.backend());
    assertEquals("old", ask("127.0.0.1"));
    old.close();
    try (SocketChannel connection = namespaces.connect("127.0.0.1", PORT)) {
      await().until(() -> counter(IngressCounter.ATTEMPT_REFUSED) == 1);
      publish(named("new").backend());
      assertEquals("new", readAll(connection));
    }
  }

  @Test
  void successorTakesConnectionsThatSilentBackendHasNotAccepted() throws Exception {
    namespaces.addDeafLink();
    publish(TestPorts.backend("deaf", "10.77.0.2", 80));
    try (SocketChannel connection = namespaces.connect("127.0.0.1", PORT)) {
      await().until(() -> counter(IngressCounter.ACCEPTED) == 1);
      publish(named("new").backend());
      // The silent one would be given ten minutes.
      assertEquals("new", readAll(connection));
    }
  }

  @Test
  void applyingSamePortsChangesNothing() throws Exception {
    Backend backend = named("a").backend();
    publish(backend);
    try (SocketChannel connection = namespaces.connect("127.0.0.1", PORT)) {
      publish(backend);
      assertEquals("a", readAll(connection));
    }
    assertEquals(1, counter(IngressCounter.LISTEN_OPENED));
    assertEquals(0, counter(IngressCounter.LISTEN_CLOSED));
  }

  @Test
  void unpublishingFreesPortAndKeepsConnections() throws Exception {
    publish(echo("a").backend());
    try (SocketChannel connection = namespaces.connect("127.0.0.1", PORT)) {
      assertEquals("x", exchange(connection, "x"));
      ingress.apply(List.of());
      assertThrows(ConnectException.class, () -> namespaces.connect("127.0.0.1", PORT));
      assertEquals("y", exchange(connection, "y"));
      publish(named("b").backend());
      assertEquals(List.of(), ingress.bindErrors());
      assertEquals("b", ask("127.0.0.1"));
      assertEquals("z", exchange(connection, "z"));
    }
    ingress.apply(List.of());
    listenAsAnother(false).close();
  }

  /**
   * A new daemon must serve the connections that arrived after the old one handed over its port.
   */
  @Test
  void connectionsWaitForNextProcess() throws Exception {
    Path sockets = folder.resolve("sockets.json");
    List<IngressPort> wanted = List.of(TestPorts.port(PORT, "web", List.of(named("a").backend())));
    for (int i = 0; i < 3; i++) {
      SocketChannel waiting;
      try (Ingress one = namespaces.open(sockets)) {
        one.apply(wanted);
        assertEquals("a", ask("127.0.0.1"));
        one.handOver();
        waiting = namespaces.connect("127.0.0.1", PORT);
      }
      try (Ingress next = namespaces.open(sockets)) {
        next.apply(wanted);
        assertEquals("a", readAll(waiting));
        waiting.close();
        assertEquals(List.of(), next.bindErrors());
        assertThrows(BindException.class, () -> listenAsAnother(false));
        assertEquals(1, listenLines());
        next.handOver();
      }
    }
    try (Ingress last = namespaces.open(sockets)) {
      last.apply(List.of());
      assertThrows(ConnectException.class, () -> namespaces.connect("127.0.0.1", PORT));
      listenAsAnother(false).close();
    }
    assertFalse(Files.exists(sockets));
  }

  /** Waits longer than the interval in which failed ports are retried. */
  @Test
  void connectionsWaitForProcessThatLearnsItsPortsLate() throws Exception {
    Path sockets = folder.resolve("sockets.json");
    List<IngressPort> wanted = List.of(TestPorts.port(PORT, "web", List.of(named("a").backend())));
    try (Ingress one = namespaces.open(sockets)) {
      one.apply(wanted);
      one.handOver();
    }
    namespaces.open(sockets).close(); // a process that failed before it knew its ports
    try (Ingress next = namespaces.open(sockets)) {
      await()
          .during(Duration.ofMillis(1500))
          .untilAsserted(() -> namespaces.connect("127.0.0.1", PORT).close());
      try (SocketChannel waiting = namespaces.connect("127.0.0.1", PORT)) {
        next.apply(wanted);
        assertEquals("a", readAll(waiting));
      }
    }
  }

  @Test
  void removedBackendKeepsConnectionsAndGetsNoNewOnes() throws Exception {
    TestBackend old = echo("old");
    publish(old.backend());
    try (SocketChannel connection = namespaces.connect("127.0.0.1", PORT)) {
      assertEquals("x", exchange(connection, "x"));
      publish(named("new").backend());
      for (int i = 0; i < 10; i++) {
        assertEquals("new", ask("127.0.0.1"));
      }
      assertEquals("y", exchange(connection, "y"));
    }
    assertEquals(1, old.accepted());
  }

  @Test
  void requestsSurviveDeadBackend() throws Exception {
    TestBackend dying = named("dying");
    publish(dying.backend(), named("b").backend());
    dying.close();
    for (int i = 0; i < 20; i++) {
      assertEquals("b", ask("127.0.0.1"));
    }
    assertTrue(counter(IngressCounter.ATTEMPT_REFUSED) >= 1);
    assertEquals(0, counter(IngressCounter.FAILED_ALL_BACKENDS));
  }

  @Test
  void silentBackendIsReplacedAndAvoided() throws Exception {
    // The backend that answers has these three seconds too.
    reopen(new BackendLimits(TimeUnit.SECONDS.toNanos(3), TimeUnit.MINUTES.toNanos(10), 0));
    namespaces.addDeafLink();
    publish(TestPorts.backend("deaf", "10.77.0.2", 80), named("b").backend());
    long begun = System.nanoTime();
    for (int i = 0; i < 20; i++) {
      assertEquals("b", ask("127.0.0.1"));
    }
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
    long attempts = counter(IngressCounter.ATTEMPT_TIMEOUT);
    assertTrue(attempts >= 1);
    // Between attempts the silent one is ejected for 1 s, then for 2 s, and so on up to 8 s.
    long ejected =
        LongStream.iterate(1000, last -> Math.min(2 * last, 8000)).limit(attempts - 1).sum();
    assertTrue(ejected <= millis, attempts + " attempts in " + millis + " ms");
  }

  @Test
  void resetsClientWhenAllBackendsRefuse() throws Exception {
    TestBackend gone = named("gone");
    publish(gone.backend());
    gone.close();
    // The reset may come before the connect has returned, or after it.
    assertThrows(IOException.class, () -> ask("127.0.0.1"));
    assertEquals(1, counter(IngressCounter.FAILED_ALL_BACKENDS));
  }

  @Test
  void bindErrorNamesHolderAndPortIsTakenOnceFree() throws Exception {
    Backend backend = named("a").backend();
    try (ServerSocketChannel _ = listenAsAnother(false)) {
      publish(backend);
      assertNamesThisProcess();
    }
    await().atMost(Duration.ofSeconds(60)).until(() -> ingress.bindErrors().isEmpty());
    assertEquals("a", ask("127.0.0.1"));
  }

  /** Otherwise a DROP in DOCKER-USER and a service on port 22 would lock SSH out. */
  @Test
  void firewallLearnsNewPortsBeforeTheyOpenAndKeepsOnlyThoseThatAreHeld() throws Exception {
    List<Set<ListeningPort>> reports = new CopyOnWriteArrayList<>();
    ingress.reportPortsTo(reports::add);
    Set<ListeningPort> all = Set.of(new ListeningPort("tcp", null, PORT));
    try (ServerSocketChannel _ = listenAsAnother(false)) {
      publish();
      assertEquals(List.of(all, Set.of()), reports.stream().limit(2).toList());
    }
    await().atMost(Duration.ofSeconds(60)).until(() -> reports.getLast().equals(all));
    ingress.apply(List.of());
    assertEquals(Set.of(), reports.getLast());

    namespaces.addHostAddress("10.78.0.1/32");
    try (ServerSocketChannel _ = listenAsAnother("10.78.0.1", false)) {
      publish();
      Set<ListeningPort> held = reports.getLast();
      assertTrue(held.contains(new ListeningPort("tcp", "127.0.0.1", PORT)), held.toString());
      assertTrue(
          held.stream().allMatch(p -> p.address() != null && !p.address().equals("10.78.0.1")),
          held.toString());
    }
  }

  @Test
  void firewallLearnsReleasedPortBeforeItListens() throws Exception {
    List<Long> listenersAtReport = new CopyOnWriteArrayList<>();
    try (ServerSocketChannel _ = listenAsAnother(false)) {
      publish();
      ingress.reportPortsTo(
          ports -> {
            if (!ports.isEmpty()) {
              listenersAtReport.add(
                  ingress.counters().getOrDefault(IngressCounter.LISTEN_OPENED.label(), 0L));
            }
          });
      publish(named("a").backend());
      assertEquals(List.of(), listenersAtReport, "the other program is not filtered");
    }
    await().atMost(Duration.ofSeconds(60)).until(() -> listenersAtReport.contains(1L));
    assertEquals(0, listenersAtReport.getFirst());
  }

  /** Such as a database for the node's own programs. */
  @Test
  void programOnOneAddressLeavesPortOnTheOthers() throws Exception {
    namespaces.addHostAddress("10.78.0.1/32");
    Path sockets = folder.resolve("sockets.json");
    List<IngressPort> wanted = List.of(TestPorts.port(PORT, "web", List.of(named("a").backend())));
    SocketChannel waiting;
    try (ServerSocketChannel _ = listenAsAnother("127.0.0.1", false)) {
      try (Ingress one = namespaces.open(sockets)) {
        one.apply(wanted);
        assertEquals("a", ask("10.78.0.1"));
        BindError error = one.bindErrors().getFirst();
        assertTrue(
            error.message().startsWith("port 8080/tcp is not bound on 127.0.0.1, in use by "),
            error.message());
        assertEquals(BindError.Clients.ON_LOOPBACK, error.clients());
        assertTrue(one.ports().getFirst().bound());
        one.handOver();
      }
      waiting = namespaces.connect("10.78.0.1", PORT);
      ingress = namespaces.open(sockets);
      opened.add(ingress);
      ingress.apply(wanted);
      assertEquals("a", readAll(waiting));
    }
    namespaces.addHostAddress("10.78.0.2/32");
    await()
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptionsInstanceOf(ConnectException.class)
        .until(() -> ask("10.78.0.2").equals("a"));
    String message = ingress.bindErrors().getFirst().message();
    assertTrue(message.contains(" on 127.0.0.1, left unbound for 5 minutes"), message);
    listenAsAnother("127.0.0.1", false).close(); // the program has restarted
    ingress.apply(List.of());
    listenAsAnother(false).close();
  }

  /** Such as the name server for virtual machines, on the address of their bridge. */
  @Test
  void portIsBoundWhileAdvertisedAddressAnswers() throws Exception {
    namespaces.addHostAddress("10.78.0.1/32");
    namespaces.addHostAddress("10.78.0.2/32");
    try (ServerSocketChannel _ = listenAsAnother("10.78.0.2", false)) {
      publish(named("a").backend());
      assertEquals("a", ask("10.78.0.1"));
      assertEquals(BindError.Clients.OF_OTHER_ADDRESSES, ingress.bindErrors().getFirst().clients());
      assertTrue(ingress.ports().getFirst().bound());
      assertNull(problemOn("10.78.0.1"));
      assertNotNull(problemOn("10.78.0.2"));
    }
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              publish(named("a").backend());
              return ingress.bindErrors().getFirst().message().contains("left unbound");
            });
    listenAsAnother("10.78.0.2", false).close(); // the program has restarted
    ingress.apply(List.of());
    try (ServerSocketChannel _ = listenAsAnother("10.78.0.1", false)) {
      publish(named("a").backend());
      assertEquals("a", ask("10.78.0.2"));
      assertEquals(BindError.Clients.ALL, ingress.bindErrors().getFirst().clients());
      assertFalse(ingress.ports().getFirst().bound());
    }
  }

  /** What a trace says of a connection to this address. */
  private @Nullable String problemOn(String address) {
    InetAddress client = InetAddress.ofLiteral("192.0.2.1");
    return Objects.requireNonNull(
            ingress.tryConnection(
                IngressPort.Protocol.TCP, PORT, client, InetAddress.ofLiteral(address)))
        .problem();
  }

  @Test
  void doesNotJoinReusePortListenerOfAnotherProcess() throws Exception {
    try (ServerSocketChannel _ = listenAsAnother(true)) {
      publish(named("a").backend());
      assertNamesThisProcess();
    }
  }

  private void assertNamesThisProcess() {
    long pid = ProcessHandle.current().pid();
    List<BindError> errors = ingress.bindErrors();
    assertEquals(1, errors.size());
    String message = errors.getFirst().message();
    assertTrue(message.startsWith("port 8080/tcp is already in use by "), message);
    assertTrue(message.endsWith(" (PID " + pid + ")"), message);
    assertTrue(counter(IngressCounter.BIND_FAILED) >= 1);
  }

  private void reopen(BackendLimits limits) throws Exception {
    ingress = namespaces.open(limits);
    opened.add(ingress);
  }

  private void publish(Backend... backends) {
    ingress.apply(List.of(TestPorts.port(PORT, "web", List.of(backends))));
  }

  private TestBackend named(String name) throws Exception {
    return keep(TestBackend.saysItsName(name, namespaces));
  }

  private TestBackend echo(String name) throws Exception {
    return keep(TestBackend.echo(name, namespaces));
  }

  private TestBackend keep(TestBackend backend) {
    opened.add(backend);
    return backend;
  }

  private ServerSocketChannel listenAsAnother(boolean reusePort) throws Exception {
    return listenAsAnother("::", reusePort);
  }

  private ServerSocketChannel listenAsAnother(String address, boolean reusePort) throws Exception {
    return namespaces.inHost(
        () -> {
          ServerSocketChannel channel = ServerSocketChannel.open();
          try {
            channel.setOption(StandardSocketOptions.SO_REUSEPORT, reusePort);
            return channel.bind(new InetSocketAddress(InetAddress.ofLiteral(address), PORT));
          } catch (IOException e) {
            channel.close();
            throw e;
          }
        });
  }

  private long listenLines() throws Exception {
    return namespaces.inHost(
        () -> {
          String port = String.format(":%04X", PORT);
          Path net = Path.of("/proc/thread-self/net");
          try (Stream<String> lines =
              Stream.concat(
                  Files.readAllLines(net.resolve("tcp")).stream(),
                  Files.readAllLines(net.resolve("tcp6")).stream())) {
            return lines
                .map(line -> line.strip().split("\\s+", -1))
                .filter(field -> field[1].endsWith(port) && field[3].equals("0A"))
                .count();
          }
        });
  }

  private String ask(String address) throws Exception {
    try (SocketChannel connection = namespaces.connect(address, PORT)) {
      return readAll(connection);
    }
  }

  private static String readAll(SocketChannel connection) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(1024);
    while (connection.read(buffer) >= 0) {
      // Until the backend has closed.
    }
    return StandardCharsets.UTF_8.decode(buffer.flip()).toString();
  }

  private static String exchange(SocketChannel connection, String text) throws IOException {
    connection.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
    ByteBuffer buffer = ByteBuffer.allocate(text.length());
    while (buffer.hasRemaining() && connection.read(buffer) >= 0) {
      // Until the whole text is back.
    }
    return StandardCharsets.UTF_8.decode(buffer.flip()).toString();
  }

  private long counter(IngressCounter counter) {
    return ingress.counters().getOrDefault(counter.label(), -1L);
  }

  @Test
  void idleConnectionsHoldNoPipes() throws Exception {
    byte[] data = new byte[2 << 20];
    int connections = 40;
    try (ServerSocketChannel task = namespaces.listenInNode();
        var writers = Executors.newVirtualThreadPerTaskExecutor()) {
      publish(TestPorts.backend("a", "127.0.0.1", task.socket().getLocalPort()));
      long before = pipeDescriptors();
      for (int i = 0; i < connections; i++) {
        SocketChannel client = namespaces.connect("127.0.0.1", PORT);
        opened.add(client);
        SocketChannel accepted = task.accept();
        opened.add(accepted);
        var _ =
            writers.submit(
                () -> {
                  accepted.socket().getOutputStream().write(data);
                  return true;
                });
        assertEquals(data.length, client.socket().getInputStream().readNBytes(data.length).length);
      }
      // Other tests of this process open pipes too.
      await().until(() -> pipeDescriptors() - before < connections);
    }
  }

  private static long pipeDescriptors() throws IOException {
    long pipes = 0;
    try (var descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path fd : descriptors) {
        try {
          pipes += Files.readSymbolicLink(fd).toString().startsWith("pipe:") ? 1 : 0;
        } catch (IOException _) {
          // Closed meanwhile.
        }
      }
    }
    return pipes;
  }
}
