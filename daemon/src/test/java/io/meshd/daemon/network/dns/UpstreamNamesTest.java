package io.meshd.daemon.network.dns;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.sys.DescriptorKeeper;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsRecordType;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Upstream names, when a resolver or its servers are broken. */
@Timeout(300)
@Tag("root")
class UpstreamNamesTest {
  private static final String GATEWAY = "127.53.3.1";
  private static final String ASKER = "127.0.0.5";
  private static final String GREEDY = "127.0.0.6";

  /** The limit for an answer in tests whose resolver never answers. */
  private static final int QUICK_MILLIS = 500;

  private final DnsPrograms programs = new DnsPrograms();
  private volatile List<String> resolvers = List.of();
  private volatile IntSupplier attemptMillis = () -> PatientLimits.ATTEMPT_MILLIS;
  private int port;
  private NameServer server;

  @BeforeEach
  void start() throws Exception {
    port = DnsPrograms.freePort();
    server =
        NameServer.open(
            port,
            Thread.ofPlatform().daemon().factory(),
            () -> resolvers,
            DescriptorKeeper.NONE,
            PatientLimits.with(() -> attemptMillis.getAsInt()));
    Zone zone = new Zone.Builder("mynet", "10.0.0.0/16").build();
    Map<Integer, DnsClient> clients =
        Map.of(
            ReverseNames.ipv4(ASKER),
            new DnsClient("asker", List.of(zone), List.of()),
            ReverseNames.ipv4(GREEDY),
            new DnsClient("greedy", List.of(zone), List.of()));
    server.apply(List.of(new NetworkNames(GATEWAY, clients)));
  }

  @AfterEach
  void stop() {
    server.close();
    programs.close();
  }

  private String dig(String... words) throws Exception {
    return DnsPrograms.dig(ASKER, GATEWAY, port, words);
  }

  private long counter(DnsCounter counter) {
    return server.counters().getOrDefault(counter.label(), -1L);
  }

  @Test
  void nameWithDeadServersDoesNotBlockOtherNames() throws Exception {
    try (DatagramSocket dead = new DatagramSocket(new InetSocketAddress("127.53.9.2", 0))) {
      int outside =
          programs.dnsmasq(
              "--address=/example.com/192.0.2.7",
              "--server=/example.net/127.53.9.2#" + dead.getLocalPort());
      resolvers = List.of(DnsPrograms.OUTSIDE + "#" + outside);
      for (int i = 0; i < 2; i++) {
        attemptMillis = () -> QUICK_MILLIS;
        assertTrue(dig("dead" + i + ".example.net").contains("status: SERVFAIL"));
        attemptMillis = () -> PatientLimits.ATTEMPT_MILLIS;
        assertTrue(dig("live" + i + ".example.com").contains("192.0.2.7"));
      }
      assertEquals(4, counter(DnsCounter.FORWARD_TIMEOUT));
    }
  }

  /** Sends ten times as many dead names as one client may have waiting. */
  @Test
  void greedyClientIsLimitedAndOthersAreAnswered() throws Exception {
    try (DatagramSocket dead = new DatagramSocket(new InetSocketAddress("127.53.9.2", 0));
        DatagramSocket greedy = new DatagramSocket(new InetSocketAddress(GREEDY, 0));
        DatagramSocket neighbour = new DatagramSocket(new InetSocketAddress(ASKER, 0))) {
      int outside =
          programs.dnsmasq(
              "--dns-forward-max=10000",
              "--address=/example.com/192.0.2.7",
              "--server=/example.net/127.53.9.2#" + dead.getLocalPort());
      resolvers = List.of(DnsPrograms.OUTSIDE + "#" + outside);
      neighbour.setSoTimeout(60_000);
      for (int i = 0; i < 10 * QueryShares.MAX_PER_CLIENT; i++) {
        send(greedy, "dead" + i + ".example.net");
        if (i % 20 == 0) {
          send(neighbour, "live" + i + ".example.com");
          DatagramPacket answer = new DatagramPacket(new byte[512], 512);
          neighbour.receive(answer);
          ByteBuf message = Unpooled.wrappedBuffer(answer.getData(), 0, answer.getLength());
          assertEquals(List.of("192.0.2.7"), TestQuery.decode(message).addresses(), "" + i);
        }
      }
      await().until(() -> counter(DnsCounter.FORWARD_OVER_SHARE) > 0);
      assertEquals(
          List.of("greedy"), server.limitedClients().stream().map(LimitedClient::client).toList());
    }
  }

  private void send(DatagramSocket from, String name) throws IOException {
    byte[] question = TestQuery.of(name, DnsRecordType.A).bytes();
    from.send(new DatagramPacket(question, question.length, InetAddress.getByName(GATEWAY), port));
  }

  @Test
  void forwardsUnknownNamesOfOneLabel() throws Exception {
    assertTrue(dig("nas").contains("status: NXDOMAIN"), "without a resolver");
    // This resolver knows "nas", answers NXDOMAIN for "gone", and refuses all other queries.
    int site = programs.dnsmasq("--host-record=nas,192.0.2.8", "--local=/gone/");
    resolvers = List.of(DnsPrograms.OUTSIDE + "#" + site);
    assertTrue(dig("nas").contains("192.0.2.8"));
    assertTrue(dig("NAS", "+tcp").contains("192.0.2.8"));
    String none = dig("nas", "AAAA");
    assertTrue(none.contains("status: NOERROR") && none.contains("ANSWER: 0"), none);
    assertTrue(dig("gone").contains("status: NXDOMAIN"));
    assertTrue(dig("nobody").contains("status: NXDOMAIN"));
  }

  /** A service of that name may be created at any time. */
  @Test
  void absentNameOfOneLabelIsNotCacheable() throws Exception {
    try (UdpResolver outside = new UdpResolver()) {
      resolvers = List.of(outside.name());
      String site = dig("absent", "+noedns");
      assertTrue(site.contains("status: NXDOMAIN") && site.contains("AUTHORITY: 0"), site);
      String other = dig("absent.example.com", "+noedns");
      assertTrue(other.contains("status: NXDOMAIN") && other.contains("AUTHORITY: 1"), other);
    }
  }

  @Test
  void forwardsAuthenticDataAndCheckingDisabledFlags() throws Exception {
    try (UdpResolver outside = new UdpResolver()) {
      resolvers = List.of(outside.name());
      dig("www.example.com", "+adflag", "+noedns");
      dig("www.example.com", "+noadflag", "+noedns");
      dig("www.example.com", "+noadflag", "+cdflag", "+noedns");
      assertEquals(List.of(0x0120, 0x0100, 0x0110), List.copyOf(outside.flags));
    }
  }

  @Test
  void truncatedAnswerIsReturnedWhereTcpIsFiltered() throws Exception {
    try (UdpResolver outside = new UdpResolver()) {
      resolvers = List.of(outside.name());
      // The first attempt is answered; the next one is over TCP.
      attemptMillis = () -> outside.flags.isEmpty() ? PatientLimits.ATTEMPT_MILLIS : QUICK_MILLIS;
      String cut = dig("long.example.com", "+ignore");
      assertTrue(cut.contains("status: NOERROR") && cut.contains("flags: qr tc rd ra"), cut);
      assertEquals(1, counter(DnsCounter.FORWARD_TIMEOUT));
      attemptMillis = () -> PatientLimits.ATTEMPT_MILLIS;
      assertTrue(dig("www.example.com").contains("status: NOERROR"));
      assertEquals(1, counter(DnsCounter.FORWARD_TIMEOUT));
    }
  }
}
