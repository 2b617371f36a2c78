package io.meshd.dataplane.flowcache;

import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG3;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG4;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG5;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.RESULT;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.STACK;
import static io.meshd.dataplane.sys.bpf.Assembler.Size.HALF;

import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.flowcache.Fields.EndpointKey;
import io.meshd.dataplane.flowcache.Fields.Ethernet;
import io.meshd.dataplane.flowcache.Fields.Ipv4;
import io.meshd.dataplane.flowcache.Fields.NextHop;
import io.meshd.dataplane.flowcache.Fields.Packet;
import io.meshd.dataplane.flowcache.Fields.Port;
import io.meshd.dataplane.flowcache.Fields.Udp;
import io.meshd.dataplane.flowcache.Fields.Vxlan;
import io.meshd.dataplane.flowcache.SharedState.Counter;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Assembler.Helper;
import io.meshd.dataplane.sys.bpf.Assembler.Is;
import io.meshd.dataplane.vxlan.TrafficMarks;

/**
 * Sees each frame that an endpoint of this node sends, at the host end of its veth. A frame to an
 * endpoint on this node goes straight into its namespace. One to another node gets its VXLAN
 * headers and leaves. A virtual IP is replaced by the backend that the switch has chosen. All
 * others go to the port's TAP, and so to the switch.
 */
final class PortProgram extends FlowProgram {
  private static final String TAP = "TAP";
  private static final Field TAP_DEVICE = Field.wordAt(-176);

  /** Bytes before the frame's IP header: IP, UDP, VXLAN, and the frame's Ethernet header. */
  private static final int ADDED = Ipv4.LENGTH + Udp.LENGTH + Vxlan.LENGTH + Ethernet.LENGTH;

  private static final int OUTER_UDP = OUTER + Ipv4.LENGTH;
  private static final int OUTER_VXLAN = OUTER_UDP + Udp.LENGTH;
  private static final int OUTER_ETHERNET = OUTER_VXLAN + Vxlan.LENGTH;

  private static final int TTL = 64;
  private static final int PROTOCOL_UDP = 17;

  /**
   * Set in every source port. These are dynamic ones, from 49152 on (RFC 7348 section 5), and never
   * {@link io.meshd.dataplane.LightTraffic#SOURCE_PORT}.
   */
  private static final int SOURCE_PORT_BITS = 0xc080;

  // Flags of bpf_skb_adjust_room: what the room is for, so that devices can segment the packet.
  private static final int AFTER_ETHERNET = 1;
  private static final int SAME_SEGMENT_SIZE = 1;
  private static final int FOR_IPV4 = 1 << 1;
  private static final int FOR_UDP = 1 << 4;
  private static final int WITH_ETHERNET = 1 << 6;
  private static final int ETHERNET_LENGTH_SHIFT = 56;

  /** {@link NextHop}, where the outer headers were. */
  private static final int NEXT_HOP = OUTER;

  private PortProgram(int endpoints, int paths, int flows, int shared) {
    super(endpoints, paths, flows, shared);
  }

  /**
   * @param ports map of {@link Port}, by device
   * @param paths map of {@link PathLimits}
   * @param flows map of {@link BalancedFlows}
   * @param grants map of {@link GrantTable}
   * @param preserved map of {@link PreservedTable}
   */
  static Assembler write(
      int ports, int endpoints, int paths, int flows, int grants, int preserved, int shared) {
    PortProgram program = new PortProgram(endpoints, paths, flows, shared);
    program.findPort(ports);
    program.checkLease();
    program.clearNewAddress();
    program.checkFrame(0);
    program.checkAddresses(preserved, Endpoint.NODE_DEVICE);
    program.checkSender();
    PolicyProgram policy = new PolicyProgram(program, grants);
    policy.checkSent();
    policy.checkReceived();
    program.checkNewConnection();
    DirectionProgram directions = new DirectionProgram(program);
    directions.syn();
    directions.datagram();
    program.findBackend(directions);
    program.deliver();
    program.encapsulate();
    program.leaveToSwitch();
    return program.a;
  }

  /** Finds the port's TAP and network. */
  private void findPort(int ports) {
    a.set(PACKET, ARG1)
        .load(ARG1, PACKET, Packet.DEVICE)
        .store(STACK, EndpointKey.VNI.in(KEY), ARG1)
        .map(ARG1, ports)
        .point(ARG2, KEY)
        .call(Helper.MAP_LOOKUP_ELEM)
        .jumpIf(RESULT, Is.EQUAL, 0, "drop")
        .load(ARG1, RESULT, Port.OTHER_DEVICE)
        .store(STACK, TAP_DEVICE, ARG1)
        .load(ARG1, RESULT, Port.VNI)
        .jumpIf(ARG1, Is.EQUAL, 0, TAP)
        .store(STACK, EndpointKey.VNI.in(KEY), ARG1)
        // A tag is not part of the frame that the checks read.
        .load(ARG1, PACKET, Packet.HAS_VLAN)
        .jumpIf(ARG1, Is.DIFFERENT, 0, TAP);
  }

