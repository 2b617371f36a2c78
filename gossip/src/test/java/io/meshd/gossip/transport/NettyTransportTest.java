package io.meshd.gossip.transport;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.KeyRing;
import io.meshd.gossip.wire.PushPull.Liveness;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Members on real sockets, with wrong keys, slow peers and malformed input. */
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class NettyTransportTest {
  private static final KeyRing OLD = ring("0123456789abcdef");
  private static final KeyRing BOTH_OLD_FIRST =
      ring("0123456789abcdef", "fedcba9876543210fedcba98");
  private static final KeyRing BOTH_NEW_FIRST =
      ring("fedcba9876543210fedcba98", "0123456789abcdef");
  private static final KeyRing NEW = ring("fedcba9876543210fedcba98");

  private static KeyRing ring(String... keys) {
    return KeyRing.of(
        List.of(keys).stream()
            .map(key -> Bytes.of(key.getBytes(StandardCharsets.US_ASCII)))
            .toList());
  }

  @Test
  void membersJoinWithAndWithoutLabelAndKeys() throws Exception {
    for (String label : List.of("", "a cluster")) {
      for (KeyRing keys : new KeyRing[] {null, OLD}) {
        String first = Loopback.next();
        try (LiveMember a = new LiveMember("a", first, label, keys);
            LiveMember b = new LiveMember("b", Loopback.next(), label, keys, first)) {
          await().atMost(Duration.ofSeconds(60)).until(() -> a.living() == 2 && b.living() == 2);
          b.leave();
          await().until(() -> a.state("b") == Liveness.LEFT);
        }
      }
    }
  }

  @Test
  void memberWithOtherKeyOrLabelCannotJoin() throws Exception {
    String first = Loopback.next();
    try (LiveMember a = new LiveMember("a", first, "ours", OLD);
        LiveMember b = new LiveMember("b", Loopback.next(), "ours", NEW, first);
        LiveMember c = new LiveMember("c", Loopback.next(), "theirs", OLD, first);
        LiveMember d = new LiveMember("d", Loopback.next(), "ours", null, first)) {
      TransportCounters counters = a.transport.counters();
      await()
          .until(
              () ->
                  counters.get(TransportCounter.REFUSED_NOT_DECRYPTED) >= 2
                      && counters.get(TransportCounter.REFUSED_BAD_LABEL) >= 1);
      assertEquals(1, a.living());
      assertEquals(List.of(1, 1, 1), List.of(b.living(), c.living(), d.living()));
    }
  }

  @Test
  void keysAreReplacedOneMemberAtATime() throws Exception {
    String first = Loopback.next();
    Timing timing = LiveMember.PATIENT;
    try (LiveMember a = new LiveMember(timing, "a", first, "", OLD);
        LiveMember b = new LiveMember(timing, "b", Loopback.next(), "", OLD, first)) {
      await().until(() -> a.living() == 2 && b.living() == 2);
      for (KeyRing step : List.of(BOTH_OLD_FIRST, BOTH_NEW_FIRST, NEW)) {
        a.transport.keys(step);
        assertHeard(a, b);
        b.transport.keys(step);
        assertHeard(a, b);
      }
      // When the second of these probes begins, the first has an answer, or b is suspected.
      long probes = a.probes();
      await().until(() -> a.probes() >= probes + 2);
      assertEquals(0, a.transport.counters().get(TransportCounter.REFUSED_NOT_DECRYPTED));
      assertEquals(0, b.transport.counters().get(TransportCounter.REFUSED_NOT_DECRYPTED));
      assertTrue(a.seen.stream().noneMatch(line -> line.endsWith("SUSPECT")));
    }
  }

  private static void assertHeard(LiveMember a, LiveMember b) {
    String rack = Long.toString(System.nanoTime());
    a.call(
        () -> {
          a.node.retag(Map.of("rack", rack));
          return 0;
        });
    await()
        .until(
            () ->
                b.call(
                    () ->
                        Objects.requireNonNull(b.node.members().peer("a"))
                            .tags()
                            .containsValue(rack)));
  }

  @Test
  void slowSenderIsClosedWhileOthersAreServed() throws Exception {
    String first = Loopback.next();
    String slowSender = Loopback.next();
    List<Socket> sockets = new ArrayList<>();
    // Its own streams, to members that answer late, would be counted too.
    try (LiveMember a = new LiveMember(LiveMember.PATIENT, "a", first, "", OLD)) {
      for (int i = 0; i < StreamShare.MAX_STREAMS_PER_ADDRESS + 10; i++) {
        Socket socket = new Socket();
        socket.bind(new InetSocketAddress(slowSender, 0));
        socket.connect(new InetSocketAddress(first, 7946));
        socket.setSoTimeout(90_000);
        sendIncompleteRequest(socket);
        sockets.add(socket);
      }
      TransportCounters counters = a.transport.counters();
      await().until(() -> counters.get(TransportCounter.STREAMS_TOO_MANY) == 10);
      try (LiveMember b = new LiveMember("b", Loopback.next(), OLD, first)) {
        await().atMost(Duration.ofSeconds(60)).until(() -> b.living() == 2);
      }
      await()
          .atMost(Duration.ofSeconds(60))
          .until(
              () ->
                  counters.get(TransportCounter.STREAMS_TIMED_OUT)
                      == StreamShare.MAX_STREAMS_PER_ADDRESS);
      for (Socket socket : sockets) {
        assertEquals(-1, end(socket));
      }
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void otherSendersCannotUseUpTheStreamsOfMembers() throws Exception {
    String first = Loopback.next();
    String member = Loopback.next();
    List<Socket> sockets = new ArrayList<>();
    try (LiveMember a = new LiveMember(LiveMember.PATIENT, "a", first, "", OLD, member)) {
      TransportCounters counters = a.transport.counters();
      // Until one is refused, as streams may time out meanwhile. No address reaches its own limit.
      String sender = "";
      while (counters.get(TransportCounter.STREAMS_TOO_MANY) == 0) {
        if (sockets.size() % StreamShare.MAX_STREAMS_PER_ADDRESS == 0) {
          sender = Loopback.next();
        }
        connect(sender, first, counters, sockets);
      }

      connect(member, first, counters, sockets);

      assertEquals(1, counters.get(TransportCounter.STREAMS_TOO_MANY));
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  /** Adds a stream, and waits until the server has accepted or refused it. */
  private static void connect(
      String from, String to, TransportCounters counters, List<Socket> sockets) throws IOException {
    sockets.add(new Socket(InetAddress.ofLiteral(to), 7946, InetAddress.ofLiteral(from), 0));
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofSeconds(60))
        .until(
            () ->
                counters.get(TransportCounter.STREAMS_ACCEPTED)
                        + counters.get(TransportCounter.STREAMS_TOO_MANY)
                    == sockets.size());
  }

  private static void sendIncompleteRequest(Socket socket) throws IOException {
    OutputStream out = socket.getOutputStream();
    out.write(new byte[] {10, 0, 0, 1, 0, 1});
    out.flush();
  }

  private static int end(Socket socket) throws IOException {
    try {
      return socket.getInputStream().read();
    } catch (SocketException _) {
      return -1; // a reset; a timeout is not a SocketException
    }
  }

  @Test
  void malformedInputIsCountedWithoutHarm() throws Exception {
    String first = Loopback.next();
    try (LiveMember a = new LiveMember("a", first, null);
        LiveMember b = new LiveMember("b", Loopback.next(), null, first);
        DatagramSocket socket = new DatagramSocket()) {
      await().until(() -> a.living() == 2 && b.living() == 2);
      for (byte[] bytes :
          List.of(
              new byte[0],
              new byte[] {99, (byte) 0x80},
              new byte[] {7, (byte) 255},
              new byte[] {12, 0, 0, 0, 0, 1},
              new byte[60_000])) {
        socket.send(new DatagramPacket(bytes, bytes.length, InetAddress.getByName(first), 7946));
      }
      try (Socket stream = new Socket(first, 7946)) {
        stream.getOutputStream().write(new byte[] {99, 1, 2, 3});
        stream.setSoTimeout(90_000);
        assertEquals(-1, end(stream));
      }
      TransportCounters counters = a.transport.counters();
      await().until(() -> counters.get(TransportCounter.REFUSED_BAD_TYPE) >= 2);
      await().until(() -> counters.get(TransportCounter.REFUSED_BAD_CRC) == 1);
      assertNotEquals(0, counters.get(TransportCounter.REFUSED_TRUNCATED));
      await().until(() -> a.state("b") == Liveness.ALIVE);
    }
  }

  @Test
  void idleMembersUseLittleCpuAndTraffic() throws Exception {
    int packets = Boolean.getBoolean("meshd.long") ? 120 : 12;
    String first = Loopback.next();
    try (LiveMember a = new LiveMember("a", first, OLD);
        LiveMember b = new LiveMember("b", Loopback.next(), OLD, first);
        LiveMember c = new LiveMember("c", Loopback.next(), OLD, first)) {
      await().until(() -> a.living() == 3 && b.living() == 3 && c.living() == 3);
      // Members that suspect each other on a busy machine are not idle for a while.
      await().atMost(Duration.ofMinutes(4)).untilAsserted(() -> assertIdle(a, packets));
    }
  }

  /** Checks the traffic and the CPU time while the member sends a number of packets. */
  private static void assertIdle(LiveMember a, int packets) {
    TransportCounters counters = a.transport.counters();
    long sent = counters.get(TransportCounter.DATAGRAMS_SENT);
    long bytes = counters.get(TransportCounter.DATAGRAM_BYTES_SENT);
    long cpu = a.call(NettyTransportTest::cpuNanos);
    long begin = System.nanoTime();
    await()
        .atMost(Duration.ofMinutes(3))
        .until(() -> counters.get(TransportCounter.DATAGRAMS_SENT) >= sent + packets);
    double seconds = (System.nanoTime() - begin) / 1e9;
    double rate = (counters.get(TransportCounter.DATAGRAM_BYTES_SENT) - bytes) / seconds;
    double busy = (a.call(NettyTransportTest::cpuNanos) - cpu) / 1e9 / seconds;
    System.out.printf(
        Locale.ROOT, "idle, 3 members: %.0f bytes/s sent by each, %.2f %% CPU%n", rate, 100 * busy);
    assertTrue(rate < 1_000, rate + " bytes per second");
    assertTrue(busy < 0.05, busy + " of a core, much of it by this test's own questions");
  }

  /** CPU time of the calling thread. */
  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }
}
