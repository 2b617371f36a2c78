package io.meshd.dataplane.flowcache;

import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.RESULT;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.STACK;

import io.meshd.dataplane.flowcache.Fields.Packet;
import io.meshd.dataplane.flowcache.Fields.Port;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Assembler.Helper;
import io.meshd.dataplane.sys.bpf.Assembler.Is;

/** Moves each frame that the switch writes to a port's TAP into the endpoint's namespace. */
final class TapProgram {
  private static final Field KEY = Field.wordAt(-4);
  private static final int TYPE_OTHER_HOST = 3;

  private TapProgram() {}

  /**
   * @param ports map of {@link Port}, by device
   */
  static Assembler write(int ports) {
    return new Assembler()
        .set(KEPT1, ARG1)
        .load(ARG1, KEPT1, Packet.DEVICE)
        .store(STACK, KEY, ARG1)
        .map(ARG1, ports)
        .point(ARG2, KEY.offset())
        .call(Helper.MAP_LOOKUP_ELEM)
        .jumpIf(RESULT, Is.EQUAL, 0, "drop")
        .load(KEPT2, RESULT, Port.OTHER_DEVICE)
        // Its destination is the endpoint, not the TAP. Broadcasts stay what they are.
        .load(ARG1, KEPT1, Packet.TYPE)
        .jumpIf(ARG1, Is.DIFFERENT, TYPE_OTHER_HOST, "move")
        .set(ARG1, KEPT1)
        .set(ARG2, Packet.TYPE_HOST)
        .call(Helper.SKB_CHANGE_TYPE)
        .label("move")
        .set(ARG1, KEPT2)
        .set(ARG2, 0)
        .call(Helper.REDIRECT_PEER)
        .exit()
        .label("drop")
        .set(RESULT, Verdict.DROP)
        .exit();
  }
}
