package io.meshd.daemon.network.ingress;

import io.meshd.dataplane.sys.Errno;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether most of a port's recent connections fail because this node lacks a resource. Some
 * still succeed then, as other connections end, so each failure adds a point and each success takes
 * one away. Ten seconds without a failure clear the score. Thread-safe; reading takes no lock.
 */
final class Shortage {
  /** What {@link #failed} takes when the node has as many connections as it may. */
  static final String CAPACITY = "capacity for connections";

  private static final int ALARM = 6;
  private static final int MOST = 16;

  /** A single burst of failures is no shortage. */
  private static final long SHORTEST_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(10);

  private volatile @Nullable Score score;

  private record Score(int points, String resource, long firstNanos, long lastNanos) {}

  /** What the node lacks if a call fails with this errno; null if it has another cause. */
  static @Nullable String resourceOf(int errno) {
    return switch (errno) {
      case Errno.EADDRNOTAVAIL, Errno.EADDRINUSE, Errno.EAGAIN -> "source ports";
      case Errno.EMFILE, Errno.ENFILE -> "file descriptors";
      case Errno.ENOBUFS, Errno.ENOMEM -> "socket memory";
      default -> null;
    };
  }

  /** {@code resource}: null if the connection failed for another reason. */
  synchronized void failed(@Nullable String resource, long nowNanos) {
    if (resource == null) {
      return;
    }
    Score old = score;
    score =
        old == null || nowNanos - old.lastNanos >= MEMORY_NANOS
            ? new Score(1, resource, nowNanos, nowNanos)
            : new Score(Math.min(old.points + 1, MOST), resource, old.firstNanos, nowNanos);
  }

  void succeeded() {
    if (score != null) {
      lower();
    }
  }

  private synchronized void lower() {
    Score old = score;
    score =
        old == null || old.points == 1
            ? null
            : new Score(old.points - 1, old.resource, old.firstNanos, old.lastNanos);
  }

  /** The resource that the node lacks, or null. */
  @Nullable String lacking(long nowNanos) {
    Score now = score;
    return now != null
            && now.points >= ALARM
            && now.lastNanos - now.firstNanos >= SHORTEST_NANOS
            && nowNanos - now.lastNanos < MEMORY_NANOS
        ? now.resource
        : null;
  }
}
