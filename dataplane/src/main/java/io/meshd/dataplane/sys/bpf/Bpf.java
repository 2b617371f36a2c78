package io.meshd.dataplane.sys.bpf;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;

/**
 * Loads BPF programs and makes maps for them (bpf(2)). Programs and maps are descriptors; the
 * kernel keeps a program for as long as a descriptor or a filter holds it, and its maps with it.
 */
@SuppressWarnings("restricted") // maps memory of the kernel
public final class Bpf {
  private static final int MAP_CREATE = 0;
  private static final int MAP_LOOKUP = 1;
  private static final int MAP_UPDATE = 2;
  private static final int MAP_DELETE = 3;
  private static final int PROGRAM_LOAD = 5;

  private static final int HASH = 1;
  private static final int ARRAY = 2;
  private static final int NO_PREALLOCATION = 1;
  private static final int MMAPABLE = 1 << 10;
  private static final int SOCKET_FILTER = 1;
  private static final int CLASSIFIER = 3;

  private static final int LOG_BYTES = 1 << 20;
  private static final int LOG_LINES = 4;

  /** Longest name of a program or map, without the closing zero. */
  private static final int LONGEST_NAME = 15;

  private Bpf() {}

  /** Makes a hash table that takes memory only for the entries it has. */
  public static int hashMap(String name, int keyBytes, int valueBytes, int most)
      throws IOException {
    return map(name, HASH, keyBytes, valueBytes, most, NO_PREALLOCATION);
  }

  /** Makes a map with one value, which {@link #share} makes readable and writable here. */
  public static int sharedValue(String name, int bytes) throws IOException {
    return map(name, ARRAY, Integer.BYTES, bytes, 1, MMAPABLE);
  }

  /** Attributes: type, key size, value size, entries, flags, two that stay 0, name. */
  private static int map(String name, int type, int key, int value, int most, int flags)
      throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment attributes = arena.allocate(48, 8);
      attributes.set(JAVA_INT, 0, type);
      attributes.set(JAVA_INT, 4, key);
      attributes.set(JAVA_INT, 8, value);
      attributes.set(JAVA_INT, 12, most);
      attributes.set(JAVA_INT, 16, flags);
      attributes.setString(28, shortened(name));
      return Errno.check(Libc.bpf(MAP_CREATE, attributes), "cannot create the BPF map " + name);
    }
  }

  private static String shortened(String name) {
    return name.substring(0, Math.min(name.length(), LONGEST_NAME));
  }

  /**
   * Maps the value of {@link #sharedValue} into this process, until the segment is unreachable.
   *
   * @param bytes of the value
   */
  public static MemorySegment share(int map, int bytes) throws IOException {
    long address = Libc.mmap(bytes, Libc.PROT_READ | Libc.PROT_WRITE, Libc.MAP_SHARED, map);
    if (address < 0) {
      throw Errno.failure(address, "cannot mmap a BPF map");
    }
    return MemorySegment.ofAddress(address)
        .reinterpret(bytes, Arena.ofAuto(), unused -> Libc.munmap(unused.address(), bytes));
  }

  /**
   * Sets the value of a key.
   *
   * @return 0, or {@code -errno}: E2BIG if the map is full
   */
  public static int put(int map, MemorySegment key, MemorySegment value) {
    return element(MAP_UPDATE, map, key, value.address());
  }

  /**
   * Copies the value of a key.
   *
   * @return 0, or {@code -errno}: ENOENT if the map does not have it
   */
  public static int get(int map, MemorySegment key, MemorySegment value) {
    return element(MAP_LOOKUP, map, key, value.address());
  }

  /**
   * Removes a key.
   *
   * @return 0, or {@code -errno}: ENOENT if the map does not have it
   */
  public static int remove(int map, MemorySegment key) {
    return element(MAP_DELETE, map, key, 0);
  }

  private static int element(int command, int map, MemorySegment key, long value) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment attributes = arena.allocate(32, 8);
      attributes.set(JAVA_INT, 0, map);
      attributes.set(JAVA_LONG, 8, key.address());
      attributes.set(JAVA_LONG, 16, value);
      return Libc.bpf(command, attributes);
    }
  }

  /**
   * Loads a program for a traffic control filter.
   *
   * @param code instructions of 8 bytes each
   * @throws IOException with the last lines of the verifier's log, if it refused
   */
  public static int classifier(String name, MemorySegment code) throws IOException {
    int program = load(CLASSIFIER, name, code, MemorySegment.NULL);
    if (program >= 0) {
      return program;
    }
    String what = "cannot load the BPF program " + name;
    try (Arena arena = Arena.ofConfined()) {
      // The log costs time, so only a program that was refused is loaded with one.
      MemorySegment log = arena.allocate(LOG_BYTES);
      int again = load(CLASSIFIER, name, code, log);
      if (again >= 0) {
        return again;
      }
      List<String> lines = log.getString(0).lines().filter(line -> !line.isBlank()).toList();
      IOException refused = Errno.failure(program, what);
      throw lines.isEmpty()
          ? refused
          : new IOException(
              refused.getMessage()
                  + " ("
                  + String.join(
                      "; ", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size()))
                  + ")");
    }
  }

  /**
   * Encodes an instruction (struct bpf_insn).
   *
   * @param registers destination in the low four bits, source in the high ones
   */
  public static long instruction(int opcode, int registers, int offset, int immediate) {
    return opcode | (long) registers << 8 | (long) offset << 16 | (long) immediate << 32;
  }

  /** The end of a filter that lets all of the packet in r6 pass, by returning its length. */
  static long[] passAll() {
    return new long[] {instruction(0x61, 0x60, 0, 0), instruction(0x95, 0, 0, 0)};
  }

  /** Loads a program of the type that sockets and TAPs run, from the instructions of its parts. */
  public static int socketFilter(String name, long[]... parts) throws IOException {
    long[] instructions = Arrays.stream(parts).flatMapToLong(Arrays::stream).toArray();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment code = arena.allocateFrom(JAVA_LONG, instructions);
      return Errno.check(
          load(SOCKET_FILTER, name, code, MemorySegment.NULL),
          "cannot load the BPF program " + name);
    }
  }

  /** Attributes: type, instructions, code, licence, log, its size, its level, version, name. */
  private static int load(int type, String name, MemorySegment code, MemorySegment log) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment attributes = arena.allocate(72, 8);
      attributes.set(JAVA_INT, 0, type);
      attributes.set(JAVA_INT, 4, (int) (code.byteSize() / Long.BYTES));
      attributes.set(JAVA_LONG, 8, code.address());
      attributes.set(JAVA_LONG, 16, arena.allocateFrom("Apache-2.0").address());
      attributes.set(JAVA_INT, 24, log.byteSize() == 0 ? 0 : 1);
      attributes.set(JAVA_INT, 28, (int) log.byteSize());
      attributes.set(JAVA_LONG, 32, log.address());
      attributes.setString(48, shortened(name));
      return Libc.bpf(PROGRAM_LOAD, attributes);
    }
  }
}
