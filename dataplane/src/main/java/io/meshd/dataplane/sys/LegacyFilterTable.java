package io.meshd.dataplane.sys;

import static java.lang.foreign.ValueLayout.JAVA_CHAR;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The filter table of iptables-legacy. It has no change counter like that of nftables, but a
 * checksum of its rules shows changes without starting a program.
 */
public final class LegacyFilterTable {
  private static final String NAME = "filter";
  private static final int SOL_IP = 0;
  private static final int SOL_IPV6 = 41;

  // IPT_SO_GET_INFO and struct ipt_getinfo of linux/netfilter_ipv4/ip_tables.h; the same for IPv6.
  private static final int GET_INFO = 64;
  private static final int INFO_BYTES = 84;
  private static final int SIZE_OFFSET = 80;

  // IPT_SO_GET_ENTRIES and struct ipt_get_entries.
  private static final int GET_ENTRIES = 65;
  private static final int ENTRIES_SIZE_OFFSET = 32;
  private static final int ENTRIES_OFFSET = 40;

  // next_offset and counters of struct ipt_entry and struct ip6t_entry.
  private static final int NEXT_OFFSET = 90;
  private static final int NEXT_OFFSET_IPV6 = 142;
  private static final int COUNTERS_OFFSET = 96;
  private static final int COUNTERS_OFFSET_IPV6 = 152;
  private static final int COUNTERS_BYTES = 16;

  private LegacyFilterTable() {}

  /**
   * A positive checksum of the table's rules and policies; 0 if the namespace has no such table.
   *
   * @param netns null for the daemon's own
   */
  public static long checksum(@Nullable Path netns, boolean ipv6) throws IOException {
    return netns == null ? checksum(ipv6) : Netns.callIo(netns, () -> checksum(ipv6));
  }

  private static long checksum(boolean ipv6) throws IOException {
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
      return checksumOfEntries(fd, ipv6, info.get(JAVA_INT, SIZE_OFFSET), arena);
    } finally {
      Libc.close(fd);
    }
  }

  private static long checksumOfEntries(int fd, boolean ipv6, int size, Arena arena)
      throws IOException {
    int end = ENTRIES_OFFSET + size;
    MemorySegment table = arena.allocate(end, Long.BYTES);
    table.setString(0, NAME);
    table.set(JAVA_INT, ENTRIES_SIZE_OFFSET, size);
    MemorySegment length = arena.allocateFrom(JAVA_INT, end);
    int result =
        Libc.getsockopt(
            fd, ipv6 ? SOL_IPV6 : SOL_IP, GET_ENTRIES, table.address(), length.address());
    if (result == -Errno.EAGAIN) {
      return size; // the table has just been replaced, so any other value will do
    }
    Errno.check(result, "cannot read the rules of iptables-legacy");
    return checksumWithoutCounters(table, ipv6);
  }

  /** {@code table}: a struct ipt_get_entries; its counters are cleared. */
  static long checksumWithoutCounters(MemorySegment table, boolean ipv6) throws IOException {
    int counters = ipv6 ? COUNTERS_OFFSET_IPV6 : COUNTERS_OFFSET;
    int next = ipv6 ? NEXT_OFFSET_IPV6 : NEXT_OFFSET;
    int header = counters + COUNTERS_BYTES;
    long at = ENTRIES_OFFSET;
    while (at < table.byteSize()) {
      int length = at + header > table.byteSize() ? 0 : table.get(JAVA_CHAR, at + next);
      if (length < header || length % 2 != 0) {
        throw new IOException("the filter table of iptables-legacy has a malformed rule");
      }
      table.asSlice(at + counters, COUNTERS_BYTES).fill((byte) 0);
      at += length;
    }
    CRC32 crc = new CRC32();
    crc.update(table.asByteBuffer());
    return crc.getValue() + 1;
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
