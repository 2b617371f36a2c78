package io.meshd.dataplane.vxlan;

/**
 * Decides whether the eBPF fast path's packets reach one peer intact. A round is an offload probe
 * and, a second later, the question how much of it arrived. Only an answer counts, so a peer that
 * is down changes nothing. The verdict changes after three rounds in a row that contradict it.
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
  private boolean corrupts;

  public OffloadCheck(long now) {
    due = now;
  }

  /** The step that the caller must take now. After {@link Step#PROBE} it calls {@link #probed}. */
  public Step next(long now) {
    if (now - due < 0) {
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
    }
  }

  public int nonce() {
    return nonce;
  }

  /** Takes the peer's answer; a late one is ignored. */
  public void answered(int nonce, int intact, long now) {
    if (!asked || nonce != this.nonce) {
      return;
    }
    boolean failed = intact < bytes;
    contradictions = failed == corrupts ? 0 : contradictions + 1;
    if (contradictions == ROUNDS_TO_CHANGE) {
      contradictions = 0;
      corrupts = failed;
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

  public boolean corrupts() {
    return corrupts;
  }
}
