package io.meshd.dataplane.sys;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Allocates large buffers whose pages take memory only once they are written. An {@link Arena}
 * writes zeros to all of them, although most nodes never fill a batch of the largest frames.
 */
@SuppressWarnings("restricted") // maps memory of the kernel
public final class ZeroPages {
  private static final int MAP_PRIVATE_ANONYMOUS = 0x22;

  private ZeroPages() {}

  /** Returns zeros that begin at a page, and last until the segment is unreachable. */
  public static MemorySegment allocate(long bytes) {
    long address = Libc.mmap(bytes, Libc.PROT_READ | Libc.PROT_WRITE, MAP_PRIVATE_ANONYMOUS, -1);
    if (address < 0) {
      throw new OutOfMemoryError("cannot map " + bytes + " bytes");
    }
    return MemorySegment.ofAddress(address)
        .reinterpret(bytes, Arena.ofAuto(), unused -> Libc.munmap(unused.address(), bytes));
  }
}