  /** The sender's MAC address must be that of the endpoint behind this device. */
  private void checkSender() {
    a.load(ARG1, SENDER, Endpoint.DEVICE)
        .load(ARG2, PACKET, Packet.DEVICE)
        .jumpIf(ARG1, Is.DIFFERENT, ARG2, SWITCH);
  }

  /** Makes the backend that the switch has chosen the receiver of a frame to a virtual IP. */
  private void findBackend(DirectionProgram directions) {
    a.load(ARG1, RECEIVER, Endpoint.VTEP)
        .jumpIf(ARG1, Is.DIFFERENT, 0, "to another node")
        .load(ARG1, RECEIVER, Endpoint.DEVICE)
        .jumpIf(ARG1, Is.DIFFERENT, 0, "to this node");
    findFlow();
    find(NEW_MAC, RECEIVER);
    directions.datagram();
    a.load(ARG1, RECEIVER, Endpoint.VTEP)
        .jumpIf(ARG1, Is.DIFFERENT, 0, "to another node")
        .load(ARG1, RECEIVER, Endpoint.DEVICE)
        .jumpIf(ARG1, Is.EQUAL, 0, SWITCH);
    readdress(End.DESTINATION);
    a.jump("deliver");
  }

  /** Moves the frame into the namespace of a receiver on this node. */
  private void deliver() {
    a.label("to this node");
    findVirtualSource();
    readdress(End.SOURCE);
    a.label("deliver")
        .load(ARG1, SENDER, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, Endpoint.NODE_DEVICE, "write MACs")
        .load(ARG1, RECEIVER, Endpoint.FLAGS)
        .and(ARG1, Endpoint.OWN_NODE)
        .jumpIf(ARG1, Is.EQUAL, 0, "has MACs")
        .label("write MACs");
    writePacket(0, FRAME, 2 * Ethernet.MAC_BYTES);
    a.label("has MACs");
    findCounters();
    add(Counter.FRAMES_FROM_PORTS, ONE);
    add(Counter.BYTES_FROM_PORTS, LENGTH);
    add(Counter.FRAMES_TO_PORTS, ONE);
    add(Counter.BYTES_TO_PORTS, LENGTH);
    countPreserved();
    // Here the frame counts as somebody else's, as its destination is not the veth's host end.
    a.set(ARG1, PACKET)
        .set(ARG2, Packet.TYPE_HOST)
        .call(Helper.SKB_CHANGE_TYPE)
        .load(ARG1, RECEIVER, Endpoint.DEVICE)
        .set(ARG2, 0)
        .call(Helper.REDIRECT_PEER)
        .exit();
  }

