package io.meshd.dataplane.underlay;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.DataKey;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Iterations;
import io.meshd.dataplane.seal.Opener;
import io.meshd.dataplane.seal.ReplayWindowStore;
import io.meshd.dataplane.seal.SealTable;
import io.meshd.dataplane.seal.Sealer;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.UdpSocket;
import io.meshd.dataplane.wire.SealedHeader;
import io.meshd.dataplane.wire.VxlanHeader;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Batches for two peers on loopback. A frame's first byte is the number of its flow. */
@Tag("root") // for large socket buffers
class UnderlaySenderTest {
  private static final long SEED = Long.getLong("meshd.seed", 7348);
  private static final Ipv4Address LOCAL = Ipv4Address.parse("127.0.71.6");
  private static final int PORT = 14_791;
  private static final int VNI = 4097;
  private static final int FLOWS = 64;
  private static final int SOL_SOCKET = 1;
  private static final int SO_NO_CHECK = 11;

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final MemorySegment slab = Arena.ofAuto().allocate(4 << 20);
  private final LoopCounters counters = new LoopCounters();
  private final Sealer sealer = new Sealer();
  private final List<UdpSocket> sockets = new ArrayList<>();
  private final List<Peer> peers = new ArrayList<>();
  private final List<ArrayDeque<Sent>> expected =
      Stream.generate(() -> new ArrayDeque<Sent>()).limit(FLOWS).toList();
  private UnderlaySender sender;
  private boolean batchable = true;
  private long used;
  private int longest;
  private long datagrams;
  private long padding;

  private record Peer(
      IpAddress address, UdpUnderlay underlay, UnderlayReceiver in, Opener opener) {}

  private record Kind(int ecn, boolean sealed, boolean paddable) {}

  private record Sent(MemorySegment frame, Kind kind) {}

  @BeforeEach
  void open() throws IOException {
    for (String name : List.of("127.0.71.7", "127.0.71.8")) {
      IpAddress address = IpAddress.parse(name);
      UdpUnderlay underlay = UdpUnderlay.open(address, PORT, DescriptorKeeper.NONE, true, true);
      Opener opener = new Opener(ReplayWindowStore.anonymous());
      opener.use(seals(address, List.of(LOCAL)));
      peers.add(new Peer(address, underlay, underlay.receiver(0), opener));
      sockets.add(UdpSocket.bind(LOCAL.toInetAddress(), 0, "a sender"));
      sockets.getLast().sendBuffer(4 << 20);
    }
    sealer.use(seals(LOCAL, peers.stream().map(Peer::address).toList()));
    int[] lanes = sockets.stream().mapToInt(UdpSocket::fd).toArray();
    sender =
        new UnderlaySender(
            lanes, new SendingPorts(), PORT, true, new OuterAddresses(false), counters);
    sender.sealWith((_, vni, vtep, m, at, length) -> sealer.seal(vni, vtep, m, at, length) > 0);
  }

  @AfterEach
  void close() {
    sockets.forEach(UdpSocket::close);
    sealer.close();
    for (Peer peer : peers) {
      peer.underlay.close();
      peer.opener.close();
    }
  }

  @Test
  void randomFlowsKeepTheirOrderWithBoundedPaddingOfZeros() {
    sendRandomBatches();
    assertTrue(messages() < datagrams / 2);
  }

  @Test
  void datagramsLeaveSinglyIfTheKernelRefusesToSegment() {
    for (UdpSocket socket : sockets) {
      assertEquals(0, Libc.setsockopt(socket.fd(), SOL_SOCKET, SO_NO_CHECK, 1));
    }
    sendRandomBatches();
    assertEquals(datagrams, messages());
  }

  @Test
  void datagramsLeaveSinglyAndUnpaddedIfThePathLosesBatches() {
    batchable = false;
    for (int flow = 0; flow < 16; flow++) {
      send(flow, new Kind(0, flow % 3 == 0, true), 1 + flow, 1000 + flow, 1000);
    }
    flushAndCheck();
    assertEquals(datagrams, messages());
    assertEquals(0, padding);
  }

  @Test
  void acknowledgmentsAndResponsesOfManyFlowsTakeTwoMessagesPerRoute() {
    for (int flow = 0; flow < FLOWS; flow++) {
      send(flow, new Kind(0, false, true), 1, 66, 66);
      send(flow, new Kind(0, false, true), 1, 1300 + flow, 1300 + flow);
    }
    flushAndCheck();
    assertEquals(2L * peers.size() * sockets.size(), messages());
  }

  @Test
  void framesForPossibleFastPathLeaveOneByOne() {
    for (int i = 0; i < 20; i++) {
      send(0, new Kind(0, false, false), 1, 100, 100);
    }
    flushAndCheck();
    assertEquals(20, messages());
  }

  @Test
  void streamTakesOneMessagePerFrameAndNoPadding() {
    for (int i = 0; i < 20; i++) {
      send(0, new Kind(0, true, true), 7, 8900, 500);
    }
    flushAndCheck();
    assertEquals(20, messages());
    assertEquals(0, padding);
  }

