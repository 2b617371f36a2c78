package io.meshd.dataplane.switching;

import io.meshd.dataplane.NetworkPolicy.Mode;
import io.meshd.dataplane.PolicyVerdict;
import io.meshd.dataplane.PolicyVerdict.Outcome;
import io.meshd.dataplane.lb.FragmentTable;
import io.meshd.dataplane.lb.QuotedPacket;
import io.meshd.dataplane.switching.PolicyTable.Group;
import io.meshd.dataplane.switching.PolicyTable.Member;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.IcmpHeader;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.NetworkOrder;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces a network's policy, on the node of the receiver. Sender and receiver are the entries of
 * the frame's MAC addresses, so it holds for every IP address that they may use. A frame from
 * another endpoint to a protected one passes if it is one of these:
 *
 * <ol>
 *   <li>A rule allows its sender to reach its protocol and destination port.
 *   <li>It is a reply: the receiver may open the opposite flow, and its {@link OutboundFlows} or
 *       the node's {@link FlowDirections} show that it did.
 *   <li>It is an ICMP error about a packet to the sender, whose answer would pass.
 *   <li>It is a later fragment, and the first one has passed.
 * </ol>
 *
 * <p>No verdict is stored, so a change of the rules holds from the next frame on. Each method that
 * refuses a frame has counted the drop. One per loop.
 *
 * <p>Limit: Policy drops IP fragments that arrive before their packet's first fragment. Workaround:
 * Keep datagrams within the MTU.
 */
final class PolicyFilter {
  private static final int FLOW_SECONDS = FlowDirections.IDLE_SECONDS;

  /** Time in which a datagram answers a multicast. */
  private static final int ANSWER_SECONDS = 10;

  /** Added to the protocol of a flow that the peer opened and that no rule allows. */
  private static final int INBOUND = 0x100;

  /** The peer of a flow to a broadcast or multicast address. */
  private static final int ANY_PEER = 0;

  private static final int ECHO_IDENTIFIER = 4;

  private final FragmentTable fragments = new FragmentTable();
  private final QuotedPacket quoted = new QuotedPacket();
  private final IntSupplier clock;
  private final LoopCounters counters;
  private boolean dryRun;
  private boolean assumeReply;
  private @Nullable PolicyVerdict verdict;

  /**
   * @param clock monotonic seconds that outlive the process
   */
  PolicyFilter(IntSupplier clock, LoopCounters counters) {
    this.clock = clock;
    this.counters = counters;
  }

  /** See {@link VirtualSwitch#dryRun}. */
  void dryRun(boolean reply) {
    dryRun = true;
    assumeReply = reply;
  }

  /** The verdict of a dry run. */
  @Nullable PolicyVerdict verdict() {
    return verdict;
  }

  /**
   * Notes what a port of this node sends, if the replies will need it.
   *
   * @param target null for broadcast and multicast
   */
  void sent(
      NetworkTable network,
      PolicyTable policy,
      SwitchEntry sender,
      @Nullable SwitchEntry target,
      FrameView frame) {
    if (!frame.isFirstFragment() || (frame.hasTcpHeader() && !frame.isSyn()) || dryRun) {
      return;
    }
    Member from = policy.member(sender);
    OutboundFlows flows = from.flows();
    if (flows == null) {
      return;
    }
    int ports = Integer.rotateLeft(ports(frame), Short.SIZE); // as a reply has them
    if (frame.hasTcpHeader()) {
      int peer = target == null ? ANY_PEER : target.ip();
      boolean accepts = !frame.opensFlow();
      flows.syn(peer, ports, accepts, clock.getAsInt());
      if (accepts) {
        policy.state.accepted(ports & 0xffff);
      }
      return;
    }
    int protocol = protocol(frame);
    if (FrameAddresses.isIcmp(frame) && !frame.opensFlow()) {
      return;
    }
    int now = clock.getAsInt();
    if (target == null) {
      flows.remember(OutboundFlows.flow(ANY_PEER, protocol, ports), now);
    } else if (!target.isNodePort()
        && !policy.allows(policy.member(target).group(), from.group(), service(protocol, ports))) {
      // A server that goes on sending to a client that no rule allows must not let it in again.
      long outbound = OutboundFlows.flow(target.ip(), protocol, ports);
      long inbound = OutboundFlows.flow(target.ip(), protocol | INBOUND, ports);
      boolean serves =
          !flows.has(outbound, now, FLOW_SECONDS)
              && !flows.has(OutboundFlows.flow(ANY_PEER, protocol, ports), now, FLOW_SECONDS)
              && (flows.has(inbound, now, FLOW_SECONDS)
                  || network.directions.opened(
                      network.vni, protocol, source(target, ports), destination(sender, ports)));
      flows.remember(serves ? inbound : outbound, now);
    }
  }

