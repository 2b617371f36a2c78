package io.meshd.dataplane.flowcache;

import static io.meshd.dataplane.flowcache.FrameProgram.FRAME;
import static io.meshd.dataplane.flowcache.FrameProgram.INVITED;
import static io.meshd.dataplane.flowcache.FrameProgram.IP;
import static io.meshd.dataplane.flowcache.FrameProgram.KEY;
import static io.meshd.dataplane.flowcache.FrameProgram.RECEIVER;
import static io.meshd.dataplane.flowcache.FrameProgram.SENDER;
import static io.meshd.dataplane.flowcache.FrameProgram.TCP_FLAGS;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG3;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG4;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG5;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.RESULT;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.STACK;
import static io.meshd.dataplane.sys.bpf.Assembler.Size.HALF;
import static io.meshd.dataplane.sys.bpf.Assembler.Size.WORD;

import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.flowcache.Fields.EndpointKey;
import io.meshd.dataplane.flowcache.Fields.Ethernet;
import io.meshd.dataplane.flowcache.Fields.Ipv4;
import io.meshd.dataplane.flowcache.Fields.Ipv6;
import io.meshd.dataplane.flowcache.Fields.Udp;
import io.meshd.dataplane.switching.FlowDirections;
import io.meshd.dataplane.switching.FlowDirections.Region;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Assembler.Is;
import io.meshd.dataplane.sys.bpf.Assembler.Register;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.TcpHeader;

/**
 * Writes the code by which a {@link FrameProgram} records admitted frames in {@link
 * FlowDirections}, exactly as the switch does. It calls no function of the kernel.
 */
final class DirectionProgram {
  private static final Field ENTRY = Field.longAt(0);
  private static final Field LAST_USE = Field.wordAt(0);
  private static final Field TAG = Field.wordAt(4);
  private static final int NODE_PORT = Endpoint.NODE | Endpoint.NODE_DEVICE | Endpoint.OWN_NODE;

  /** The entry's bit. */
  private static final Register BIT = ARG5;

  /** In place of the bit: a port that needs no entry, unless it has one. */
  private static final int USUAL_CLIENT = 2;

  private final Assembler a;
  private final int shared;
  private int labels;

  DirectionProgram(FrameProgram program) {
    a = program.a;
    shared = program.shared;
  }

  /** Renews or opens the flow of a UDP datagram. */
  void datagram() {
    String done = label("done");
    String ordered = label("ordered");
    String found = label("found");
    String write = label("write");
    a.load(ARG1, STACK, TCP_FLAGS).jumpIf(ARG1, Is.DIFFERENT, 0, done);
    readPorts(done);
    a.jumpIf(ARG3, Is.DIFFERENT, Ipv4Header.PROTOCOL_UDP, done);
    addAddress(ARG1, SENDER);
    addAddress(ARG2, RECEIVER);
    a.set(BIT, 0)
        .jumpIf(ARG1, Is.NOT_GREATER, ARG2, ordered)
        .set(BIT, 1)
        .set(ARG3, ARG1)
        .set(ARG1, ARG2)
        .set(ARG2, ARG3)
        .label(ordered);
    hash(Ipv4Header.PROTOCOL_UDP, FlowDirections.DATAGRAMS);
    find(found);
    a.jump(write).label(found);
    readClock();
    a.load(ARG4, ARG3, LAST_USE)
        .plus(ARG4, FlowDirections.IDLE)
        .jumpIf(ARG4, Is.LESS, RESULT, write)
        .set(BIT, ARG4)
        .label(write);
    write(done);
  }

  /** Records the port of a SYN from an endpoint of this node. */
  void syn() {
    String done = label("done");
    String known = label("known");
    String found = label("found");
    a.load(ARG1, STACK, INVITED).jumpIf(ARG1, Is.EQUAL, 0, done);
    readPorts(done);
    a.set(BIT, 1)
        .load(ARG3, STACK, TCP_FLAGS)
        .jumpIf(ARG3, Is.ANY_OF, Wire.order16(TcpHeader.ACK), known)
        .set(BIT, USUAL_CLIENT)
        .jumpIf(ARG1, Is.NOT_LESS, FlowDirections.EPHEMERAL, known)
        .jumpIf(ARG1, Is.GREATER, ARG2, known)
        .set(BIT, 0)
        .label(known)
        .set(ARG4, ARG1)
        .set(ARG2, 0);
    addAddress(ARG1, SENDER);
    hash(Ipv4Header.PROTOCOL_TCP, FlowDirections.TCP_PORTS);
    a.and(ARG1, ~0xffff).plus(ARG1, ARG4);
    find(found);
    a.jumpIf(BIT, Is.EQUAL, USUAL_CLIENT, done).label(found);
    write(done);
  }

