package io.meshd.daemon.tasks.egress;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;

/** The IPv6 prefixes on this node's links. They are global addresses, but not the internet. */
final class LinkPrefixes {
  /** A line for each address: its 32 hex digits, the device's index, the prefix length in hex. */
  static final Path OF_NODE = Path.of("/proc/self/net/if_inet6");

  /** DHCPv6 assigns addresses as /128, although their link has a /64 (RFC 5942 section 5). */
  private static final int LONGEST = 64;

  private LinkPrefixes() {}

  /** Returns the prefixes of the addresses in 2000::/3; no other address is public anyway. */
  static Set<String> read(Path addresses) throws IOException {
    Set<String> prefixes = new TreeSet<>();
    try {
      for (String line : Files.readAllLines(addresses, StandardCharsets.ISO_8859_1)) {
        String[] fields = line.split(" +", -1);
        long network = Long.parseUnsignedLong(fields[0].substring(0, 16), 16);
        if (network >>> 61 == 1) {
          prefixes.add(prefix(network, Math.clamp(Integer.parseInt(fields[2], 16), 3, LONGEST)));
        }
      }
    } catch (NoSuchFileException _) {
      // The kernel has no IPv6.
    }
    return prefixes;
  }

  private static String prefix(long network, int length) {
    long bits = network & (-1L << (Long.SIZE - length));
    return "%x:%x:%x:%x::/%s"
        .formatted(
            bits >>> 48, (bits >>> 32) & 0xffff, (bits >>> 16) & 0xffff, bits & 0xffff, length);
  }
}
