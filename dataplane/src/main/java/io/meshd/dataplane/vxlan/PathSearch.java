package io.meshd.dataplane.vxlan;

import io.meshd.dataplane.PathTiming;
import java.util.random.RandomGenerator;

/**
 * Finds and confirms the MTU of one path by packetization layer path MTU discovery (RFC 8899): only
 * an answered probe proves that a size passes. Sizes are those of IP packets. Has no clock and no
 * socket: the caller asks {@link #due}, sends the probe and reports the result.
 *
 * <ul>
 *   <li><b>SEARCH</b>: probes {@link #BASE} first, or {@link #LEAST} if that is not answered; then
 *       1500 and 9000, then common MTUs, then the middle of the remaining range. A size does not
 *       pass if {@link #TRIES} probes are not answered. An MTU reported by a router or by the own
 *       interface also excludes larger sizes, and is probed next.
 *   <li><b>STEADY</b>: the MTU is known. It is probed again from time to time, and more rarely a
 *       larger size.
 *   <li><b>CONFIRM</b>: waits for the answer to that probe. After {@link #CONFIRM_TRIES} unanswered
 *       ones the search starts again. If smaller sizes are then answered, the path has a black
 *       hole. If none is, the other VTEP is gone, and the path keeps its MTU.
 * </ul>
 *
 * <p>The first search reports its result at its end, or when a size has failed. A search after a
 * failure reports an intermediate size as soon as the next probe is not answered at once, because
 * larger frames may be getting lost. So a short outage leaves the MTU as it was.
 */
public final class PathSearch {
  /** The MTU that every path is expected to carry (RFC 8899 section 5.1.2, BASE_PLPMTU). */
  public static final int BASE = 1200;

  /** The MTU that every path must carry, with rare exceptions (RFC 791). */
  public static final int LEAST = 576;

  public static final int MOST = 9000;

  static final int TRIES = 3;
  static final int CONFIRM_TRIES = 4;

  private static final long FIRST_PAUSE = 1_000_000_000L;
  private static final long LONGEST_PAUSE = 60_000_000_000L;
  private static final int ORDINARY = 1500;
  private static final int[] ANCHORS = {BASE, ORDINARY, MOST};
  private static final int[] COMMON = {
    1280, 1350, 1380, 1400, 1420, 1440, 1450, 1460, 1472, 1480, 1492, 4000, 4352, 7000, 8000, 8500,
    8800, 8900, 8950, 8976, 8992
  };

  private enum State {
    SEARCH,
    STEADY,
    CONFIRM
  }

  private final long answerWithin;
  private final long confirmEvery;
  private final long raiseEvery;
  private final RandomGenerator random;

  private long allowance;
  private State state = State.SEARCH;
  private int known;

  /** Bounds of the search: the largest answered size, or 0, and the smallest that fails. */
  private int low;

  private int high = MOST + 1;
  private int reported;
  private boolean everyStep;
  private boolean raiseAfterConfirm;

  /** The size that is probed, how often it was sent, and when the next step is due. */
  private int size = BASE;

  private int sent;
  private long next;
  private long raiseAt;
  private long confirmedAt;
  private long pause = FIRST_PAUSE;

  /** Probes of the known size that are still to be sent beside a search, and when. */
  private int rechecks;

  private long recheckAt;

  /**
   * @param now nanoseconds of a monotonic clock, as in all methods here
   */
  public PathSearch(PathTiming timing, RandomGenerator random, long now) {
    answerWithin = timing.answerWithin().toNanos();
    confirmEvery = timing.confirmEvery().toNanos();
    raiseEvery = timing.raiseEvery().toNanos();
    this.random = random;
    next = now;
  }

  /** Sets how long an answer may take on a slow path, in nanoseconds. */
  public void allow(long roundTrip) {
    allowance = roundTrip;
  }

  /** The path's MTU; 0 if it is unknown. */
  public int known() {
    return known;
  }

  /** When the {@link #known} size was last answered. */
  public long confirmedAt() {
    return confirmedAt;
  }

  /** Whether {@link #known} is the result of a finished search, not an intermediate size. */
  public boolean isSettled() {
    return state != State.SEARCH;
  }

  /** Whether a probe is waiting for its answer. */
  public boolean waits() {
    return sent > 0;
  }

  /** When {@link #due} must be called next. */
  public long next() {
    return next;
  }

  /** The size that is probed. */
  public int size() {
    return size;
  }

  /**
   * Advances the search.
   *
   * @return the size of the probe to be sent now, which counts as sent; 0 for none
   */
  public int due(long now) {
    if (now - next < 0) {
      return 0;
    }
    if (state == State.STEADY) {
      begin(now);
    } else if (sent >= (state == State.CONFIRM ? CONFIRM_TRIES : TRIES)) {
      unanswered(now);
    }
    if (now - next < 0) {
      return 0;
    }
    if (sent == 1 && low > 0) {
      publishStep(now);
    }
    sent++;
    next = now + Math.max(answerWithin, allowance);
    return size;
  }

