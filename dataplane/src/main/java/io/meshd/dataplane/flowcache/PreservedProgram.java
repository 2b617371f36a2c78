package io.meshd.dataplane.flowcache;

import static io.meshd.dataplane.flowcache.FrameProgram.FRAME;
import static io.meshd.dataplane.flowcache.FrameProgram.IP;
import static io.meshd.dataplane.flowcache.FrameProgram.PRESERVED;
import static io.meshd.dataplane.flowcache.FrameProgram.RECEIVER;
import static io.meshd.dataplane.flowcache.FrameProgram.SENDER;
import static io.meshd.dataplane.flowcache.FrameProgram.SWITCH;
import static io.meshd.dataplane.flowcache.FrameProgram.TCP_FLAGS;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG3;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.RESULT;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.STACK;
import static io.meshd.dataplane.sys.bpf.Assembler.Size.HALF;

import io.meshd.dataplane.PortSlice;
import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.flowcache.Fields.EndpointKey;
import io.meshd.dataplane.flowcache.Fields.Ethernet;
import io.meshd.dataplane.flowcache.Fields.Preserved;
import io.meshd.dataplane.flowcache.FrameProgram.End;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Assembler.Helper;
import io.meshd.dataplane.sys.bpf.Assembler.Is;
import io.meshd.dataplane.sys.bpf.Assembler.Register;
import io.meshd.dataplane.wire.TcpHeader;

/**
 * Writes the checks of the switch's {@code PreservedFlows} into a {@link FrameProgram}, for frames
 * with a node's alias or a client's address. Lookups in {@link PreservedTable} decide, with no
 * state per flow. One finds the node of an alias; a client's address needs three more:
 *
 * <ol>
 *   <li>The task's address, protocol and port are a target.
 *   <li>The client's address is neither on the network, nor link-local, nor a node's alias.
 *   <li>The client's port is in a slice, whose node must have sent a request, and gets a reply.
 * </ol>
 *
 * <p>As in the switch, no policy applies, because one end is a node.
 */
final class PreservedProgram {
  /** Values of {@link FrameProgram#PRESERVED}. */
  static final int REQUEST = 1;

  static final int REPLY = 2;

  private static final Field CLIENT_PORT = Field.wordAt(-296);

  /** {@link Preserved#KIND} for the task's protocol and port. */
  private static final Field TARGET = Field.wordAt(-324);

  /** Key of {@link Preserved}. */
  private static final int KEY = -320;

  /** The upper half of link-local IPv6 addresses. */
  private static final long LINK_LOCAL = 0xfe80_0000_0000_0000L;

  private final FrameProgram program;
  private final Assembler a;
  private final int map;
  private int labels;

  /**
   * @param map of {@link PreservedTable}
   */
  PreservedProgram(FrameProgram program, int map) {
    this.program = program;
    a = program.a;
    this.map = map;
  }

  /** Goes on if a frame that lacks its sender's address is a node's request to a target. */
  void checkRequest() {
    requireNode(SENDER);
    requireEndpoint(RECEIVER);
    program.jumpIfOwn(RECEIVER, End.DESTINATION, "to a task");
    a.jump(SWITCH).label("to a task");
    findNode(End.DESTINATION, End.SOURCE);
    for (int i = 0; i < Ethernet.MAC_BYTES; i += HALF.bytes) {
      a.load(ARG1, RESULT, Field.halfAt(Preserved.NODE_MAC + i))
          .load(ARG2, STACK, Field.halfAt(FRAME + Ethernet.SOURCE + i))
          .jumpIf(ARG1, Is.DIFFERENT, ARG2, SWITCH);
    }
    a.store(STACK, PRESERVED, REQUEST);
  }

  /** Goes on if a frame is a target's reply, and makes the requesting node its receiver. */
  void checkReply() {
    a.load(ARG1, STACK, TCP_FLAGS)
        .and(ARG1, Wire.order16(TcpHeader.SYN | TcpHeader.ACK))
        .jumpIf(ARG1, Is.EQUAL, Wire.order16(TcpHeader.SYN), SWITCH);
    requireEndpoint(SENDER);
    findNode(End.SOURCE, End.DESTINATION);
    program.copyMac(RESULT, Preserved.NODE_MAC, End.DESTINATION);
    program.find(FRAME + Ethernet.DESTINATION, RECEIVER);
    requireNode(RECEIVER);
    a.store(STACK, PRESERVED, REPLY);
  }

