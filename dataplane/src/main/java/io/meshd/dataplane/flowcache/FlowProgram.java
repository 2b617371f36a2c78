package io.meshd.dataplane.flowcache;

import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG3;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG4;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG5;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.RESULT;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.STACK;

import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.flowcache.Fields.EndpointKey;
import io.meshd.dataplane.flowcache.Fields.Ethernet;
import io.meshd.dataplane.flowcache.Fields.Flow;
import io.meshd.dataplane.flowcache.Fields.FlowKey;
import io.meshd.dataplane.flowcache.Fields.Ipv4;
import io.meshd.dataplane.flowcache.Fields.Ipv6;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Assembler.Helper;
import io.meshd.dataplane.sys.bpf.Assembler.Is;
import io.meshd.dataplane.sys.bpf.Assembler.Register;

/**
 * Readdresses frames of flows through virtual IPs: finds the address that the switch has chosen,
 * and writes it into the frame.
 */
abstract class FlowProgram extends FrameProgram {
  /** {@link FlowKey}. */
  private static final int FLOW_KEY = -216;

  /** The address that replaces one of the frame's, or 0. */
  private static final Field NEW_ADDRESS = Field.wordAt(-228);

  /** The MAC address that belongs to {@link #NEW_ADDRESS}. */
  static final int NEW_MAC = -224;

  /** The address that replaces one of an IPv6 frame's. */
  private static final int NEW_IPV6 = -248;

  private static final Field SUM = Field.longAt(-256);

  /**
   * Nanoseconds after which the switch gets another frame of a flow that it did not renew. No
   * connection sends 2 GiB meanwhile, so the switch can still tell a late RST by its number.
   */
  private static final int UNTIL_NEXT_FRAME = 250_000_000;

  /**
   * Nanoseconds between two writes of {@link Flow#SEEN}. Each write invalidates the caches of other
   * processors.
   */
  private static final int UNTIL_NEXT_NOTE = 250_000_000;

  private static final int TCP_CHECKSUM = 16;
  private static final int UDP_CHECKSUM = 6;

  // Flags of bpf_l4_csum_replace: the size of what changes, that it is in the pseudo header, and
  // that a checksum of zero says that there is none.
  private static final int SIZE = 4;
  private static final int PSEUDO_HEADER = 0x10;
  private static final int ZERO_IS_NONE = 0x20;

  private final int flows;
  private int labels;

  /**
   * @param endpoints map of {@link Endpoint}
   * @param paths map of {@link PathLimits}
   * @param flows map of {@link BalancedFlows}
   * @param shared map of {@link SharedState}
   */
  FlowProgram(int endpoints, int paths, int flows, int shared) {
    super(endpoints, paths, shared);
    this.flows = flows;
  }

  /**
   * Says that the frame keeps its addresses. Before Linux 6.3, the verifier refuses to read
   * unwritten memory, and does not see that {@link #readdress} then reads only the first of these
   * fields.
   */
  void clearNewAddress() {
    a.store(STACK, NEW_ADDRESS, 0)
        .store(STACK, Field.longAt(NEW_MAC), 0)
        .store(STACK, Field.longAt(NEW_IPV6), 0)
        .store(STACK, Field.longAt(NEW_IPV6 + Long.BYTES), 0);
  }

  /**
   * Finds the virtual IP that the frame gets as source, if it may be the reply to a request through
   * one, by {@link SharedState#count}. If so and its flow is not known, it goes to the switch.
   */
  void findVirtualSource() {
    readPorts();
    countFlows(RECEIVER, SENDER);
    a.jumpIf(ARG1, Is.EQUAL, 0, "own source")
        .load(ARG1, STACK, PRESERVED)
        .jumpIf(ARG1, Is.DIFFERENT, 0, "own source");
    findFlow();
    a.label("own source");
  }

  /**
   * Leaves a SYN to the switch if its replies may look like those of a flow through a virtual IP.
   */
  void checkNewConnection() {
    a.load(ARG1, STACK, INVITED).jumpIf(ARG1, Is.EQUAL, 0, "no conflict");
    readPorts();
    a.set(ARG2, ARG3).shiftRight(ARG2, Short.SIZE).shiftLeft(ARG3, Short.SIZE).plus(ARG3, ARG2);
    countFlows(SENDER, RECEIVER);
    a.jumpIf(ARG1, Is.DIFFERENT, 0, SWITCH).label("no conflict");
  }

