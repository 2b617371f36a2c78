package io.meshd.dataplane.sys;

import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.invoke.MethodHandle;

/** Files without a name or a disk, which exist while a descriptor is open: memfd_create(2). */
public final class MemoryFile {
  private static final long MFD_CLOEXEC = 1;
  private static final MethodHandle CREATE = Libc.function("memfd_create");

  private MemoryFile() {}

  /** Returns the descriptor of an empty file, for the caller to close; /proc shows the label. */
  public static int create(String label) throws IOException {
    int fd;
    try (Arena arena = Arena.ofConfined()) {
      long name = arena.allocateFrom(label).address();
      fd = (int) (long) CREATE.invokeExact(Libc.state(), name, MFD_CLOEXEC, 0L, 0L, 0L, 0L);
    } catch (Throwable e) {
      throw Libc.unexpected(e);
    }
    if (fd < 0) {
      throw new IOException("cannot create the memory file " + label);
    }
    return fd;
  }

  /** A name under which this process can open the file. */
  public static File file(int fd) {
    return new File("/proc/self/fd/" + fd);
  }
}
