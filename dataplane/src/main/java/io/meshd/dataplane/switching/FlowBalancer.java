package io.meshd.dataplane.switching;

import io.meshd.dataplane.lb.BalancedFlow;
import io.meshd.dataplane.lb.FlowState;
import io.meshd.dataplane.lb.FlowTable;
import io.meshd.dataplane.lb.FragmentTable;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.lb.QuotedPacket;
import io.meshd.dataplane.lb.RateLimit;
import io.meshd.dataplane.lb.ServiceTable;
import io.meshd.dataplane.lb.VirtualIpReplies;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.IcmpHeader;
import io.meshd.dataplane.wire.TcpHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Balances frames to virtual IPs and rewrites their replies. The client's node balances: it puts a
 * backend's address into the client's frames, and the virtual IP as source into the replies. A
 * flow's requests come to one loop; replies may come to any loop.
 *
 * <p>{@link #request} handles a frame from a local port to a virtual IP:
 *
 * <ol>
 *   <li>An echo request is answered, even without backends.
 *   <li>A frame of a known flow goes to its backend. If the backend is gone, a TCP client gets a
 *       RST at once, and a datagram goes to another backend.
 *   <li>A new flow gets a backend; without any, the client gets the same refusal, or no answer
 *       while the next backend is due.
 *   <li>A client that is its own backend answers to the virtual IP; the frame is sent back to it.
 * </ol>
 *
 * <p>{@link #reply} handles a frame from any endpoint to a local port. If it belongs to a flow, the
 * virtual IP becomes its source. If a backend refuses a connection, the kept SYN is offered to
 * another one as long as there is any, and the client does not see the refusal.
 *
 * <p>{@link #toRemovedService} handles a frame to a virtual IP that no longer exists.
 *
 * <p>{@link FrameAddresses} hides the difference between IPv4 and IPv6.
 *
 * <p>One per loop. Longer than most classes, because both directions work on the one {@link
 * BalancedFlow} that the table fills in for the current frame.
 */
final class FlowBalancer {
  /** What the switch must do with a frame. */
  enum Outcome {
    /** The frame belongs to no flow: treat it as any other. */
    PASS,
    /** Send it to {@link #target}; its addresses are already changed. */
    FORWARD,
    /** Deliver it with {@link #target}'s addresses as source. */
    FROM_VIRTUAL,
    /** Send it back: it is now an answer of {@link #answerLength}. */
    ANSWER,
    /** Send {@link #injected} to {@link #target} in its place. */
    INJECT,
    /** Drop it for {@link #reason}. */
    DROP
  }

  private static final int UNREACHABLES_PER_SECOND = 1000;
  private static final int LARGEST_SYN = 256;

  private final LoadBalancer balancer;
  private final LoopCounters counters;
  private final BalancedFlow flow = new BalancedFlow();
  private final FragmentTable fragments = new FragmentTable();
  private final QuotedPacket quoted = new QuotedPacket();
  private final RateLimit unreachables = new RateLimit(UNREACHABLES_PER_SECOND);
  private final SplittableRandom random = new SplittableRandom();
  private final MemorySegment synMemory = Arena.ofAuto().allocate(LARGEST_SYN, 8);
  private final FrameView syn = new FrameView();

  private DropReason reason = DropReason.MALFORMED;
  private @Nullable SwitchEntry target;
  private int answerLength;

  FlowBalancer(LoadBalancer balancer, LoopCounters counters) {
    this.balancer = balancer;
    this.counters = counters;
  }

  DropReason reason() {
    return reason;
  }

  SwitchEntry target() {
    SwitchEntry found = target;
    if (found == null) {
      throw new IllegalStateException("the outcome has no target");
    }
    return found;
  }

  int answerLength() {
    return answerLength;
  }

  /** IPv4 address of the client that sent {@link #injected}. */
  int client() {
    return flow.client();
  }

  /** The frame for {@link Outcome#INJECT}, in memory of this class. */
  FrameView injected() {
    return syn;
  }

  /**
   * Handles a frame from a local port to a virtual IP's MAC.
   *
   * @param partial whether its checksum is partial (virtio's NEEDS_CSUM)
   */
  Outcome request(
      NetworkTable network,
      SwitchEntry sender,
      SwitchEntry virtual,
      FrameView frame,
      boolean partial) {
    ServiceTable service = virtual.service();
    if (service == null
        || FrameAddresses.destination(network, frame) != virtual.ip()
        || LinkLocal.isSource(frame)
        || frame.isSourceRouted()) {
      return drop(DropReason.NOT_FOR_VIRTUAL);
    }
    if (!frame.isFirstFragment()) {
      return laterFragment(network, frame);
    }
    if (FrameAddresses.isIcmp(frame)) {
      return icmpRequest(network, sender, virtual, frame);
    }
    if (!frame.hasPorts()) {
      return unreachable(frame, IcmpHeader.PROTOCOL);
    }
    int client = FrameAddresses.client(sender, frame);
    int protocol = FrameAddresses.protocol(frame);
    if (balancer
        .flows()
        .findRequest(flow, network.vni, protocol, client, virtual.ip(), frame.ports())) {
      return knownFlow(network, sender, virtual, service, frame, partial);
    }
    if (isHairpinReply(network, sender, virtual, frame)) {
      return hairpinReply(network, sender, virtual, frame, partial);
    }
    if (frame.hasTcpHeader() && !frame.opensFlow()) {
      return refuse(frame);
    }
    return open(network, sender, virtual, service, frame, partial);
  }

  /** Whether a frame to a virtual IP is the reply of a client that is its own backend. */
  boolean isHairpinReply(
      NetworkTable network, SwitchEntry sender, SwitchEntry virtual, FrameView frame) {
    if (!frame.hasPorts()) {
      return false;
    }
    int client = FrameAddresses.client(sender, frame);
    int protocol = FrameAddresses.protocol(frame);
    int swappedPorts = Integer.rotateLeft(frame.ports(), 16);
    return balancer
            .flows()
            .findReply(flow, network.vni, protocol, client, virtual.ip(), swappedPorts)
        && flow.isHairpin();
  }

  private Outcome knownFlow(
      NetworkTable network,
      SwitchEntry sender,
      SwitchEntry virtual,
      ServiceTable service,
      FrameView frame,
      boolean partial) {
    if (frame.opensFlow()) {
      if (!flow.state().isOpen()) {
        balancer.remove(flow);
        return open(network, sender, virtual, service, frame, partial);
      }
      SwitchEntry tried = network.byIp(flow.backend());
      // A backend that has left is replaced below.
      if (flow.state() == FlowState.SYN_SENT
          && tried != null
          && balancer.isUnanswered(flow, service, tried.vtep())) {
        balancer.failed(flow, service);
        if (balancer.reassign(flow, service, random)) {
          balancer.keepSyn(flow, frame, partial);
        }
      }
    }
    SwitchEntry backend = network.byIp(flow.backend());
    if (backend == null
        || !service.has(flow.backend())
        || (!frame.hasTcpHeader() && service.isSilent(flow.backend()))
        || !FrameAddresses.supportsFamily(backend, frame)) {
      balancer.remove(flow);
      // A SYN starts a new flow, even if the end of the old one was never seen. So does a datagram:
      // a sender that keeps its port goes on with another task.
      return frame.opensFlow() || !frame.hasTcpHeader()
          ? open(network, sender, virtual, service, frame, partial)
          : refuse(frame);
    }
    track(network, frame, true);
    return toBackend(network, virtual, backend, frame, partial);
  }

  private Outcome open(
      NetworkTable network,
      SwitchEntry sender,
      SwitchEntry virtual,
      ServiceTable service,
      FrameView frame,
      boolean partial) {
    boolean tcp = frame.hasTcpHeader();
    flow.begin(
        network.vni,
        FrameAddresses.protocol(frame),
        FrameAddresses.client(sender, frame),
        virtual.ip(),
        frame.ports(),
        tcp ? FlowState.SYN_SENT : FlowState.UNREPLIED);
    flow.sentBy(sender.ip());
    switch (balancer.open(flow, service, random)) {
      case OPENED -> {}
      case NO_BACKEND -> {
        if (balancer.expectsBackend(flow, service)) {
          return drop(DropReason.AWAITS_BACKEND);
        }
        balancer.refused(flow);
        return refuse(frame);
      }
      case FULL -> {
        balancer.refused(flow);
        return drop(DropReason.FLOW_TABLE_FULL);
      }
      case SHARE_USED -> {
        balancer.refused(flow);
        return drop(DropReason.CLIENT_SHARE);
      }
      case CONFLICT -> {
        return drop(DropReason.FLOW_CONFLICT);
      }
    }
    if (tcp) {
      balancer.keepSyn(flow, frame, partial);
    }
    SwitchEntry backend = network.byIp(flow.backend());
    if (backend == null || !FrameAddresses.supportsFamily(backend, frame)) {
      return refuse(frame); // only until the tables change
    }
    return toBackend(network, virtual, backend, frame, partial);
  }

  private Outcome toBackend(
      NetworkTable network,
      SwitchEntry virtual,
      SwitchEntry backend,
      FrameView frame,
      boolean partial) {
    if (frame.isFragment()) {
      rememberFragment(
          network, frame, flow.isHairpin() ? virtual.ip() : flow.client(), backend.ip());
    }
    FrameAddresses.destination(frame, partial, backend);
    if (flow.isHairpin()) {
      FrameAddresses.source(frame, partial, virtual);
    }
    target = backend;
    return Outcome.FORWARD;
  }

  /** A reply of a client that is its own backend, to itself as client. */
  private Outcome hairpinReply(
      NetworkTable network,
      SwitchEntry sender,
      SwitchEntry virtual,
      FrameView frame,
      boolean partial) {
    if (isRefusal(frame)) {
      Outcome retried = retry(network);
      if (retried != Outcome.PASS) {
        return retried;
      }
    }
    track(network, frame, false);
    if (acceptsTooLate(frame)) {
      return drop(DropReason.CONNECT_RETRIED);
    }
    if (frame.isFragment()) {
      rememberFragment(network, frame, virtual.ip(), sender.ip());
    }
    FrameAddresses.source(frame, partial, virtual);
    FrameAddresses.destination(frame, partial, sender);
    target = sender;
    return Outcome.FORWARD;
  }

  private Outcome icmpRequest(
      NetworkTable network, SwitchEntry sender, SwitchEntry virtual, FrameView frame) {
    if (FrameAddresses.isEchoRequest(frame)) {
      if (frame.isFragment()) {
        rememberFragment(network, frame, virtual.ip(), FrameAddresses.client(sender, frame));
      }
      counters.count(TrafficCounter.VIRTUAL_ECHO_REPLIES, 1);
      answerLength = VirtualIpReplies.echoReply(frame);
      return Outcome.ANSWER;
    }
    if (!FrameAddresses.isError(frame)) {
      return drop(DropReason.VIRTUAL_ICMP);
    }
    if (frame.isFragment()
        || !quoted.parse(frame)
        || FrameAddresses.source(network, frame, quoted) != virtual.ip()
        || !SourceCheck.mayReportOn(network, sender, frame, quoted)) {
      return drop(DropReason.LYING_ICMP);
    }
    return errorToBackend(network, virtual, frame);
  }

  /** Forwards a client's ICMP error about a reply, or about either direction of a hairpin. */
  private Outcome errorToBackend(NetworkTable network, SwitchEntry virtual, FrameView frame) {
    int client = FrameAddresses.destination(network, frame, quoted);
    int protocol = FrameAddresses.protocol(frame, quoted.protocol());
    int swappedPorts = Integer.rotateLeft(quoted.ports(), 16);
    boolean found =
        balancer
                .flows()
                .findRequest(flow, network.vni, protocol, client, virtual.ip(), swappedPorts)
            || (balancer
                    .flows()
                    .findReply(flow, network.vni, protocol, client, virtual.ip(), quoted.ports())
                && flow.isHairpin());
    SwitchEntry backend = found ? network.byIp(flow.backend()) : null;
    if (backend == null) {
      return drop(DropReason.LYING_ICMP);
    }
    FrameAddresses.quotedSource(frame, quoted, backend);
    FrameAddresses.destination(frame, false, backend);
    if (flow.isHairpin()) {
      FrameAddresses.quotedDestination(frame, quoted, virtual);
      FrameAddresses.source(frame, false, virtual);
    }
    target = backend;
    return Outcome.FORWARD;
  }

  private Outcome laterFragment(NetworkTable network, FrameView frame) {
    if (!findFirstFragment(network, frame)) {
      return drop(DropReason.VIRTUAL_FRAGMENT);
    }
    if (fragments.destination() == FrameAddresses.source(network, frame)
        && FrameAddresses.isIcmp(frame)) {
      answerLength = VirtualIpReplies.echoReply(frame);
      return Outcome.ANSWER;
    }
    SwitchEntry backend = network.byIp(fragments.destination());
    SwitchEntry from = network.byIp(fragments.source());
    boolean keepsSource = fragments.source() == FrameAddresses.source(network, frame);
    if (backend == null || (from == null && !keepsSource)) {
      return drop(DropReason.VIRTUAL_FRAGMENT);
    }
    FrameAddresses.destination(frame, false, backend);
    if (from != null) {
      FrameAddresses.source(frame, false, from);
    }
    target = backend;
    return Outcome.FORWARD;
  }

  /**
   * Refuses frames of flows whose virtual IP is gone: the service was removed, or now resolves to
   * its tasks.
   *
   * @return PASS if it belongs to no flow, else ANSWER or DROP
   */
  Outcome toRemovedService(NetworkTable network, SwitchEntry sender, FrameView frame) {
    if (balancer.flows().size() == 0 || !frame.isFirstFragment() || !frame.hasPorts()) {
      return Outcome.PASS;
    }
    int vip = FrameAddresses.formerDestination(frame);
    int protocol = FrameAddresses.protocol(frame);
    if (!balancer
        .flows()
        .findRequest(
            flow,
            network.vni,
            protocol,
            FrameAddresses.client(sender, frame),
            vip,
            frame.ports())) {
      return Outcome.PASS;
    }
    balancer.remove(flow);
    return refuse(frame);
  }

  /**
   * Checks a new connection from a local port to an endpoint's own address. If a balanced flow from
   * the same client port has the same backend, the replies of both would look alike. A balanced
   * flow that has ended is then removed; if it is open, the new connection is refused.
   *
   * @return PASS or ANSWER
   */
  Outcome directConnection(NetworkTable network, SwitchEntry sender, FrameView frame) {
    if (!network.hasServices || balancer.flows().size() == 0 || !frame.hasTcpHeader()) {
      return Outcome.PASS;
    }
    int endpoint = FrameAddresses.destination(network, frame);
    int protocol = FrameAddresses.protocol(frame);
    if (!balancer
        .flows()
        .findReply(
            flow,
            network.vni,
            protocol,
            endpoint,
            FrameAddresses.client(sender, frame),
            frame.ports())) {
      return Outcome.PASS;
    }
    if (flow.state().isOpen()) {
      return refuse(frame);
    }
    balancer.remove(flow);
    return Outcome.PASS;
  }

  /**
   * Handles a frame to a local port, from a port or from the underlay.
   *
   * @return PASS, FROM_VIRTUAL, INJECT or DROP
   */
  Outcome reply(NetworkTable network, SwitchEntry sender, FrameView frame) {
    if (!network.hasServices
        || balancer.flows().size() == 0
        || !FrameAddresses.isFromMainAddress(sender, frame)) {
      return Outcome.PASS;
    }
    int destination = FrameAddresses.destination(network, frame);
    if (!frame.isFirstFragment()) {
      return findFirstFragment(network, frame)
          ? fromVirtual(network, fragments.source())
          : Outcome.PASS;
    }
    if (!frame.hasPorts()) {
      return FrameAddresses.isIcmp(frame)
          ? icmpReply(network, sender, frame, destination)
          : Outcome.PASS;
    }
    int swappedPorts = Integer.rotateLeft(frame.ports(), 16);
    if (!balancer
        .flows()
        .findReply(
            flow,
            network.vni,
            FrameAddresses.protocol(frame),
            sender.ip(),
            destination,
            swappedPorts)) {
      return Outcome.PASS;
    }
    if (isRefusal(frame)) {
      Outcome retried = retry(network);
      if (retried != Outcome.PASS) {
        return retried;
      }
    }
    track(network, frame, false);
    if (acceptsTooLate(frame)) {
      return drop(DropReason.CONNECT_RETRIED);
    }
    if (frame.isFragment()) {
      rememberFragment(network, frame, flow.vip(), destination);
    }
    return fromVirtual(network, flow.vip());
  }

  /** Changes an ICMP error about a request to quote the packet as the client sent it. */
  private Outcome icmpReply(
      NetworkTable network, SwitchEntry sender, FrameView frame, int destination) {
    if (!FrameAddresses.isError(frame) || frame.isFragment() || !quoted.parse(frame)) {
      return Outcome.PASS; // not about a flow: the client's kernel checks it
    }
    int protocol = FrameAddresses.protocol(frame, quoted.protocol());
    int backend = FrameAddresses.destination(network, frame, quoted);
    int quotedSource = FrameAddresses.source(network, frame, quoted);
    if (!balancer
        .flows()
        .findReply(flow, network.vni, protocol, backend, quotedSource, quoted.ports())) {
      return Outcome.PASS;
    }
    boolean isCredible = sender.ip() == backend || sender.isNodePort();
    if (quotedSource != destination || !isCredible) {
      return drop(DropReason.LYING_ICMP);
    }
    if (flow.state() == FlowState.UNREPLIED && FrameAddresses.isRefusal(frame)) {
      balancer.refused(flow);
    }
    if (flow.state() == FlowState.SYN_SENT && FrameAddresses.isRefusal(frame)) {
      Outcome retried = retry(network);
      if (retried != Outcome.PASS) {
        return retried;
      }
    }
    SwitchEntry virtual = network.byIp(flow.vip());
    if (virtual == null) {
      return Outcome.PASS; // the service was removed
    }
    FrameAddresses.quotedDestination(frame, quoted, virtual);
    return sender.ip() == backend ? fromVirtual(network, flow.vip()) : Outcome.PASS;
  }

  private Outcome fromVirtual(NetworkTable network, int vip) {
    SwitchEntry virtual = network.byIp(vip);
    if (virtual == null) {
      return Outcome.PASS; // service removed: the client's kernel rejects the frame
    }
    target = virtual;
    return Outcome.FROM_VIRTUAL;
  }

  private boolean isRefusal(FrameView frame) {
    return flow.state() == FlowState.SYN_SENT
        && frame.hasTcpHeader()
        && (TcpHeader.flags(frame.memory(), frame.transport()) & TcpHeader.RST) != 0;
  }

  /**
   * Whether a tracked SYN-ACK left the flow unanswered, because another loop has just reassigned
   * it. After a lost SYN-ACK, both ends retransmit at the same moment.
   */
  private boolean acceptsTooLate(FrameView frame) {
    return flow.state() == FlowState.SYN_SENT
        && frame.hasTcpHeader()
        && flow.state().afterTcp(false, TcpHeader.flags(frame.memory(), frame.transport()))
            == FlowState.SYN_RECEIVED;
  }

  /** Offers the refused connection to another backend; PASS if there is none left. */
  private Outcome retry(NetworkTable network) {
    SwitchEntry virtual = network.byIp(flow.vip());
    ServiceTable service = virtual == null ? null : virtual.service();
    if (virtual == null || service == null) {
      return Outcome.PASS;
    }
    int length = balancer.copySyn(flow, synMemory, 0);
    if (length == 0 && balancer.hasOther(flow, service, random)) {
      // The client's next SYN counts the failure and goes to another backend.
      return drop(DropReason.CONNECT_RETRIED);
    }
    balancer.failed(flow, service);
    if (!balancer.reassign(flow, service, random)) {
      if (!balancer.expectsBackend(flow, service)) {
        balancer.refused(flow);
        return Outcome.PASS;
      }
      balancer.remove(flow); // the client's next SYN may have any backend again
      return drop(DropReason.AWAITS_BACKEND);
    }
    counters.count(TrafficCounter.VIRTUAL_RETRIES, 1);
    SwitchEntry backend = network.byIp(flow.backend());
    if (backend == null || syn.parse(synMemory, 0, length) != FrameView.Verdict.OK) {
      return drop(DropReason.CONNECT_RETRIED); // the client's next SYN goes to the new backend
    }
    balancer.keepSyn(flow, syn, false);
    FrameAddresses.destination(syn, false, backend);
    if (flow.isHairpin()) {
      FrameAddresses.source(syn, false, virtual);
    }
    target = backend;
    return Outcome.INJECT;
  }

  private void track(NetworkTable network, FrameView frame, boolean fromClient) {
    FlowTable flows = balancer.flows();
    boolean tcp = frame.hasTcpHeader();
    int flags = tcp ? TcpHeader.flags(frame.memory(), frame.transport()) : -1;
    if (tcp && (flags & TcpHeader.RST) != 0) {
      int sequence = TcpHeader.sequence(frame.memory(), frame.transport());
      if (flows.isStaleReset(flow, fromClient, sequence)) {
        return;
      }
    }
    int now = balancer.nowSeconds();
    FlowState before = flows.track(flow, fromClient, flags, now);
    FlowState after = flow.state();
    if (tcp && (now != flow.seenSeconds() || before != after || (flags & TcpHeader.SYN) != 0)) {
      noteSequences(frame, fromClient, flags);
    }
    LoadBalancer.FlowCopies copies = balancer.copies();
    if (copies != null && !network.encrypted && !flow.isHairpin()) {
      copy(copies, network, before, after, now);
    }
    if (before == after) {
      return;
    }
    if (before == FlowState.SYN_SENT && after == FlowState.SYN_RECEIVED) {
      SwitchEntry virtual = network.byIp(flow.vip());
      balancer.connected(flow, virtual == null ? null : virtual.service());
    }
    if (before.isOpen() && !after.isOpen()) {
      balancer.closed(flow);
    }
  }

  /**
   * Has a flow copied: a connection when its backend accepts it, before the client can send data
   * that would overtake what is still here. Then keeps the copy alive, or ends it with the flow.
   */
  private void copy(
      LoadBalancer.FlowCopies copies,
      NetworkTable network,
      FlowState before,
      FlowState after,
      int now) {
    if (!after.mayBeCopied()) {
      if (before.mayBeCopied()) {
        copies.ended(flow);
      }
      return;
    }
    boolean accepted = before == FlowState.SYN_SENT;
    boolean due =
        after.isSteady()
            && before != FlowState.SYN_RECEIVED
            && (balancer.flows().mark(flow, copies.mark(flow)) || now != flow.seenSeconds());
    SwitchEntry backend = accepted || due ? network.byIp(flow.backend()) : null;
    SwitchEntry virtual = backend == null ? null : network.byIp(flow.vip());
    ServiceTable service = virtual == null ? null : virtual.service();
    if (backend == null || virtual == null || service == null || !service.has(flow.backend())) {
      return;
    }
    if (accepted) {
      copies.accepted(flow, backend.mac(), virtual.mac());
    } else {
      copies.seen(flow, backend.mac(), virtual.mac());
      // The switch does not see how far the connection gets meanwhile.
      balancer.flows().beginSequences(flow);
    }
    if (!balancer.flows().isCurrent(flow)) {
      copies.ended(flow); // another loop has seen the end
    }
  }

  private void noteSequences(FrameView frame, boolean fromClient, int flags) {
    if ((flags & (TcpHeader.ACK | TcpHeader.RST)) == TcpHeader.ACK) {
      int own = TcpHeader.sequence(frame.memory(), frame.transport());
      int others = TcpHeader.acknowledgment(frame.memory(), frame.transport());
      balancer.flows().reached(flow, fromClient ? own : others, fromClient ? others : own);
    } else if ((flags & TcpHeader.SYN) != 0) {
      balancer.flows().beginSequences(flow);
    }
  }

  private void rememberFragment(
      NetworkTable network, FrameView frame, int newSource, int newDestination) {
    fragments.remember(
        network.vni,
        FrameAddresses.protocol(frame),
        frame.identification(),
        FrameAddresses.source(network, frame),
        FrameAddresses.destination(network, frame),
        newSource,
        newDestination,
        balancer.nowSeconds());
  }

  private boolean findFirstFragment(NetworkTable network, FrameView frame) {
    return fragments.find(
        network.vni,
        FrameAddresses.protocol(frame),
        frame.identification(),
        FrameAddresses.source(network, frame),
        FrameAddresses.destination(network, frame),
        balancer.nowSeconds());
  }

  /** Answers as a kernel does on a port where nobody listens: RST, or port unreachable. */
  private Outcome refuse(FrameView frame) {
    if (!frame.hasTcpHeader()) {
      return unreachable(frame, IcmpHeader.PORT);
    }
    if ((TcpHeader.flags(frame.memory(), frame.transport()) & TcpHeader.RST) != 0) {
      return drop(DropReason.VIRTUAL_RST);
    }
    counters.count(TrafficCounter.VIRTUAL_RSTS, 1);
    answerLength = VirtualIpReplies.reset(frame);
    return Outcome.ANSWER;
  }

  private Outcome unreachable(FrameView frame, int code) {
    if (!unreachables.take(balancer.nowSeconds())) {
      return drop(DropReason.UNREACHABLE_LIMITED);
    }
    counters.count(TrafficCounter.VIRTUAL_UNREACHABLES, 1);
    answerLength = VirtualIpReplies.unreachable(frame, code);
    return Outcome.ANSWER;
  }

  private Outcome drop(DropReason why) {
    reason = why;
    return Outcome.DROP;
  }
}
