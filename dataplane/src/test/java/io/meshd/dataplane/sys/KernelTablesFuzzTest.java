package io.meshd.dataplane.sys;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.sys.netlink.NetlinkAttributes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Netlink's attributes, and the entries of a table of iptables-legacy. */
class KernelTablesFuzzTest {
  private static final int TYPES = 4;

  static Stream<byte[]> seeds() {
    return Stream.of(
        NetlinkAttributes.join(
            NetlinkAttributes.attribute(1, 7),
            NetlinkAttributes.nested(2, NetlinkAttributes.attribute(3, "eth0"))),
        Arrays.copyOf(NetlinkAttributes.attribute(1, "truncated"), 6),
        NetlinkAttributes.byteAttribute(1, 7),
        table(152),
        table(140),
        table(0)); // never ended
  }

  /** A table with one entry of 152 bytes, which claims this length. */
  private static byte[] table(int length) {
    return ByteBuffer.allocate(40 + 152)
        .order(ByteOrder.nativeOrder())
        .putShort(40 + 90, (short) length)
        .array();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input) {
    read(NetlinkAttributes.after(0, ByteBuffer.wrap(input)), 2);
    checksum(input, false);
    checksum(input, true);
  }

  private static void read(NetlinkAttributes attributes, int depth) {
    for (int type = 0; type < TYPES; type++) {
      var _ = attributes.number(type, 0);
      var _ = attributes.text(type);
      byte[] value = attributes.bytes(type);
      ByteBuffer encoded = ByteBuffer.wrap(NetlinkAttributes.attribute(type, value));
      assertArrayEquals(value, NetlinkAttributes.after(0, encoded).bytes(type));
      if (depth > 0 && value.length > 0) {
        read(attributes.in(type), depth - 1);
      }
    }
  }

  private static void checksum(byte[] input, boolean ipv6) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment table = arena.allocate(input.length, Long.BYTES);
      table.copyFrom(MemorySegment.ofArray(input));
      assertTrue(LegacyFilterTable.checksumWithoutCounters(table, ipv6) > 0);
    } catch (IOException refused) {
      assertNotNull(refused.getMessage());
    }
  }
}
