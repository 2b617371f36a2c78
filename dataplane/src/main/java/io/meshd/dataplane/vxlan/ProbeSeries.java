package io.meshd.dataplane.vxlan;

import io.meshd.dataplane.PathMeasurement;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Measures one path on request, with enough probes to find a loss of a few percent, for which those
 * of {@link PathQualityMeter} are too few. It sends batches for a second, and waits for their
 * answers. If one is missing or the path is slow, it sends batches for two seconds more.
 *
 * <p>Only probes between the first and the last answered one count, so a peer that starts or stops
 * meanwhile shows no loss. The round trip time is the lower quartile, so a peer's pause does not
 * look like a slow path. Has no clock and no socket. Not thread-safe.
 */
public final class ProbeSeries {
  /** Half a tick of the loops' timer, so that a late tick does not cost the next one its batch. */
  private static final long INTERVAL = 50_000_000L;

  private static final int FIRST_BATCHES = 10;
  private static final int ALL_BATCHES = 30;
  private static final long UNTIL_SILENT = 3_000_000_000L;

  /** Added to two round trips, for the last answers. */
  private static final long STRAGGLERS = 200_000_000L;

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
  private long latest;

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
    if (!complete && sinceLast < (answers == 0 ? UNTIL_SILENT : 2 * latest + STRAGGLERS)) {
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
    latest = Math.max(1, now - sentAt[(int) probe / batch]);
    roundTrips[(int) probe] = latest;
    if (++answers == FRESH_ANSWERS) {
      measurement.responded().complete(true);
    }
    return latest;
  }

  private PathQuality quality() {
    int[] answered =
        IntStream.range(0, roundTrips.length).filter(i -> roundTrips[i] != 0).toArray();
    if (answered.length == 0) {
      return PathQuality.UNKNOWN;
    }
    int counted = answered[answered.length - 1] - answered[0] + 1;
    long[] sorted = Arrays.stream(roundTrips).filter(time -> time != 0).sorted().toArray();
    return new PathQuality(
        Duration.ofNanos(sorted[sorted.length / 4]),
        (double) (counted - answered.length) / counted);
  }
}
