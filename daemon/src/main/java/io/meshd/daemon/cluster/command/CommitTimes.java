package io.meshd.daemon.cluster.command;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;

/** A histogram of the time from a proposal to its commit on a majority of managers. Thread-safe. */
public final class CommitTimes {
  private static final double[] BOUNDS = {
    .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, Double.POSITIVE_INFINITY
  };

  private final AtomicLongArray counts = new AtomicLongArray(BOUNDS.length);
  private final LongAdder nanos = new LongAdder();

  /**
   * A snapshot of the histogram.
   *
   * @param bounds upper bounds of the buckets in seconds, inclusive; the last is infinite
   * @param counts proposals in each bucket, not cumulative
   * @param seconds sum of all times
   */
  @SuppressWarnings("ArrayRecordComponent") // a snapshot that is neither compared nor changed
  public record Reading(double[] bounds, long[] counts, double seconds) {}

  void record(long nanoseconds) {
    nanos.add(nanoseconds);
    int bucket = 0;
    while (nanoseconds / 1e9 > BOUNDS[bucket]) {
      bucket++;
    }
    counts.incrementAndGet(bucket);
  }

  public Reading read() {
    long[] now = new long[BOUNDS.length];
    for (int i = 0; i < now.length; i++) {
      now[i] = counts.get(i);
    }
    return new Reading(BOUNDS.clone(), now, nanos.sum() / 1e9);
  }
}
