package io.meshd.dataplane.lb;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Picks a random candidate in proportion to its weight. Each one that takes new flows has an
 * interval as long as its weight; a binary search finds that of a random number. Immutable; picking
 * allocates nothing.
 */
final class WeightedPicker {
  private final Candidate[] candidates;

  /** Exclusive end of each candidate's interval. */
  private final long[] ends;

  WeightedPicker(List<Candidate> from, Predicate<Candidate> included) {
    candidates =
        from.stream()
            .filter(candidate -> candidate.takesFlows() && included.test(candidate))
            .toArray(Candidate[]::new);
    ends = new long[candidates.length];
    long end = 0;
    for (int i = 0; i < ends.length; i++) {
      end += candidates[i].weight();
      ends[i] = end;
    }
  }

  boolean isEmpty() {
    return candidates.length == 0;
  }

  /** Picks a candidate; must not be called if {@link #isEmpty}. */
  Candidate draw(RandomGenerator random) {
    long number = random.nextLong(ends[ends.length - 1]);
    int found = Arrays.binarySearch(ends, number + 1);
    return candidates[found < 0 ? -found - 1 : found];
  }

  Candidate[] candidates() {
    return candidates;
  }
}
