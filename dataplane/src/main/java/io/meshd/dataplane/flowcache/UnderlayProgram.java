package io.meshd.dataplane.flowcache;

import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG3;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG4;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG5;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.RESULT;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.STACK;
import static io.meshd.dataplane.sys.bpf.Assembler.Size.HALF;

import io.meshd.dataplane.LightTraffic;
import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.flowcache.Fields.EndpointKey;
import io.meshd.dataplane.flowcache.Fields.Ethernet;
import io.meshd.dataplane.flowcache.Fields.Ipv4;
import io.meshd.dataplane.flowcache.Fields.Ipv6;
import io.meshd.dataplane.flowcache.Fields.Packet;
import io.meshd.dataplane.flowcache.Fields.Tuple;
import io.meshd.dataplane.flowcache.Fields.Udp;
import io.meshd.dataplane.flowcache.Fields.Vxlan;
import io.meshd.dataplane.flowcache.SharedState.Counter;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Assembler.Helper;
import io.meshd.dataplane.sys.bpf.Assembler.Is;
import io.meshd.dataplane.sys.bpf.Assembler.Register;

/**
 * Sees each packet that the underlay's interface receives. A VXLAN datagram with a frame to an
 * endpoint of this node loses its outer headers, and goes into the endpoint's namespace. All other
 * VXLAN goes to the switch's socket, and everything else goes on as if there were no program.
 */
final class UnderlayProgram extends FlowProgram {
  private static final int REMOVED = Ipv4.LENGTH + Udp.LENGTH + Vxlan.LENGTH + Ethernet.LENGTH;
  private static final int INNER = REMOVED;
  private static final int OUTER_UDP = OUTER + Ipv4.LENGTH;
  private static final int OUTER_VXLAN = OUTER_UDP + Udp.LENGTH;
  private static final int PROTOCOL_UDP = 17;

  /** The mark of a congested router, and all bits of the ECN field (RFC 3168). */
  private static final int CONGESTED = 3;

  /** Where packets go on that are not this program's business. */
  private static final String OTHERS = "others";

  /** {@link Tuple}. */
  private static final int TUPLE = KEY;

  /** The switch's socket, in place of an entry that is no longer needed. */
  private static final Register SOCKET = SENDER;

  private static final int PSH = 0x08;

  /** Nanoseconds for which a segment may wait in a veth; several ticks of the coarse clock. */
  private static final int JOINING_NANOS = 50_000_000;

  /** So many {@link Endpoint#SINGLES} show that the underlay coalesces nothing. */
  private static final int LONG_RUN = 1024;

  /** In place of that number: the underlay coalesced a packet in the middle of such a run. */
  private static final int MIXED = LONG_RUN + 1;

  private static final int THIS_NAMESPACE = -1;
  private static final int LOOPBACK = Wire.order(0x7f00_0001);

  // Places in an OffloadProbe.
  private static final int PROBE_CHECKSUM = INNER + Ethernet.LENGTH + Ipv4.LENGTH + 16;
  private static final int PROBE_URGENT_POINTER = PROBE_CHECKSUM + 2;

  private static final int AFTER_ETHERNET = 1;
  private static final int SAME_SEGMENT_SIZE = 1;

  private UnderlayProgram(int endpoints, int paths, int flows, int shared) {
    super(endpoints, paths, flows, shared);
  }

  static Assembler write(
      int endpoints, int paths, int flows, int grants, int preserved, int shared) {
    UnderlayProgram program = new UnderlayProgram(endpoints, paths, flows, shared);
    program.checkOuter();
    program.checkLease();
    program.checkCoalescing();
    program.clearNewAddress();
    program.checkFrame(INNER);
    program.checkAddresses(preserved, Endpoint.OWN_NODE);
    program.checkSender();
    new PolicyProgram(program, grants).checkReceived();
    new DirectionProgram(program).datagram();
    program.checkMark();
    program.findVirtualSource();
    program.chooseDelivery();
    program.decapsulate();
    program.deliver();
    program.leaveToSwitch();
    return program.a;
  }

