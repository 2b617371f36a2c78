package io.meshd.dataplane.loop;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.underlay.PathProber;
import io.netty.channel.EventLoop;
import java.util.Collection;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the periodic work of the first loop: it removes idle flows, probes what paths carry, and
 * runs {@link DataLoop#tick} of each loop. The loop wakes only when something is due, about once a
 * second while there are no flows.
 *
 * <p>Used by its loop only.
 */
final class LoopTimer implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(LoopTimer.class);

  /** Work that is due between two ticks is done together at the second one. */
  static final long TICK = 100_000_000L;

  /** The balancer's clock counts seconds, so it needs a tick in each. */
  static final long SECOND = 1_000_000_000L;

  private final EventLoop loop;
  private final LoadBalancer balancer;
  private final PathProber prober;
  private final Runnable loopsTick;
  private @Nullable Future<?> next;

  LoopTimer(EventLoop loop, LoadBalancer balancer, PathProber prober, Runnable loopsTick) {
    this.loop = loop;
    this.balancer = balancer;
    this.prober = prober;
    this.loopsTick = loopsTick;
  }

  @Override
  public void run() {
    try {
      balancer.tick();
      prober.tick(System.nanoTime());
      loopsTick.run();
    } catch (RuntimeException | Error e) {
      LOG.error("periodic work of a data loop failed", e);
    }
    awaitNext();
  }

  /** Sets the VTEPs whose paths are probed. */
  void use(Collection<IpAddress> vteps) {
    prober.use(vteps, System.nanoTime());
    awaitNext();
  }

  /** Sends the probes that are due now instead of at the next tick. */
  void tickPaths() {
    prober.tick(System.nanoTime());
    awaitNext();
  }

  /** Probes all paths now instead of later. */
  void probeNow() {
    prober.hurry(System.nanoTime());
    awaitNext();
  }

  private void awaitNext() {
    if (next != null) {
      next.cancel(false);
    }
    long now = System.nanoTime();
    long pause = pause(now, balancer.flows().size() > 0, prober.next(now));
    balancer.expectTickIn(pause);
    next = loop.schedule(this, pause, TimeUnit.NANOSECONDS);
  }

  /**
   * Nanoseconds until the next tick at which something is due.
   *
   * @param due time of the next probe
   */
  static long pause(long now, boolean flows, long due) {
    long tick = TICK - Math.floorMod(now, TICK);
    if (flows) {
      return tick;
    }
    long second = SECOND - Math.floorMod(now, SECOND);
    long late = due - now - tick;
    return late <= 0 ? tick : Math.min(second, tick + (late + TICK - 1) / TICK * TICK);
  }
}
