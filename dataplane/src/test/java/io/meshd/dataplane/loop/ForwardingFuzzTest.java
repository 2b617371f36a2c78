package io.meshd.dataplane.loop;

import static io.meshd.dataplane.loop.OfflineLoop.ip;
import static io.meshd.dataplane.loop.OfflineLoop.ipv6;
import static io.meshd.dataplane.loop.OfflineLoop.mac;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.tap.VirtioNetHeader;
import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.OffloadProbe;
import io.meshd.dataplane.wire.PathProbe;
import io.meshd.dataplane.wire.TcpHeader;
import io.meshd.dataplane.wire.TestFrames;
import io.meshd.dataplane.wire.VxlanHeader;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Frames of tasks and datagrams of other nodes, on their whole way through an {@link OfflineLoop}.
 * Nothing may throw, and nothing with a forged sender may pass.
 *
 * <p>An input is a series of steps. Each has three bytes, then a frame or datagram: its kind with
 * the flags below, its sender, and the number of times that 256 zeros are added. Flows last from
 * one input to the next, so a finding may not repeat by itself.
 */
@Tag("network-input")
class ForwardingFuzzTest {
  private static final String SEPARATOR = "\n--\n";
  private static final int LARGEST = 65_000;

  // Kinds of steps. The fourth kind lets a second pass.
  private static final int FROM_PORT = 0;
  private static final int DATAGRAM = 1;
  private static final int FRAME_TO_SEAL = 2;

  /** Corrects the lengths and checksums of the frame. */
  private static final int REPAIR = 4;

  /** The next step's datagram is in the same message, as after GRO. */
  private static final int MORE = 8;

  private static final List<Ipv4Address> SENDERS =
      List.of(OfflineLoop.PEER, OfflineLoop.NEW_PEER, Ipv4Address.parse("192.0.2.66"));

  private final OfflineLoop loop;

  ForwardingFuzzTest() throws IOException, ReflectiveOperationException {
    loop = new OfflineLoop();
  }

  @AfterEach
  void close() {
    loop.close();
  }