  /**
   * Finds VXLAN to this node, and its VNI. Most packets of the node end here, so it is short.
   * Fragments and packets with IP options go on too; {@link VxlanPort} has a rule for them.
   */
  private void checkOuter() {
    a.set(PACKET, ARG1)
        .load(ARG1, PACKET, Packet.PROTOCOL)
        .jumpIf(ARG1, Is.DIFFERENT, Ethernet.IPV4, OTHERS)
        .load(ARG1, PACKET, Packet.TYPE)
        .jumpIf(ARG1, Is.DIFFERENT, Packet.TYPE_HOST, OTHERS)
        .load(ARG1, PACKET, Packet.HAS_VLAN)
        .jumpIf(ARG1, Is.DIFFERENT, 0, OTHERS)
        .set(ARG1, PACKET)
        .shared(ARG2, shared)
        .load(ARG2, ARG2, SharedState.LINK_HEADER)
        .point(ARG3, OUTER)
        .set(ARG4, Ipv4.LENGTH + Udp.LENGTH + Vxlan.LENGTH)
        .call(Helper.SKB_LOAD_BYTES)
        .jumpIf(RESULT, Is.DIFFERENT, 0, OTHERS)
        .load(ARG1, STACK, Ipv4.PROTOCOL.in(OUTER))
        .jumpIf(ARG1, Is.DIFFERENT, PROTOCOL_UDP, OTHERS)
        .load(ARG1, STACK, Ipv4.VERSION_AND_LENGTH.in(OUTER))
        .jumpIf(ARG1, Is.DIFFERENT, Ipv4.WITHOUT_OPTIONS, OTHERS)
        .load(ARG1, STACK, Ipv4.FRAGMENT.in(OUTER))
        .jumpIf(ARG1, Is.ANY_OF, Ipv4.IS_FRAGMENT, OTHERS)
        .shared(ARG2, shared)
        .load(ARG3, ARG2, SharedState.VXLAN_PORT)
        .load(ARG1, STACK, Udp.DESTINATION.in(OUTER_UDP))
        .jumpIf(ARG1, Is.DIFFERENT, ARG3, OTHERS)
        .load(ARG3, ARG2, SharedState.OWN_ADDRESS)
        .load(ARG1, STACK, Ipv4.DESTINATION.in(OUTER))
        .jumpIf(ARG1, Is.DIFFERENT, ARG3, OTHERS)
        .load(ARG1, ARG2, SharedState.DATAGRAM_SEEN)
        .jumpIf(ARG1, Is.DIFFERENT, 0, "seen")
        .store(ARG2, SharedState.DATAGRAM_SEEN, 1)
        .label("seen")
        // A VPN's packet gets the Ethernet header that the rest of the program and a veth expect.
        .load(ARG1, ARG2, SharedState.LINK_HEADER)
        .jumpIf(ARG1, Is.DIFFERENT, 0, "has Ethernet")
        .set(ARG1, PACKET)
        .set(ARG2, Ethernet.LENGTH)
        .set(ARG3, 0)
        .call(Helper.SKB_CHANGE_HEAD)
        .jumpIf(RESULT, Is.DIFFERENT, 0, OTHERS)
        .label("has Ethernet")
        .load(ARG1, STACK, Vxlan.FLAGS.in(OUTER_VXLAN))
        .jumpIf(ARG1, Is.DIFFERENT, Wire.order(0x0800_0000), SWITCH)
        .load(ARG1, STACK, Vxlan.VNI.in(OUTER_VXLAN))
        .store(STACK, EndpointKey.VNI.in(KEY), ARG1)
        .jumpIf(ARG1, Is.EQUAL, ProbePort.VNI_FIELD, "probe");
  }

  /**
   * The sender must live behind the node that sent the datagram, and the receiver here. An endpoint
   * of this node, or a virtual IP, is behind no node.
   */
  private void checkSender() {
    a.load(ARG1, SENDER, Endpoint.VTEP)
        .jumpIf(ARG1, Is.EQUAL, 0, SWITCH)
        .load(ARG2, STACK, Ipv4.SOURCE.in(OUTER))
        .jumpIf(ARG1, Is.DIFFERENT, ARG2, SWITCH)
        .load(ARG1, RECEIVER, Endpoint.DEVICE)
        .jumpIf(ARG1, Is.EQUAL, 0, SWITCH)
        .set(ARG1, 0); // the frame has passed the path, but a SYN invites others
    checkPath(SENDER);
  }