  /** Records the direction of a frame's flow, whether its network has a policy or not. */
  void passed(NetworkTable network, SwitchEntry sender, SwitchEntry target, FrameView frame) {
    boolean tcp = frame.hasTcpHeader();
    if ((tcp && !(frame.isSyn() && sender.isLocal()))
        || sender.isNodePort()
        || target.isNodePort()
        || !frame.isFirstFragment()
        || FrameAddresses.isIcmp(frame)
        || dryRun) {
      return;
    }
    int ports = ports(frame);
    long from = source(sender, ports);
    long to = destination(target, ports);
    if (tcp) {
      network.directions.syn(network.vni, from, to, !frame.opensFlow());
    } else {
      network.directions.datagram(network.vni, frame.protocol(), from, to);
    }
  }

  /** Whether a frame may be delivered to a port of this node. */
  boolean admits(
      NetworkTable network,
      PolicyTable policy,
      SwitchEntry sender,
      SwitchEntry target,
      FrameView frame) {
    Member to = policy.member(target);
    OutboundFlows flows = to.flows();
    if (flows == null || sender.isNodePort() || sender.mac() == target.mac()) {
      return true;
    }
    int now = clock.getAsInt();
    int family = FrameAddresses.protocol(frame, 0);
    if (!frame.isFirstFragment()) {
      return fragments.find(
              network.vni, family, frame.identification(), sender.ip(), target.ip(), now)
          || tolerates(to.group());
    }
    Group from = policy.member(sender).group();
    int protocol = protocol(frame);
    int ports = ports(frame);
    if (!allows(policy, from, to.group(), service(protocol, ports))
        && !isReply(network, policy, sender, target, to, frame)
        && !tolerates(to.group())) {
      return false;
    }
    if (frame.isFragment()) {
      fragments.remember(
          network.vni, family, frame.identification(), sender.ip(), target.ip(), 0, 0, now);
    }
    return true;
  }

  /**
   * Whether the backends of a virtual IP would drop a request. Their silence would count as their
   * failure, so the client's node asks before it chooses one. Counts nothing; see {@link #deny}.
   */
  boolean refusesVirtual(
      PolicyTable policy, SwitchEntry sender, SwitchEntry virtual, FrameView frame) {
    Group to = policy.member(virtual).group();
    return to.mode() == Mode.ENFORCE
        && !sender.isNodePort()
        && frame.isFirstFragment()
        && !(FrameAddresses.isIcmp(frame) && FrameAddresses.isError(frame))
        && !allows(
            policy, policy.member(sender).group(), to, service(protocol(frame), ports(frame)));
  }

  /** Drops a frame after {@link #refusesVirtual}. */
  void deny(PolicyTable policy, SwitchEntry virtual) {
    var _ = tolerates(policy.member(virtual).group());
  }

  private boolean allows(PolicyTable policy, Group from, Group to, int service) {
    boolean allowed = policy.allows(from, to, service);
    if (dryRun && allowed && !assumeReply) {
      String rule = policy.ruleName(from, to, service);
      verdict = new PolicyVerdict(Outcome.ALLOWED, to.spec().name(), rule);
    }
    return allowed;
  }

