package io.meshd.daemon.host.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The number of descriptors this process may open: proc_pid_limits(5), the soft limit. */
public final class DescriptorLimit {
  private static final String NAME = "Max open files";

  private DescriptorLimit() {}

  /** {@link Long#MAX_VALUE} without a limit. */
  public static long ofThisProcess() throws IOException {
    return read(Files.readString(Path.of("/proc/self/limits")));
  }

  /**
   * @param limits the text of /proc/self/limits
   */
  public static long read(String limits) throws IOException {
    for (String line : limits.lines().toList()) {
      if (line.startsWith(NAME)) {
        String soft = line.substring(NAME.length()).strip().split("\\s+", 2)[0];
        return soft.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(soft);
      }
    }
    throw new IOException("/proc/self/limits does not list the open files limit");
  }
}
