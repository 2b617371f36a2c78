package io.meshd.dataplane.vxlan;

import io.meshd.dataplane.PathMeasurement;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/**
 * Measures one path on request, with enough probes to find a loss of a few percent, for which those
 * of {@link PathQualityMeter} are too few. It sends batches for a second, and waits for their
 * answers. If one is missing or the path is slow, it sends batches for two seconds more.
 *
 * <p>Only probes between the first and the last answered one count, so a peer that starts or stops
 * meanwhile shows no loss. The round trip time is the shortest one, and probes that took much
 * longer do not count. So neither a peer's pause nor a queue that the probes fill themselves looks
 * like a bad path. Has no clock and no socket. Not thread-safe.
 */
public final class ProbeSeries {
  /** Half a tick of the loops' timer, so that a late tick does not cost the next one its batch. */
  private static final long INTERVAL = 50_000_000L;

  private static final int FIRST_BATCHES = 10;
  private static final int ALL_BATCHES = 30;
  private static final long UNTIL_SILENT = 3_000_000_000L;

  /** Added to two round trips, for the last answers. */
  private static final long STRAGGLERS = 200_000_000L;

  /** A probe has waited in a queue if it took this much longer than 1.5 times the shortest. */
  private static final long QUEUED = 100_000_000L;

  /** Enough to move the median of the meter. */
  private static final int FRESH_ANSWERS = 5;

  private final long firstNonce;
  private final int batch;
  private final long[] sentAt = new long[ALL_BATCHES];

  /** By probe; 0 without an answer. */
  private final long[] roundTrips;

  private final PathMeasurement measurement =
      new PathMeasurement(new CompletableFuture<>(), new CompletableFuture<>());
  private int wantedBatches = FIRST_BATCHES;
  private int batches;
  private int answers;
  private long shortest = Long.MAX_VALUE;

  /**
   * @param batch probes in each tenth of a second
   * @param firstNonce random
   */
  public ProbeSeries(int batch, long firstNonce) {
    this.batch = batch;
    this.firstNonce = firstNonce;
    roundTrips = new long[ALL_BATCHES * batch];
  }

  public PathMeasurement measurement() {
    return measurement;
  }

  /**
   * Takes the next step; to be called ten times a second.
   *
   * @param sender gets the nonce of each probe
   * @return false when the series has ended
   */
  public boolean advance(long now, LongConsumer sender) {
    long sinceLast = batches == 0 ? INTERVAL : now - sentAt[batches - 1];
    if (batches < wantedBatches) {
      if (sinceLast >= INTERVAL) {
        sentAt[batches++] = now;
        for (int probe = (batches - 1) * batch; probe < batches * batch; probe++) {
          sender.accept(firstNonce + probe);
        }
      }
      return true;
    }
    boolean complete = answers == batches * batch;
    if (!complete
        && sinceLast
            < (answers == 0 ? UNTIL_SILENT : 2 * Math.min(shortest, UNTIL_SILENT) + STRAGGLERS)) {
      return true;
    }
    PathQuality quality = quality();
    if (answers > 0 && wantedBatches < ALL_BATCHES && (!complete || quality.isSlow())) {
      wantedBatches = ALL_BATCHES;
      return true;
    }
    end(quality);
    return false;
  }

  /** Ends the series with this result. */
  public void end(PathQuality quality) {
    measurement.responded().complete(answers > 0);
    measurement.result().complete(quality);
  }

  /**
   * Records an answer, and returns its round trip time; 0 if it is not to a probe of this series.
   */
  public long answered(long nonce, long now) {
    long probe = nonce - firstNonce;
    if (probe < 0 || probe >= (long) batches * batch || roundTrips[(int) probe] != 0) {
      return 0;
    }
    long sample = Math.max(1, now - sentAt[(int) probe / batch]);
    roundTrips[(int) probe] = sample;
    shortest = Math.min(shortest, sample);
    if (++answers == FRESH_ANSWERS) {
      measurement.responded().complete(true);
    }
    return sample;
  }

  private PathQuality quality() {
    int counted = 0;
    int lost = 0;
    int missing = 0;
    boolean followsDirectAnswer = false;
    for (long roundTrip : roundTrips) {
      if (roundTrip == 0) {
        missing++;
        continue;
      }
      boolean direct = roundTrip <= shortest * 3 / 2 + QUEUED;
      if (direct) {
        lost += followsDirectAnswer ? missing : 0;
        counted++;
      }
      followsDirectAnswer = direct;
      missing = 0;
    }
    return answers == 0
        ? PathQuality.UNKNOWN
        : new PathQuality(Duration.ofNanos(shortest), (double) lost / (counted + lost));
  }
}
