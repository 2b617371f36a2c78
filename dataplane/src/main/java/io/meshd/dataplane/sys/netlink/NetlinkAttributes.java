package io.meshd.dataplane.sys.netlink;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of a netlink message (linux/netlink.h), one after the other, each padded to a
 * multiple of 4 bytes. Numbers are in the machine's byte order.
 *
 * <pre>
 * 0 length with this header (2) | 2 type (2) | 4 value
 * </pre>
 *
 * @param bytes all attributes, as the kernel sent them
 */
public record NetlinkAttributes(ByteBuffer bytes) {
  private static final int HEADER = 4;
  private static final int NESTED = 0x8000;
  private static final int TYPE_MASK = 0x3fff;

  /** The attributes of a message, which follow a structure of {@code structure} bytes. */
  public static NetlinkAttributes after(int structure, ByteBuffer message) {
    return new NetlinkAttributes(part(message, structure, message.limit() - structure));
  }

  /** A part of a buffer, in the machine's byte order. */
  public static ByteBuffer part(ByteBuffer of, int from, int length) {
    return of.slice(from, length).order(ByteOrder.nativeOrder());
  }

  /** The value of the first attribute of a type, or null. A malformed one ends the search. */
  public @Nullable ByteBuffer find(int type) {
    int at = 0;
    while (at + HEADER <= bytes.limit()) {
      int length = bytes.getShort(at) & 0xffff;
      if (length < HEADER || at + length > bytes.limit()) {
        return null;
      }
      if ((bytes.getShort(at + 2) & TYPE_MASK) == type) {
        return part(bytes, at + HEADER, length - HEADER);
      }
      at += padded(length);
    }
    return null;
  }

  /** The attributes nested in the first one of a type; empty when it is missing. */
  public NetlinkAttributes in(int type) {
    ByteBuffer value = find(type);
    return new NetlinkAttributes(value == null ? ByteBuffer.allocate(0) : value);
  }

  /** The value of the first attribute of a type; empty when it is missing. */
  public byte[] bytes(int type) {
    ByteBuffer value = find(type);
    byte[] copy = new byte[value == null ? 0 : value.limit()];
    if (value != null) {
      value.get(0, copy);
    }
    return copy;
  }

  /** A text without its closing zero; empty when the attribute is missing. */
  public String text(int type) {
    String text = new String(bytes(type), StandardCharsets.UTF_8);
    int end = text.indexOf('\0');
    return end < 0 ? text : text.substring(0, end);
  }

  /** A number of 4 bytes, or the default when the attribute is missing or shorter. */
  public int number(int type, int otherwise) {
    ByteBuffer value = find(type);
    return value == null || value.limit() < Integer.BYTES ? otherwise : value.getInt(0);
  }

  /** Builds an attribute of 4 bytes. */
  public static byte[] attribute(int type, int value) {
    return attribute(type, ints(value));
  }

  /** Builds an attribute of one byte. */
  public static byte[] byteAttribute(int type, int value) {
    return attribute(type, new byte[] {(byte) value});
  }

  public static byte[] attribute(int type, String text) {
    return attribute(type, (text + '\0').getBytes(StandardCharsets.UTF_8));
  }

  /** Builds an attribute from nested ones, with a structure before them where the type has one. */
  public static byte[] nested(int type, byte[]... parts) {
    return attribute(type | NESTED, join(parts));
  }

  public static byte[] join(byte[]... parts) {
    int length = 0;
    for (byte[] part : parts) {
      length += part.length;
    }
    ByteBuffer all = ByteBuffer.allocate(length);
    for (byte[] part : parts) {
      all.put(part);
    }
    return all.array();
  }

  /** Numbers of 4 bytes in the machine's byte order. */
  public static byte[] ints(int... values) {
    ByteBuffer bytes = ByteBuffer.allocate(4 * values.length).order(ByteOrder.nativeOrder());
    for (int value : values) {
      bytes.putInt(value);
    }
    return bytes.array();
  }

  public static int padded(int length) {
    return (length + 3) & ~3;
  }

  public static byte[] attribute(int type, byte[] value) {
    return ByteBuffer.allocate(HEADER + padded(value.length))
        .order(ByteOrder.nativeOrder())
        .putShort((short) (HEADER + value.length))
        .putShort((short) type)
        .put(value)
        .array();
  }
}
