package io.meshd.dataplane.sys;

import java.io.File;
import java.io.IOException;

/** Files without a name or a disk, which exist while a descriptor is open: memfd_create(2). */
public final class MemoryFile {
  private static final int MFD_CLOEXEC = 1;

  private MemoryFile() {}

  /** Returns the descriptor of an empty file, for the caller to close; /proc shows the label. */
  public static int create(String label) throws IOException {
    int fd = Libc.memfdCreate(label, MFD_CLOEXEC);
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
