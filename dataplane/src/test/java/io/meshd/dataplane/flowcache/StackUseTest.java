package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.sys.bpf.Assembler;
import java.lang.foreign.Arena;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Before Linux 6.3, the verifier refuses a program that may read unwritten bytes of its stack.
 * Newer kernels accept that, so this test checks it on every path, whatever the jumps compare.
 */
class StackUseTest {
  private static final int STACK = 10;
  private static final int STACK_BYTES = 512;

  // In place of a map's descriptor, the programs get the size of its key.
  private static final int ENDPOINTS = Fields.EndpointKey.BYTES;
  private static final int FLOWS = Fields.FlowKey.BYTES;
  private static final int GRANTS = Fields.Grant.KEY_BYTES;
  private static final int PRESERVED = Fields.Preserved.KEY_BYTES;

  /** The last constant or stack offset of each register; arguments are set just before a call. */
  private final int[] values = new int[STACK + 1];

  private BitSet unwritten = new BitSet();
  private int at;

  @Test
  void portProgramReadsOnlyWhatItHasWritten() {
    check(PortProgram.write(Integer.BYTES, ENDPOINTS, Integer.BYTES, FLOWS, GRANTS, PRESERVED, 0));
  }

  @Test
  void underlayProgramReadsOnlyWhatItHasWritten() {
    check(UnderlayProgram.write(ENDPOINTS, Integer.BYTES, FLOWS, GRANTS, PRESERVED, 0));
  }

  @Test
  void tapProgramReadsOnlyWhatItHasWritten() {
    check(TapProgram.write(Integer.BYTES));
  }

  @Test
  void findsAWriteThatAJumpSkips() {
    Assembler.Field field = Assembler.Field.wordAt(-4);
    Assembler program =
        new Assembler()
            .jumpIf(Assembler.Register.ARG1, Assembler.Is.EQUAL, 0, "read")
            .store(Assembler.Register.STACK, field, 0)
            .label("read")
            .load(Assembler.Register.RESULT, Assembler.Register.STACK, field);
    assertThrows(AssertionError.class, () -> check(program));
  }

  private void check(Assembler program) {
    long[] code = program.program(Arena.ofAuto()).toArray(JAVA_LONG);
    Map<Integer, BitSet> atTargets = new HashMap<>();
    unwritten.set(0, STACK_BYTES);
    for (at = 0; at < code.length; at++) {
      unwritten.or(atTargets.getOrDefault(at, new BitSet()));
      int opcode = (int) code[at] & 0xff;
      int to = (int) (code[at] >> 8) & 0xf;
      int from = (int) (code[at] >> 12) & 0xf;
      int offset = (short) (code[at] >> 16);
      int value = (int) (code[at] >> 32);
      int bytes = List.of(4, 2, 1, 8).get((opcode >> 3) & 3);
      switch (opcode) {
        case 0x18, 0xb7 -> values[to] = value;
        case 0xbf -> values[to] = values[from];
        case 0x07 -> values[to] += value;
        case 0x85 -> call(value);
        default -> {
          int kind = opcode & 7;
          if (kind == 1 && from == STACK) {
            read(offset, bytes);
          } else if ((kind == 2 || kind == 3) && to == STACK) {
            write(offset, bytes);
          } else if (kind == 5 && opcode != 0x95) {
            assertTrue(offset >= 0, "jumps lead forward");
            atTargets.computeIfAbsent(at + 1 + offset, _ -> new BitSet()).or(unwritten);
          }
        }
      }
      if (opcode == 0x05 || opcode == 0x95) {
        unwritten = new BitSet(); // only jumps lead to the next instruction
      }
    }
  }

  private void call(int helper) {
    switch (helper) {
      case 1 -> read(values[2], values[1]); // map_lookup_elem
      case 9 -> read(values[3], values[4]); // skb_store_bytes
      case 26 -> write(values[3], values[4]); // skb_load_bytes
      case 28 -> { // csum_diff
        read(values[1], values[2]);
        read(values[3], values[4]);
      }
      case 85, 152 -> read(values[2], values[3]); // sk_lookup_udp, redirect_neigh
      default -> {}
    }
  }

  private void read(int offset, int bytes) {
    assertTrue(
        unwritten.get(STACK_BYTES + offset, STACK_BYTES + offset + bytes).isEmpty(),
        "instruction %d reads %d bytes at %d".formatted(at, bytes, offset));
  }

  private void write(int offset, int bytes) {
    unwritten.clear(STACK_BYTES + offset, STACK_BYTES + offset + bytes);
  }
}