  /** Loads both ports into ARG3. */
  private void readPorts() {
    String read = "has ports " + labels++;
    a.load(ARG3, STACK, Field.wordAt(IP + Ipv4.LENGTH))
        .load(ARG1, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(ARG1, Is.DIFFERENT, Ethernet.IPV6, read)
        .load(ARG3, STACK, Field.wordAt(IP + Ipv6.LENGTH))
        .label(read);
  }

  /** Loads a {@link SharedState#count} into ARG1. ARG3 has the ports as a reply has them. */
  private void countFlows(Register client, Register backend) {
    a.load(ARG1, client, Endpoint.IP)
        .times(ARG1, SharedState.HASH_FACTOR)
        .load(ARG2, backend, Endpoint.IP)
        .plus(ARG1, ARG2)
        .times(ARG1, SharedState.HASH_FACTOR)
        .plus(ARG1, ARG3)
        .times(ARG1, SharedState.HASH_FACTOR)
        .shiftLeft(ARG1, Integer.SIZE)
        .shiftRight(ARG1, Integer.SIZE + SharedState.HASH_SHIFT)
        .shiftLeft(ARG1, 2)
        .shared(ARG2, shared)
        .plus(ARG2, SharedState.FLOWS)
        .plus(ARG2, ARG1)
        .load(ARG1, ARG2, Field.wordAt(0));
  }

  /** Finds the new address of a frame whose flow goes through a virtual IP. */
  void findFlow() {
    String known = "known flow " + labels++;
    String ipv6 = "IPv6 flow " + labels++;
    String key = "flow's key " + labels++;
    String noted = "noted flow " + labels++;
    String found = "found flow " + labels++;
    a.load(ARG1, STACK, TCP_FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, Wire.order16(SYN_FIN_OR_RST), SWITCH)
        .load(ARG1, STACK, EndpointKey.VNI.in(KEY))
        .store(STACK, FlowKey.VNI.in(FLOW_KEY), ARG1)
        .load(ARG1, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(ARG1, Is.EQUAL, Ethernet.IPV6, ipv6)
        .load(ARG1, STACK, Ipv4.SOURCE.in(IP))
        .store(STACK, FlowKey.SOURCE.in(FLOW_KEY), ARG1)
        .load(ARG1, STACK, Ipv4.DESTINATION.in(IP))
        .store(STACK, FlowKey.DESTINATION.in(FLOW_KEY), ARG1)
        .load(ARG1, STACK, Field.wordAt(IP + Ipv4.LENGTH)) // both ports
        .store(STACK, FlowKey.PORTS.in(FLOW_KEY), ARG1)
        .load(ARG1, STACK, Ipv4.PROTOCOL.in(IP))
        .store(STACK, FlowKey.PROTOCOL.in(FLOW_KEY), ARG1)
        .jump(key)
        .label(ipv6)
        .load(ARG1, STACK, Ipv6.DESTINATION_HIGH.in(IP))
        .load(ARG2, RECEIVER, Endpoint.IPV6_HIGH)
        .jumpIf(ARG1, Is.DIFFERENT, ARG2, SWITCH)
        .load(ARG1, STACK, Ipv6.DESTINATION_LOW.in(IP))
        .load(ARG2, RECEIVER, Endpoint.IPV6_LOW)
        .jumpIf(ARG1, Is.DIFFERENT, ARG2, SWITCH)
        .load(ARG1, SENDER, Endpoint.IP)
        .store(STACK, FlowKey.SOURCE.in(FLOW_KEY), ARG1)
        .load(ARG1, RECEIVER, Endpoint.IP)
        .store(STACK, FlowKey.DESTINATION.in(FLOW_KEY), ARG1)
        .load(ARG1, STACK, Field.wordAt(IP + Ipv6.LENGTH))
        .store(STACK, FlowKey.PORTS.in(FLOW_KEY), ARG1)
        .load(ARG1, STACK, Ipv6.NEXT_HEADER.in(IP))
        .or(ARG1, FlowKey.OVER_IPV6)
        .store(STACK, FlowKey.PROTOCOL.in(FLOW_KEY), ARG1)
        .label(key)
        .map(ARG1, flows)
        .point(ARG2, FLOW_KEY)
        .call(Helper.MAP_LOOKUP_ELEM)
        .jumpIf(RESULT, Is.EQUAL, 0, SWITCH)
        .load(ARG1, RESULT, Flow.UNTIL)
        .load(ARG2, STACK, NOW)
        .jumpIf(ARG2, Is.NOT_GREATER, ARG1, known)
        // Sends one frame to the switch, which renews the entry, unless no daemon runs.
        .shared(ARG1, shared)
        .load(ARG1, ARG1, SharedState.ATTENDED)
        .jumpIf(ARG2, Is.GREATER, ARG1, known)
        .plus(ARG2, UNTIL_NEXT_FRAME)
        .store(RESULT, Flow.UNTIL, ARG2)
        .jump(SWITCH)
        .label(known)
        .load(ARG1, RESULT, Flow.SEEN)
        .plus(ARG1, UNTIL_NEXT_NOTE)
        .jumpIf(ARG2, Is.LESS, ARG1, noted)
        .store(RESULT, Flow.SEEN, ARG2)
        .label(noted);
    readFlow();
    a.load(ARG1, STACK, Ethernet.TYPE.in(FRAME)).jumpIf(ARG1, Is.DIFFERENT, Ethernet.IPV6, found);
    find(NEW_MAC, RESULT);
    a.load(ARG1, RESULT, Endpoint.IPV6_HIGH)
        .jumpIf(ARG1, Is.EQUAL, 0, SWITCH)
        .store(STACK, Field.longAt(NEW_IPV6), ARG1)
        .load(ARG1, RESULT, Endpoint.IPV6_LOW)
        .store(STACK, Field.longAt(NEW_IPV6 + Long.BYTES), ARG1)
        .label(found);
  }

  /**
   * Copies the addresses of the entry in RESULT, and checks {@link Flow#CHECKSUM} on the copies.
   */
  private void readFlow() {
    a.load(ARG1, RESULT, Flow.SLOT)
        .and(ARG1, (1 << SharedState.SLOT_BITS) - 1)
        .shiftLeft(ARG1, 2)
        .shared(ARG2, shared)
        .plus(ARG2, SharedState.GENERATIONS)
        .plus(ARG2, ARG1)
        .load(ARG2, ARG2, Field.wordAt(0));
    for (int at = 0; at < FlowKey.BYTES; at += Integer.BYTES) {
      addToChecksum(STACK, Field.wordAt(FLOW_KEY + at));
    }
    addToChecksum(RESULT, Flow.ADDRESS);
    a.store(STACK, NEW_ADDRESS, ARG1);
    addToChecksum(RESULT, Field.longAt(Flow.MAC));
    a.store(STACK, Field.longAt(NEW_MAC), ARG1)
        .load(ARG1, RESULT, Flow.CHECKSUM)
        .jumpIf(ARG1, Is.DIFFERENT, ARG2, SWITCH);
  }

  /** Loads a field into ARG1, and adds it to the checksum in ARG2. */
  private void addToChecksum(Register structure, Field field) {
    a.load(ARG1, structure, field).times(ARG2, SharedState.HASH_FACTOR).plus(ARG2, ARG1);
  }

  /** Writes the new address, if there is one, into a frame that begins with the packet. */
  void readdress(End end) {
    String done = "readdressed " + labels++;
    String ipv6 = "readdress IPv6 " + labels++;
    String mac = "readdress MAC " + labels++;
    a.load(ARG4, STACK, NEW_ADDRESS)
        .jumpIf(ARG4, Is.EQUAL, 0, done)
        .load(ARG1, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(ARG1, Is.EQUAL, Ethernet.IPV6, ipv6)
        .set(ARG1, PACKET)
        .set(ARG2, Ethernet.LENGTH + Ipv4.CHECKSUM.offset())
        .load(ARG3, STACK, end.ipv4().in(IP))
        .set(ARG5, SIZE)
        .call(Helper.L3_CSUM_REPLACE)
        .jumpIf(RESULT, Is.DIFFERENT, 0, "drop")
        .load(ARG3, STACK, end.ipv4().in(IP))
        .load(ARG4, STACK, NEW_ADDRESS);
    correctChecksum(Ethernet.LENGTH + Ipv4.LENGTH, Ipv4.PROTOCOL, SIZE);
    writePacket(Ethernet.LENGTH + end.ipv4().offset(), NEW_ADDRESS.offset(), SIZE);
    a.jump(mac)
        .label(ipv6)
        .point(ARG1, IP + end.ipv6High().offset())
        .set(ARG2, Ipv6.ADDRESS_BYTES)
        .point(ARG3, NEW_IPV6)
        .set(ARG4, Ipv6.ADDRESS_BYTES)
        .set(ARG5, 0)
        .call(Helper.CSUM_DIFF)
        .store(STACK, SUM, RESULT)
        .set(ARG3, 0)
        .set(ARG4, RESULT);
    correctChecksum(Ethernet.LENGTH + Ipv6.LENGTH, Ipv6.NEXT_HEADER, 0);
    // A device's sum of the whole packet stays, as the two changes outweigh each other. In IPv4 the
    // header's own checksum does that, so the function above has subtracted the difference.
    a.set(ARG1, PACKET).load(ARG2, STACK, SUM).call(Helper.CSUM_UPDATE);
    writePacket(Ethernet.LENGTH + end.ipv6High().offset(), NEW_IPV6, Ipv6.ADDRESS_BYTES);
    a.label(mac);
    writePacket(end.mac(), NEW_MAC, Ethernet.MAC_BYTES);
    a.copy(FRAME + end.mac(), NEW_MAC, Ethernet.MAC_BYTES, ARG1).label(done);
  }

  /**
   * Corrects the checksum of TCP or UDP for an address that changes from ARG3 to ARG4.
   *
   * @param at where its header begins in the packet
   * @param protocol the field of the IP header that tells them apart
   * @param size bytes of the address, or 0 if ARG4 is the difference
   */
  private void correctChecksum(int at, Field protocol, int size) {
    String tcp = "TCP checksum " + labels++;
    String call = "correct checksum " + labels++;
    a.set(ARG1, PACKET)
        .load(ARG5, STACK, protocol.in(IP))
        .set(ARG2, at + TCP_CHECKSUM)
        .jumpIf(ARG5, Is.EQUAL, PROTOCOL_TCP, tcp)
        .set(ARG2, at + UDP_CHECKSUM)
        .set(ARG5, size | PSEUDO_HEADER | ZERO_IS_NONE)
        .jump(call)
        .label(tcp)
        .set(ARG5, size | PSEUDO_HEADER)
        .label(call)
        .call(Helper.L4_CSUM_REPLACE)
        .jumpIf(RESULT, Is.DIFFERENT, 0, "drop");
  }
}
