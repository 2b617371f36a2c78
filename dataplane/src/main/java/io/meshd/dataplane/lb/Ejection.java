package io.meshd.dataplane.lb;

/**
 * Back-off for one port of a backend that fails, behind a virtual IP or a published port. New
 * connections avoid it for 1 s after the first failure, and twice as long after each further one,
 * up to 8 s. A successful connection resets it. Failures during the back-off, of connections begun
 * before, do not add up. Times are of a monotonic clock. Thread-safe.
 */
public final class Ejection {
  /**
   * How much longer a connection waits for its backend if the service has client affinity. Another
   * backend lacks the client's session, so one or two lost SYNs must not move it.
   */
  public static final long AFFINITY_MILLIS = 2000;

  private static final long FIRST_MILLIS = 1000;
  private static final int DOUBLINGS = 3;

  /** Longer than an ejection, so that the attempt after each renews it. */
  private static final long MEMORY_MILLIS = 10_000;

  private volatile int failures;
  private volatile long untilMillis;
  private volatile long lastFailureMillis;

  /**
   * Records a failed connection.
   *
   * @return whether the port is ejected from now on, and was not before
   */
  public synchronized boolean failed(long nowMillis) {
    lastFailureMillis = nowMillis;
    if (isEjected(nowMillis)) {
      return false;
    }
    untilMillis = nowMillis + (FIRST_MILLIS << Math.min(failures, DOUBLINGS));
    failures = failures + 1;
    return true;
  }

  /** Records a successful connection. */
  public void connected() {
    if (failures != 0) {
      reset();
    }
  }

  private synchronized void reset() {
    failures = 0;
    untilMillis = 0;
  }

  long untilMillis() {
    return untilMillis;
  }

  public boolean isEjected(long nowMillis) {
    return failures != 0 && nowMillis < untilMillis;
  }

  /** Whether all connections have failed for 7 s or more, the last one within the last 10 s. */
  public boolean keepsFailing(long nowMillis) {
    return failures > DOUBLINGS && nowMillis - lastFailureMillis < MEMORY_MILLIS;
  }
}
