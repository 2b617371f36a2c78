package io.meshd.dataplane.flowcache;

import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG3;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG4;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG5;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT3;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT4;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.RESULT;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.STACK;
import static io.meshd.dataplane.sys.bpf.Assembler.Size.HALF;

import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.flowcache.Fields.EndpointKey;
import io.meshd.dataplane.flowcache.Fields.Ethernet;
import io.meshd.dataplane.flowcache.Fields.Ipv4;
import io.meshd.dataplane.flowcache.Fields.Ipv6;
import io.meshd.dataplane.flowcache.Fields.Packet;
import io.meshd.dataplane.flowcache.SharedState.Counter;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Assembler.Helper;
import io.meshd.dataplane.sys.bpf.Assembler.Is;
import io.meshd.dataplane.sys.bpf.Assembler.Register;

/**
 * Writes what the BPF programs for sent and for received frames have in common: the program finds
 * the frame's sender and receiver, checks its headers, and counts it. Where a check fails, it jumps
 * to {@link #SWITCH}, which leaves the frame to the userspace switch.
 *
 * <p>Offsets such as {@link #FRAME} are places on the program's stack, which ends at 0. From there
 * down it has the frame's headers, the headers outside the frame, the key of a lookup, and a few
 * numbers.
 */
abstract class FrameProgram {
  /** Where a program gives the frame to the userspace switch. */
  static final String SWITCH = "to the switch";

  /** The packet, struct __sk_buff. */
  static final Register PACKET = KEPT1;

  /** Entry of the frame's sender, {@link Endpoint}. */
  static final Register SENDER = KEPT2;

  /** Entry of its receiver. */
  static final Register RECEIVER = KEPT3;

  /** Bytes of the frame's headers: Ethernet, IP, and TCP or UDP. */
  static final Register HEADERS = KEPT4;

  /** The frame from its Ethernet header on. The IP header begins at a multiple of 8. */
  static final int FRAME = -70;

  static final int IP = FRAME + Ethernet.LENGTH;

  /** {@link EndpointKey}. */
  static final int KEY = -144;

  /** The headers outside: IP, UDP, VXLAN and, on the way out, the frame's Ethernet header. */
  static final int OUTER = -128;

  static final Field LENGTH = Field.longAt(-152);
  static final Field SEGMENTS = Field.longAt(-160);
  static final Field ONE = Field.longAt(-168);

  /** The frame's ECN field. */
  static final Field ECN = Field.byteAt(-169);

  /** Length and flags of the TCP header; 0 if the packet is not TCP. */
  static final Field TCP_FLAGS = Field.halfAt(-172);

  static final Field NOW = Field.longAt(-192);

  /** Bytes of the largest frame that a SYN's MSS option invites; 0 if the packet is no SYN. */
  static final Field INVITED = Field.wordAt(-284);

  /** {@link PreservedProgram#REQUEST} or its reply; 0 if the frame has no client's address. */
  static final Field PRESERVED = Field.wordAt(-292);

  /** The first option of a SYN. */
  private static final int OPTION = -288;

  private static final Field PATH_KEY = Field.wordAt(-180);
  private static final Field SIZE = Field.wordAt(-184);

  static final int PROTOCOL_ICMP = 1;
  static final int PROTOCOL_TCP = 6;
  private static final int PROTOCOL_UDP = 17;
  static final int PROTOCOL_ICMPV6 = 58;
  private static final int LEAST_TRANSPORT = 8;
  private static final int TCP_FLAGS_OFFSET = 12;
  private static final int TCP_LENGTH = 20;
  private static final int SYN = 0x02;
  private static final int ACK = 0x10;
  static final int SYN_FIN_OR_RST = 0x07;

  /** Kind and length of TCP's MSS option. */
  private static final int MSS_OPTION = 0x0204;

  /**
   * Sender or receiver of a frame: the places of its addresses in the headers.
   *
   * @param mac offset in the Ethernet header
   */
  record End(int mac, Field ipv4, Field ipv6High, Field ipv6Low) {
    static final End SOURCE =
        new End(Ethernet.SOURCE, Ipv4.SOURCE, Ipv6.SOURCE_HIGH, Ipv6.SOURCE_LOW);

    static final End DESTINATION =
        new End(
            Ethernet.DESTINATION, Ipv4.DESTINATION, Ipv6.DESTINATION_HIGH, Ipv6.DESTINATION_LOW);
  }

