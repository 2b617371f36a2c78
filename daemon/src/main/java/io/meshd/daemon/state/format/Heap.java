package io.meshd.daemon.state.format;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** How much state a heap can hold, and whether this process is about to run out of its own. */
public final class Heap {
  /** For all that is not the state. */
  private static final long BASE_BYTES = 64L << 20;

  private static final int COLLECT_PERCENT = 85;
  private static final int FULL_PERCENT = 75;

  /** Even the smallest heap may hold a state of this size. */
  private static final long MIN_CAPACITY = 8L << 20;

  private Heap() {}

  /** The state, or a copy of it, does not fit into this process. The message is for operators. */
  public static final class TooSmallException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public TooSmallException(String what) {
      super(tooSmallFor(what));
    }
  }

  public static String tooSmallFor(String what) {
    return ("the Java heap of %s is too small for %s: give this machine more memory or set a"
            + " larger -Xmx in MESHD_OPTS, and restart meshd")
        .formatted(StateSize.text(ceiling()), what);
  }

  public static long ceiling() {
    return Runtime.getRuntime().maxMemory();
  }

  /** The size of the state that a heap holds twice, as it does while it installs a snapshot. */
  public static long capacity(long heap) {
    return Math.max(MIN_CAPACITY, (heap - BASE_BYTES) / 2);
  }

  /** Whether the heap is nearly full with {@code more} bytes, garbage included. Cheap. */
  public static boolean looksFull(long more) {
    return used() + more > ceiling() / 100 * COLLECT_PERCENT;
  }

  /** Whether {@code more} bytes fit. Collects the garbage first if the heap looks full. */
  public static boolean hasRoom(long more) {
    if (!looksFull(more)) {
      return true;
    }
    System.gc();
    return used() + more <= ceiling() / 100 * FULL_PERCENT;
  }

  public static long used() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  /**
   * Returns a stream whose reads throw {@link TooSmallException} before its decoded content fills
   * the heap.
   */
  public static InputStream guarded(InputStream state, String what) {
    return new FilterInputStream(state) {
      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        if (!hasRoom(0)) {
          throw new TooSmallException(what);
        }
        return super.read(bytes, offset, length);
      }
    };
  }
}
