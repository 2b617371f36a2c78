package io.meshd.dataplane.vxlan;

import io.meshd.dataplane.PathTiming;
import io.meshd.dataplane.vxlan.OffloadCheck.Step;

/**
 * Decides whether batches of datagrams (UDP_SEGMENT) reach one peer intact. A round is a probe, and
 * soon afterwards the question how much of it arrived. A check is a series of rounds:
 *
 * <ul>
 *   <li>On a healthy path it ends with the first batch, which arrives.
 *   <li>After an incomplete batch, each probe also has as many single datagrams. The path is broken
 *       when {@link #ROUNDS_TO_CHANGE} more batches have lost more than the single datagrams did.
 *       Ordinary loss hits those too, which ends the check. So do an unanswered question, and
 *       {@link #ROUNDS_TO_CLEAR} complete rounds in a row.
 *   <li>A broken path is healthy again after {@link #ROUNDS_TO_CHANGE} complete batches in a row.
 * </ul>
 *
 * <p>Times are those of {@link System#nanoTime}. Not thread-safe.
 */
public final class BatchCheck {
  /** At the worst rate of random loss, a few checks in a million blame batches. */
  static final int ROUNDS_TO_CHANGE = 12;

  static final int ROUNDS_TO_CLEAR = 3;

  /** Keeps the question from overtaking the probe, and from being coalesced with it. */
  static final long UNTIL_QUESTION = 50_000_000L;

  private final long answerWithin;
  private long allowance;
  private boolean broken;
  private boolean running;

  /** What is to be sent when it is {@link #due}; nothing while the question awaits its answer. */
  private Step step = Step.NOTHING;

  private long due;
  private int failures;
  private int passes;

  public BatchCheck(PathTiming timing) {
    answerWithin = timing.answerWithin().toNanos();
  }

  /** Sets how long an answer may take on a slow path, in nanoseconds. */
  public void allow(long roundTrip) {
    allowance = roundTrip;
  }

  public void start(long now) {
    running = true;
    failures = 0;
    passes = 0;
    step = Step.PROBE;
    due = now;
  }

  public boolean isRunning() {
    return running;
  }

  /** The step that the caller must take now. */
  public Step next(long now) {
    if (!running || now - due < 0) {
      return Step.NOTHING;
    }
    Step taken = step;
    switch (taken) {
      case PROBE -> {
        step = Step.QUESTION;
        due = now + UNTIL_QUESTION;
      }
      case QUESTION -> {
        step = Step.NOTHING;
        due = now + Math.max(answerWithin, allowance);
      }
      case NOTHING, CONTROL -> running = false;
    }
    return taken;
  }

  /** Whether this round's probe has single datagrams after its batch. */
  public boolean withSingles() {
    return failures > 0;
  }

  /** Takes the numbers of datagrams that did not arrive intact; a late answer is ignored. */
  public void answered(int lostInBatch, int lostSingles, long now) {
    if (!running || step != Step.NOTHING) {
      return;
    }
    step = Step.PROBE;
    due = now;
    if (lostInBatch == 0 && lostSingles == 0) {
      passes++;
      if (passes == (broken ? ROUNDS_TO_CHANGE : failures > 0 ? ROUNDS_TO_CLEAR : 1)) {
        end(false);
      }
    } else if (!broken && lostInBatch > lostSingles) {
      passes = 0;
      failures++;
      if (failures > ROUNDS_TO_CHANGE) {
        end(true);
      }
    } else {
      end(broken);
    }
  }

  /** The kernel has refused the batch with an error. Senders notice that, so nothing is lost. */
  public void refused() {
    end(false);
  }

  private void end(boolean verdict) {
    broken = verdict;
    running = false;
  }

  /** Whether the path loses batches, so that it must get single datagrams. */
  public boolean isBroken() {
    return broken;
  }
}
