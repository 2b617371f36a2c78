package io.meshd.dataplane.sys.bpf;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes a BPF program, one instruction per call, in the order in which it runs (RFC 9669).
 *
 * <pre>
 * 0 opcode (1) | 1 source register (4 bits), destination register (4 bits) | 2 offset (2)
 * | 4 immediate value (4)
 * </pre>
 *
 * <p>Registers hold 64 bits. A jump names its label, which may come later. Numbers from a frame are
 * in network byte order.
 */
public final class Assembler {
  /** A register. Calls overwrite {@link #RESULT} and the five arguments, and keep all others. */
  public record Register(int number) {
    public static final Register RESULT = new Register(0);
    public static final Register ARG1 = new Register(1);
    public static final Register ARG2 = new Register(2);
    public static final Register ARG3 = new Register(3);
    public static final Register ARG4 = new Register(4);
    public static final Register ARG5 = new Register(5);
    public static final Register KEPT1 = new Register(6);
    public static final Register KEPT2 = new Register(7);
    public static final Register KEPT3 = new Register(8);
    public static final Register KEPT4 = new Register(9);

    /** End of the program's 512 bytes of memory, which have negative offsets. */
    public static final Register STACK = new Register(10);
  }

  /** Bytes of a number in memory. */
  public enum Size {
    BYTE(0x10, 1),
    HALF(0x08, 2),
    WORD(0x00, 4),
    LONG(0x18, 8);

    private final int code;
    public final int bytes;

    Size(int code, int bytes) {
      this.code = code;
      this.bytes = bytes;
    }
  }

  /** A number in a structure. */
  public record Field(Size size, int offset) {
    public static Field byteAt(int offset) {
      return new Field(Size.BYTE, offset);
    }

    public static Field halfAt(int offset) {
      return new Field(Size.HALF, offset);
    }

    public static Field wordAt(int offset) {
      return new Field(Size.WORD, offset);
    }

    public static Field longAt(int offset) {
      return new Field(Size.LONG, offset);
    }

    /** The number when the structure begins at this offset. */
    public Field in(int structure) {
      return new Field(size, structure + offset);
    }
  }

  /** Comparisons of unsigned numbers. */
  public enum Is {
    EQUAL(0x10),
    GREATER(0x20),
    NOT_LESS(0x30),
    /** Has any of these bits. */
    ANY_OF(0x40),
    DIFFERENT(0x50),
    LESS(0xa0),
    NOT_GREATER(0xb0);

    private final int code;

    Is(int code) {
      this.code = code;
    }
  }

  /** Functions of the kernel, as {@code bpf-helpers(7)} describes them. */
  public enum Helper {
    MAP_LOOKUP_ELEM(1),
    KTIME_GET_NS(5),
    GET_PRANDOM_U32(7),
    GET_SMP_PROCESSOR_ID(8),
    SKB_STORE_BYTES(9),
    L3_CSUM_REPLACE(10),
    L4_CSUM_REPLACE(11),
    REDIRECT(23),
    SKB_LOAD_BYTES(26),
    CSUM_DIFF(28),
    SKB_CHANGE_PROTO(31),
    SKB_CHANGE_TYPE(32),
    GET_HASH_RECALC(34),
    CSUM_UPDATE(40),
    SKB_CHANGE_HEAD(43),
    SKB_ADJUST_ROOM(50),
    SK_LOOKUP_UDP(85),
    SK_RELEASE(86),
    SK_ASSIGN(124),
    REDIRECT_NEIGH(152),
    REDIRECT_PEER(155),
    /** CLOCK_MONOTONIC at the last tick, which costs a tenth of the time now. */
    KTIME_GET_COARSE_NS(160);

    private final int number;

    Helper(int number) {
      this.number = number;
    }
  }

  private static final int LOAD = 0x61;
  private static final int STORE_REGISTER = 0x63;
  private static final int STORE_VALUE = 0x62;
  private static final int LOAD_LONG_VALUE = 0x18;
  private static final int ARITHMETIC = 0x07;
  private static final int JUMP = 0x05;
  private static final int FROM_REGISTER = 0x08;
  private static final int TO_BIG_ENDIAN = 0xdc;
  private static final int CALL = 0x85;
  private static final int EXIT = 0x95;

  private static final int ADD = 0x00;
  private static final int MULTIPLY = 0x20;
  private static final int DIVIDE = 0x30;
  private static final int OR = 0x40;
  private static final int AND = 0x50;
  private static final int LEFT = 0x60;
  private static final int RIGHT = 0x70;
  private static final int XOR = 0xa0;
  private static final int MOVE = 0xb0;

  private static final int MAP = 1;
  private static final int MAP_VALUE = 2;

  private final List<Long> code = new ArrayList<>();
  private final Map<String, Integer> labels = new HashMap<>();
  private final Map<Integer, String> jumps = new HashMap<>();

  private Assembler add(int opcode, int destination, int source, int offset, int value) {
    code.add(
        (opcode & 0xffL)
            | (long) (source << 4 | destination) << 8
            | (offset & 0xffffL) << 16
            | (long) value << 32);
    return this;
  }

  // Numbers.

  public Assembler set(Register to, int value) {
    return add(ARITHMETIC | MOVE, to.number, 0, 0, value);
  }