  /**
   * Brings the next step forward to now: the known size is probed again and, once that is answered,
   * a larger one. A search for a larger size goes on, and {@link #recheck} confirms the known one.
   */
  public void hurry(long now) {
    if (state == State.SEARCH && low > 0 && known > 0) {
      rechecks = CONFIRM_TRIES;
      recheckAt = now;
    }
    if (sent > 0) {
      return;
    }
    if (state == State.STEADY) {
      raiseAt = now + raiseEvery;
      raiseAfterConfirm = true;
    }
    next = now;
  }

  /** The size of a probe to be sent now beside that of {@link #due}; 0 for none. */
  public int recheck(long now) {
    if (rechecks == 0 || now - recheckAt < 0) {
      return 0;
    }
    rechecks--;
    recheckAt = now + Math.max(answerWithin, allowance);
    return known;
  }

  /** Another probe than the last one of {@link #due} was answered. */
  public void rechecked(int answeredSize, long now) {
    if (known > 0 && answeredSize == known) {
      rechecks = 0;
      confirmedAt = now;
    }
  }

  private void begin(long now) {
    sent = 0;
    if (now - raiseAt < 0) {
      state = State.CONFIRM;
      size = known;
      return;
    }
    state = State.SEARCH;
    raiseAfterConfirm = false;
    low = known;
    high = MOST + 1;
    everyStep = false;
    step(now);
  }

  private void unanswered(long now) {
    sent = 0;
    if (state == State.CONFIRM) {
      restartSearch(MOST + 1);
      size = BASE;
    } else if (low > 0) {
      high = size;
      everyStep |= size <= known || known == 0;
      publishStep(now);
      step(now);
    } else if (size > LEAST) {
      size = size > BASE && BASE < high ? BASE : LEAST;
    } else {
      pause(now);
    }
  }

  private void pause(long now) {
    everyStep = false;
    high = MOST + 1;
    size = BASE;
    next = now + pause;
    pause = Math.min(2 * pause, LONGEST_PAUSE);
  }

  private void restartSearch(int below) {
    state = State.SEARCH;
    everyStep = true;
    low = 0;
    high = below;
    reported = 0;
  }

  /** The last probe was answered. */
  public void answered(long now) {
    if (sent == 0) {
      return;
    }
    sent = 0;
    pause = FIRST_PAUSE;
    if (state == State.CONFIRM) {
      settle(now);
      if (raiseAfterConfirm) {
        raiseAt = now;
        next = now;
      }
      return;
    }
    low = size;
    step(now);
  }

  /**
   * A router or this node's own interface has reported that the last probe was too big.
   *
   * @param mtu MTU in that report; 0 if it had none
   */
  public void tooBig(int mtu, long now) {
    if (sent == 0 || mtu >= size) {
      return;
    }
    sent = 0;
    if (state == State.CONFIRM || (mtu >= LEAST && mtu < low)) {
      restartSearch(size);
    } else if (size == LEAST) {
      pause(now);
      return;
    }
    high = Math.min(high, size);
    if (mtu >= LEAST) {
      high = Math.min(high, mtu + 1);
      reported = mtu;
    }
    step(now);
  }

  private void publishStep(long now) {
    if (everyStep) {
      known = low;
      confirmedAt = now;
    }
  }

  private void step(long now) {
    next = now;
    int candidate = candidate();
    if (candidate != 0) {
      size = candidate;
      return;
    }
    known = low;
    raiseAt = now + raiseEvery;
    settle(now);
  }

  private void settle(long now) {
    state = State.STEADY;
    everyStep = false;
    confirmedAt = now;
    next = now + confirmEvery * 3 / 4 + random.nextLong(confirmEvery / 2 + 1);
  }

  /** The size to probe next; 0 when the bounds are close enough. */
  private int candidate() {
    if (reported > low && reported < high) {
      int hint = reported;
      reported = 0;
      return hint;
    }
    if (low == 0) {
      return BASE < high ? BASE : LEAST;
    }
    for (int anchor : ANCHORS) {
      if (low < anchor && anchor < high) {
        return anchor;
      }
    }
    if (high - low <= (low < ORDINARY ? 8 : 64)) {
      return 0;
    }
    int first = 0;
    int count = 0;
    for (int i = 0; i < COMMON.length; i++) {
      if (low < COMMON[i] && COMMON[i] < high) {
        first = count == 0 ? i : first;
        count++;
      }
    }
    return count == 0 ? (low + high) / 2 : COMMON[first + count / 2];
  }
}
