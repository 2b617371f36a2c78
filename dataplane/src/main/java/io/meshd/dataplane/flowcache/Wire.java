package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.flowcache.Fields.Ethernet;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/** Converts numbers, first byte highest, to how this machine reads them from a frame. */
final class Wire {
  private static final boolean LITTLE = ByteOrder.nativeOrder() == ByteOrder.LITTLE_ENDIAN;

  private Wire() {}

  static int order16(int number) {
    return (LITTLE ? Short.reverseBytes((short) number) : number) & 0xffff;
  }

  static int order(int number) {
    return LITTLE ? Integer.reverseBytes(number) : number;
  }

  static long order(long number) {
    return LITTLE ? Long.reverseBytes(number) : number;
  }

  static void writeMac(MemorySegment to, long at, long mac) {
    for (int i = 0; i < Ethernet.MAC_BYTES; i++) {
      int shift = Byte.SIZE * (Ethernet.MAC_BYTES - 1 - i);
      to.set(ValueLayout.JAVA_BYTE, at + i, (byte) (mac >>> shift));
    }
  }
}
