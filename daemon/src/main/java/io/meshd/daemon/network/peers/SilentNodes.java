package io.meshd.daemon.network.peers;

import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Finds nodes whose daemon is silent while their machine runs. Their kernels carry the frames of
 * open flows for as long as they have announced ({@code flow-cache: kernel}), so these flows are to
 * last.
 *
 * <pre>
 *  suspected --> in {@link #unattended} --> for the announced time, while the machine answers
 *                         |
 *                         +--> heard again: until its announcements are in
 * </pre>
 *
 * <p>A node counts as unattended from the first suspicion, because the leader may declare it down
 * at the same moment. A machine that is gone loses its open flows a second later for that. Any sign
 * of its kernel is an answer: a refused connection too. Thread-safe.
 */
final class SilentNodes implements AutoCloseable {
  /** Long enough for a second SYN. */
  private static final Duration ANSWER = Duration.ofMillis(1200);

  private static final Duration PAUSE = Duration.ofSeconds(2);

  /** A node that is back announces its endpoints one by one. */
  private static final Duration RETURN = Duration.ofSeconds(3);

  private final Runnable changed;
  private final Map<String, Watch> watches = new ConcurrentHashMap<>();
  private volatile Function<String, RoundTrip> roundTrips = _ -> RoundTrip.NONE;

  /**
   * @param changed called on a thread of this class after a node has gone from {@link #unattended}
   */
  SilentNodes(Runnable changed) {
    this.changed = changed;
  }

  void useRoundTrips(Function<String, RoundTrip> source) {
    roundTrips = source;
  }

  /** IDs of the nodes whose endpoints stay where the state has them, whatever is announced. */
  Set<String> unattended() {
    return Set.copyOf(watches.keySet());
  }

  /**
   * Notes that a node's daemon does not answer any more.
   *
   * @param gossip the daemon's address
   * @param lease how long the node's kernel goes on without it
   */
  void suspected(String node, InetSocketAddress gossip, Duration lease) {
    Watch watch = new Watch(node, gossip, lease);
    Watch before = watches.put(node, watch);
    if (before != null) {
      before.thread.interrupt();
    }
    watch.thread.start();
  }

  /** Notes that the daemon, or its successor, answers. */
  void heard(String node) {
    Watch watch = watches.get(node);
    if (watch != null) {
      watch.returned.countDown();
    }
  }

  /** Forgets a node that has left. */
  void forget(String node) {
    Watch watch = watches.remove(node);
    if (watch != null) {
      watch.thread.interrupt();
    }
  }

  private final class Watch {
    final CountDownLatch returned = new CountDownLatch(1);
    final Thread thread;
    private final String node;
    private final InetSocketAddress gossip;
    private final long until;

    Watch(String node, InetSocketAddress gossip, Duration lease) {
      this.node = node;
      this.gossip = gossip;
      until = System.nanoTime() + lease.toNanos();
      thread = Thread.ofVirtual().name("silent-node").unstarted(this::run);
    }

    private void run() {
      try {
        boolean back = false;
        while (!back && System.nanoTime() - until < 0 && answers()) {
          back = returned.await(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
        }
        if (back) {
          Thread.sleep(RETURN);
        }
        if (watches.remove(node, this)) {
          changed.run();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // forgotten, or suspected anew
      }
    }

    /** False without a free file descriptor or source port. */
    private static boolean opens(Socket socket) {
      try {
        socket.bind(null);
        return true;
      } catch (IOException _) {
        return false;
      }
    }

    private boolean answers() {
      try (Socket socket = new Socket()) {
        if (!opens(socket)) {
          return true; // cannot tell
        }
        socket.connect(gossip, (int) roundTrips.apply(node).extend(ANSWER, 1).toMillis());
        return true;
      } catch (ConnectException e) {
        return true; // refused by the machine's kernel, as nobody has the port
      } catch (IOException e) {
        return false;
      }
    }
  }

  @Override
  public void close() {
    watches.keySet().forEach(this::forget);
  }
}
