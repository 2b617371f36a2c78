package io.meshd.dataplane.sys;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The filter table of iptables-legacy. It has no change counter like that of nftables, but its size
 * shows most changes without starting a program.
 */
public final class LegacyFilterTable {
  private static final String NAME = "filter";
  private static final int SOL_IP = 0;
  private static final int SOL_IPV6 = 41;

  // IPT_SO_GET_INFO and struct ipt_getinfo of linux/netfilter_ipv4/ip_tables.h; the same for IPv6.
  private static final int GET_INFO = 64;
  private static final int INFO_BYTES = 84;
  private static final int SIZE_OFFSET = 80;

  private LegacyFilterTable() {}

  /**
   * The size of the table's rules in bytes; 0 if the namespace has no such table.
   *
   * @param netns null for the daemon's own
   */
  public static int size(@Nullable Path netns, boolean ipv6) throws IOException {
    return netns == null ? size(ipv6) : Netns.callIo(netns, () -> size(ipv6));
  }

  private static int size(boolean ipv6) throws IOException {
    if (!exists(ipv6)) {
      return 0; // the query would create it
    }
    int family = ipv6 ? Libc.AF_INET6 : Libc.AF_INET;
    int fd = Libc.socket(family, Libc.SOCK_DGRAM | Libc.SOCK_CLOEXEC, 0);
    if (fd < 0 && ipv6) {
      return 0; // IPv6 is disabled
    }
    Errno.check(fd, "socket");
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment info = arena.allocate(INFO_BYTES, Integer.BYTES);
      info.setString(0, NAME);
      MemorySegment length = arena.allocateFrom(JAVA_INT, INFO_BYTES);
      Errno.check(
          Libc.getsockopt(fd, ipv6 ? SOL_IPV6 : SOL_IP, GET_INFO, info.address(), length.address()),
          "cannot read the filter table of iptables-legacy");
      return info.get(JAVA_INT, SIZE_OFFSET);
    } finally {
      Libc.close(fd);
    }
  }

  private static boolean exists(boolean ipv6) throws IOException {
    Path names = Path.of("/proc/thread-self/net", ipv6 ? "ip6_tables_names" : "ip_tables_names");
    try {
      // The file comes with the kernel's module. In a user namespace it may not be readable.
      return Files.isReadable(names) && Files.readString(names).contains(NAME + "\n");
    } catch (NoSuchFileException _) {
      return false;
    }
  }
}
