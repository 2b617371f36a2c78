package io.meshd.daemon.tasks.runtime;

import com.google.common.primitives.Ints;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;

/**
 * Reads and writes the times of log lines as Docker does, with all nine digits (RFC3339NanoFixed).
 * Only the first line of each second needs a {@link DateTimeFormatter}, which would otherwise take
 * more CPU time than the Engine needs for the whole line. Thread-safe.
 */
public final class LineTimes {
  private static final DateTimeFormatter SECONDS =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.").withZone(ZoneOffset.UTC);
  private static final int DIGITS = 9;

  private record Second(long sinceEpoch, String text) {
    static Second of(Instant time) {
      return new Second(time.getEpochSecond(), SECONDS.format(time));
    }
  }

  private static volatile Second last = Second.of(Instant.EPOCH);

  private LineTimes() {}

  public static String format(Instant time) {
    Second second = last;
    if (second.sinceEpoch != time.getEpochSecond()) {
      second = Second.of(time);
      last = second;
    }
    return second.text + Integer.toString(1_000_000_000 + time.getNano()).substring(1) + "Z";
  }

  /** Accepts and refuses what {@link Instant#parse} does. */
  public static Instant parse(String text) {
    Second second = last;
    int start = second.text.length();
    if (text.length() == start + DIGITS + 1 && text.startsWith(second.text) && text.endsWith("Z")) {
      Integer nanos = Ints.tryParse(text.substring(start, start + DIGITS));
      if (nanos != null && nanos > 0) {
        return Instant.ofEpochSecond(second.sinceEpoch, nanos);
      }
    }
    Instant time = Instant.parse(text);
    last = Second.of(time);
    return time;
  }
}