  final Assembler a = new Assembler();
  final int endpoints;
  final int shared;
  private final int paths;
  private int addressLabels;

  /**
   * @param endpoints map of {@link Endpoint}
   * @param paths map of {@link PathLimits}
   * @param shared map of {@link SharedState}
   */
  FrameProgram(int endpoints, int paths, int shared) {
    this.paths = paths;
    this.endpoints = endpoints;
    this.shared = shared;
  }

  /** Leaves the frame to the switch if no daemon has renewed the lease. */
  void checkLease() {
    a.call(Helper.KTIME_GET_COARSE_NS)
        .store(STACK, NOW, RESULT)
        .shared(ARG1, shared)
        .load(ARG1, ARG1, SharedState.LEASE)
        .jumpIf(RESULT, Is.GREATER, ARG1, SWITCH);
  }

  /** Copies bytes of the packet into the program's memory. */
  private void read(int from, int to, int bytes) {
    a.set(ARG1, PACKET)
        .set(ARG2, from)
        .point(ARG3, to)
        .set(ARG4, bytes)
        .call(Helper.SKB_LOAD_BYTES)
        .jumpIf(RESULT, Is.DIFFERENT, 0, SWITCH);
  }

  /**
   * Finds sender and receiver of the frame, whose network is in the key. Goes on if the frame is a
   * whole IP packet with TCP, UDP or an echo. {@link #checkAddresses} must follow.
   *
   * @param at where the frame begins in the packet
   */
  void checkFrame(int at) {
    a.store(STACK, TCP_FLAGS, 0).store(STACK, INVITED, 0);
    // The kernel lets no program read memory that it has not written on every way there.
    int ipv4End = IP + Ipv4.LENGTH + LEAST_TRANSPORT;
    a.store(STACK, Field.wordAt(ipv4End), 0)
        .store(STACK, Field.longAt(ipv4End + 4), 0)
        .store(STACK, Field.longAt(ipv4End + 12), 0);
    read(at, FRAME, Ethernet.LENGTH + Ipv4.LENGTH + LEAST_TRANSPORT);
    find(FRAME + Ethernet.SOURCE, SENDER);
    find(FRAME + Ethernet.DESTINATION, RECEIVER);
    a.load(ARG1, SENDER, Endpoint.FLAGS)
        .and(ARG1, Endpoint.ANSWERS_NODES)
        .jumpIf(ARG1, Is.EQUAL, 0, "may talk")
        .load(ARG1, RECEIVER, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, Endpoint.ANSWERS_NODES, SWITCH)
        .label("may talk")
        .load(ARG1, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(ARG1, Is.EQUAL, Ethernet.IPV6, "IPv6")
        .jumpIf(ARG1, Is.DIFFERENT, Ethernet.IPV4, SWITCH);

    // IPv4: no options, no fragment. ARG3 becomes the packet's length, ARG4 the protocol.
    a.load(ARG1, STACK, Ipv4.VERSION_AND_LENGTH.in(IP))
        .jumpIf(ARG1, Is.DIFFERENT, Ipv4.WITHOUT_OPTIONS, SWITCH)
        .load(ARG1, STACK, Ipv4.FRAGMENT.in(IP))
        .jumpIf(ARG1, Is.ANY_OF, Ipv4.IS_FRAGMENT, SWITCH)
        .load(ARG1, STACK, Ipv4.TRAFFIC_CLASS.in(IP))
        .and(ARG1, 3)
        .store(STACK, ECN, ARG1)
        .load(ARG3, STACK, Ipv4.TOTAL_LENGTH.in(IP))
        .swap(ARG3, HALF)
        .load(ARG4, STACK, Ipv4.PROTOCOL.in(IP))
        .set(HEADERS, Ethernet.LENGTH + Ipv4.LENGTH)
        .jumpIf(ARG4, Is.DIFFERENT, PROTOCOL_ICMP, "transport")
        .load(ARG1, STACK, Field.byteAt(IP + Ipv4.LENGTH)) // 8 echo request, 0 its reply
        .jumpIf(ARG1, Is.ANY_OF, ~8 & 0xff, SWITCH)
        .jump("echo");

    // IPv6: no extension headers.
    a.label("IPv6");
    read(at, FRAME, Ethernet.LENGTH + Ipv6.LENGTH + LEAST_TRANSPORT);
    a.load(ARG1, STACK, Ipv6.VERSION.in(IP))
        .and(ARG1, 0xf0)
        .jumpIf(ARG1, Is.DIFFERENT, 0x60, SWITCH)
        .load(ARG1, STACK, Ipv6.TRAFFIC_CLASS.in(IP))
        .shiftRight(ARG1, 4)
        .and(ARG1, 3)
        .store(STACK, ECN, ARG1)
        .load(ARG3, STACK, Ipv6.PAYLOAD_LENGTH.in(IP))
        .swap(ARG3, HALF)
        .plus(ARG3, Ipv6.LENGTH)
        .load(ARG4, STACK, Ipv6.NEXT_HEADER.in(IP))
        .set(HEADERS, Ethernet.LENGTH + Ipv6.LENGTH)
        .jumpIf(ARG4, Is.DIFFERENT, PROTOCOL_ICMPV6, "transport")
        .load(ARG1, STACK, Field.byteAt(IP + Ipv6.LENGTH)) // 128 echo request, 129 its reply
        .and(ARG1, 0xfe)
        .jumpIf(ARG1, Is.DIFFERENT, 128, SWITCH);

    // The header of an echo is as long as UDP's, and needs no other check either.
    a.label("echo")
        .load(ARG1, SENDER, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, Endpoint.ANSWERS_NODES, SWITCH)
        .set(ARG4, PROTOCOL_UDP);

    // The packet ends where its header says: neither padded, nor several datagrams in one.
    a.label("transport")
        .load(ARG1, PACKET, Packet.LENGTH)
        .plus(ARG3, at + Ethernet.LENGTH)
        .jumpIf(ARG1, Is.DIFFERENT, ARG3, SWITCH)
        .jumpIf(ARG4, Is.EQUAL, PROTOCOL_TCP, "TCP")
        .jumpIf(ARG4, Is.DIFFERENT, PROTOCOL_UDP, SWITCH)
        .plus(HEADERS, LEAST_TRANSPORT)
        .jump("known");

    // TCP. The length of its header, in words of 4 bytes, is before the flags.
    a.label("TCP")
        .set(ARG1, PACKET)
        .set(ARG2, HEADERS)
        .plus(ARG2, at + TCP_FLAGS_OFFSET)
        .point(ARG3, TCP_FLAGS.offset())
        .set(ARG4, TCP_FLAGS.size().bytes)
        .call(Helper.SKB_LOAD_BYTES)
        .jumpIf(RESULT, Is.DIFFERENT, 0, SWITCH)
        .load(ARG1, STACK, TCP_FLAGS)
        .swap(ARG1, HALF)
        .set(ARG2, ARG1)
        .and(ARG2, SYN)
        .jumpIf(ARG2, Is.EQUAL, 0, "TCP header");
    checkSyn(at);
    a.label("TCP header")
        .shiftRight(ARG1, 12)
        .jumpIf(ARG1, Is.LESS, 5, SWITCH)
        .shiftLeft(ARG1, 2)
        .plus(HEADERS, ARG1)
        .load(ARG1, PACKET, Packet.LENGTH)
        .set(ARG2, HEADERS)
        .plus(ARG2, at)
        .jumpIf(ARG1, Is.LESS, ARG2, SWITCH);
    a.label("known");
    measure();
  }

  /**
   * Goes on if the frame has its sender's source address, and the node's IPv4 address if it is for
   * the node's port; or else if the other address is a client's. The gateway's address is the
   * switch's. Replaces the MAC addresses of the node's port in {@link #FRAME}, as the switch does.
   *
   * @param preservedMap map of {@link PreservedTable}
   * @param repliesTo flag of the entry to whose MAC address replies to clients are sent
   */
  void checkAddresses(int preservedMap, int repliesTo) {
    PreservedProgram preserved = new PreservedProgram(this, preservedMap);
    a.store(STACK, PRESERVED, 0)
        .load(ARG1, SENDER, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, Endpoint.OWN_NODE, SWITCH)
        .and(ARG1, Endpoint.NODE_DEVICE)
        .jumpIf(ARG1, Is.EQUAL, 0, "has source MAC");
    copyMac(SENDER, Endpoint.OTHER_MAC, End.SOURCE);
    a.label("has source MAC");
    jumpIfOwn(SENDER, End.SOURCE, "from the sender");
    preserved.checkRequest();
    a.jump("addressed")
        .label("from the sender")
        .load(ARG3, RECEIVER, Endpoint.FLAGS)
        .and(ARG3, Endpoint.NODE_DEVICE | Endpoint.OWN_NODE)
        .jumpIf(ARG3, Is.EQUAL, 0, "addressed")
        .load(ARG1, SENDER, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, Endpoint.NODE_DEVICE, SWITCH)
        .jumpIf(ARG3, Is.DIFFERENT, Endpoint.OWN_NODE, "to a client's address");
    jumpIfOwn(RECEIVER, End.DESTINATION, "to the node");
    a.label("to a client's address").jumpIf(ARG3, Is.DIFFERENT, repliesTo, SWITCH);
    preserved.checkReply();
    a.load(ARG1, RECEIVER, Endpoint.FLAGS)
        .and(ARG1, Endpoint.OWN_NODE)
        .jumpIf(ARG1, Is.EQUAL, 0, "addressed")
        .label("to the node");
    copyMac(RECEIVER, Endpoint.OTHER_MAC, End.DESTINATION);
    a.label("addressed");
  }

  /** Jumps if an IP address of the frame is the entry's. Uses ARG1 and ARG2. */
  void jumpIfOwn(Register entry, End end, String label) {
    String ipv6 = "IPv6 address " + addressLabels++;
    String other = "other address " + addressLabels++;
    a.load(ARG1, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(ARG1, Is.EQUAL, Ethernet.IPV6, ipv6)
        .load(ARG1, STACK, end.ipv4.in(IP))
        .load(ARG2, entry, Endpoint.IP)
        .jumpIf(ARG1, Is.EQUAL, ARG2, label)
        .jump(other)
        .label(ipv6)
        .load(ARG1, STACK, end.ipv6High.in(IP))
        .jumpIf(ARG1, Is.EQUAL, 0, other) // an entry without IPv6 has zeros
        .load(ARG2, entry, Endpoint.IPV6_HIGH)
        .jumpIf(ARG1, Is.DIFFERENT, ARG2, other)
        .load(ARG1, STACK, end.ipv6Low.in(IP))
        .load(ARG2, entry, Endpoint.IPV6_LOW)
        .jumpIf(ARG1, Is.EQUAL, ARG2, label)
        .label(other);
  }

  /** Copies a MAC address from a map's entry into {@link #FRAME}. */
  void copyMac(Register entry, int from, End to) {
    for (int i = 0; i < Ethernet.MAC_BYTES; i += HALF.bytes) {
      a.load(ARG1, entry, Field.halfAt(from + i))
          .store(STACK, Field.halfAt(FRAME + to.mac + i), ARG1);
    }
  }

  /**
   * Goes on if the switch would have nothing to note or refuse about a SYN, and sets {@link
   * #INVITED}. ARG1 has the TCP header's length and flags, before and after.
   */
  private void checkSyn(int at) {
    a.load(ARG2, SENDER, Endpoint.FLAGS)
        .load(ARG3, RECEIVER, Endpoint.FLAGS)
        .jumpIf(ARG2, Is.ANY_OF, Endpoint.PROTECTED, SWITCH)
        .jumpIf(ARG3, Is.ANY_OF, Endpoint.PROTECTED, SWITCH)
        .jumpIf(ARG1, Is.ANY_OF, ACK, "may connect")
        .jumpIf(ARG2, Is.ANY_OF, Endpoint.ANSWERS_NODES, SWITCH)
        .label("may connect")
        .shiftRight(ARG1, 12)
        .jumpIf(ARG1, Is.LESS, 6, SWITCH) // no options
        .set(ARG1, PACKET)
        .set(ARG2, HEADERS)
        .plus(ARG2, at + TCP_LENGTH)
        .point(ARG3, OPTION)
        .set(ARG4, Integer.BYTES)
        .call(Helper.SKB_LOAD_BYTES)
        .jumpIf(RESULT, Is.DIFFERENT, 0, SWITCH)
        .load(ARG1, STACK, Field.halfAt(OPTION))
        .jumpIf(ARG1, Is.DIFFERENT, Wire.order16(MSS_OPTION), SWITCH)
        .load(ARG1, STACK, Field.halfAt(OPTION + HALF.bytes))
        .swap(ARG1, HALF)
        .plus(ARG1, HEADERS)
        .plus(ARG1, TCP_LENGTH)
        .store(STACK, INVITED, ARG1)
        .load(ARG1, STACK, TCP_FLAGS)
        .swap(ARG1, HALF);
  }

  /**
   * Goes on if the path to an endpoint's node takes frames of ARG1 bytes, and those that a SYN
   * invites. Otherwise the switch segments the frame, refuses it or lowers the MSS.
   */
  void checkPath(Register remote) {
    a.load(ARG2, STACK, INVITED)
        .jumpIf(ARG1, Is.GREATER, ARG2, "has size")
        .set(ARG1, ARG2)
        .label("has size")
        .shared(ARG2, shared)
        .load(ARG2, ARG2, SharedState.LARGEST_FRAME)
        .jumpIf(ARG1, Is.NOT_GREATER, ARG2, "fits")
        .store(STACK, SIZE, ARG1)
        .load(ARG1, remote, Endpoint.VTEP)
        .store(STACK, PATH_KEY, ARG1)
        .map(ARG1, paths)
        .point(ARG2, PATH_KEY.offset())
        .call(Helper.MAP_LOOKUP_ELEM)
        .jumpIf(RESULT, Is.EQUAL, 0, SWITCH)
        .load(ARG1, RESULT, Field.wordAt(0))
        .load(ARG2, STACK, SIZE)
        .jumpIf(ARG2, Is.GREATER, ARG1, SWITCH)
        .label("fits");
  }

  /** Points a register at the entry of a MAC address on the frame's network. */
  void find(int mac, Register entry) {
    a.copy(KEY + EndpointKey.MAC, mac, Ethernet.MAC_BYTES, ARG1)
        .store(STACK, Field.halfAt(KEY + EndpointKey.MAC + Ethernet.MAC_BYTES), 0)
        .map(ARG1, endpoints)
        .point(ARG2, KEY)
        .call(Helper.MAP_LOOKUP_ELEM)
        .jumpIf(RESULT, Is.EQUAL, 0, SWITCH)
        .set(entry, RESULT);
  }

  /** Copies bytes of the program's memory into the packet. */
  void writePacket(int to, int from, int bytes) {
    a.set(ARG1, PACKET)
        .set(ARG2, to)
        .point(ARG3, from)
        .set(ARG4, bytes)
        .set(ARG5, 0)
        .call(Helper.SKB_STORE_BYTES)
        .jumpIf(RESULT, Is.DIFFERENT, 0, "drop");
  }

  /** Remembers the packet's size before it changes, for {@link #add}. */
  private void measure() {
    a.store(STACK, ONE, 1)
        .load(ARG1, PACKET, Packet.LENGTH)
        .store(STACK, LENGTH, ARG1)
        .load(ARG1, PACKET, Packet.SEGMENTS)
        .jumpIf(ARG1, Is.DIFFERENT, 0, "segments")
        .set(ARG1, 1)
        .label("segments")
        .store(STACK, SEGMENTS, ARG1);
  }

  /** Counts a frame with a client's address, after {@link #findCounters}. */
  void countPreserved() {
    String reply = "count reply " + addressLabels++;
    String done = "counted preserved " + addressLabels++;
    a.load(ARG2, STACK, PRESERVED)
        .jumpIf(ARG2, Is.EQUAL, 0, done)
        .jumpIf(ARG2, Is.EQUAL, PreservedProgram.REPLY, reply);
    add(Counter.PRESERVED_REQUESTS, ONE);
    a.jump(done).label(reply);
    add(Counter.PRESERVED_REPLIES, ONE);
    a.label(done);
  }

  /** Points ARG1 at the counters of this processor, for {@link #add}. */
  void findCounters() {
    a.call(Helper.GET_SMP_PROCESSOR_ID)
        .and(RESULT, SharedState.PROCESSORS - 1)
        .shiftLeft(RESULT, SharedState.COUNTERS_SHIFT)
        .shared(ARG1, shared)
        .plus(ARG1, RESULT);
  }

  /** Adds to a counter what {@link #measure} has stored in a field. */
  void add(Counter counter, Field amount) {
    a.load(ARG2, STACK, amount)
        .load(ARG3, ARG1, counter.field())
        .plus(ARG3, ARG2)
        .store(ARG1, counter.field(), ARG3);
  }
}
