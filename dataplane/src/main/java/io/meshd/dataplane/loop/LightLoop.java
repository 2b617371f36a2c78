package io.meshd.dataplane.loop;

import io.meshd.dataplane.LightTraffic;
import io.meshd.dataplane.tap.QueueSteering;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link LightShare} to both sources of the light loop's frames: the TAPs' queues and
 * the underlay's sockets. Callers hold the data plane's lock.
 */
final class LightLoop {
  private static final Logger LOG = LoggerFactory.getLogger(LightLoop.class);

  private final LightShare share = new LightShare();
  private final QueueSteering steering;
  private final PortExchange sockets;
  private final Object lock;
  private boolean closed;

  /** {@code lock}: the data plane's. */
  LightLoop(QueueSteering steering, PortExchange sockets, Object lock) {
    this.steering = steering;
    this.sockets = sockets;
    this.lock = lock;
  }

  /** Called on the loop after each window, so another thread takes the lock. */
  void load(int cpuPercent) {
    if (cpuPercent > LightShare.SATURATED_PERCENT) {
      Thread.ofVirtual().name("meshd-light-share").start(this::shrink);
    }
  }

  private void shrink() {
    synchronized (lock) {
      if (!closed) {
        share.saturated(System.nanoTime());
        apply();
      }
    }
  }

  void everySecond() {
    if (share.grow(System.nanoTime())) {
      apply();
    }
  }

  private void apply() {
    LOG.debug("the light loop takes {} of {} buckets", share.buckets(), LightTraffic.BUCKETS);
    steering.share(share.buckets());
    sockets.lightShare(share.buckets());
  }

  /** Leaves the frames of all TAPs to the main loops. */
  void close() {
    closed = true;
    steering.share(0);
  }
}
