package io.meshd.dataplane.seal;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.MemorySegment;

/**
 * Remembers which numbers of a sender came: a bitmap of the newest ones, in a ring of words (RFC
 * 6479, the window of RFC 4303 section 3.4.3 without shifts). Older numbers count as come.
 *
 * <pre>
 *  0  next: the highest number that came, plus 1     8 bytes
 *  8  bits, number n at bit n modulo 8192            1024 bytes
 * </pre>
 *
 * <p>The caller provides the memory; a new window is all zeros. All loops share a window, because
 * the source port that chooses the loop is not authenticated.
 */
final class ReplayWindow {
  static final int BYTES = 8 + 1024;

  private static final int WORDS = 128;
  private static final int BITS = 64 * WORDS;

  /** One word less than the ring has, since only one bit of the newest word may be in use. */
  static final int WIDTH = BITS - 64;

  private final MemorySegment memory;
  private final long at;

  ReplayWindow(MemorySegment memory, long at) {
    this.memory = memory;
    this.at = at;
  }

  /** Whether a number is inside the window, or ahead of it, and has not come yet. */
  private boolean isNew(long number) {
    long next = memory.get(JAVA_LONG, at);
    return number >= next
        || (next - number <= WIDTH && (memory.get(JAVA_LONG, word(number)) & bit(number)) == 0);
  }

  /** Marks the number of an authentic datagram as one that came; false if it is not new. */
  synchronized boolean add(long number) {
    if (!isNew(number)) {
      return false;
    }
    long next = memory.get(JAVA_LONG, at);
    if (number >= next) {
      long newest = number >> 6;
      long first = Math.max(((next - 1) >> 6) + 1, newest - WORDS + 1);
      for (long w = first; w <= newest; w++) {
        memory.set(JAVA_LONG, word(w << 6), 0);
      }
      memory.set(JAVA_LONG, at, number + 1);
    }
    long word = word(number);
    memory.set(JAVA_LONG, word, memory.get(JAVA_LONG, word) | bit(number));
    return true;
  }

  /** The highest number that came, plus 1. */
  synchronized long next() {
    return memory.get(JAVA_LONG, at);
  }

  /** Counts all numbers below {@code next} as come, unless the window is that far already. */
  synchronized void skipTo(long next) {
    if (next > next()) {
      memory.asSlice(at + 8, WORDS * 8L).fill((byte) -1);
      memory.set(JAVA_LONG, word(next - 1), -1L >>> (63 - ((next - 1) & 63)));
      memory.set(JAVA_LONG, at, next);
    }
  }

  private long word(long number) {
    return at + 8 + ((number >> 6) % WORDS) * 8;
  }

  private static long bit(long number) {
    return 1L << (number & 63);
  }
}
