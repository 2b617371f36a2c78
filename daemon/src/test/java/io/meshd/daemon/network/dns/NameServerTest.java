package io.meshd.daemon.network.dns;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.state.ClusterState;
import io.meshd.dataplane.sys.DescriptorKeeper;
import java.io.IOException;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The server on loopback addresses, queried by dig; the upstream resolver is a dnsmasq. */
@Timeout(300)
@Tag("root")
class NameServerTest {
  private static final String GATEWAY = "127.53.1.1";
  private static final String OTHER_GATEWAY = "127.53.2.1";
  private static final String KNOWN = "127.0.0.5";
  private static final int MANY = 300;

  private final DnsPrograms programs = new DnsPrograms();
  private volatile List<String> resolvers = List.of();
  private volatile int attemptMillis = PatientLimits.ATTEMPT_MILLIS;
  private int port;
  private NameServer server;

  @BeforeEach
  void start() throws Exception {
    port = DnsPrograms.freePort();
    server = open(DescriptorKeeper.NONE);
    server.apply(List.of(names(GATEWAY)));
  }

  private NameServer open(DescriptorKeeper keeper) {
    return NameServer.open(
        port,
        Thread.ofPlatform().daemon().factory(),
        () -> List.copyOf(resolvers),
        keeper,
        PatientLimits.with(() -> attemptMillis));
  }

  @AfterEach
  void stop() {
    server.close();
    programs.close();
  }

  private static NetworkNames names(String gateway) {
    Zone.Builder zone = new Zone.Builder("mynet", "10.0.0.0/16");
    zone.name("web", List.of(ReverseNames.ipv4("10.0.0.2")));
    zone.name("many", IntStream.range(0, MANY).map(i -> 0x0a000100 + i).boxed().toList());
    DnsClient client = new DnsClient("asker", List.of(zone.build()), List.of());
    return new NetworkNames(gateway, Map.of(ReverseNames.ipv4(KNOWN), client));
  }

  @Test
  void nextProcessAnswersQueriesSentDuringRestart(@TempDir Path folder) throws Exception {
    Path held = folder.resolve("sockets.json");
    SocketKeeper keeper = SocketKeeper.open(held);
    NameServer before = open(keeper);
    before.apply(List.of(names(OTHER_GATEWAY)));
    keeper.settle();
    before.close();
    FutureTask<String> asking = new FutureTask<>(() -> dig(KNOWN, "@" + OTHER_GATEWAY, "web"));
    Thread.ofVirtual().start(asking);
    await().until(this::queryWaitsInSocket);
    SocketKeeper next = SocketKeeper.open(held);
    try (NameServer after = open(next)) {
      after.apply(List.of(names(OTHER_GATEWAY)));
      assertTrue(asking.get(90, TimeUnit.SECONDS).contains("10.0.0.2"), asking.get());
    } finally {
      next.release();
    }
  }

  @Test
  void queriesForTasksWaitForTheirRelease() throws Exception {
    server.router().held().begin(ClusterState.empty(), Duration.ofDays(1));
    FutureTask<List<String>> asking = new FutureTask<>(() -> shortAnswer("tasks.web"));
    Thread.ofVirtual().start(asking);
    await().until(() -> counter(DnsCounter.QUERIES_UDP) > 0);
    assertEquals(List.of("10.0.0.2"), shortAnswer("web"));
    Zone.Builder zone = new Zone.Builder("mynet", "10.0.0.0/16");
    zone.name("tasks.web", List.of(ReverseNames.ipv4("10.0.0.9")));
    DnsClient client = new DnsClient("asker", List.of(zone.build()), List.of());
    server.apply(List.of(new NetworkNames(GATEWAY, Map.of(ReverseNames.ipv4(KNOWN), client))));
    server.router().held().release();
    assertEquals(List.of("10.0.0.9"), asking.get());
  }

  /** Whether a datagram waits in the server's socket: proc_net_udp(5), the receive queue. */
  private boolean queryWaitsInSocket() throws IOException {
    String own = ":%04X ".formatted(port);
    return Files.readAllLines(Path.of("/proc/net/udp6")).stream()
        .anyMatch(line -> line.contains(own) && !line.contains(":00000000 00:"));
  }