  private boolean isReply(
      NetworkTable network,
      PolicyTable policy,
      SwitchEntry sender,
      SwitchEntry target,
      Member to,
      FrameView frame) {
    if (frame.opensFlow()) {
      return false;
    }
    if (!FrameAddresses.isIcmp(frame) || FrameAddresses.isEchoReply(frame)) {
      return answers(network, policy, sender, target, to, protocol(frame), ports(frame));
    }
    if (!FrameAddresses.isError(frame)
        || frame.isFragment()
        || !quoted.parse(frame)
        || !SourceCheck.mayReportOn(network, sender, frame, quoted)) {
      return false;
    }
    int ports = Integer.rotateLeft(quoted.ports(), Short.SIZE);
    return policy.allows(
            policy.member(sender).group(), to.group(), service(quoted.protocol(), ports))
        || answers(network, policy, sender, target, to, quoted.protocol(), ports);
  }

  /** Whether a packet with these ports belongs to a flow that its receiver has opened. */
  private boolean answers(
      NetworkTable network,
      PolicyTable policy,
      SwitchEntry sender,
      SwitchEntry target,
      Member to,
      int protocol,
      int ports) {
    Group server = policy.member(sender).group();
    int serverPort = ports >>> Short.SIZE;
    OutboundFlows flows = to.flows();
    if (flows == null
        || (server.mode() == Mode.ENFORCE
            && !policy.allows(to.group(), server, Grants.service(protocol, serverPort)))) {
      return false;
    }
    if (assumeReply) {
      return true;
    }
    long own = destination(target, ports);
    long peer = source(sender, ports);
    if (protocol == Ipv4Header.PROTOCOL_TCP) {
      int port = ports & 0xffff;
      return flows.hasAccepted(port)
          ? flows.isClient(sender.ip(), ports, clock.getAsInt(), !dryRun)
          : flows.hasConnected(port) || network.directions.isClient(network.vni, own, peer);
    }
    int now = clock.getAsInt();
    long flow = OutboundFlows.flow(sender.ip(), protocol, ports);
    if (!flows.has(flow, now, FLOW_SECONDS)
        && (flows.has(OutboundFlows.flow(sender.ip(), protocol | INBOUND, ports), now, FLOW_SECONDS)
            || !network.directions.opened(network.vni, protocol, own, peer))) {
      return flows.has(OutboundFlows.flow(ANY_PEER, protocol, ports), now, ANSWER_SECONDS);
    }
    if (!dryRun) {
      flows.remember(flow, now);
    }
    return true;
  }

  /**
   * Counts and records a frame that nothing allows.
   *
   * @return whether it passes all the same, in audit mode
   */
  private boolean tolerates(Group group) {
    boolean audit = group.mode() == Mode.AUDIT;
    if (dryRun) {
      Outcome outcome = audit ? Outcome.AUDITED : Outcome.DENIED;
      verdict = new PolicyVerdict(outcome, group.spec().name(), group.spec().protectedBy());
    } else {
      (audit ? group.counters().audited() : group.counters().denied()).incrementAndGet();
    }
    if (audit) {
      counters.audit(group.counters().id());
    } else {
      counters.deny(group.counters().id());
    }
    return audit;
  }

  private static long source(SwitchEntry entry, int ports) {
    return FlowDirections.end(entry.ip(), ports >>> Short.SIZE);
  }

  private static long destination(SwitchEntry entry, int ports) {
    return FlowDirections.end(entry.ip(), ports);
  }

  private static int service(int protocol, int ports) {
    return Grants.service(protocol, ports & 0xffff);
  }

  private static int protocol(FrameView frame) {
    return FrameAddresses.isIcmp(frame) ? Ipv4Header.PROTOCOL_ICMP : frame.protocol();
  }

  /** As {@link FrameView#ports}. An echo's identifier stands for both; other packets have 0. */
  private static int ports(FrameView frame) {
    if (frame.hasPorts()) {
      return frame.ports();
    }
    if (!FrameAddresses.isIcmp(frame)
        || frame.ipLength() - frame.ipHeaderLength() < IcmpHeader.LENGTH) {
      return 0;
    }
    int identifier = NetworkOrder.u16(frame.memory(), frame.transport() + ECHO_IDENTIFIER);
    return identifier << Short.SIZE | identifier;
  }
}