  @Test
  void framesThatCannotBeSealedAreNotSent() {
    sealer.use(SealTable.EMPTY);
    send(0, new Kind(0, true, true), 3, 1000, 500);
    sender.flush();
    assertEquals(0, messages());
  }

  private void sendRandomBatches() {
    for (int round = 0; round < Iterations.of(2000); round++) {
      int flows = 1 << random.nextInt(7);
      int spread = 1 << random.nextInt(12);
      for (int left = random.nextInt(1, 400); left > 0; ) {
        int flow = random.nextInt(flows);
        int ecn = random.nextInt(8) == 0 ? random.nextInt(4) : 0;
        int pieces = random.nextInt(12) == 0 ? random.nextInt(1, 2 << random.nextInt(7)) : 1;
        int size = 60 + (pieces > 1 ? spread : random.nextInt(spread));
        Kind kind = new Kind(ecn, (flow + round) % 3 == 0, random.nextInt(8) != 0);
        send(flow, kind, pieces, size, pieces > 1 ? random.nextInt(60, size + 1) : size);
        left -= pieces;
      }
      flushAndCheck();
    }
    assertTrue(padding > 0);
  }

  private void send(int flow, Kind kind, int pieces, int size, int lastSize) {
    sender.begin(
        peerOf(flow).address.vtepKey(),
        flow,
        kind.ecn,
        pieces,
        kind.sealed,
        kind.paddable,
        batchable);
    longest = Math.max(longest, kind.paddable ? size : 0);
    for (int i = 0; i < pieces; i++) {
      byte[] frame = new byte[i == pieces - 1 ? lastSize : size];
      random.nextBytes(frame);
      frame[0] = (byte) flow;
      expected.get(flow).add(new Sent(MemorySegment.ofArray(frame), kind));
      VxlanHeader.initialize(slab, used, VNI);
      MemorySegment.copy(frame, 0, slab, JAVA_BYTE, used + VxlanHeader.LENGTH, frame.length);
      int length = VxlanHeader.LENGTH + frame.length;
      int header = pieces > 1 ? 50 : 0;
      MemorySegment.copy(slab, used, sender.headers(), sender.prepare(), header);
      sender.add(header, slab, used + header, length - header);
      used += length;
    }
  }

  private Peer peerOf(int flow) {
    return peers.get(flow / 2 % 2);
  }

  private void flushAndCheck() {
    sender.flush();
    await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(this::receivedAll);
    assertEquals(datagrams, counters.counted(TrafficCounter.VXLAN_TX_DATAGRAMS));
    used = 0;
    longest = 0;
  }

  private boolean receivedAll() {
    for (Peer peer : peers) {
      for (int count = peer.in.receive(); count > 0; count = peer.in.receive()) {
        for (int message = 0; message < count; message++) {
          checkMessage(peer, message);
        }
      }
    }
    return expected.stream().allMatch(ArrayDeque::isEmpty);
  }

  private void checkMessage(Peer peer, int message) {
    long end = peer.in.at(message) + peer.in.length(message);
    int size = peer.in.datagramLength(message);
    int count = 0;
    int zeros = 0;
    for (long at = peer.in.at(message); at < end; at += size) {
      zeros += checkDatagram(peer, at, (int) Math.min(size, end - at), peer.in.ecn(message));
      count++;
    }
    // A single datagram is padded only if the kernel has refused its message.
    assertTrue(count == 1 || zeros <= 64 * count, zeros + " bytes in " + count + " datagrams");
    datagrams += count;
    padding += zeros;
  }

  /** Returns its bytes of padding. */
  private int checkDatagram(Peer peer, long at, int length, int ecn) {
    MemorySegment m = peer.in.memory();
    boolean sealed = SealedHeader.isSealed(m, at);
    MemorySegment content =
        sealed
            ? m.asSlice(at + SealedHeader.LENGTH, peer.opener.open(LOCAL.bits(), m, at, length))
            : m.asSlice(at + VxlanHeader.LENGTH, length - VxlanHeader.LENGTH);
    byte[] frame = content.toArray(JAVA_BYTE);
    Sent sent = expected.get(frame[0]).remove();
    int zeros = frame.length - (int) sent.frame.byteSize();
    assertEquals(peerOf(frame[0]), peer);
    assertEquals(sent.kind, new Kind(ecn, sealed, sent.kind.paddable));
    assertArrayEquals(Arrays.copyOf(sent.frame.toArray(JAVA_BYTE), frame.length), frame);
    assertTrue(zeros == 0 || (zeros > 0 && sent.kind.paddable && frame.length <= longest));
    return zeros;
  }

  private long messages() {
    return counters.counted(TrafficCounter.VXLAN_TX_BATCHES);
  }

  private static SealTable seals(IpAddress self, List<IpAddress> others) {
    ForwardingSpec.Network network =
        new ForwardingSpec.Network(
            "n",
            "n",
            VNI,
            Ipv4Address.parse("10.0.1.1"),
            null,
            List.of(),
            List.of(),
            others,
            false,
            List.of(),
            ForwardingSpec.Preserved.NONE,
            true);
    DataKey key = new DataKey(new byte[DataKey.LENGTH]);
    return new SealTable.Compiler(self).compile(new ForwardingSpec(List.of(network), List.of(key)));
  }
}
