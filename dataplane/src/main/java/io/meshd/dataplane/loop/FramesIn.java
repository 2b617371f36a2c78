package io.meshd.dataplane.loop;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.LightTraffic;
import io.meshd.dataplane.lb.AddressRewriter;
import io.meshd.dataplane.offload.Coalescer;
import io.meshd.dataplane.offload.MssClamp;
import io.meshd.dataplane.offload.UncutBurst;
import io.meshd.dataplane.seal.Opener;
import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.ForwardingDecision;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.PacketTooBig;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.switching.VirtualSwitch;
import io.meshd.dataplane.tap.VirtioNetHeader;
import io.meshd.dataplane.underlay.PathProber;
import io.meshd.dataplane.underlay.UnderlayReceiver;
import io.meshd.dataplane.vxlan.PathTable;
import io.meshd.dataplane.wire.Ecn;
import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.Ipv6Header;
import io.meshd.dataplane.wire.OffloadProbe;
import io.meshd.dataplane.wire.PathProbe;
import io.meshd.dataplane.wire.SealedHeader;
import io.meshd.dataplane.wire.VxlanHeader;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Forwards frames from the underlay, in the order of the methods below:
 *
 * <ol>
 *   <li>{@link #receive} takes a batch of messages, each with the datagrams of one outer flow
 *   <li>{@link #forward} checks the VXLAN header, opens a sealed frame, removes padding and lets
 *       the switch decide
 *   <li>{@link #deliverJoined} joins as many frames for one port as it can, and writes them at once
 *   <li>{@link #deliver} writes any other frame by itself
 * </ol>
 *
 * <p>A datagram from an unknown sender waits in {@link EarlyDatagrams}, and takes the way from step
 * 2 again when the tables change or its time is over.
 *
 * <p>One per loop. All datagrams with one source port come to the same loop, so flows keep their
 * order.
 */
final class FramesIn {
  private static final long NOWHERE = -1;

  /** Every endpoint's device takes IP packets of this size. */
  private static final int SMALL_PACKET = PacketTooBig.LEAST_IPV6_MTU;

  private final UnderlayReceiver underlay;
  private final VirtualSwitch virtualSwitch;
  private final PortWriter ports;
  private final LoopCounters counters;
  private final FramesOut out;
  private final Opener opener;
  private final PathProber prober;
  private final Coalescer coalescer = new Coalescer();
  private final UncutBurst burst = new UncutBurst();
  private final EarlyDatagrams early;
  private final MemorySegment memory;
  private PathTable paths;

  /** The number of the current message in its batch. */
  private int message;

  private int receivedBytes;

  /** The held datagram that is being forwarded instead of a message; otherwise null. */
  private EarlyDatagrams.@Nullable Datagram retried;

  /** The {@link Ecn} field of the message's outer headers. */
  private int ecn;

  // A datagram that is counted and opened already: it was held, or was to join others and did not.
  private long openedAt = NOWHERE;
  private int openedLength;

  /**
   * @param out way out of the same loop, for frames that the switch makes
   * @param opener opens frames of encrypted networks
   * @param prober takes the path probes of other VTEPs, and their answers
   * @param early holds datagrams of unknown senders
   */
  FramesIn(
      UnderlayReceiver underlay,
      VirtualSwitch virtualSwitch,
      PortWriter ports,
      FramesOut out,
      Opener opener,
      PathProber prober,
      EarlyDatagrams early,
      PathTable paths,
      LoopCounters counters) {
    this.early = early;
    this.out = out;
    this.opener = opener;
    this.prober = prober;
    this.paths = paths;
    this.underlay = underlay;
    this.virtualSwitch = virtualSwitch;
    this.ports = ports;
    this.counters = counters;
    memory = underlay.memory();
  }

  /** Replaces the path table, from the next frame on. */
  void use(PathTable paths) {
    this.paths = paths;
  }

  /** Forwards the held datagrams that new tables allow. */
  void retryHeld() {
    retry(early.takeAll());
  }

  /** Drops datagrams that were held too long. */
  void dropExpired() {
    retry(early.takeExpired(System.nanoTime()));
  }

  /**
   * Receives one batch and forwards it.
   *
   * @return messages received, or {@code -errno} as from {@link UnderlayReceiver#receive}
   */
  int receive() {
    int received = underlay.receive();
    receivedBytes = 0;
    for (int i = 0; i < received; i++) {
      message = i;
      openedAt = NOWHERE;
      ecn = underlay.ecn(i);
      long at = underlay.at(i);
      long end = at + underlay.length(i);
      receivedBytes += underlay.length(i);
      int datagram = underlay.datagramLength(i);
      counters.count(TrafficCounter.VXLAN_RX_BATCHES, 1);
      if (at == end) {
        counters.count(TrafficCounter.VXLAN_RX_DATAGRAMS, 1);
        counters.dropFrom(underlay.source(i), 0, DropReason.VXLAN_MALFORMED);
      }
      int vtep = underlay.source(i);
      int uncut = burst.begin(memory, at, underlay.length(i), datagram);
      if (uncut > 0) {
        forwardBurst(vtep, at, uncut);
        continue;
      }
      while (at < end) {
        at = forward(vtep, at, end, datagram);
      }
    }
    return received;
  }

  /** Forwards the datagrams of {@link #burst}, each from the place where it has arrived. */
  private void forwardBurst(int vtep, long at, int datagrams) {
    for (int i = 0; i < datagrams; i++) {
      int length = burst.write(i, memory, at);
      forward(vtep, at, at + length, length);
    }
  }

  /** Bytes of the last batch. */
  int receivedBytes() {
    return receivedBytes;
  }

  /**
   * Forwards one datagram, and those behind it that join it.
   *
   * @param end where the message ends
   * @param size bytes of each datagram in it but the last
   * @return where the next datagram begins
   */
  private long forward(int vtep, long at, long end, int size) {
    int length = (int) Math.min(size, end - at);
    if (length < VxlanHeader.LENGTH || !VxlanHeader.hasVni(memory, at)) {
      boolean probe = PathProbe.is(memory, at, length);
      if (!probe || !prober.received(vtep, memory, at, length, System.nanoTime())) {
        counters.count(TrafficCounter.VXLAN_RX_DATAGRAMS, 1);
        counters.dropFrom(vtep, 0, probe ? DropReason.STRAY_PROBE : DropReason.VXLAN_MALFORMED);
      }
      return at + length;
    }
    boolean sealed = SealedHeader.isSealed(memory, at);
    if (VxlanHeader.vni(memory, at) == OffloadProbe.VNI
        && prober.receivedSegment(
            vtep, memory, at + VxlanHeader.LENGTH, length - VxlanHeader.LENGTH)) {
      return at + length;
    }
    int header = sealed ? SealedHeader.LENGTH : VxlanHeader.LENGTH;
    int frameLength = length - header;
    if (at == openedAt) {
      frameLength = openedLength;
    } else {
      counters.count(TrafficCounter.VXLAN_RX_DATAGRAMS, 1);
      if (sealed) {
        frameLength = open(vtep, at, length);
        if (frameLength < 0) {
          return at + length;
        }
      }
    }
    long frame = at + header;
    int vni = VxlanHeader.vni(memory, at);
    if (frameLength >= EthernetHeader.LENGTH) {
      long mac = EthernetHeader.source(memory, frame);
      if (virtualSwitch.lacksSender(vtep, vni, mac) && hold(mac, at, length, frameLength)) {
        return at + length;
      }
    }
    if (Ecn.matters(ecn) && !decapsulateEcn(vtep, at, frame, frameLength)) {
      return at + length;
    }
    frameLength = FrameView.unpaddedLength(memory, frame, frameLength);
    ForwardingDecision decision =
        virtualSwitch.fromUnderlay(vtep, vni, sealed, memory, frame, frameLength);
    if (decision.isInjected()) {
      out.inject(decision);
      out.flush();
      return at + length;
    }
    if (decision.slotCount() > 0) {
      counters.concurrency().add(virtualSwitch.frame());
    }
    if (decision.slotCount() == 1
        && !isJoined()
        && mayJoin(decision.slot(0), at + length < end)
        && coalescer.begin(virtualSwitch.frame())) {
      return deliverJoined(decision, vtep, at, end, size);
    }
    if (decision.slotCount() > 0) {
      deliver(decision, frame, frameLength, largestPacket(vtep, sealed));
    }
    return at + length;
  }

  /** Keeps a copy of the datagram for later; false if there is no room, or its time is over. */
  private boolean hold(long sender, long at, int length, int frameLength) {
    EarlyDatagrams.Datagram before = retried;
    long now = System.nanoTime();
    if (!early.hasRoom(sender, length) || (before != null && before.hasExpired(now))) {
      return false;
    }
    if (before == null) {
      counters.count(TrafficCounter.VXLAN_HELD, 1);
    }
    IpAddress vtep = before == null ? underlay.sourceAddress(message) : before.vtep();
    long end = before == null ? early.endFrom(now) : before.endNanos();
    byte[] bytes = memory.asSlice(at, length).toArray(ValueLayout.JAVA_BYTE);
    early.add(new EarlyDatagrams.Datagram(vtep, sender, end, ecn, bytes, frameLength));
    return true;
  }

  /** Forwards held datagrams from the place of the first message, which is free between batches. */
  private void retry(List<EarlyDatagrams.Datagram> held) {
    long at = underlay.at(0);
    try {
      for (EarlyDatagrams.Datagram datagram : held) {
        retried = datagram;
        int vtep = underlay.key(datagram.vtep());
        int length = datagram.bytes().length;
        MemorySegment.copy(datagram.bytes(), 0, memory, ValueLayout.JAVA_BYTE, at, length);
        ecn = datagram.ecn();
        openedAt = at;
        openedLength =
            datagram.frameLength() == EarlyDatagrams.SEALED
                ? open(vtep, at, length)
                : datagram.frameLength();
        if (openedLength >= 0) {
          forward(vtep, at, at + length, length);
        }
      }
    } finally {
      retried = null;
    }
  }

  /** Copies a mark of the underlay's routers into the frame; false if that drops it. */
  private boolean decapsulateEcn(int vtep, long at, long frame, int length) {
    if (Ecn.decapsulate(memory, frame, length, ecn)) {
      return true;
    }
    counters.dropFrom(vtep, VxlanHeader.vni(memory, at), DropReason.CONGESTED);
    return false;
  }

  /**
   * Whether the kernel has joined the frame from TCP segments, or never cut it: then it may be
   * larger than the endpoint's device takes, and its checksum is partial. Such a frame has no IPv6
   * extension headers. A forged one could have so many that each segment had room for a single byte
   * of data.
   */
  private boolean isJoined() {
    FrameView frame = virtualSwitch.frame();
    return frame.hasTcpHeader()
        && frame.ipLength() > SMALL_PACKET
        && frame.ipHeaderLength() <= Ipv6Header.LENGTH
        && frame.hasPartialChecksum();
  }

  /** TCP always joins, which verifies its checksum; UDP if more follow that the port can cut. */
  private boolean mayJoin(int slot, boolean moreFollow) {
    return virtualSwitch.frame().hasTcpHeader() || (moreFollow && ports.takesJoinedDatagrams(slot));
  }

  /**
   * Opens a sealed datagram in place.
   *
   * @return the frame's length, or -1 if it was dropped or held
   */
  private int open(int vtep, long at, int length) {
    int vni = VxlanHeader.vni(memory, at);
    DropReason refusal = virtualSwitch.sealedRefusal(vtep, vni);
    if (refusal != null) {
      if (refusal != DropReason.UNKNOWN_VTEP || !hold(vtep, at, length, EarlyDatagrams.SEALED)) {
        counters.dropFrom(vtep, vni, refusal);
      }
      return -1;
    }
    int frame = opener.open(vtep, memory, at, length);
    if (frame < 0) {
      counters.dropFrom(vtep, vni, opener.reason());
    } else {
      counters.count(TrafficCounter.OPENED, 1);
    }
    return frame;
  }

  private long deliverJoined(
      ForwardingDecision decision, int vtep, long first, long end, int size) {
    boolean sealed = SealedHeader.isSealed(memory, first);
    int vni = VxlanHeader.vni(memory, first);
    long at = Math.min(first + size, end);
    while (at < end) {
      int length = (int) Math.min(size, end - at);
      if (length <= VxlanHeader.LENGTH
          || !VxlanHeader.hasVni(memory, at)
          || VxlanHeader.vni(memory, at) != vni
          || SealedHeader.isSealed(memory, at) != sealed) {
        break;
      }
      counters.count(TrafficCounter.VXLAN_RX_DATAGRAMS, 1);
      long frame = at + VxlanHeader.LENGTH;
      int frameLength = length - VxlanHeader.LENGTH;
      if (sealed) {
        frame = at + SealedHeader.LENGTH;
        frameLength = open(vtep, at, length);
        if (frameLength < 0) {
          at += length;
          break;
        }
      }
      if (Ecn.matters(ecn) && !decapsulateEcn(vtep, at, frame, frameLength)) {
        at += length;
        break;
      }
      openedAt = at;
      openedLength = frameLength;
      if (!coalescer.append(frame, frameLength)) {
        break;
      }
      at += length;
    }
    if (at - first > LightTraffic.LARGE_FRAME) {
      counters.concurrency().addLargeFrame();
    }
    ports.announce(virtualSwitch.frame(), at - first);
    ports.writeJoined(decision, coalescer, memory);
    return at;
  }

  /** Bytes of the largest IP packet that the path back to the VTEP carries. */
  private int largestPacket(int vtep, boolean sealed) {
    int largest = paths.largestFrame(vtep) - EthernetHeader.LENGTH;
    return sealed ? largest - SealedHeader.OVERHEAD : largest;
  }

  /**
   * Writes one frame to its ports. The virtio header overwrites the VXLAN header and perhaps the
   * four bytes before it, which belong to a datagram already delivered or to the headroom.
   */
  private void deliver(ForwardingDecision decision, long frame, int length, int largestPacket) {
    if (decision.destinationMac() != 0) {
      EthernetHeader.destination(memory, frame, decision.destinationMac());
    }
    long at = frame - VirtioNetHeader.LENGTH;
    FrameView view = virtualSwitch.frame();
    boolean partial = view.hasPartialChecksum();
    if (view.isSyn() && MssClamp.apply(view, partial, largestPacket)) {
      counters.count(TrafficCounter.MSS_CLAMPED, 1);
    }
    if (decision.sourceMac() != 0) {
      writeSource(decision, view, partial);
    }
    ports.announce(view, length);
    int start = (int) (view.transport() - view.at());
    if (isJoined()) {
      int headers = view.headersLength();
      VirtioNetHeader.segments(
          memory,
          at,
          view.isIpv6() ? VirtioNetHeader.GSO_TCPV6 : VirtioNetHeader.GSO_TCPV4,
          headers,
          EthernetHeader.LENGTH + SMALL_PACKET - headers,
          start,
          view.checksumOffset());
    } else if (partial) {
      VirtioNetHeader.checksum(memory, at, start, view.checksumOffset());
    } else {
      VirtioNetHeader.clear(memory, at);
    }
    for (int i = 0; i < decision.slotCount(); i++) {
      ports.write(decision.slot(i), memory, at, VirtioNetHeader.LENGTH + length);
    }
  }

  private static void writeSource(ForwardingDecision decision, FrameView view, boolean partial) {
    if (view.isIpv6()) {
      AddressRewriter.source(
          view, partial, decision.sourceMac(), decision.sourceHigh(), decision.sourceLow());
    } else {
      AddressRewriter.source(view, partial, decision.sourceMac(), decision.sourceIp());
    }
  }
}