  static Stream<byte[]> seeds() {
    byte[] udp6 = {3, 4, 0, 53, 0, 12, 1, 1, 1, 2, 3, 4};
    byte[] fragment6 = concat(new byte[] {17, 0, 0, 1, 0, 0, 0, 7}, udp6);
    byte[] solicitation =
        concat(new byte[] {(byte) 135, 0, 0, 0, 0, 0, 0, 0}, TestFrames.address(ipv6(8)));
    byte[] toVip = TestFrames.udp(mac(3), mac(8), ip(3), ip(8), 4);
    byte[] fromPeer = TestFrames.udp(mac(6), mac(3), ip(6), ip(3), 4);
    byte[] toVip6 = TestFrames.ipv6(mac(3), mac(8), ipv6(3), ipv6(8), 17, udp6);
    byte[] unreachable =
        concat(
            TestFrames.icmpEcho(mac(6), mac(3), ip(6), ip(3), 3),
            Arrays.copyOfRange(TestFrames.udp(0, 0, ip(3), ip(6), 0), 14, 42));
    byte[] tooBig6 =
        concat(new byte[] {2, 0, 0, 0, 0, 0, 5, 0}, Arrays.copyOfRange(toVip6, 14, toVip6.length));
    byte[] client =
        new TestFrames.Tcp(mac(11), mac(3), 0x08080808, ip(3), 1, true, 7, 2, 0, new byte[0])
            .bytes();
    byte[] probe = new byte[PathProbe.LENGTH + 1];
    PathProbe.write(MemorySegment.ofArray(probe), 0, PathProbe.QUESTION, probe.length + 28, 1);
    byte[] offloadProbe = new byte[OffloadProbe.HEADERS + 8];
    OffloadProbe.write(MemorySegment.ofArray(offloadProbe), 0, 1, 1, 0, 8);
    byte[] batchProbe = new byte[8 + offloadProbe.length];
    var _ = OffloadProbe.writeDatagram(MemorySegment.ofArray(batchProbe), 0, 1, 0, 8);
    byte[] gso = new byte[VirtioNetHeader.LENGTH];
    VirtioNetHeader.segments(
        MemorySegment.ofArray(gso), 0, VirtioNetHeader.GSO_TCPV4, 58, 1400, 34, 16);
    return Stream.of(
            port(0, 0, TestFrames.arp(1, mac(3), ip(3), ip(8))),
            port(
                0,
                0,
                TestFrames.icmpv6(
                    mac(3), 0x3333ff000008L, ipv6(3), "ff02::1:ff00:8", solicitation)),
            port(0, 0, TestFrames.icmpEcho(mac(3), mac(8), ip(3), ip(8), 8)),
            port(0, 0, TestFrames.udp(mac(3), 0xffffffffffffL, ip(3), ip(255), 4)),
            port(0, 8, TestFrames.udp(mac(3), mac(6), ip(3), ip(6), 4)),
            port(0, 8, TestFrames.ipv6(mac(3), mac(6), ipv6(3), ipv6(6), 17, udp6)),
            port(0, 0, TestFrames.ipv6(mac(3), mac(8), ipv6(3), ipv6(8), 44, fragment6)),
            port(0, 0, tcp(3, 9, TcpHeader.SYN, 7)),
            port(2, 0, TestFrames.udp(mac(5), mac(3), 0xc0a80701, ip(3), 4)),
            port(3, 0, TestFrames.udp(mac(1), mac(6), ip(10), ip(6), 4)),
            port(0, 0, toVip) + vxlan(0, fromPeer) + vxlan(0, unreachable),
            port(0, 0, toVip6)
                + vxlan(0, TestFrames.icmpv6(mac(6), mac(3), ipv6(6), ipv6(3), tooBig6)),
            port(0, 0, tcp(3, 8, TcpHeader.SYN, 7))
                + vxlan(0, reversed(tcp(3, 6, TcpHeader.RST | TcpHeader.ACK, 7)))
                + step(3, 0, 0, new byte[0]),
            vxlan(0, tcp(6, 4, TcpHeader.SYN, 7)) + port(1, 0, reversed(tcp(6, 4, 18, 7))),
            vxlan(0, client) + port(0, 0, reversed(client)),
            vxlan(MORE, tcp(6, 3, TcpHeader.ACK, 7)) + vxlan(0, tcp(6, 3, TcpHeader.ACK, 11)),
            step(FROM_PORT | REPAIR, 4, 40, concat(gso, tcp(3, 6, TcpHeader.ACK, 7))),
            step(FRAME_TO_SEAL | MORE, 0, 0, fromPeer) + step(FRAME_TO_SEAL, 0, 0, fromPeer),
            step(DATAGRAM, 0, 0, concat(new byte[] {0x48, 0, 0, 0, 0, 16, 1, 0}, fromPeer)),
            step(DATAGRAM, 0, 0, probe),
            step(DATAGRAM, 0, 0, batchProbe),
            step(DATAGRAM, 0, 0, concat(new byte[] {8, 0, 0, 0, 0, 0, 1, 0}, offloadProbe)))
        .map(steps -> steps.getBytes(ISO_8859_1));
  }

  private static String step(int kind, int sender, int zeros, byte[] bytes) {
    return ""
        + (char) kind
        + (char) sender
        + (char) zeros
        + new String(bytes, ISO_8859_1)
        + SEPARATOR;
  }

  private static String port(int slot, int zeros, byte[] frame) {
    return step(FROM_PORT | REPAIR, slot, zeros, concat(new byte[VirtioNetHeader.LENGTH], frame));
  }

  private static String vxlan(int flags, byte[] frame) {
    byte[] header = new byte[VxlanHeader.LENGTH];
    VxlanHeader.initialize(MemorySegment.ofArray(header), 0, OfflineLoop.PLAIN);
    return step(DATAGRAM | REPAIR | flags, 0, 0, concat(header, frame));
  }

