package io.meshd.dataplane.loop;

import io.meshd.dataplane.lb.FragmentTable;
import io.meshd.dataplane.offload.Fragmenter;
import io.meshd.dataplane.offload.MssClamp;
import io.meshd.dataplane.offload.Pieces;
import io.meshd.dataplane.offload.Segmenter;
import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.ForwardingDecision;
import io.meshd.dataplane.switching.ForwardingTables;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.PacketTooBig;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.switching.VirtualSwitch;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.ZeroPages;
import io.meshd.dataplane.tap.QueueSteering;
import io.meshd.dataplane.tap.TapDevice;
import io.meshd.dataplane.tap.VirtioNetHeader;
import io.meshd.dataplane.underlay.UnderlaySender;
import io.meshd.dataplane.vxlan.PathTable;
import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.InternetChecksum;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.SealedHeader;
import io.meshd.dataplane.wire.VxlanHeader;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Forwards frames from TAPs, in the order of the methods below:
 *
 * <ol>
 *   <li>{@link #read} reads a frame into the slab, with its virtio header
 *   <li>{@link #forward} lets the switch decide
 *   <li>{@link #deliver} writes it to ports of this node as it is, offloads still asked for
 *   <li>{@link #encapsulate} sends it to VTEPs, which take no offload requests: cuts it and
 *       completes checksums. A frame that the path does not carry is cut smaller, or its sender is
 *       told ({@link #tooBig})
 *   <li>{@link #flush} sends the batch, padded ({@link UnderlaySender}) and on encrypted networks
 *       sealed ({@link SealedFrames})
 * </ol>
 *
 * <p>Frames lie one behind the other in the slab until the batch is sent. One per loop.
 */
final class FramesOut {
  private static final int LARGEST_READ = 66 * 1024;
  private static final int SLAB = 8 * LARGEST_READ;
  private static final int CSUM_LENGTH = 2;

  /** Longest headers of a segment: room for IPv6 with an extension header or two, and TCP. */
  private static final int MOST_HEADERS = UnderlaySender.HEADER_ROOM - VxlanHeader.LENGTH;

  private static final int LEAST_IPV6_FRAME = EthernetHeader.LENGTH + PacketTooBig.LEAST_IPV6_MTU;

  /** Room for the VXLAN header before a frame. It overwrites the virtio header, used up by then. */
  private static final int IN_PLACE = VxlanHeader.LENGTH;

  private final MemorySegment slab = ZeroPages.allocate(SLAB);
  private final VirtualSwitch virtualSwitch;
  private final PortWriter ports;
  private final UnderlaySender underlay;
  private final SealedFrames sealed;
  private final Segmenter segmenter = new Segmenter();
  private final Fragmenter fragmenter = new Fragmenter();
  private final PacketTooBig tooBig = new PacketTooBig();
  private final FragmentTable fragmentHashes = new FragmentTable();
  private final LoopCounters counters;
  private @Nullable MovingFlows moving;
  private PathTable paths;
  private long used;

  FramesOut(
      VirtualSwitch virtualSwitch,
      PortWriter ports,
      UnderlaySender underlay,
      PathTable paths,
      SealedFrames sealed,
      LoopCounters counters) {
    this.virtualSwitch = virtualSwitch;
    this.ports = ports;
    this.underlay = underlay;
    this.paths = paths;
    this.counters = counters;
    this.sealed = sealed;
    underlay.sealWith(sealed);
  }

  /** Has this main loop hold the flows that come from the light loop, until that has caught up. */
  void holdMovingFlows(QueueSteering steering, ScheduledExecutorService loop) {
    moving = new MovingFlows(steering, loop, this::forwardHeld);
  }

  /** Replaces the path table, from the next frame on. */
  void use(PathTable paths) {
    this.paths = paths;
  }

  /**
   * Reads one frame and forwards it.
   *
   * @return bytes read, or {@code -errno} as from {@link TapDevice#read}
   */
  long read(TapDevice tap, int slot) {
    if (used + LARGEST_READ > SLAB) {
      flush();
    }
    long at = used;
    long read = tap.read(slab.address() + at, LARGEST_READ);
    if (read > 0) {
      if (moving == null || !moving.take(slot, slab, at, (int) read)) {
        forward(slot, at, (int) read);
      }
    } else if (read == -Errno.EINVAL) {
      counters.frames().begin(virtualSwitch.frame(), false, 0, slot, 0);
      counters.drop(DropReason.UNSUPPORTED_OFFLOAD);
    }
    return read;
  }

  private void forwardHeld(int slot, List<MemorySegment> frames) {
    for (MemorySegment frame : frames) {
      if (used + LARGEST_READ > SLAB) {
        flush();
      }
      MemorySegment.copy(frame, 0, slab, used, frame.byteSize());
      forward(slot, used, (int) frame.byteSize());
    }
    flush();
  }

  private void forward(int slot, long at, int read) {
    int length = read - VirtioNetHeader.LENGTH;
    counters.count(TrafficCounter.TAP_RX_FRAMES, 1);
    counters.count(TrafficCounter.TAP_RX_BYTES, length);
    if (length > paths.smallestFrame() - SealedHeader.OVERHEAD) {
      tooBig.remember(slab, at + VirtioNetHeader.LENGTH, length);
    }
    ForwardingDecision decision =
        virtualSwitch.fromPort(
            slot,
            slab,
            at + VirtioNetHeader.LENGTH,
            length,
            VirtioNetHeader.needsChecksum(slab, at));
    if (decision.isInjected()) {
      inject(decision);
    } else if (decision.answerLength() > 0) {
      VirtioNetHeader.clear(slab, at);
      send(decision, slot, at, decision.answerLength());
    } else if (decision.slotCount() + decision.vtepCount() > 0) {
      counters.concurrency().add(virtualSwitch.frame());
      send(decision, slot, at, length);
    }
  }

  /** Sends the frame that the switch made in place of the one it was given. */
  void inject(ForwardingDecision decision) {
    if (used + LARGEST_READ > SLAB) {
      flush();
    }
    long at = used;
    FrameView frame = virtualSwitch.frame();
    VirtioNetHeader.clear(slab, at);
    MemorySegment.copy(
        frame.memory(), frame.at(), slab, at + VirtioNetHeader.LENGTH, frame.length());
    send(decision, ForwardingTables.NO_SLOT, at, frame.length());
  }

  /**
   * @param slot slot of the TAP that sent the frame, or {@link ForwardingTables#NO_SLOT}
   */
  private void send(ForwardingDecision decision, int slot, long at, int length) {
    int read = VirtioNetHeader.LENGTH + length;
    if (decision.slotCount() > 0) {
      deliver(decision, at, read);
    }
    if (decision.vtepCount() > 0) {
      encapsulate(decision, slot, at, length);
      used = at + read + 63 & ~63L;
    }
  }

  private void deliver(ForwardingDecision decision, long at, int read) {
    if (decision.destinationMac() != 0) {
      EthernetHeader.destination(slab, at + VirtioNetHeader.LENGTH, decision.destinationMac());
    }
    ports.announce(virtualSwitch.frame(), read);
    for (int i = 0; i < decision.slotCount(); i++) {
      ports.write(decision.slot(i), slab, at, read);
    }
  }

  private void encapsulate(ForwardingDecision decision, int slot, long at, int length) {
    FrameView frame = virtualSwitch.frame();
    int limit = limit(decision, frame);
    int gso = VirtioNetHeader.gsoType(slab, at);
    boolean partial = VirtioNetHeader.needsChecksum(slab, at);
    if (frame.isSyn() && MssClamp.apply(frame, partial, limit - EthernetHeader.LENGTH)) {
      counters.count(TrafficCounter.MSS_CLAMPED, 1);
    }
    if (gso != VirtioNetHeader.GSO_NONE) {
      encapsulateSegments(decision, slot, at, gso, limit);
    } else if (length > limit) {
      encapsulateOversized(decision, slot, at, length, limit);
    } else if (partial && !completeChecksum(at, length)) {
      counters.drop(DropReason.MALFORMED);
    } else {
      encapsulateWhole(decision, at + VirtioNetHeader.LENGTH, length);
    }
  }

  /** Bytes of the largest frame that all its paths carry; for IPv6 at least its minimum MTU. */
  private int limit(ForwardingDecision decision, FrameView frame) {
    int limit = Integer.MAX_VALUE;
    for (int v = 0; v < decision.vtepCount(); v++) {
      limit = Math.min(limit, paths.largestFrame(decision.vtep(v)));
    }
    if (decision.sealed()) {
      limit -= SealedHeader.OVERHEAD;
    }
    return frame.isIpv6() ? Math.max(limit, LEAST_IPV6_FRAME) : limit;
  }

  private void encapsulateSegments(
      ForwardingDecision decision, int slot, long at, int gso, int limit) {
    FrameView frame = virtualSwitch.frame();
    int segmentSize = VirtioNetHeader.gsoSize(slab, at);
    if (!mayCut(frame, gso)) {
      counters.drop(DropReason.UNSUPPORTED_OFFLOAD);
      return;
    }
    if (frame.isFragment() || segmentSize == 0) {
      counters.drop(DropReason.MALFORMED);
      return;
    }
    int most = limit - frame.headersLength();
    if (segmentSize > most) {
      if (mayCutSmaller(frame)) {
        counters.count(TrafficCounter.RECUT, 1);
        segmentSize = most;
      } else if (mayFragment(frame) || isUnknown(decision, frame.headersLength() + segmentSize)) {
        // The sender chose the datagrams' size. They are rarely both too big and without DF.
        counters.count(TrafficCounter.LEFT_TO_UNDERLAY, 1);
      } else {
        tooBig(decision, slot, at, limit);
        return;
      }
    }
    encapsulatePieces(decision, segmenter, segmenter.begin(frame, segmentSize));
  }

  /**
   * Sends a frame that is larger than its path carries, and that asked for no segmentation. A TCP
   * segment whose checksum was left to this node is cut into smaller ones, as a larger frame would
   * be. An IPv4 packet without DF is fragmented here rather than by the underlay.
   */
  private void encapsulateOversized(
      ForwardingDecision decision, int slot, long at, int length, int limit) {
    FrameView frame = virtualSwitch.frame();
    boolean partial = VirtioNetHeader.needsChecksum(slab, at);
    boolean unknown = isUnknown(decision, length);
    if (partial && mayCutSmaller(frame)) {
      counters.count(TrafficCounter.RECUT, 1);
      int most = limit - frame.headersLength();
      encapsulatePieces(decision, segmenter, segmenter.begin(frame, most));
    } else if (!unknown && !mayFragment(frame)) {
      tooBig(decision, slot, at, limit);
    } else if (partial && !completeChecksum(at, length)) {
      counters.drop(DropReason.MALFORMED);
    } else if (!unknown && Fragmenter.mayCut(frame)) {
      counters.count(TrafficCounter.FRAGMENTED, 1);
      encapsulatePieces(decision, fragmenter, fragmenter.begin(frame, limit));
    } else {
      counters.count(TrafficCounter.LEFT_TO_UNDERLAY, 1);
      encapsulateWhole(decision, at + VirtioNetHeader.LENGTH, length);
    }
  }

  /** Whether the path is not known yet, so that it may carry this much. */
  private boolean isUnknown(ForwardingDecision decision, int length) {
    int overhead = decision.sealed() ? SealedHeader.OVERHEAD : 0;
    for (int v = 0; v < decision.vtepCount(); v++) {
      if (length + overhead > paths.largestToRefuse(decision.vtep(v))) {
        return false;
      }
    }
    return true;
  }

  private static boolean mayFragment(FrameView frame) {
    return !frame.isArp()
        && !frame.isIpv6()
        && (Ipv4Header.fragment(frame.memory(), frame.network()) & Ipv4Header.DONT_FRAGMENT) == 0;
  }

  /** Whether the frame is TCP that may be cut into smaller segments than its sender asked for. */
  private static boolean mayCutSmaller(FrameView frame) {
    return frame.hasTcpHeader()
        && !frame.isSyn()
        && !frame.isFragment()
        && !frame.isSourceRouted()
        && frame.headersLength() <= MOST_HEADERS;
  }

  /** Tells the sender of a frame what the path carries, if it may be told. */
  private void tooBig(ForwardingDecision decision, int slot, long at, int limit) {
    FrameView frame = virtualSwitch.frame();
    if (slot == ForwardingTables.NO_SLOT || decision.vtepCount() > 1) {
      counters.drop(DropReason.FRAME_TOO_BIG);
      return;
    }
    DropReason refusal = tooBig.refusal(frame, seconds());
    if (refusal != null) {
      counters.drop(refusal);
      return;
    }
    counters.count(TrafficCounter.TOO_BIG_ANSWERS, 1);
    int length = tooBig.answer(frame, limit - EthernetHeader.LENGTH);
    VirtioNetHeader.clear(slab, at);
    ports.write(slot, slab, at, VirtioNetHeader.LENGTH + length);
  }

  private void encapsulatePieces(ForwardingDecision decision, Pieces pieces, int count) {
    int hash = flowHash(decision);
    int headersLength = VxlanHeader.LENGTH + pieces.headersLength();
    int longest = pieces.headersLength() + pieces.payloadLength(0);
    MemorySegment headers = underlay.headers();
    for (int v = 0; v < decision.vtepCount(); v++) {
      if (begin(decision, decision.vtep(v), hash, count, longest)) {
        for (int i = 0; i < count; i++) {
          long header = underlay.prepare();
          VxlanHeader.initialize(headers, header, decision.vni());
          pieces.writeHeaders(i, headers, header + VxlanHeader.LENGTH);
          underlay.add(headersLength, slab, pieces.payloadAt(i), pieces.payloadLength(i));
        }
      }
    }
  }

  /** Whether the frame is what its virtio header says, and can be cut. */
  private static boolean mayCut(FrameView frame, int gso) {
    boolean named =
        switch (gso) {
          case VirtioNetHeader.GSO_TCPV4 -> frame.hasTcpHeader() && !frame.isIpv6();
          case VirtioNetHeader.GSO_TCPV6 -> frame.hasTcpHeader() && frame.isIpv6();
          case VirtioNetHeader.GSO_UDP_L4 -> frame.hasPorts() && !frame.hasTcpHeader();
          default -> false;
        };
    return named && !frame.isSourceRouted() && frame.headersLength() <= MOST_HEADERS;
  }

  /** Completes a checksum left to hardware by the sum from start to end (virtio 1.2, 5.1.6.2). */
  private boolean completeChecksum(long at, int length) {
    int start = VirtioNetHeader.checksumStart(slab, at);
    int offset = VirtioNetHeader.checksumOffset(slab, at);
    if (start + offset + CSUM_LENGTH > length) {
      return false;
    }
    long from = at + VirtioNetHeader.LENGTH + start;
    int sum = ~InternetChecksum.fold(InternetChecksum.add(0, slab, from, length - start)) & 0xffff;
    // UDP sends a zero sum as 0xffff, because zero means "no checksum" (RFC 768).
    boolean zeroInUdp = sum == 0 && !virtualSwitch.frame().hasTcpHeader();
    slab.set(ValueLayout.JAVA_SHORT_UNALIGNED, from + offset, (short) (zeroInUdp ? 0xffff : sum));
    return true;
  }

  private void encapsulateWhole(ForwardingDecision decision, long frameAt, int length) {
    int hash = flowHash(decision);
    long at = frameAt - IN_PLACE;
    VxlanHeader.initialize(slab, at, decision.vni());
    for (int v = 0; v < decision.vtepCount(); v++) {
      if (begin(decision, decision.vtep(v), hash, 1, length)) {
        underlay.prepare();
        underlay.add(0, slab, at, IN_PLACE + length);
      }
    }
  }

  /**
   * Begins the frame's datagrams to one VTEP; false if it is dropped. It may be padded if its IP
   * header says where it ends.
   *
   * @param longest bytes of its longest piece
   */
  private boolean begin(ForwardingDecision decision, int vtep, int hash, int pieces, int longest) {
    boolean seal = decision.sealed();
    if (seal && !sealed.hasKey(underlay.lane(hash), decision.vni(), vtep)) {
      counters.drop(DropReason.NO_KEY);
      return false;
    }
    FrameView frame = virtualSwitch.frame();
    boolean paddable =
        !frame.isArp()
            && frame.length() == EthernetHeader.LENGTH + frame.ipLength()
            && longest <= paths.largestPadded(vtep, seal);
    underlay.begin(vtep, hash, frame.ecn(), pieces, seal, paddable, paths.carriesBatches(vtep));
    return true;
  }

  /**
   * Later fragments have no ports, and get the hash of their first one. So a flow's fragmented and
   * whole datagrams take one path and reach one loop of the receiver, in their order.
   */
  private int flowHash(ForwardingDecision decision) {
    FrameView frame = virtualSwitch.frame();
    int hash = frame.flowHash();
    if (!frame.isFragment()) {
      return hash;
    }
    int id = frame.identification();
    int addresses = frame.addressHash();
    int now = seconds();
    if (frame.isFirstFragment()) {
      fragmentHashes.remember(decision.vni(), 0, id, addresses, 0, hash, 0, now);
      return hash;
    }
    return fragmentHashes.find(decision.vni(), 0, id, addresses, 0, now)
        ? fragmentHashes.source()
        : hash;
  }

  /** Sends the collected batch; the slab is empty afterwards. */
  void flush() {
    underlay.flush();
    used = 0;
  }

  private static int seconds() {
    return (int) (System.nanoTime() / 1_000_000_000L);
  }
}
