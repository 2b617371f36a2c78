package io.meshd.daemon.network.ingress;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The buffers of one loop, all of one size. The loop reads into one buffer; the others hold what a
 * receiver did not take at once, at most one for each direction of a connection.
 */
final class BufferPool {
  private static final Logger LOG = LoggerFactory.getLogger(BufferPool.class);

  static final int SIZE = 64 * 1024;

  /**
   * Limit for all loops together: 32 MiB. It counts against MaxDirectMemorySize (meshd.options), as
   * do the buffers of the data plane and of Netty. A relay that finds no free buffer works without
   * one: {@link StreamRelay}.
   */
  private static final int MAX_TOTAL = 512;

  /** Minimum for a loop: one to read into, and some for relays to hold. */
  private static final int MIN_PER_LOOP = 8;

  static final long NONE = 0;

  /** The pause after a refused allocation, which makes the loop wait for the garbage collector. */
  private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final Map<Long, MemorySegment> buffers = new HashMap<>();
  private final long[] free;
  private int freeCount;
  private final int limit;

  /** No buffer is allocated before this time. */
  private long pausedUntilNanos = System.nanoTime();

  /** {@code limit}: limit for this pool, at least 1. */
  BufferPool(int limit) {
    this.limit = limit;
    free = new long[limit];
  }

  static int share(int loops) {
    return Math.max(MIN_PER_LOOP, MAX_TOTAL / loops);
  }

  /** A buffer's address, or {@link #NONE} when all are taken. */
  long take() {
    if (freeCount > 0) {
      return free[--freeCount];
    }
    if (buffers.size() == limit || System.nanoTime() - pausedUntilNanos < 0) {
      return NONE;
    }
    MemorySegment buffer;
    try {
      buffer = Arena.ofAuto().allocate(SIZE, 4096);
    } catch (OutOfMemoryError e) {
      pausedUntilNanos = System.nanoTime() + PAUSE_NANOS;
      LOG.warn(
          "cannot allocate more proxy buffers for published ports; this event loop stays at"
              + " {} buffers for five minutes: {}",
          buffers.size(),
          e.toString());
      return NONE;
    }
    buffers.put(buffer.address(), buffer);
    return buffer.address();
  }

  /** The buffer at an address, for callers that write into it. */
  MemorySegment memory(long buffer) {
    return Objects.requireNonNull(buffers.get(buffer));
  }

  void giveBack(long buffer) {
    free[freeCount++] = buffer;
  }
}