  private static byte[] tcp(int from, int to, int flags, int sequence) {
    return new TestFrames.Tcp(
            mac(from), mac(to), ip(from), ip(to), 1, true, sequence, flags, 4, new byte[4])
        .bytes();
  }

  /** Swaps the addresses and ports of an IPv4 frame. */
  private static byte[] reversed(byte[] frame) {
    byte[] reply = frame.clone();
    for (int[] pair : new int[][] {{0, 6}, {26, 4}, {34, 2}}) {
      System.arraycopy(frame, pair[0], reply, pair[0] + pair[1], pair[1]);
      System.arraycopy(frame, pair[0] + pair[1], reply, pair[0], pair[1]);
    }
    return reply;
  }

  private static byte[] concat(byte[] first, byte[] second) {
    return ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void forwardsOrDrops(byte[] input) throws ReflectiveOperationException {
    List<byte[]> message = new ArrayList<>();
    boolean authentic = false;
    for (String step : new String(input, ISO_8859_1).split(SEPARATOR, 16)) {
      if (step.length() <= 3) {
        loop.passSecond();
        continue;
      }
      int flags = step.charAt(0);
      byte[] given = step.substring(3).getBytes(ISO_8859_1);
      byte[] bytes = Arrays.copyOf(given, Math.min(given.length + 256 * step.charAt(2), LARGEST));
      int kind = flags & 3;
      if ((flags & REPAIR) != 0) {
        repair(
            bytes,
            kind == FROM_PORT ? VirtioNetHeader.LENGTH : kind == DATAGRAM ? VxlanHeader.LENGTH : 0);
      }
      switch (kind) {
        case FROM_PORT -> fromPort(step.charAt(1) % (2 * OfflineLoop.SLOTS + 1), bytes);
        case DATAGRAM, FRAME_TO_SEAL -> {
          message.add(kind == DATAGRAM ? bytes : loop.seal(bytes));
          authentic |= kind == FRAME_TO_SEAL;
          if ((flags & MORE) == 0) {
            fromUnderlay(step.charAt(1) % SENDERS.size(), flags >> 6, message, authentic);
            message.clear();
            authentic = false;
          }
        }
        default -> loop.passSecond();
      }
    }
  }

  private void fromPort(int slot, byte[] bytes) {
    if (bytes.length < VirtioNetHeader.LENGTH) {
      return; // the kernel writes the header
    }
    long sent = loop.sent();
    loop.fromPort(slot, bytes);
    int task = slot % OfflineLoop.SLOTS;
    if (loop.sent() > sent && task < 2) {
      MemorySegment frame = MemorySegment.ofArray(bytes).asSlice(VirtioNetHeader.LENGTH);
      assertEquals(mac(3 + task), EthernetHeader.source(frame, 0));
      if (EthernetHeader.etherType(frame, 0) == EthernetHeader.ETHERTYPE_IPV4) {
        assertEquals(ip(3 + task), Ipv4Header.source(frame, EthernetHeader.LENGTH));
      }
    }
  }

  private void fromUnderlay(int sender, int ecn, List<byte[]> datagrams, boolean authentic)
      throws ReflectiveOperationException {
    byte[] message = datagrams.stream().reduce(ForwardingFuzzTest::concat).orElseThrow();
    if (message.length > 65_507) {
      return;
    }
    long sent = loop.sent();
    long opened = loop.opened();
    loop.fromUnderlay(SENDERS.get(sender), ecn, message, datagrams.getFirst().length);
    assertTrue(loop.opened() == opened || (authentic && sender == 0), "opened a forged datagram");
    if (loop.sent() > sent) {
      assertTrue(sender < 2, "forwarded a datagram of an unknown VTEP");
      if (datagrams.size() == 1 && !authentic) {
        assertEquals(OfflineLoop.PLAIN, VxlanHeader.vni(MemorySegment.ofArray(message), 0));
      }
    }
  }

  private static void repair(byte[] bytes, int header) {
    if (bytes.length > header) {
      TestFrames.repair(MemorySegment.ofArray(bytes).asSlice(header));
    }
  }
}
