package io.meshd.dataplane.vxlan;

/**
 * Decides whether the eBPF fast path's packets reach one peer intact. A round is an offload probe
 * and, a second later, the question how much of it arrived. Only an answer counts, so a peer that
 * is down changes nothing.
 *
 * <p>A lossy link also leaves probes incomplete. So each incomplete probe is followed by a control:
 * about as many single datagrams from a socket, which no offload touches. If the control loses as
 * large a share, the loss is the link's. Otherwise it is evidence against the offloads, and strong
 * evidence if the shares differ by more than half. The path is corrupt after {@value
 * #ROUNDS_TO_CHANGE} rounds in a row with strong evidence, or {@value #EVIDENCE_TO_BLAME} with any.
 * It is intact again after {@value #ROUNDS_TO_CHANGE} complete probes in a row.
 *
 * <p>The fast path waits for the first verdict. So until then the question is also asked early, and
 * one complete answer is enough.
 *
 * <p>Times are those of {@link System#nanoTime}. Not thread-safe.
 */
public final class OffloadCheck {
  static final int ROUNDS_TO_CHANGE = 3;

  /** At the worst rate of random loss, about one check in 50,000 has so much. */
  static final int EVIDENCE_TO_BLAME = 12;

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
    UNTESTABLE,
    /** The path loses some source ports, and the fast path cannot avoid them. */
    LOSES_PORTS
  }

  /** What is to be sent. */
  public enum Step {
    NOTHING,
    PROBE,
    QUESTION,
    /** Only of this check, and not of {@link BatchCheck}. */
    CONTROL
  }

  private long due;
  private int nonce;

  /** Bytes of the probe of the current round; 0 between rounds. */
  private int bytes;

  private boolean asked;
  private int passes;
  private int evidence;

  /** The share that the last probe has lost, while its control is due or under way; else 0. */
  private double probeLoss;

  private Result result = Result.PENDING;
  private long earlyDue;

  public OffloadCheck(long now) {
    due = now;
  }

  /**
   * The step that the caller must take now. After a probe or a control it calls {@link #probed}.
   */
  public Step next(long now) {
    if (now - due < 0) {
      if (asksEarly() && now - earlyDue >= 0) {
        earlyDue = now + UNTIL_EARLY_QUESTION;
        return Step.QUESTION;
      }
      return Step.NOTHING;
    }
    due = now + UNTIL_RETRY;
    if (asked) {
      probeLoss = 0; // without an answer, the round begins again
    }
    asked = bytes > 0 && !asked;
    return asked ? Step.QUESTION : probeLoss > 0 ? Step.CONTROL : Step.PROBE;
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

  /** Leaves out the probe that {@link #next} has asked for, which stays due. */
  public void postpone(long now) {
    bytes = 0;
    due = now;
  }

  /** Whether there is no verdict yet, or the last rounds have contradicted it. */
  public boolean isUndecided() {
    return result == Result.PENDING || evidence > 0 || passes > 0;
  }

  /** Whether {@link #next} should be called several times a second. */
  public boolean asksEarly() {
    return result == Result.PENDING && bytes > 0 && !asked && probeLoss == 0;
  }

  /** Whether the peer is to report on a probe. It counts the bytes of only one at a time. */
  public boolean isInRound() {
    return bytes > 0 || probeLoss > 0;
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
    double loss = failed ? 1 - (double) intact / bytes : 0;
    asked = false;
    bytes = 0;
    boolean goesOn = probeLoss > 0 ? judgeControl(loss) : judgeProbe(loss);
    due = now + (goesOn ? 0 : result == Result.PENDING ? UNTIL_RETRY : INTERVAL);
  }

  /** Returns whether the check goes on. */
  private boolean judgeProbe(double loss) {
    if (loss > 0) {
      passes = 0;
      probeLoss = corrupts() ? 0 : loss;
      return !corrupts();
    }
    evidence = 0;
    if (corrupts() && ++passes < ROUNDS_TO_CHANGE) {
      return true;
    }
    passes = 0;
    result = Result.INTACT;
    return false;
  }

  /** Returns whether the check goes on. */
  private boolean judgeControl(double loss) {
    double excess = probeLoss - loss;
    probeLoss = 0;
    evidence =
        excess <= 0 ? 0 : evidence + (excess > 0.5 ? EVIDENCE_TO_BLAME / ROUNDS_TO_CHANGE : 1);
    if (evidence >= EVIDENCE_TO_BLAME) {
      evidence = 0;
      result = Result.CORRUPT;
    }
    return evidence > 0;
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