  /** Refuses nodes, the gateway, and virtual IPs, which have neither a VTEP nor a device. */
  private void requireEndpoint(Register entry) {
    a.load(ARG1, entry, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, Endpoint.NODE | Endpoint.NODE_DEVICE, SWITCH)
        .load(ARG1, entry, Endpoint.VTEP)
        .load(ARG2, entry, Endpoint.DEVICE)
        .plus(ARG1, ARG2)
        .jumpIf(ARG1, Is.EQUAL, 0, SWITCH);
  }

  private void requireNode(Register entry) {
    a.load(ARG1, entry, Endpoint.FLAGS).and(ARG1, Endpoint.NODE).jumpIf(ARG1, Is.EQUAL, 0, SWITCH);
  }

  /** Points RESULT at the entry of the alias, or else of the slice that has the client's port. */
  private void findNode(End task, End client) {
    String read = label("has ports");
    Register taskPort = task.equals(End.SOURCE) ? ARG1 : ARG2;
    Register clientPort = task.equals(End.SOURCE) ? ARG2 : ARG1;
    DirectionProgram.loadTransport(a, read);
    a.label(read)
        .jumpIf(ARG3, Is.EQUAL, FrameProgram.PROTOCOL_ICMP, SWITCH)
        .swap(clientPort, HALF)
        .store(STACK, CLIENT_PORT, clientPort)
        .shiftLeft(ARG3, Short.SIZE)
        .plus(ARG3, taskPort)
        .store(STACK, TARGET, ARG3)
        .load(ARG1, STACK, EndpointKey.VNI.in(FrameProgram.KEY))
        .store(STACK, Preserved.VNI.in(KEY), ARG1)
        .store(STACK, Preserved.KIND.in(KEY), Preserved.ALIAS);
    copyAddress(client);
    String found = label("has node");
    lookUp().jumpIf(RESULT, Is.DIFFERENT, 0, found);

    a.load(ARG1, STACK, TARGET).store(STACK, Preserved.KIND.in(KEY), ARG1);
    copyAddress(task);
    lookUp().jumpIf(RESULT, Is.EQUAL, 0, SWITCH);

    copyAddress(client);
    a.load(ARG1, STACK, Preserved.IPV6_HIGH.in(KEY))
        .setLong(ARG2, Wire.order(LINK_LOCAL))
        .jumpIf(ARG1, Is.EQUAL, ARG2, SWITCH)
        .store(STACK, Preserved.KIND.in(KEY), Preserved.NO_CLIENT);
    lookUp().jumpIf(RESULT, Is.DIFFERENT, 0, SWITCH);

    clearAddress();
    a.load(ARG1, STACK, CLIENT_PORT)
        .jumpIf(ARG1, Is.LESS, PortSlice.FIRST_PORT, SWITCH)
        .plus(ARG1, -PortSlice.FIRST_PORT)
        .divide(ARG1, PortSlice.PORTS)
        .plus(ARG1, Preserved.FIRST_SLICE)
        .store(STACK, Preserved.KIND.in(KEY), ARG1);
    lookUp().jumpIf(RESULT, Is.EQUAL, 0, SWITCH).label(found);
  }

  /** Copies an address of the frame into the key. */
  private void copyAddress(End end) {
    String ipv6 = label("IPv6");
    String copied = label("copied");
    clearAddress();
    a.load(ARG1, STACK, Ethernet.TYPE.in(FRAME))
        .jumpIf(ARG1, Is.EQUAL, Ethernet.IPV6, ipv6)
        .load(ARG1, STACK, end.ipv4().in(IP))
        .store(STACK, Preserved.IPV4.in(KEY), ARG1)
        .jump(copied)
        .label(ipv6)
        .load(ARG1, STACK, end.ipv6High().in(IP))
        .jumpIf(ARG1, Is.EQUAL, 0, SWITCH) // it would be taken for IPv4
        .store(STACK, Preserved.IPV6_HIGH.in(KEY), ARG1)
        .load(ARG1, STACK, end.ipv6Low().in(IP))
        .store(STACK, Preserved.IPV6_LOW.in(KEY), ARG1)
        .label(copied);
  }

  private void clearAddress() {
    a.store(STACK, Preserved.IPV6_HIGH.in(KEY), 0).store(STACK, Preserved.IPV6_LOW.in(KEY), 0);
  }

  private Assembler lookUp() {
    return a.map(ARG1, map).point(ARG2, KEY).call(Helper.MAP_LOOKUP_ELEM);
  }

  private String label(String name) {
    return "preserved: " + name + " " + labels++;
  }
}