  /**
   * Loads the source port into ARG1, the destination port into ARG2 and the protocol into ARG3.
   * Jumps instead if an end is a node or a virtual IP.
   */
  private void readPorts(String skip) {
    String read = label("has ports");
    a.load(ARG1, SENDER, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, NODE_PORT, skip)
        .load(ARG1, RECEIVER, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, NODE_PORT, skip)
        .load(ARG1, RECEIVER, Endpoint.VTEP)
        .load(ARG2, RECEIVER, Endpoint.DEVICE)
        .plus(ARG1, ARG2)
        .jumpIf(ARG1, Is.EQUAL, 0, skip);
    loadTransport(a, read);
    a.label(read).swap(ARG1, HALF).swap(ARG2, HALF);
  }

  /** Loads ports and protocol into ARG1 to ARG3 as the frame has them, and jumps if it is IPv4. */
  static void loadTransport(Assembler a, String ipv4) {
    a.load(ARG1, STACK, Udp.SOURCE.in(IP + Ipv4.LENGTH))
        .load(ARG2, STACK, Udp.DESTINATION.in(IP + Ipv4.LENGTH))
        .load(ARG3, STACK, Ipv4.PROTOCOL.in(IP))
        .load(RESULT, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(RESULT, Is.DIFFERENT, Ethernet.IPV6, ipv4)
        .load(ARG1, STACK, Udp.SOURCE.in(IP + Ipv6.LENGTH))
        .load(ARG2, STACK, Udp.DESTINATION.in(IP + Ipv6.LENGTH))
        .load(ARG3, STACK, Ipv6.NEXT_HEADER.in(IP));
  }

  private void addAddress(Register port, Register entry) {
    a.load(ARG3, entry, Endpoint.IP).swap(ARG3, WORD).shiftLeft(ARG3, Short.SIZE).plus(port, ARG3);
  }

  /** Hashes the ends in ARG1 and ARG2. Leaves the tag in ARG1, and points ARG2 at its set. */
  private void hash(int protocol, Region region) {
    a.times(ARG1, FlowDirections.HASH_FACTOR)
        .load(ARG3, STACK, EndpointKey.VNI.in(KEY))
        .swap(ARG3, WORD)
        .plus(ARG1, ARG3)
        .plus(ARG1, protocol);
    mix();
    a.plus(ARG1, ARG2);
    mix();
    a.set(ARG3, ARG1)
        .and(ARG3, region.sets() - 1)
        .shiftLeft(ARG3, Integer.numberOfTrailingZeros(FlowDirections.SET_BYTES))
        .shared(ARG2, shared)
        .plus(ARG2, SharedState.DIRECTIONS + region.offset())
        .plus(ARG2, ARG3)
        .shiftRight(ARG1, Integer.SIZE);
  }

  private void mix() {
    for (int round = 0; round < 2; round++) {
      a.times(ARG1, FlowDirections.HASH_FACTOR)
          .set(ARG3, ARG1)
          .shiftRight(ARG3, Integer.SIZE)
          .xor(ARG1, ARG3);
    }
  }

  /** Points ARG3 at the tag's entry and jumps, or else points it at the oldest of the set. */
  private void find(String found) {
    for (int at = 0; at < FlowDirections.SET_BYTES; at += Long.BYTES) {
      a.set(ARG3, ARG2).plus(ARG3, at).load(ARG4, ARG3, TAG).jumpIf(ARG4, Is.EQUAL, ARG1, found);
    }
    a.set(ARG3, ARG2);
    for (int at = Long.BYTES; at < FlowDirections.SET_BYTES; at += Long.BYTES) {
      String newer = label("newer");
      a.load(RESULT, ARG3, LAST_USE)
          .load(ARG4, ARG2, LAST_USE.in(at))
          .jumpIf(ARG4, Is.NOT_LESS, RESULT, newer)
          .set(ARG3, ARG2)
          .plus(ARG3, at)
          .label(newer);
    }
  }

  /** Writes tag, clock and bit into the entry, if that changes it. */
  private void write(String done) {
    readClock();
    a.shiftLeft(ARG1, Integer.SIZE)
        .plus(ARG1, RESULT)
        .and(BIT, 1)
        .plus(ARG1, BIT)
        .load(ARG4, ARG3, ENTRY)
        .jumpIf(ARG4, Is.EQUAL, ARG1, done)
        .store(ARG3, ENTRY, ARG1)
        .label(done);
  }

  private void readClock() {
    a.shared(RESULT, shared)
        .plus(RESULT, SharedState.DIRECTIONS)
        .load(RESULT, RESULT, Field.wordAt(FlowDirections.CLOCK));
  }

  private String label(String name) {
    return "direction: " + name + " " + labels++;
  }
}
