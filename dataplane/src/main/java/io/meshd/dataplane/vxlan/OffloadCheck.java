package io.meshd.dataplane.vxlan;

/**
 * Decides whether the eBPF fast path's packets reach one peer intact. A round is an offload probe
 * and, a second later, the question how much of it arrived. Only an answer counts, so a peer that
 * is down changes nothing. The verdict changes after three rounds in a row that contradict it.
 *
 * <p>The fast path waits for the first verdict. So until then the question is also asked early, and
 * one complete answer is enough.
 *
 * <p>Times are those of {@link System#nanoTime}. Not thread-safe.
 */
public final class OffloadCheck {
  static final int ROUNDS_TO_CHANGE = 3;

  /** Lets the peer read the probe, on whichever loop. A timer of one second does not miss it. */
  static final long UNTIL_QUESTION = 900_000_000L;

  /** Pause after a probe that could not be sent, or a question without an answer. */
  static final long UNTIL_RETRY = 5_000_000_000L;

  static final long INTERVAL = 60_000_000_000L;

  static final long UNTIL_EARLY_QUESTION = 50_000_000L;

  /** What is known about the path. */
  public enum Result {
    PENDING,
    INTACT,
    CORRUPT,
    /** The peer answers no offload probes, like Linux's VXLAN. */
    UNTESTABLE
  }

  /** What is to be sent. */
  public enum Step {
    NOTHING,
    PROBE,
    QUESTION
  }

  private long due;
  private int nonce;

  /** Bytes of the probe of the current round; 0 between rounds. */
  private int bytes;

  private boolean asked;
  private int contradictions;
  private Result result = Result.PENDING;
  private long earlyDue;

  public OffloadCheck(long now) {
    due = now;
  }

  /** The step that the caller must take now. After {@link Step#PROBE} it calls {@link #probed}. */
  public Step next(long now) {
    if (now - due < 0) {
      if (asksEarly() && now - earlyDue >= 0) {
        earlyDue = now + UNTIL_EARLY_QUESTION;
        return Step.QUESTION;
      }
      return Step.NOTHING;
    }
    due = now + UNTIL_RETRY;
    asked = bytes > 0 && !asked;
    return asked ? Step.QUESTION : Step.PROBE;
  }

  /** {@code bytes}: 0 if the fast path does not send to this peer now. */
  public void probed(int nonce, int bytes, long now) {
    this.nonce = nonce;
    this.bytes = bytes;
    if (bytes > 0) {
      due = now + UNTIL_QUESTION;
      earlyDue = now + UNTIL_EARLY_QUESTION;
    } else if (result == Result.PENDING) {
      due = now;
    }
  }

  /** Whether {@link #next} should be called several times a second. */
  public boolean asksEarly() {
    return result == Result.PENDING && bytes > 0 && !asked;
  }

  /** Whether the peer is to report on a probe. It counts the bytes of only one at a time. */
  public boolean isInRound() {
    return bytes > 0;
  }

  public int nonce() {
    return nonce;
  }

  /** Takes the peer's answer; a late one is ignored. */
  public void answered(int nonce, int intact, long now) {
    boolean failed = intact < bytes;
    if (nonce != this.nonce || !(asked || (asksEarly() && !failed))) {
      return;
    }
    contradictions = failed == corrupts() ? 0 : contradictions + 1;
    if (contradictions == ROUNDS_TO_CHANGE || (result == Result.PENDING && !failed)) {
      contradictions = 0;
      result = failed ? Result.CORRUPT : Result.INTACT;
    }
    asked = false;
    bytes = 0;
    due = contradictions == 0 ? now + INTERVAL : now;
  }

  /** Starts the next round now, unless one is under way. */
  public void hurry(long now) {
    if (bytes == 0) {
      due = now;
    }
  }

  boolean corrupts() {
    return result == Result.CORRUPT;
  }

  public Result result() {
    return result;
  }
}
