package io.meshd.api.settings;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses a size: a number, with k, m, g, t or p for powers of 1024 (go-units, RAMInBytes). */
public final class ByteSize {
  private static final Pattern SIZE =
      Pattern.compile("(\\d++\\.?\\d*+|\\.\\d+) ?([kmgtp]?)(?:i?b)?");
  private static final String UNITS = "kmgtp";

  private ByteSize() {}

  /**
   * @throws IllegalArgumentException in Docker's words
   */
  public static long parse(String text) {
    Matcher size = SIZE.matcher(text.toLowerCase(Locale.ROOT));
    if (size.matches()) {
      int power = size.group(2).isEmpty() ? 0 : UNITS.indexOf(size.group(2)) + 1;
      BigDecimal bytes =
          new BigDecimal(size.group(1)).multiply(BigDecimal.valueOf(1024).pow(power));
      if (bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) <= 0) {
        return bytes.longValue();
      }
    }
    throw new IllegalArgumentException("invalid size: '%s'".formatted(text));
  }
}
