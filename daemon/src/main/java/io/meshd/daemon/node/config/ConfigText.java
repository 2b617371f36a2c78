package io.meshd.daemon.node.config;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Decodes a configuration file from UTF-8 or UTF-16, with or without a byte-order mark. */
final class ConfigText {
  private static final int BYTE_ORDER_MARK = 0xFEFF;

  private ConfigText() {}

  /**
   * Reads a file.
   *
   * @throws StartupException when it cannot be read, or naming the first line that is in another
   *     encoding
   */
  static List<String> lines(Path file) throws StartupException {
    ByteBuffer bytes;
    try {
      bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    } catch (IOException e) {
      throw new StartupException(file + " cannot be read: " + StartupException.reason(e));
    }
    Charset charset = charset(bytes);
    CharBuffer text = CharBuffer.allocate(bytes.remaining());
    CoderResult result = charset.newDecoder().decode(bytes, text, true);
    text.flip();
    if (result.isError()) {
      throw new StartupException(
          "%s line %d: byte 0x%02X is not %s text: save the file as UTF-8"
              .formatted(file, (text + "|").lines().count(), bytes.get(), charset));
    }
    if (text.hasRemaining() && text.get(0) == BYTE_ORDER_MARK) {
      text.get();
    }
    return text.toString().lines().toList();
  }

  /** Detects the encoding by a byte-order mark, or by UTF-16's zero byte (YAML 1.2, 5.2). */
  private static Charset charset(ByteBuffer bytes) {
    if (bytes.remaining() < 2) {
      return StandardCharsets.UTF_8;
    }
    int first = bytes.get(0) & 0xFF;
    int second = bytes.get(1) & 0xFF;
    if ((first == 0xFE && second == 0xFF) || (first == 0 && second != 0)) {
      return StandardCharsets.UTF_16BE;
    }
    return (first == 0xFF && second == 0xFE) || (first != 0 && second == 0)
        ? StandardCharsets.UTF_16LE
        : StandardCharsets.UTF_8;
  }
}