  public Assembler set(Register to, Register from) {
    return add(ARITHMETIC | MOVE | FROM_REGISTER, to.number, from.number, 0, 0);
  }

  public Assembler setLong(Register to, long value) {
    add(LOAD_LONG_VALUE, to.number, 0, 0, (int) value);
    return add(0, 0, 0, 0, (int) (value >>> Integer.SIZE));
  }

  public Assembler plus(Register to, int value) {
    return add(ARITHMETIC | ADD, to.number, 0, 0, value);
  }

  public Assembler plus(Register to, Register from) {
    return add(ARITHMETIC | ADD | FROM_REGISTER, to.number, from.number, 0, 0);
  }

  public Assembler times(Register to, int value) {
    return add(ARITHMETIC | MULTIPLY, to.number, 0, 0, value);
  }

  /** Divides unsigned numbers, and rounds down. */
  public Assembler divide(Register to, int value) {
    return add(ARITHMETIC | DIVIDE, to.number, 0, 0, value);
  }

  public Assembler and(Register to, int value) {
    return add(ARITHMETIC | AND, to.number, 0, 0, value);
  }

  public Assembler or(Register to, int value) {
    return add(ARITHMETIC | OR, to.number, 0, 0, value);
  }

  public Assembler xor(Register to, int value) {
    return add(ARITHMETIC | XOR, to.number, 0, 0, value);
  }

  public Assembler xor(Register to, Register from) {
    return add(ARITHMETIC | XOR | FROM_REGISTER, to.number, from.number, 0, 0);
  }

  public Assembler shiftLeft(Register to, int bits) {
    return add(ARITHMETIC | LEFT, to.number, 0, 0, bits);
  }

  public Assembler shiftRight(Register to, int bits) {
    return add(ARITHMETIC | RIGHT, to.number, 0, 0, bits);
  }

  /** Converts the low 16 or 32 bits between the machine's and network byte order. */
  public Assembler swap(Register register, Size size) {
    return add(TO_BIG_ENDIAN, register.number, 0, 0, 8 * size.bytes);
  }

  // Memory.

  public Assembler load(Register to, Register structure, Field field) {
    return add(LOAD | field.size.code, to.number, structure.number, field.offset, 0);
  }

  public Assembler store(Register structure, Field field, Register from) {
    return add(STORE_REGISTER | field.size.code, structure.number, from.number, field.offset, 0);
  }

  public Assembler store(Register structure, Field field, int value) {
    return add(STORE_VALUE | field.size.code, structure.number, 0, field.offset, value);
  }

  /** Copies bytes in the program's memory, in pieces of two, by way of a register. */
  public Assembler copy(int to, int from, int bytes, Register by) {
    for (int i = 0; i < bytes; i += Size.HALF.bytes) {
      load(by, Register.STACK, Field.halfAt(from + i));
      store(Register.STACK, Field.halfAt(to + i), by);
    }
    return this;
  }

  /** Points a register at a place in the program's memory. */
  public Assembler point(Register to, int stackOffset) {
    return set(to, Register.STACK).plus(to, stackOffset);
  }

  /**
   * Sets a register to a map, for the functions that take one.
   *
   * @param map its descriptor
   */
  public Assembler map(Register to, int map) {
    add(LOAD_LONG_VALUE, to.number, MAP, 0, map);
    return add(0, 0, 0, 0, 0);
  }

  /** Points a register at the value of {@link Bpf#sharedValue}. */
  public Assembler shared(Register to, int map) {
    add(LOAD_LONG_VALUE, to.number, MAP_VALUE, 0, map);
    return add(0, 0, 0, 0, 0);
  }

  // Order.

  public Assembler label(String name) {
    if (labels.put(name, code.size()) != null) {
      throw new IllegalArgumentException("duplicate label " + name);
    }
    return this;
  }

  public Assembler jump(String label) {
    jumps.put(code.size(), label);
    return add(JUMP, 0, 0, 0, 0);
  }

  public Assembler jumpIf(Register register, Is comparison, int value, String label) {
    jumps.put(code.size(), label);
    return add(JUMP | comparison.code, register.number, 0, 0, value);
  }

  public Assembler jumpIf(Register register, Is comparison, Register other, String label) {
    jumps.put(code.size(), label);
    return add(JUMP | comparison.code | FROM_REGISTER, register.number, other.number, 0, 0);
  }

  public Assembler call(Helper helper) {
    return add(CALL, 0, 0, 0, helper.number);
  }

  /** Ends the program with {@link Register#RESULT}. */
  public Assembler exit() {
    return add(EXIT, 0, 0, 0, 0);
  }

  /** The whole program, for {@link Bpf#classifier}. */
  public MemorySegment program(Arena arena) {
    MemorySegment program = arena.allocate(ValueLayout.JAVA_LONG, code.size());
    for (int i = 0; i < code.size(); i++) {
      long instruction = code.get(i);
      String label = jumps.get(i);
      if (label != null) {
        Integer target = labels.get(label);
        if (target == null) {
          throw new IllegalStateException("undefined label " + label);
        }
        instruction |= (target - i - 1 & 0xffffL) << 16;
      }
      program.setAtIndex(ValueLayout.JAVA_LONG, i, instruction);
    }
    return program;
  }
}
