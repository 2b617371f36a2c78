package io.meshd.dataplane.vxlan;

import io.meshd.dataplane.PathQuality;
import io.meshd.dataplane.RoundTrip;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.LongConsumer;

/**
 * Measures round trip time and loss of one path all the time, with the smallest probes. Has no
 * clock and no socket, like {@link PathSearch}, whose probes are larger, so that answers can be
 * told apart. A probe is overdue after the short pause or two round trips, whichever is longer. It
 * then counts as lost, until its answer comes after all.
 *
 * <p>A steady path without loss is probed rarely: its next probe is due only after the long pause.
 * The short pause follows each probe without an answer, a change of the round trip time, and all
 * probes while one of the last {@value #WINDOW} was lost. After an overdue probe a round has
 * {@value #REPEATS} of them, so that random loss does not look like silence. The probes of an
 * outage are forgotten at its end, because they say nothing about the loss of a working path.
 *
 * <p>Before the first answer, the other VTEP may not know this one yet. Probes without an answer
 * then count as lost only after {@link #EARLY_PAUSES} short pauses. The pause doubles up to
 * eightfold, unless the long pause equals the short one: a health check then waits for the result.
 */
public final class PathQualityMeter {
  /** Number of probes that the loss is computed from: about a minute's on a path with loss. */
  private static final int WINDOW = 64;

  /** The round trip time is the median of so many, which a peer's short pause does not move. */
  private static final int SAMPLES = 5;

  private static final int REPEATS = 3;

  /** Overdue rounds in a row that make an outage. */
  private static final int OUTAGE = 5;

  /** Time without a first answer after which the path counts as broken, in short pauses. */
  private static final int EARLY_PAUSES = 15;

  private static final int MAX_DOUBLINGS = 3;

  /** A sample is steady if it differs from the median by at most half of that, and this. */
  private static final long JITTER = 50_000_000L;

  private final long since;

  /** The nonce of probe 0; those of the others count up from it. */
  private final long firstNonce;

  // By the probe's number modulo the window.
  private final long[] sentAt = new long[WINDOW];
  private final boolean[] answered = new boolean[WINDOW];

  private final long[] samples = new long[SAMPLES];
  private long sampled;
  private long median;
  private long latest;

  /** The number of the next probe. */
  private long sent;

  private long firstCounted;
  private long newestAnswered = -1;
  private long pause;
  private long longPause;
  private long next;

  // Read by other threads.
  private volatile int overdueRounds;
  private volatile PathQuality quality = PathQuality.UNKNOWN;
  private volatile RoundTrip roundTrip = RoundTrip.NONE;

  /**
   * @param now nanoseconds of a monotonic clock, as in all methods here
   * @param firstNonce random
   */
  public PathQualityMeter(long now, long firstNonce) {
    this.firstNonce = firstNonce;
    since = now;
    next = now;
  }

  /** Whether the next round is due. */
  public boolean isDue(long now) {
    return now - next >= 0;
  }

  /** When the next round is due, by the clock of the constructor. */
  public long next() {
    return next;
  }

  /**
   * Sends a round of probes.
   *
   * @param pause time until the next round of a path with loss
   * @param longPause time until the next round of a path without loss
   * @param sender gets the nonce of each probe
   */
  public void probe(long now, long pause, long longPause, LongConsumer sender) {
    this.pause = pause;
    this.longPause = longPause;
    int overdue = countOverdueRounds(now);
    overdueRounds = overdue;
    if (newestAnswered >= 0) {
      publish(now);
    } else if (overdue > 0 && now - since >= EARLY_PAUSES * pause) {
      quality = new PathQuality(null, 1.0);
    }
    boolean backsOff = newestAnswered < 0 && longPause > pause;
    next = now + (backsOff ? pause << Math.min(overdue, MAX_DOUBLINGS) : pause);
    boolean inDoubt = newestAnswered >= 0 && overdue > 0 && overdue < OUTAGE;
    for (int i = 0; i < (inDoubt ? REPEATS : 1); i++) {
      sentAt[slot(sent)] = now;
      answered[slot(sent)] = false;
      sender.accept(firstNonce + sent++);
    }
  }

  private static int slot(long probe) {
    return (int) (probe % WINDOW);
  }

  private boolean isOverdue(long probe, long now) {
    long measured = Math.min(Math.max(median, latest), RoundTrip.LONGEST.toNanos());
    return !answered[slot(probe)] && now - sentAt[slot(probe)] >= Math.max(pause, 2 * measured);
  }

  /** Counts those after the round of the newest answer. */
  private int countOverdueRounds(long now) {
    int rounds = 0;
    for (long probe = Math.max(newestAnswered + 1, sent - WINDOW); probe < sent; probe++) {
      boolean opensRound = probe == 0 || sentAt[slot(probe)] != sentAt[slot(probe - 1)];
      rounds += opensRound && isOverdue(probe, now) ? 1 : 0;
    }
    return rounds;
  }

  /** Records an answer, however late; false unless it is new, and to one of the last probes. */
  public boolean answered(long nonce, long now) {
    long probe = nonce - firstNonce;
    if (probe < Math.max(0, sent - WINDOW) || probe >= sent || answered[slot(probe)]) {
      return false;
    }
    answered[slot(probe)] = true;
    if (newestAnswered < 0 || overdueRounds >= OUTAGE) {
      firstCounted = probe;
    }
    newestAnswered = Math.max(newestAnswered, probe);
    overdueRounds = 0;
    long sample = Math.max(1, now - sentAt[slot(probe)]);
    add(sample);
    boolean calm = publish(now) == 0 && isSteady(sample);
    next = sentAt[slot(sent - 1)] + (calm ? longPause : pause);
    return true;
  }

  /** Takes a round trip time from another probe, if it shows a change. */
  public void observed(long sample, long now) {
    if (newestAnswered >= 0 && !isSteady(sample)) {
      add(sample);
      var _ = publish(now);
    }
  }

  private boolean isSteady(long sample) {
    return Math.abs(sample - median) <= median / 2 + JITTER;
  }

  private void add(long sample) {
    latest = sample;
    samples[(int) (sampled++ % SAMPLES)] = sample;
    long[] sorted = Arrays.copyOf(samples, (int) Math.min(sampled, SAMPLES));
    Arrays.sort(sorted);
    median = sorted[(sorted.length - 1) / 2];
  }

  /** Returns the number of lost probes. */
  private int publish(long now) {
    int received = 0;
    int lost = 0;
    int lostBeforeAnswer = 0;
    for (long probe = Math.max(firstCounted, sent - WINDOW); probe < sent; probe++) {
      if (answered[slot(probe)]) {
        received++;
        lostBeforeAnswer = lost;
      } else if (isOverdue(probe, now)) {
        lost++;
      }
    }
    Duration time = Duration.ofNanos(median);
    quality = new PathQuality(time, (double) lost / Math.max(1, received + lost));
    roundTrip = new RoundTrip(time, lostBeforeAnswer > 1);
    return lost;
  }

  /** Whether so many of the last rounds are all overdue. */
  public boolean isSilent(int rounds) {
    return overdueRounds >= rounds;
  }

  /** The current measurement; on any thread. */
  public PathQuality quality() {
    return quality;
  }

  /** The same for time limits; on any thread. A path that has just gone silent is not lossy. */
  public RoundTrip roundTrip() {
    return roundTrip;
  }
}
