package io.meshd.dataplane.sys.bpf;

import static io.meshd.dataplane.sys.bpf.Bpf.instruction;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Tells which CPU the last frame into any of the watched TAPs and sockets came from. The kernel
 * does not report that. A few BPF instructions, which the kernel runs in the filter for each frame
 * (bpf(2); {@code TUNSETFILTEREBPF} in linux/if_tun.h), write the CPU's number into shared memory.
 * Needs Linux 5.5 and CAP_BPF or CAP_SYS_ADMIN.
 *
 * <p>A persistent TAP keeps the program when the daemon ends; nobody reads its result then.
 */
@SuppressWarnings("restricted") // maps memory of the kernel
public final class ProducerCpu implements AutoCloseable {
  public static final int UNKNOWN = -1;

  private static final int BPF_FUNC_GET_SMP_PROCESSOR_ID = 8;
  private static final int BPF_PSEUDO_MAP_VALUE = 2;
  private static final long TUNSETFILTEREBPF = 0x800454e1L;
  private static final int VALUE_BYTES = 8;

  private final int map;
  private final int tapProgram;
  private final MemorySegment shared;

  private ProducerCpu(int map, int tapProgram, MemorySegment shared) {
    this.map = map;
    this.tapProgram = tapProgram;
    this.shared = shared;
    shared.set(JAVA_INT, 0, UNKNOWN);
  }

  /**
   * @throws IOException if the kernel has no BPF or does not permit it
   */
  public static ProducerCpu open() throws IOException {
    int map = Bpf.sharedValue("meshd_cpu", VALUE_BYTES);
    int program = -1;
    try {
      long[] saveFrame = {instruction(0xbf, 0x16, 0, 0)}; // r6 = r1
      program = Bpf.socketFilter("meshd_cpu", saveFrame, recordCpu(map), Bpf.passAll());
      long address = Libc.mmap(VALUE_BYTES, Libc.PROT_READ | Libc.PROT_WRITE, Libc.MAP_SHARED, map);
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

  /**
   * Returns these instructions:
   *
   * <pre>
   * call get_smp_processor_id
   * r1 = address of the value
   * *(u32 *) r1 = r0
   * </pre>
   */
  private static long[] recordCpu(int map) {
    return new long[] {
      instruction(0x85, 0, 0, BPF_FUNC_GET_SMP_PROCESSOR_ID),
      instruction(0x18, BPF_PSEUDO_MAP_VALUE << 4 | 1, 0, map),
      instruction(0, 0, 0, 0),
      instruction(0x63, 0x01, 0, 0)
    };
  }

  /**
   * Watches a TAP.
   *
   * @return 0, or {@code -errno}
   */
  public int watch(int tap) {
    try (Arena arena = Arena.ofConfined()) {
      return Libc.ioctl(tap, TUNSETFILTEREBPF, arena.allocateFrom(JAVA_INT, tapProgram));
    }
  }

  /**
   * Watches a socket that receives VXLAN, as a part of its {@link VxlanSocketFilter}. {@code
   * SO_INCOMING_CPU} (socket(7)) would not do, as the kernel sets it for connected sockets only.
   *
   * @param port VXLAN's
   * @return whether the kernel permits it
   */
  public boolean watchSocket(int socket, int port) {
    try {
      VxlanSocketFilter.attach(socket, port, recordCpu(map));
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /** The CPU of the last frame, or {@link #UNKNOWN} before the first. */
  public int last() {
    return shared.get(JAVA_INT, 0);
  }

  /** Frees the shared memory and the descriptors; TAPs and sockets keep their programs. */
  @Override
  public void close() {
    Libc.munmap(shared.address(), VALUE_BYTES);
    Libc.close(tapProgram);
    Libc.close(map);
  }
}
