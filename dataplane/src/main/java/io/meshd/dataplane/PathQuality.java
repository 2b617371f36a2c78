package io.meshd.dataplane;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Round trip time and loss of the path to another VTEP.
 *
 * @param roundTrip null before the first response
 * @param loss share of the probes without a response, 0 to 1, which adds up both directions; null
 *     before the first result
 */
public record PathQuality(@Nullable Duration roundTrip, @Nullable Double loss) {
  public static final PathQuality UNKNOWN = new PathQuality(null, null);

  /** More than the way around the earth takes, so the cause is a full queue or a satellite. */
  public static final Duration SLOW = Duration.ofMillis(500);

  /** From this loss on, a TCP stream gets a few Mbit/s between two cities. */
  public static final double LOSSY = 0.01;

  public boolean isSlow() {
    return roundTrip != null && roundTrip.compareTo(SLOW) >= 0;
  }

  public boolean isLossy() {
    return loss != null && loss >= LOSSY;
  }

  public boolean isBad() {
    return isSlow() || isLossy();
  }

  /** Such as "round trip 31 ms, 4 % loss", without what is unknown. */
  public String describe() {
    List<String> parts = new ArrayList<>();
    if (roundTrip != null) {
      double millis = roundTrip.toNanos() / 1e6;
      parts.add(
          String.format(
              Locale.ROOT, millis < 10 ? "round trip %.1f ms" : "round trip %.0f ms", millis));
    }
    if (loss != null) {
      parts.add(Math.round(loss * 100) + " % loss");
    }
    return String.join(", ", parts);
  }
}
