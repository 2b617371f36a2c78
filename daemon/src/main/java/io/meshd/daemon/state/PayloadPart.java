package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * A piece of a secret's or config's content that fits into one log entry. Like a {@link
 * RegistryAuth} it is never printed, and a worker receives it only for its own tasks.
 *
 * @param base64 at most {@value #MAX_BYTES} bytes of content
 */
public record PayloadPart(@JsonValue String base64) {
  public static final int MAX_BYTES = 96 << 10;

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public PayloadPart {}

  /** Splits content into parts, in order; none for empty content. */
  public static List<PayloadPart> split(byte[] content) {
    List<PayloadPart> parts = new ArrayList<>();
    for (int from = 0; from < content.length; from += MAX_BYTES) {
      int to = Math.min(content.length, from + MAX_BYTES);
      parts.add(
          new PayloadPart(
              Base64.getEncoder().encodeToString(Arrays.copyOfRange(content, from, to))));
    }
    return parts;
  }

  public static byte[] join(List<PayloadPart> parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    parts.forEach(part -> content.writeBytes(Base64.getDecoder().decode(part.base64)));
    return content.toByteArray();
  }

  @Override
  public String toString() {
    return "PayloadPart[...]";
  }
}