  private void encapsulate() {
    // The frame, or each piece that it will be cut into, must fit the path.
    a.label("to another node")
        .load(ARG1, PACKET, Packet.LENGTH)
        .load(ARG2, PACKET, Packet.SEGMENT_SIZE)
        .jumpIf(ARG2, Is.EQUAL, 0, "whole")
        .set(ARG1, HEADERS)
        .plus(ARG1, ARG2)
        .label("whole");
    checkPath(RECEIVER);
    readdress(End.DESTINATION);

    // IPv4. ARG1 is its total length; the kernel corrects length and checksum of each piece.
    a.load(ARG1, PACKET, Packet.LENGTH)
        .plus(ARG1, ADDED - Ethernet.LENGTH)
        .set(ARG2, ARG1)
        .swap(ARG2, HALF)
        .store(STACK, Ipv4.TOTAL_LENGTH.in(OUTER), ARG2)
        .plus(ARG1, -Ipv4.LENGTH)
        .swap(ARG1, HALF)
        .store(STACK, Udp.DATAGRAM_LENGTH.in(OUTER_UDP), ARG1)
        .store(STACK, Ipv4.VERSION_AND_LENGTH.in(OUTER), Ipv4.WITHOUT_OPTIONS)
        .load(ARG1, STACK, ECN)
        .store(STACK, Ipv4.TRAFFIC_CLASS.in(OUTER), ARG1)
        .call(Helper.GET_PRANDOM_U32)
        .store(STACK, Ipv4.IDENTIFICATION.in(OUTER), RESULT)
        .store(STACK, Ipv4.FRAGMENT.in(OUTER), 0)
        .store(STACK, Ipv4.TTL.in(OUTER), TTL)
        .store(STACK, Ipv4.PROTOCOL.in(OUTER), PROTOCOL_UDP)
        .store(STACK, Ipv4.CHECKSUM.in(OUTER), 0)
        .shared(ARG2, shared)
        .load(ARG1, ARG2, SharedState.OWN_ADDRESS)
        .store(STACK, Ipv4.SOURCE.in(OUTER), ARG1)
        .load(ARG1, ARG2, SharedState.VXLAN_PORT)
        .store(STACK, Udp.DESTINATION.in(OUTER_UDP), ARG1)
        .load(ARG1, RECEIVER, Endpoint.VTEP)
        .store(STACK, Ipv4.DESTINATION.in(OUTER), ARG1)
        .set(ARG1, 0)
        .set(ARG2, 0)
        .point(ARG3, OUTER)
        .set(ARG4, Ipv4.LENGTH)
        .set(ARG5, 0)
        .call(Helper.CSUM_DIFF);
    // The sum's carries are added until 16 bits are left (RFC 1071).
    for (int fold = 0; fold < 2; fold++) {
      a.set(ARG1, RESULT).shiftRight(ARG1, 16).and(RESULT, 0xffff).plus(RESULT, ARG1);
    }
    a.xor(RESULT, 0xffff).store(STACK, Ipv4.CHECKSUM.in(OUTER), RESULT);

    // UDP: the source port tells flows apart; no checksum, as the frame has its own.
    a.set(ARG1, PACKET)
        .call(Helper.GET_HASH_RECALC)
        .or(RESULT, SOURCE_PORT_BITS)
        .swap(RESULT, HALF)
        .store(STACK, Udp.SOURCE.in(OUTER_UDP), RESULT)
        .store(STACK, Udp.CHECKSUM.in(OUTER_UDP), 0)
        .store(STACK, Vxlan.FLAGS.in(OUTER_VXLAN), Wire.order(0x0800_0000))
        .load(ARG1, STACK, EndpointKey.VNI.in(KEY))
        .store(STACK, Vxlan.VNI.in(OUTER_VXLAN), ARG1)
        .copy(OUTER_ETHERNET, FRAME, Ethernet.LENGTH, ARG1);

    a.set(ARG1, PACKET)
        .set(ARG2, ADDED)
        .set(ARG3, AFTER_ETHERNET)
        .set(ARG4, Ethernet.LENGTH)
        .shiftLeft(ARG4, ETHERNET_LENGTH_SHIFT)
        .or(ARG4, SAME_SEGMENT_SIZE | FOR_IPV4 | FOR_UDP | WITH_ETHERNET)
        .call(Helper.SKB_ADJUST_ROOM)
        .jumpIf(RESULT, Is.DIFFERENT, 0, SWITCH);
    writePacket(Ethernet.LENGTH, OUTER, ADDED);
    countSent();
    // The kernel writes the Ethernet header. Without an address it looks for a route first.
    a.set(ARG2, 0)
        .set(ARG3, 0)
        .load(ARG1, RECEIVER, Endpoint.FLAGS)
        .and(ARG1, Endpoint.ON_LINK)
        .jumpIf(ARG1, Is.EQUAL, 0, "routed")
        .load(ARG1, RECEIVER, Endpoint.VTEP)
        .store(STACK, NextHop.FAMILY.in(NEXT_HOP), NextHop.IPV4)
        .store(STACK, NextHop.ADDRESS.in(NEXT_HOP), ARG1)
        .point(ARG2, NEXT_HOP)
        .set(ARG3, NextHop.BYTES)
        .label("routed")
        .shared(ARG1, shared)
        .load(ARG1, ARG1, SharedState.UNDERLAY)
        .set(ARG4, 0)
        .call(Helper.REDIRECT_NEIGH)
        .exit();
  }

  /**
   * Counts a frame as traffic and marks its path, or tells {@link ProbePort} that its probe has
   * left.
   */
  private void countSent() {
    a.load(ARG1, STACK, EndpointKey.VNI.in(KEY))
        .jumpIf(ARG1, Is.DIFFERENT, ProbePort.VNI_FIELD, "traffic")
        .shared(ARG1, shared)
        .store(ARG1, SharedState.PROBE_SENT, 1)
        .jump("counted")
        .label("traffic");
    findCounters();
    add(Counter.FRAMES_FROM_PORTS, ONE);
    add(Counter.BYTES_FROM_PORTS, LENGTH);
    add(Counter.DATAGRAMS_OUT, SEGMENTS);
    add(Counter.BATCHES_OUT, ONE);
    countPreserved();
    a.load(ARG1, RECEIVER, Field.halfAt(Endpoint.VTEP.offset() + HALF.bytes))
        .swap(ARG1, HALF)
        .and(ARG1, TrafficMarks.BYTES - 1)
        .shared(ARG2, shared)
        .plus(ARG2, SharedState.TRAFFIC)
        .plus(ARG2, ARG1)
        .load(ARG1, ARG2, Field.byteAt(0))
        .jumpIf(ARG1, Is.DIFFERENT, 0, "counted") // a write invalidates the caches of other CPUs
        .store(ARG2, Field.byteAt(0), 1)
        .label("counted");
  }

  private void leaveToSwitch() {
    a.label(SWITCH)
        .label(TAP)
        .load(ARG1, STACK, TAP_DEVICE)
        .set(ARG2, 0)
        .call(Helper.REDIRECT)
        .exit()
        .label("drop")
        .set(RESULT, Verdict.DROP)
        .exit();
  }
}
