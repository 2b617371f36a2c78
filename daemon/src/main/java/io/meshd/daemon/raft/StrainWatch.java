package io.meshd.daemon.raft;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;

/** Adds up the {@link Strain} of samples that are due every second. Thread-safe. */
final class StrainWatch {
  private record Sample(long nanos, long term, Strain strain) {}

  private final Deque<Sample> samples = new ArrayDeque<>();

  synchronized void sample(long nanos, long term, Duration longestSync) {
    Sample last =
        Objects.requireNonNullElse(samples.peekLast(), new Sample(nanos, term, Strain.NONE));
    Duration late = Duration.ofNanos(nanos - last.nanos).minusSeconds(1);
    // A member that returns may skip many terms, of any age.
    samples.add(new Sample(nanos, term, new Strain(term > last.term ? 1 : 0, longestSync, late)));
    while (nanos - samples.getFirst().nanos > Strain.WINDOW.toNanos()) {
      samples.removeFirst();
    }
  }

  synchronized Strain total() {
    return samples.stream().map(Sample::strain).reduce(Strain.NONE, Strain::plus);
  }
}
