package io.meshd.api.settings;

import io.meshd.api.Json;
import java.math.BigDecimal;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses durations that are written as in Go: {@code 1h15m30.5s}, {@code 300ms}. */
public final class GoDurations {
  private static final Pattern PART = Pattern.compile("(\\d+\\.?\\d*|\\.\\d+)([^\\d.]*)");
  private static final long SECOND = 1_000_000_000L;
  private static final Map<String, Long> UNITS =
      Map.of(
          "ns", 1L,
          "us", 1_000L,
          "µs", 1_000L,
          "μs", 1_000L,
          "ms", 1_000_000L,
          "s", SECOND,
          "m", 60 * SECOND,
          "h", 3600 * SECOND);

  private GoDurations() {}

  /** Parses a duration. Errors are those of Go's {@code time.ParseDuration}. */
  public static long nanos(String text) {
    String rest = text;
    boolean negative = rest.startsWith("-");
    if (negative || rest.startsWith("+")) {
      rest = rest.substring(1);
    }
    if (rest.equals("0")) {
      return 0;
    }
    if (rest.isEmpty()) {
      throw invalid(text);
    }
    BigDecimal nanos = BigDecimal.ZERO;
    Matcher part = PART.matcher(rest);
    int at = 0;
    while (at < rest.length()) {
      if (!part.find(at) || part.start() != at) {
        throw invalid(text);
      }
      String unit = part.group(2);
      if (unit.isEmpty()) {
        throw new IllegalArgumentException("time: missing unit in duration " + Json.text(text));
      }
      Long size = UNITS.get(unit);
      if (size == null) {
        throw new IllegalArgumentException(
            "time: unknown unit %s in duration %s".formatted(Json.text(unit), Json.text(text)));
      }
      nanos = nanos.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(size)));
      at = part.end();
    }
    if (nanos.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
      throw invalid(text);
    }
    return negative ? -nanos.longValue() : nanos.longValue();
  }

  private static IllegalArgumentException invalid(String text) {
    return new IllegalArgumentException("time: invalid duration " + Json.text(text));
  }
}