  private String dig(String from, String... words) throws Exception {
    return DnsPrograms.dig(from, GATEWAY, port, words);
  }

  private List<String> shortAnswer(String... words) throws Exception {
    List<String> all = new ArrayList<>(List.of(words));
    all.add("+short");
    return dig(KNOWN, all.toArray(String[]::new)).lines().sorted().toList();
  }

  private long counter(DnsCounter counter) {
    return server.counters().getOrDefault(counter.label(), -1L);
  }

  @Test
  void answersDigOverUdpAndTcp() throws Exception {
    assertEquals(List.of("10.0.0.2"), shortAnswer("web"));
    assertEquals(List.of("10.0.0.2"), shortAnswer("WEB.mynet", "+tcp", "+noedns"));
    String whole = dig(KNOWN, "Web");
    assertTrue(whole.contains("status: NOERROR"), whole);
    assertTrue(whole.matches("(?s).*flags: qr aa rd ra;.*Web\\.\\s+2\\s+IN\\s+A\\s+10.*"), whole);
    assertEquals(2, counter(DnsCounter.QUERIES_UDP));
    assertEquals(1, counter(DnsCounter.QUERIES_TCP));
    assertTrue(dig(KNOWN, "nobody").contains("status: NXDOMAIN"));
    assertTrue(dig(KNOWN, "web", "AAAA").contains("status: NOERROR"));
    assertTrue(dig(KNOWN, "web", "+edns=1", "+noednsneg").contains("status: BADVERS"));
    assertTrue(dig(KNOWN, "web", "CH", "TXT").contains("status: REFUSED"));
  }

  @Test
  void longAnswerIsTruncatedOverUdpAndWholeOverTcp() throws Exception {
    String cut = dig(KNOWN, "many", "+ignore", "+noedns");
    assertTrue(cut.contains("flags: qr aa tc rd ra; QUERY: 1, ANSWER: 30,"), cut);
    assertEquals(MANY, shortAnswer("many").size());
    assertEquals(MANY, shortAnswer("many", "+noedns").stream().distinct().count());
    assertTrue(counter(DnsCounter.TRUNCATED) >= 3);
    assertTrue(counter(DnsCounter.QUERIES_TCP) >= 2);
  }

  @Test
  void refusesUnknownClients() throws Exception {
    assertTrue(dig("127.0.0.6", "web").contains("status: REFUSED"));
    assertTrue(dig("127.0.0.6", "example.com", "+tcp").contains("status: REFUSED"));
    assertEquals(2, counter(DnsCounter.REFUSED));
  }

  @Test
  void listenersFollowNetworks() throws Exception {
    server.apply(List.of(names(GATEWAY), names(OTHER_GATEWAY)));
    assertEquals(List.of("10.0.0.2"), shortAnswer("@" + OTHER_GATEWAY, "web"));
    server.apply(List.of(names(OTHER_GATEWAY)));
    // A busy dig may find its time over before it reads the error.
    await().until(() -> dig(KNOWN, "web", "+timeout=1").contains("connection refused"));
    server.apply(List.of(names(GATEWAY)));
    assertEquals(List.of("10.0.0.2"), shortAnswer("web", "+tcp"));
  }

  @Test
  void upstreamNamesComeFromNodeResolversAndAreCached() throws Exception {
    int outside =
        programs.dnsmasq(
            "--address=/example.com/192.0.2.7",
            "--local=/example.org/",
            "--local-ttl=60",
            texts(20));
    resolvers = List.of(DnsPrograms.OUTSIDE + "#" + outside);
    assertEquals(List.of("192.0.2.7"), shortAnswer("www.example.com"));
    assertEquals(List.of("192.0.2.7"), shortAnswer("www.EXAMPLE.com", "+tcp"));
    assertEquals(1, counter(DnsCounter.FORWARDED));
    assertEquals(1, counter(DnsCounter.FORWARD_CACHED));
    assertEquals(2, counter(DnsCounter.ANSWERED_OUTSIDE));
    // Longer than any datagram: fetched over TCP, and returned over TCP.
    assertEquals(20, shortAnswer("long.example.com", "TXT").size());
    // A name that the upstream resolver does not have.
    assertTrue(dig(KNOWN, "not.example.org").contains("status: NXDOMAIN"));
  }

