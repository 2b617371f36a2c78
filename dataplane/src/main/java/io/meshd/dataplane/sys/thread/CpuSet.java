package io.meshd.dataplane.sys.thread;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Binds a thread to one processor, or releases it to all processors that it could use at first
 * (sched_setaffinity(2)). Created and used on that thread.
 */
public final class CpuSet {
  /** Processors in the C library's cpu_set_t. */
  private static final int CAPACITY = 1024;

  private final MemorySegment allowed = Arena.ofAuto().allocate(CAPACITY / 8, 8);
  private final MemorySegment one = Arena.ofAuto().allocate(CAPACITY / 8, 8);

  /** Remembers the processors that the calling thread may use. */
  public CpuSet() {
    Libc.schedGetaffinity(0, allowed);
  }

  public int count() {
    int count = 0;
    for (int at = 0; at < CAPACITY / 8; at += 8) {
      count += Long.bitCount(allowed.get(JAVA_LONG, at));
    }
    return count;
  }

  /** The processor that the thread runs on now. */
  public int current() {
    return Libc.schedGetcpu();
  }

  /** Binds the thread to a processor; false, with nothing changed, if it may not run there. */
  public boolean bind(int processor) {
    if (processor < 0 || processor >= CAPACITY || (word(processor) & 1L << processor) == 0) {
      return false;
    }
    one.fill((byte) 0);
    one.set(JAVA_LONG, at(processor), 1L << processor);
    return Libc.schedSetaffinity(0, one) >= 0;
  }

  public void release() {
    Libc.schedSetaffinity(0, allowed);
  }

  private long word(int processor) {
    return allowed.get(JAVA_LONG, at(processor));
  }

  private static long at(int processor) {
    return (long) Long.BYTES * (processor / Long.SIZE);
  }
}
