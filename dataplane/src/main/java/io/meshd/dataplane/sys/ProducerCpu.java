package io.meshd.dataplane.sys;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Tells which CPU the last frame into any of the watched TAPs and sockets came from. The kernel
 * does not report that. A BPF program of seven instructions, which the kernel runs as a filter for
 * each frame (bpf(2); {@code TUNSETFILTEREBPF} in linux/if_tun.h, {@code SO_ATTACH_BPF} in
 * socket(7)), writes the CPU's number into shared memory and lets the frame pass. Needs Linux 5.5
 * and CAP_BPF or CAP_SYS_ADMIN.
 *
 * <p>A persistent TAP keeps the program when the daemon ends; nobody reads its result then.
 */
@SuppressWarnings("restricted") // maps memory of the kernel
public final class ProducerCpu implements AutoCloseable {
  public static final int UNKNOWN = -1;

  private static final int BPF_MAP_CREATE = 0;
  private static final int BPF_MAP_TYPE_ARRAY = 2;
  private static final int BPF_F_MMAPABLE = 1 << 10;
  private static final int BPF_FUNC_GET_SMP_PROCESSOR_ID = 8;
  private static final int BPF_PSEUDO_MAP_VALUE = 2;
  private static final long TUNSETFILTEREBPF = 0x800454e1L;
  private static final int SOL_SOCKET = 1;
  private static final int SO_ATTACH_BPF = 50;
  private static final int VALUE_BYTES = 8;
  private static final int PAGE = 4096;

  private final int map;
  private final int program;
  private final MemorySegment shared;

  private ProducerCpu(int map, int program, MemorySegment shared) {
    this.map = map;
    this.program = program;
    this.shared = shared;
    shared.set(JAVA_INT, 0, UNKNOWN);
  }

  /**
   * @throws IOException if the kernel has no BPF or does not permit it
   */
  public static ProducerCpu open() throws IOException {
    int map = Errno.check(makeMap(), "cannot create a BPF map");
    int program = -1;
    try {
      program = load(map);
      long address = Libc.mmap(PAGE, Libc.PROT_READ | Libc.PROT_WRITE, Libc.MAP_SHARED, map);
      if (address < 0) {
        throw Errno.failure(address, "cannot mmap a BPF map");
      }
      return new ProducerCpu(
          map, program, MemorySegment.ofAddress(address).reinterpret(VALUE_BYTES));
    } catch (IOException e) {
      if (program >= 0) {
        Libc.close(program);
      }
      Libc.close(map);
      throw e;
    }
  }

  /** Creates a map with one value. Attributes: type, key size, value size, entries, flags. */
  private static int makeMap() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment attributes = arena.allocate(20, 8);
      attributes.set(JAVA_INT, 0, BPF_MAP_TYPE_ARRAY);
      attributes.set(JAVA_INT, 4, Integer.BYTES);
      attributes.set(JAVA_INT, 8, VALUE_BYTES);
      attributes.set(JAVA_INT, 12, 1);
      attributes.set(JAVA_INT, 16, BPF_F_MMAPABLE);
      return Libc.bpf(BPF_MAP_CREATE, attributes);
    }
  }

  /**
   * Loads the program:
   *
   * <pre>
   * r6 = r1                    the frame
   * call get_smp_processor_id
   * r1 = address of the value
   * *(u32 *) r1 = r0
   * r0 = *(u32 *) r6           its length: all of it passes
   * exit
   * </pre>
   */
  private static int load(int map) throws IOException {
    return Bpf.socketFilter(
        "meshd_cpu",
        instruction(0xbf, 0x16, 0),
        instruction(0x85, 0, BPF_FUNC_GET_SMP_PROCESSOR_ID),
        instruction(0x18, BPF_PSEUDO_MAP_VALUE << 4 | 1, map),
        instruction(0, 0, 0),
        instruction(0x63, 0x01, 0),
        instruction(0x61, 0x60, 0),
        instruction(0x95, 0, 0));
  }

  /**
   * @param registers destination in the low four bits, source in the high ones
   */
  private static long instruction(int opcode, int registers, int immediate) {
    return opcode | (long) registers << 8 | (long) immediate << 32;
  }

  /**
   * Attaches the program to a TAP.
   *
   * @return 0, or {@code -errno}
   */
  public int watch(int tap) {
    try (Arena arena = Arena.ofConfined()) {
      return Libc.ioctl(tap, TUNSETFILTEREBPF, arena.allocateFrom(JAVA_INT, program));
    }
  }

  /**
   * Attaches the program to a socket. {@code SO_INCOMING_CPU} (socket(7)) would not do, as the
   * kernel sets it for connected sockets only.
   *
   * @return 0, or {@code -errno}
   */
  public int watchSocket(int socket) {
    return Libc.setsockopt(socket, SOL_SOCKET, SO_ATTACH_BPF, program);
  }

  /** The CPU of the last frame, or {@link #UNKNOWN} before the first. */
  public int last() {
    return shared.get(JAVA_INT, 0);
  }

  /** Frees the shared memory and the descriptors; TAPs keep the program. */
  @Override
  public void close() {
    Libc.munmap(shared.address(), PAGE);
    Libc.close(program);
    Libc.close(map);
  }
}