  /**
   * Finds whether a congested router has marked the datagram (RFC 6040). {@link #ECN} becomes what
   * {@link #mark} adds to the frame. A sender that understands no marks loses its frame, which the
   * switch counts.
   */
  private void checkMark() {
    a.load(ARG1, STACK, Ipv4.TRAFFIC_CLASS.in(OUTER))
        .and(ARG1, CONGESTED)
        .load(ARG2, STACK, ECN)
        .store(STACK, ECN, 0)
        .jumpIf(ARG1, Is.EQUAL, ARG2, "marks agree")
        .jumpIf(ARG1, Is.EQUAL, 0, "marks agree") // a router has cleared the field
        .jumpIf(ARG1, Is.DIFFERENT, CONGESTED, SWITCH)
        .jumpIf(ARG2, Is.EQUAL, 0, SWITCH)
        .store(STACK, ECN, CONGESTED)
        .label("marks agree");
  }

  /**
   * Only the switch can take coalesced datagrams, and their flow's single ones must not overtake
   * them. The fast path of other nodes sends no checksums, so it is not concerned.
   */
  private void checkCoalescing() {
    a.shared(ARG2, shared)
        .load(ARG1, ARG2, SharedState.SOCKET_COALESCES)
        .jumpIf(ARG1, Is.EQUAL, 0, "not coalesced")
        .load(ARG1, STACK, Udp.CHECKSUM.in(OUTER_UDP))
        .jumpIf(ARG1, Is.EQUAL, 0, "not coalesced")
        .load(ARG1, STACK, NOW)
        .load(ARG2, ARG2, SharedState.ATTENDED)
        .jumpIf(ARG1, Is.LESS, ARG2, SWITCH)
        .label("not coalesced");
  }

