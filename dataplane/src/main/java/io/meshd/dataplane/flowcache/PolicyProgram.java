package io.meshd.dataplane.flowcache;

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

import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.flowcache.Fields.Grant;
import io.meshd.dataplane.switching.FlowDirections;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Assembler.Helper;
import io.meshd.dataplane.sys.bpf.Assembler.Is;
import io.meshd.dataplane.sys.bpf.Assembler.Register;

/**
 * Writes the checks of the network's policy into a {@link FrameProgram}, after its {@code
 * checkFrame}. The kernel forwards what a rule allows, and TCP replies. The switch gets the rest,
 * including both directions of the UDP flows and pings of a protected client, which need its state.
 */
final class PolicyProgram {
  /** Key of a {@link Grant}, on the stack below the fields of {@link FlowProgram}. */
  private static final int GRANT_KEY = -264;

  /** The protocol in the upper half, and the frame's source or destination port in the lower. */
  private static final Field SOURCE_SERVICE = Field.longAt(-272);

  private static final Field DESTINATION_SERVICE = Field.longAt(-280);

  private final Assembler a;
  private final int grants;
  private final int shared;
  private int labels;

  /**
   * @param grants map of {@link GrantTable}
   */
  PolicyProgram(FrameProgram program, int grants) {
    a = program.a;
    shared = program.shared;
    this.grants = grants;
  }

  /** Leaves a frame from this node's endpoint to the switch if the reply will need state. */
  void checkSent() {
    String done = "reply needs no state";
    jumpUnless(SENDER, Endpoint.PROTECTED, done);
    a.load(ARG1, STACK, TCP_FLAGS)
        .jumpIf(ARG1, Is.DIFFERENT, 0, done)
        .load(ARG1, RECEIVER, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, Endpoint.NODE, done);
    readServices();
    jumpIfAllowed(RECEIVER, SENDER, SOURCE_SERVICE, done);
    a.jump(SWITCH).label(done);
  }

  /** Checks a frame to an endpoint of this node or a virtual IP. Other nodes check their own. */
  void checkReceived() {
    String done = "admitted";
    jumpUnless(RECEIVER, Endpoint.PROTECTED, done);
    a.load(ARG1, RECEIVER, Endpoint.VTEP)
        .jumpIf(ARG1, Is.DIFFERENT, 0, done)
        .load(ARG1, SENDER, Endpoint.FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, Endpoint.NODE, done);
    readServices();
    jumpIfAllowed(SENDER, RECEIVER, DESTINATION_SERVICE, done);

    // A TCP reply: to a port that looks like a client's, from a port that the client may reach.
    a.load(ARG1, STACK, TCP_FLAGS)
        .jumpIf(ARG1, Is.EQUAL, 0, SWITCH)
        .load(ARG1, RECEIVER, Endpoint.DEVICE) // a virtual IP is no client
        .jumpIf(ARG1, Is.EQUAL, 0, SWITCH)
        .load(ARG1, STACK, DESTINATION_SERVICE)
        .and(ARG1, 0xffff)
        .shared(ARG2, shared)
        .plus(ARG2, SharedState.SERVER_PORTS)
        .plus(ARG2, ARG1)
        .load(ARG2, ARG2, Field.byteAt(0))
        .jumpIf(ARG2, Is.DIFFERENT, 0, SWITCH)
        .jumpIf(ARG1, Is.NOT_LESS, FlowDirections.EPHEMERAL, "to a client")
        .load(ARG2, STACK, SOURCE_SERVICE)
        .and(ARG2, 0xffff)
        .jumpIf(ARG1, Is.NOT_GREATER, ARG2, SWITCH)
        .label("to a client");
    jumpUnless(SENDER, Endpoint.ENFORCED, done);
    jumpIfAllowed(RECEIVER, SENDER, SOURCE_SERVICE, done);
    a.jump(SWITCH).label(done);
  }

  private void jumpUnless(Register entry, int flag, String label) {
    a.load(ARG1, entry, Endpoint.FLAGS).and(ARG1, flag).jumpIf(ARG1, Is.EQUAL, 0, label);
  }

  /** An echo gets arbitrary ports, which is harmless: a rule for ICMP covers them all. */
  private void readServices() {
    String read = "has protocol and ports " + labels++;
    DirectionProgram.loadTransport(a, read);
    a.jumpIf(ARG3, Is.DIFFERENT, FrameProgram.PROTOCOL_ICMPV6, read)
        .set(ARG3, FrameProgram.PROTOCOL_ICMP)
        .label(read)
        .shiftLeft(ARG3, Short.SIZE)
        .swap(ARG1, HALF)
        .plus(ARG1, ARG3)
        .store(STACK, SOURCE_SERVICE, ARG1)
        .swap(ARG2, HALF)
        .plus(ARG2, ARG3)
        .store(STACK, DESTINATION_SERVICE, ARG2);
  }

  /** Jumps if a rule for the source's group, or for everybody, covers the service. */
  private void jumpIfAllowed(Register source, Register target, Field service, String label) {
    a.load(ARG1, target, Endpoint.GROUP)
        .store(STACK, Grant.TARGET.in(GRANT_KEY), ARG1)
        .load(ARG1, source, Endpoint.GROUP)
        .store(STACK, Grant.SOURCE.in(GRANT_KEY), ARG1);
    jumpIfGranted(service, label);
    a.store(STACK, Grant.SOURCE.in(GRANT_KEY), Grant.EVERYBODY);
    jumpIfGranted(service, label);
  }

  private void jumpIfGranted(Field service, String label) {
    String none = "not granted " + labels++;
    a.map(ARG1, grants)
        .point(ARG2, GRANT_KEY)
        .call(Helper.MAP_LOOKUP_ELEM)
        .jumpIf(RESULT, Is.EQUAL, 0, none)
        .load(ARG3, STACK, service);
    for (int i = 0; i < Grant.RANGES; i++) {
      a.load(ARG1, RESULT, Grant.minusFirst(i))
          .plus(ARG1, ARG3)
          .load(ARG2, RESULT, Grant.span(i))
          .jumpIf(ARG1, Is.NOT_GREATER, ARG2, label);
    }
    a.label(none);
  }
}
