package io.meshd.dataplane.vxlan;

import io.meshd.dataplane.PathQuality;
import java.time.Duration;

/**
 * Measures round trip time and loss of one path with the smallest probes. Has no clock and no
 * socket, like {@link PathSearch}, whose probes are larger, so that answers can be told apart. A
 * probe is lost if it is not answered before the next one is due.
 *
 * <p>A path without loss is probed rarely: its next probe is due only after the long pause. The
 * short pause follows each probe without an answer, and all probes while one of the last {@value
 * #WINDOW} was lost, so that the loss is that of the last minute.
 *
 * <p>Before the first answer, the other VTEP may not know this one yet. Probes without an answer
 * then count as lost only after {@link #EARLY_PAUSES} short pauses. The pause doubles up to
 * eightfold, unless the long pause equals the short one: a health check then waits for the result.
 */
public final class PathQualityMeter {
  /** Number of probes that the loss is computed from: about a minute's on a path with loss. */
  private static final int WINDOW = 64;

  /** A new round trip time has a weight of one in eight (RFC 6298 section 2.3). */
  private static final int SMOOTHING = 8;

  /** Time without a first answer after which the path counts as broken, in short pauses. */
  private static final int EARLY_PAUSES = 15;

  private static final int MAX_DOUBLINGS = 3;

  private final long since;

  /** One bit for each probe, the newest lowest; set if the probe was lost. */
  private long lost;

  private int counted;
  private volatile int unanswered;
  private boolean waiting;
  private long nonce;
  private long sent;
  private long longPause;
  private long next;
  private long roundTrip;
  private volatile PathQuality quality = PathQuality.UNKNOWN;

  /**
   * @param now nanoseconds of a monotonic clock, as in all methods here
   */
  public PathQualityMeter(long now) {
    since = now;
    next = now;
  }

  /** Whether the next probe is due. */
  public boolean isDue(long now) {
    return now - next >= 0;
  }

  /** When the next probe is due, by the clock of the constructor. */
  public long next() {
    return next;
  }

  /**
   * Records that a probe was sent.
   *
   * @param pause time for the answer, and until the next probe of a path with loss
   * @param longPause time until the next probe of a path without loss
   */
  public void sent(long probe, long now, long pause, long longPause) {
    if (waiting && roundTrip != 0) {
      count(1);
    } else if (waiting && now - since >= EARLY_PAUSES * pause) {
      quality = new PathQuality(null, 1.0);
    }
    int before = unanswered; // only one thread writes it
    unanswered = waiting ? before + 1 : before;
    waiting = true;
    nonce = probe;
    sent = now;
    this.longPause = longPause;
    boolean backsOff = roundTrip == 0 && longPause > pause;
    next = now + (backsOff ? pause << Math.min(unanswered, MAX_DOUBLINGS) : pause);
  }

  /** Records an answer. Only an answer to the last probe counts. */
  public void answered(long probe, long now) {
    if (!waiting || probe != nonce) {
      return;
    }
    waiting = false;
    unanswered = 0;
    long sample = Math.max(1, now - sent);
    // The first probes may wait for a daemon that is starting, and would distort the next minutes.
    boolean restart = roundTrip == 0 || (counted < SMOOTHING && sample < roundTrip);
    roundTrip = restart ? sample : roundTrip + (sample - roundTrip) / SMOOTHING;
    count(0);
    if (lost == 0) {
      next = sent + longPause;
    }
  }

  private void count(int bit) {
    lost = lost << 1 | bit;
    counted = Math.min(counted + 1, WINDOW);
    quality = new PathQuality(Duration.ofNanos(roundTrip), (double) Long.bitCount(lost) / counted);
  }

  /** Whether so many of the last probes were all lost. */
  public boolean isSilent(int probes) {
    return unanswered >= probes;
  }

  /** The current measurement; on any thread. */
  public PathQuality quality() {
    return quality;
  }
}