  /** Copies the mark into the frame, which begins with the packet. */
  private void mark() {
    a.load(ARG1, STACK, ECN)
        .jumpIf(ARG1, Is.EQUAL, 0, "not marked")
        .load(ARG1, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(ARG1, Is.EQUAL, Ethernet.IPV6, "mark IPv6")
        .load(ARG3, STACK, Field.halfAt(IP))
        .load(ARG1, STACK, Ipv4.TRAFFIC_CLASS.in(IP))
        .or(ARG1, CONGESTED)
        .store(STACK, Ipv4.TRAFFIC_CLASS.in(IP), ARG1)
        .load(ARG4, STACK, Field.halfAt(IP))
        .set(ARG1, PACKET)
        .set(ARG2, Ethernet.LENGTH + Ipv4.CHECKSUM.offset())
        .set(ARG5, HALF.bytes)
        .call(Helper.L3_CSUM_REPLACE)
        .jumpIf(RESULT, Is.DIFFERENT, 0, "drop")
        .jump("write mark")
        .label("mark IPv6")
        .load(ARG1, STACK, Ipv6.TRAFFIC_CLASS.in(IP))
        .or(ARG1, CONGESTED << 4)
        .store(STACK, Ipv6.TRAFFIC_CLASS.in(IP), ARG1)
        .label("write mark");
    writePacket(Ethernet.LENGTH, IP, HALF.bytes); // the field is in the second byte of both
    a.label("not marked");
  }

  /**
   * Sets {@link #HEADERS} to 0 if the frame is to go through the veth, where the kernel joins the
   * segments of a flow (GRO). That pays for single TCP segments that more data follows, and others
   * must not overtake them. All else goes past the veth, which is faster: it would cut a large
   * packet, and drop one that exceeds the receiver's MTU.
   *
   * <p>So a packet that the underlay has coalesced would overtake the segments in the veth. The
   * veth is therefore used only after a {@link #LONG_RUN}, and never again once that has misled.
   */
  private void chooseDelivery() {
    a.set(ARG3, HEADERS)
        .plus(ARG3, REMOVED)
        .load(HEADERS, PACKET, Packet.SEGMENT_SIZE)
        .load(ARG1, STACK, TCP_FLAGS)
        .jumpIf(ARG1, Is.DIFFERENT, 0, "is TCP")
        // Joined datagrams count as tunnelled also after this program, and no socket takes them.
        .jumpIf(HEADERS, Is.DIFFERENT, 0, SWITCH)
        .jump("directly")
        .label("is TCP")
        .load(ARG2, RECEIVER, Endpoint.SINGLES)
        .jumpIf(ARG2, Is.EQUAL, MIXED, "directly")
        .load(ARG4, RECEIVER, Endpoint.JOINING)
        .load(ARG5, STACK, NOW)
        .jumpIf(HEADERS, Is.EQUAL, 0, "single")
        .jumpIf(ARG2, Is.EQUAL, 0, "directly")
        .store(RECEIVER, Endpoint.SINGLES, 0)
        .plus(ARG4, JOINING_NANOS)
        .jumpIf(ARG5, Is.NOT_LESS, ARG4, "directly")
        .store(RECEIVER, Endpoint.SINGLES, MIXED)
        .jump("directly")
        .label("single")
        .jumpIf(ARG1, Is.ANY_OF, Wire.order16(PSH), "follow the others")
        .load(ARG1, PACKET, Packet.LENGTH)
        .jumpIf(ARG1, Is.EQUAL, ARG3, "follow the others")
        .jumpIf(ARG2, Is.EQUAL, LONG_RUN, "join")
        .plus(ARG2, 1)
        .store(RECEIVER, Endpoint.SINGLES, ARG2)
        .jump("follow the others")
        .label("join")
        .jumpIf(ARG4, Is.EQUAL, ARG5, "chosen") // a write invalidates the caches of other CPUs
        .store(RECEIVER, Endpoint.JOINING, ARG5)
        .jump("chosen")
        .label("follow the others")
        .plus(ARG4, JOINING_NANOS)
        .jumpIf(ARG5, Is.LESS, ARG4, "chosen")
        .label("directly")
        .set(HEADERS, 1)
        .label("chosen");
  }

  private void decapsulate() {
    a.set(ARG2, -REMOVED)
        .jumpIf(HEADERS, Is.EQUAL, 0, "unwrap")
        .load(ARG1, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(ARG1, Is.EQUAL, Ethernet.IPV4, "unwrap")
        // Past the veth, the kernel takes the packet for IPv4, as its outer header is. This call
        // makes it IPv6, and adds room for the longer header, which nobody needs.
        .set(ARG1, PACKET)
        .set(ARG2, Ethernet.IPV6)
        .set(ARG3, 0)
        .call(Helper.SKB_CHANGE_PROTO)
        .jumpIf(RESULT, Is.DIFFERENT, 0, SWITCH)
        .set(ARG2, -(REMOVED + Ipv6.LENGTH - Ipv4.LENGTH))
        .label("unwrap")
        .set(ARG1, PACKET)
        .set(ARG3, AFTER_ETHERNET)
        .set(ARG4, SAME_SEGMENT_SIZE)
        .call(Helper.SKB_ADJUST_ROOM)
        .jumpIf(RESULT, Is.DIFFERENT, 0, SWITCH);
    writePacket(0, FRAME, Ethernet.LENGTH);
    mark();
    readdress(End.SOURCE);
  }

  private void deliver() {
    a.load(ARG1, STACK, LENGTH).plus(ARG1, -REMOVED).store(STACK, LENGTH, ARG1);
    findCounters();
    add(Counter.DATAGRAMS_IN, SEGMENTS);
    add(Counter.BATCHES_IN, ONE);
    add(Counter.FRAMES_TO_PORTS, ONE);
    add(Counter.BYTES_TO_PORTS, LENGTH);
    countPreserved();
    a.load(ARG1, RECEIVER, Endpoint.DEVICE)
        .set(ARG2, 0)
        .jumpIf(HEADERS, Is.DIFFERENT, 0, "past the veth")
        .call(Helper.REDIRECT)
        .exit()
        .label("past the veth")
        .call(Helper.REDIRECT_PEER)
        .exit();
  }

  /**
   * Counts the datagrams that the kernel has joined to this one, which the switch counts once. It
   * joins only those with TCP; others are separate again when the socket gets them.
   */
  private void countJoined() {
    a.load(ARG1, PACKET, Packet.SEGMENTS)
        .jumpIf(ARG1, Is.NOT_GREATER, 1, OTHERS)
        .load(ARG2, STACK, Vxlan.VNI.in(OUTER_VXLAN))
        .jumpIf(ARG2, Is.EQUAL, ProbePort.VNI_FIELD, OTHERS)
        .plus(ARG1, -1)
        .store(STACK, SEGMENTS, ARG1)
        .set(ARG1, PACKET)
        .set(ARG2, INNER)
        .point(ARG3, FRAME)
        .set(ARG4, Ethernet.LENGTH + Ipv4.LENGTH)
        .call(Helper.SKB_LOAD_BYTES)
        .jumpIf(RESULT, Is.DIFFERENT, 0, OTHERS)
        .load(ARG1, STACK, Ipv4.PROTOCOL.in(IP))
        .load(ARG2, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(ARG2, Is.DIFFERENT, Ethernet.IPV6, "protocol of joined")
        .load(ARG1, STACK, Ipv6.NEXT_HEADER.in(IP))
        .label("protocol of joined")
        .jumpIf(ARG1, Is.DIFFERENT, PROTOCOL_TCP, OTHERS);
    findCounters();
    add(Counter.DATAGRAMS_IN, SEGMENTS);
  }

  /**
   * Changes a field of a probe, and its checksum with it. A sender's device may have failed to
   * complete the checksum, and tasks would drop its segments. To the switch that looks like a
   * checksum that nobody had to complete, as after GRO. The kernel knows the difference, and
   * changes only the first kind, which then is wrong in the switch's eyes too.
   */
  private void touchProbe() {
    a.label("probe").store(STACK, Field.halfAt(FRAME), 1);
    writePacket(PROBE_URGENT_POINTER, FRAME, HALF.bytes);
    a.set(ARG1, PACKET)
        .set(ARG2, PROBE_CHECKSUM)
        .set(ARG3, 0)
        .set(ARG4, 1)
        .set(ARG5, HALF.bytes)
        .call(Helper.L4_CSUM_REPLACE);
  }

  /** Finds the socket with the port in ARG1 and the address in ARG3. */
  private void findSocket() {
    a.store(STACK, Tuple.DESTINATION_PORT.in(TUPLE), ARG1)
        .store(STACK, Tuple.DESTINATION.in(TUPLE), ARG3)
        .store(STACK, Tuple.SOURCE.in(TUPLE), 0)
        .store(STACK, Tuple.SOURCE_PORT.in(TUPLE), 0)
        .set(ARG1, PACKET)
        .point(ARG2, TUPLE)
        .set(ARG3, Tuple.BYTES)
        .set(ARG4, THIS_NAMESPACE)
        .set(ARG5, 0)
        .call(Helper.SK_LOOKUP_UDP);
  }

  /**
   * Gives the datagram to a socket of the switch, which would not get it while {@link VxlanPort}
   * holds the port. Its source port chooses the loop. The first loop's socket takes all datagrams
   * while the daemon is replaced.
   */
  private void leaveToSwitch() {
    touchProbe();
    a.label(SWITCH)
        .load(ARG1, STACK, Udp.SOURCE.in(OUTER_UDP))
        .swap(ARG1, HALF)
        .jumpIf(ARG1, Is.EQUAL, LightTraffic.SOURCE_PORT, "light")
        .and(ARG1, SharedState.LANES - 1)
        .jump("lane")
        .label("light")
        .load(ARG1, STACK, Field.byteAt(OUTER + Ipv4.SOURCE.offset() + 3))
        .and(ARG1, LightTraffic.BUCKETS - 1)
        .plus(ARG1, SharedState.LANES)
        .label("lane")
        .shiftLeft(ARG1, 1)
        .shared(ARG2, shared)
        .plus(ARG2, SharedState.LANE_PORTS)
        .plus(ARG2, ARG1)
        .load(ARG1, ARG2, Field.halfAt(0))
        .jumpIf(ARG1, Is.EQUAL, 0, "first socket")
        .set(ARG3, LOOPBACK);
    findSocket();
    a.jumpIf(RESULT, Is.DIFFERENT, 0, "assign")
        .label("first socket")
        .shared(ARG2, shared)
        .load(ARG1, ARG2, SharedState.SOCKET_PORT)
        .jumpIf(ARG1, Is.EQUAL, 0, OTHERS)
        .load(ARG3, ARG2, SharedState.OWN_ADDRESS);
    findSocket();
    a.jumpIf(RESULT, Is.EQUAL, 0, OTHERS)
        .label("assign")
        .set(SOCKET, RESULT)
        .set(ARG1, PACKET)
        .set(ARG2, SOCKET)
        .set(ARG3, 0)
        .call(Helper.SK_ASSIGN)
        .set(ARG1, SOCKET)
        .call(Helper.SK_RELEASE);
    countJoined();
    a.label(OTHERS)
        .set(RESULT, Verdict.GO_ON)
        .exit()
        .label("drop")
        .set(RESULT, Verdict.DROP)
        .exit();
  }
}