  @Test
  void upstreamNamesFailQuicklyWithoutWorkingResolver() throws Exception {
    assertTrue(dig(KNOWN, "www.example.com").contains("status: SERVFAIL"));
    resolvers = List.of("127.53.9.1#9", "nonsense");
    assertTrue(dig(KNOWN, "www.example.com").contains("status: SERVFAIL"));
    assertTrue(dig(KNOWN, "nobody").contains("status: SERVFAIL"));
    assertTrue(counter(DnsCounter.FORWARD_TIMEOUT) <= 0, "waited for a resolver");
    try (DatagramSocket silent = new DatagramSocket(new InetSocketAddress("127.53.9.2", 0))) {
      resolvers = List.of("127.53.9.2#" + silent.getLocalPort());
      attemptMillis = 500; // no answer comes from here on
      assertTrue(dig(KNOWN, "www.example.com").contains("status: SERVFAIL"));
      assertEquals(2, counter(DnsCounter.FORWARD_TIMEOUT));
      // The resolver counts as dead, but is asked once, because there is no other.
      assertTrue(dig(KNOWN, "www.example.net").contains("status: SERVFAIL"));
      assertEquals(3, counter(DnsCounter.FORWARD_TIMEOUT));
    }
    assertEquals(5, counter(DnsCounter.FORWARD_FAILED));
  }

  @Test
  void asksNextResolverWhenOneFails() throws Exception {
    int outside = programs.dnsmasq("--address=/example.com/192.0.2.7");
    resolvers = List.of("127.53.9.1#9", DnsPrograms.OUTSIDE + "#" + outside);
    assertEquals(List.of("192.0.2.7"), shortAnswer("www.example.com"));
  }

  @Test
  void randomBytesDoNotDisturbOtherClients() throws Exception {
    Random random = new Random(5);
    try (DatagramSocket socket = new DatagramSocket(new InetSocketAddress(KNOWN, 0))) {
      for (int i = 0; i < 5000; i++) {
        byte[] garbage = new byte[random.nextInt(600)];
        random.nextBytes(garbage);
        socket.send(
            new DatagramPacket(garbage, garbage.length, InetAddress.getByName(GATEWAY), port));
      }
    }
    for (int i = 0; i < 50; i++) {
      byte[] garbage = new byte[random.nextInt(6000)];
      random.nextBytes(garbage);
      try (Socket socket = new Socket(InetAddress.getByName(GATEWAY), port, null, 0);
          OutputStream out = socket.getOutputStream()) {
        out.write(garbage);
      } catch (IOException e) {
        // The server closed the connection while this test was writing.
      }
    }
    // Garbage may still fill the socket, so a query can be lost.
    await().until(() -> shortAnswer("web", "+timeout=10").equals(List.of("10.0.0.2")));
    assertEquals(List.of("10.0.0.2"), shortAnswer("web", "+tcp"));
    assertTrue(counter(DnsCounter.DROPPED_NO_QUERY) > 0);
    assertTrue(counter(DnsCounter.NOT_IMPLEMENTED) > 0);
  }

  @Test
  void limitsTcpConnectionsPerClient() throws Exception {
    List<Socket> open = new ArrayList<>();
    try {
      for (int i = 0; i < 300; i++) {
        open.add(new Socket(InetAddress.getByName(GATEWAY), port));
      }
      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(() -> assertEquals(300 - 64, counter(DnsCounter.TCP_REJECTED)));
      assertEquals(List.of("10.0.0.2"), shortAnswer("web", "+tcp"));
    } finally {
      for (Socket socket : open) {
        socket.close();
      }
    }
    await().atMost(Duration.ofSeconds(60)).until(this::acceptsTcpFromGreedyClientAgain);
  }

  private boolean acceptsTcpFromGreedyClientAgain() throws Exception {
    return dig("127.0.0.1", "web", "+tcp").contains("status: REFUSED");
  }

  private static String texts(int count) {
    // dig prints one record of many texts as one line, so this makes many records.
    StringBuilder words = new StringBuilder("--conf-file=/dev/null");
    for (int i = 0; i < count; i++) {
      words.append("\n--txt-record=long.example.com,").append(("t" + i + "-").repeat(60));
    }
    return words.toString();
  }
}
