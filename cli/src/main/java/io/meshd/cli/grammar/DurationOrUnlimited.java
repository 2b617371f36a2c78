package io.meshd.cli.grammar;

/** A {@link GoDuration} that is not negative, or the word {@code unlimited}, which is -1. */
public record DurationOrUnlimited(long nanos) {

  static DurationOrUnlimited parse(String text) {
    if (text.equals("unlimited")) {
      return new DurationOrUnlimited(-1);
    }
    long nanos = GoDuration.parse(text).nanos();
    if (nanos < 0) {
      throw new IllegalArgumentException("must not be negative; for no limit, use unlimited");
    }
    return new DurationOrUnlimited(nanos);
  }
}
