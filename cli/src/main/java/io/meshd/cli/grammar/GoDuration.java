package io.meshd.cli.grammar;

import io.meshd.api.settings.GoDurations;
import java.math.BigDecimal;

/** A duration in nanoseconds, written as in Go: {@code 1h15m30.5s}, {@code 300ms}. */
public record GoDuration(long nanos) {
  private static final long SECOND = 1_000_000_000L;

  /** Parses a duration. Errors are those of Go's {@code time.ParseDuration}. */
  public static GoDuration parse(String text) {
    return new GoDuration(GoDurations.nanos(text));
  }

  /** Formats the duration as Go does: {@code 1m0s}, {@code 1.5s}, {@code 300ms}, {@code 0s}. */
  @Override
  public String toString() {
    if (nanos == 0) {
      return "0s";
    }
    String sign = nanos < 0 ? "-" : "";
    long size = Math.abs(nanos);
    if (size < 1_000) {
      return sign + size + "ns";
    }
    if (size < 1_000_000) {
      return sign + decimal(size, 1_000) + "µs";
    }
    if (size < SECOND) {
      return sign + decimal(size, 1_000_000) + "ms";
    }
    long hours = size / (3600 * SECOND);
    long minutes = size / (60 * SECOND) % 60;
    StringBuilder out = new StringBuilder(sign);
    if (hours > 0) {
      out.append(hours).append('h');
    }
    if (hours > 0 || minutes > 0) {
      out.append(minutes).append('m');
    }
    return out.append(decimal(size % (60 * SECOND), SECOND)).append('s').toString();
  }

  private static String decimal(long value, long unit) {
    return BigDecimal.valueOf(value)
        .divide(BigDecimal.valueOf(unit))
        .stripTrailingZeros()
        .toPlainString();
  }
}
