package io.meshd.api.template;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;

/**
 * Converts between Go's strings, which hold any bytes, and Java's, without losing a byte.
 *
 * <p>Valid UTF-8 becomes its characters, and any other byte an unpaired surrogate, as in Python's
 * PEP 383. These are high surrogates of the unassigned planes 5 and 6, so that a template which
 * slices a real character in half does not produce one.
 */
public final class GoStrings {
  /** Plus the byte, which is at least 0x80. */
  private static final int ESCAPE = 0xd900;

  private GoStrings() {}

  public static String decode(byte[] bytes) {
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(bytes.length);
    while (decoder.decode(in, out, true).isError()) {
      out.put((char) (ESCAPE + Byte.toUnsignedInt(in.get())));
    }
    return out.flip().toString();
  }

  public static byte[] encode(String text) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(text.length());
    int copied = 0;
    for (int i = 0; i < text.length(); i++) {
      int escaped = text.codePointAt(i) - ESCAPE;
      if (escaped >= 0x80 && escaped <= 0xff) {
        out.writeBytes(text.substring(copied, i).getBytes(UTF_8));
        out.write(escaped);
        copied = i + 1;
      }
    }
    out.writeBytes(text.substring(copied).getBytes(UTF_8));
    return out.toByteArray();
  }
}
