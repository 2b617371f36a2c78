package io.meshd.dataplane.switching;

import io.meshd.dataplane.lb.FragmentTable;
import io.meshd.dataplane.lb.QuotedPacket;
import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.Ipv6Header;
import java.lang.foreign.MemorySegment;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards flows of published ports that keep the client's address. The node that the client
 * connected to sends to the task with the client's address as source, from a port of its {@link
 * io.meshd.dataplane.PortSlice}. The task replies to the client's address; the slice of the
 * destination port says which node gets the reply. So no flow is remembered: {@link #request} and
 * {@link #reply} need only the frame and the tables. Only later fragments depend on their first.
 *
 * <p>A node's alias, such as its address on the ingress network, identifies it with any port, and
 * needs no target. So a connection outlasts its published port. An endpoint may only reply to an
 * alias.
 *
 * <p>One per loop.
 */
final class PreservedFlows {
  private final FragmentTable fragments = new FragmentTable();
  private final QuotedPacket quoted = new QuotedPacket();
  private final IntSupplier nowSeconds;
  private final ForwardingDecision decision;
  private final LoopCounters counters;

  /**
   * @param nowSeconds a monotonic clock in seconds
   * @param decision the switch's decision, filled in if a frame may pass
   */
  PreservedFlows(IntSupplier nowSeconds, ForwardingDecision decision, LoopCounters counters) {
    this.nowSeconds = nowSeconds;
    this.decision = decision;
    this.counters = counters;
  }

  /**
   * Handles a frame from a node port, of this node or from VXLAN, whose source IP is not the
   * node's. It passes if that is the node's alias, or if its target accepts clients' addresses. It
   * is checked on the sending and on the receiving node.
   *
   * @param node the sending node's entry; null if this node has no address on the network
   * @return why it is to be dropped, or null
   */
  @Nullable DropReason request(NetworkTable network, @Nullable SwitchEntry node, FrameView frame) {
    MemorySegment memory = frame.memory();
    if (node == null
        || network.preserved == null
        || LinkLocal.isSource(frame)
        || FrameAddresses.sender(network, frame) != null) {
      return node == null || node.isLocal() ? DropReason.SPOOFED_IP : DropReason.SPOOFED_INNER_IP;
    }
    DropReason refusal = refusal(network, network.preserved, node, frame);
    if (refusal != null) {
      return refusal;
    }
    SwitchEntry target = FrameAddresses.receiver(network, frame);
    if (target == null
        || target.kind() != SwitchEntry.Kind.ENDPOINT
        || target.mac() != EthernetHeader.destination(memory, frame.at())) {
      return DropReason.UNKNOWN_MAC;
    }
    if (!target.isLocal() && !node.isLocal()) {
      return DropReason.NOT_LOCAL;
    }
    counters.count(TrafficCounter.PRESERVED_REQUESTS, 1);
    if (node.isLocal()) {
      EthernetHeader.source(memory, frame.at(), node.mac());
    }
    return forward(target);
  }

  /**
   * Handles a frame from an endpoint to an address that is not on the network: a target's reply to
   * a client, or its ICMP error about a request. From a local port it goes to the node that sent
   * the request; from VXLAN it must be for this node.
   *
   * @return why it is to be dropped, or null
   */
  @Nullable DropReason reply(NetworkTable network, SwitchEntry sender, FrameView frame) {
    SwitchEntry node =
        sender.kind() == SwitchEntry.Kind.ENDPOINT ? requestingNode(network, frame) : null;
    if (node == null || (!node.isLocal() && !sender.isLocal())) {
      return DropReason.NOT_FOR_NODE;
    }
    counters.count(TrafficCounter.PRESERVED_REPLIES, 1);
    if (node.isLocal()) {
      decision.rewriteDestination(network.nodeDeviceMac);
    } else {
      EthernetHeader.destination(frame.memory(), frame.at(), node.mac());
    }
    return forward(node);
  }

  private @Nullable DropReason forward(SwitchEntry target) {
    if (!target.isLocal()) {
      decision.addVtep(target.vtep());
      return null;
    }
    if (target.slot() == SwitchEntry.NO_SLOT) {
      return DropReason.PORT_NOT_ATTACHED;
    }
    decision.addSlot(target.slot());
    return null;
  }

  /** Why a node may not send this frame with a client's address; null if it may. */
  private @Nullable DropReason refusal(
      NetworkTable network, PreservedTargets targets, SwitchEntry node, FrameView frame) {
    SwitchEntry aliased = frame.isIpv6() ? null : targets.nodeOfAlias(source(frame));
    if (aliased != null) {
      return aliased.ip() == node.ip() ? null : DropReason.CLIENT_OFF_SLICE;
    }
    if (!frame.isFirstFragment()) {
      return findFirstFragment(network, frame) && fragments.source() == node.ip()
          ? null
          : DropReason.CLIENT_FRAGMENT;
    }
    int task = FrameAddresses.destination(network, frame);
    if (!frame.hasPorts() || !targets.has(task, frame.protocol(), destinationPort(frame.ports()))) {
      return DropReason.CLIENT_NOT_TARGET;
    }
    SwitchEntry owner = targets.nodeOfPort(sourcePort(frame.ports()));
    if (owner == null || owner.ip() != node.ip()) {
      return DropReason.CLIENT_OFF_SLICE;
    }
    rememberFragment(network, frame, node);
    return null;
  }

  /** The node that sent the request to this reply; null if there is none. */
  private @Nullable SwitchEntry requestingNode(NetworkTable network, FrameView frame) {
    PreservedTargets targets = network.preserved;
    if (targets == null || frame.opensFlow()) {
      return null;
    }
    SwitchEntry aliased = frame.isIpv6() ? null : targets.nodeOfAlias(destination(frame));
    if (aliased != null) {
      return aliased;
    }
    if (!frame.isFirstFragment()) {
      return findFirstFragment(network, frame) ? network.byIp(fragments.source()) : null;
    }
    int task = FrameAddresses.source(network, frame);
    if (FrameAddresses.isIcmp(frame)) {
      return quotedRequestNode(targets, task, frame);
    }
    if (!frame.hasPorts() || !targets.has(task, frame.protocol(), sourcePort(frame.ports()))) {
      return null;
    }
    SwitchEntry node = targets.nodeOfPort(destinationPort(frame.ports()));
    if (node != null) {
      rememberFragment(network, frame, node);
    }
    return node;
  }

  /** The node that sent the request quoted by an ICMP error; null if that is not credible. */
  private @Nullable SwitchEntry quotedRequestNode(
      PreservedTargets targets, int task, FrameView frame) {
    boolean invalid =
        !FrameAddresses.isError(frame)
            || frame.isFragment()
            || !quoted.parse(frame)
            || !FrameAddresses.quotesOppositeWay(frame, quoted)
            || !targets.has(task, quoted.protocol(), destinationPort(quoted.ports()));
    return invalid ? null : targets.nodeOfPort(sourcePort(quoted.ports()));
  }

  private static int sourcePort(int ports) {
    return ports >>> 16;
  }

  private static int destinationPort(int ports) {
    return ports & 0xffff;
  }

  private void rememberFragment(NetworkTable network, FrameView frame, SwitchEntry node) {
    if (frame.isFragment()) {
      int destination = destination(frame);
      fragments.remember(
          network.vni,
          FrameAddresses.protocol(frame),
          frame.identification(),
          source(frame),
          destination,
          node.ip(),
          destination,
          nowSeconds.getAsInt());
    }
  }

  private boolean findFirstFragment(NetworkTable network, FrameView frame) {
    return fragments.find(
        network.vni,
        FrameAddresses.protocol(frame),
        frame.identification(),
        source(frame),
        destination(frame),
        nowSeconds.getAsInt());
  }

  /** The source address by which fragments are found; hashed for IPv6. */
  private static int source(FrameView frame) {
    MemorySegment m = frame.memory();
    long ip = frame.network();
    return frame.isIpv6()
        ? hash(Ipv6Header.sourceHigh(m, ip), Ipv6Header.sourceLow(m, ip))
        : Ipv4Header.source(m, ip);
  }

  private static int destination(FrameView frame) {
    MemorySegment m = frame.memory();
    long ip = frame.network();
    return frame.isIpv6()
        ? hash(Ipv6Header.destinationHigh(m, ip), Ipv6Header.destinationLow(m, ip))
        : Ipv4Header.destination(m, ip);
  }

  private static int hash(long high, long low) {
    long mixed = (high * 31 + low) * 0x9e3779b97f4a7c15L;
    return (int) (mixed >>> 32);
  }
}
