package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeSecrets;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.dataplane.sys.thread.Failures;
import io.meshd.dataplane.sys.thread.Supervisor;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the last state on disk, so that a node can restart without a manager. Writes it whole and
 * atomically, at most once per second and with pauses that grow with the time that a write takes:
 * after a crash the state on disk may be a little older. A change of a service's policy or routes
 * ends the pause, so that a restart does not bring the earlier rules back.
 */
public final class StateCache implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StateCache.class);
  private static final Duration SHORTEST_PAUSE = Duration.ofSeconds(1);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

  /** How much longer than a write the pause after it is. */
  private static final int PAUSE_FACTOR = 30;

  private final StateFiles files;
  private final @Nullable DataKeys keys;
  private final String nodeId;
  private @Nullable ClusterState unwritten;
  private ClusterState last = ClusterState.empty();
  private boolean urgent;

  /** The record whose key rings were written last, as they rarely change. */
  private @Nullable ClusterRecord ringsOf;

  // What was written last of the node's own tasks.
  private @Nullable ClusterState tasks;
  private @Nullable ClusterState payloads;

  private boolean closed;
  private @Nullable Thread writer;

  /**
   * @param keys of this node's disk; null while they are locked, when nothing is written
   * @param nodeId this node's ID: only the specs, secrets and configs of its own tasks are kept
   */
  public StateCache(StateFiles files, @Nullable DataKeys keys, String nodeId) {
    this.files = files;
    this.keys = keys;
    this.nodeId = nodeId;
  }

  /** The state on disk; the empty one when there is none or it cannot be read. */
  public ClusterState load() {
    try {
      return files.load(keys, nodeId);
    } catch (IOException | RuntimeException e) {
      LOG.warn("cannot read the cached cluster state in {}: {}", files.state(), e.getMessage());
      return ClusterState.empty();
    }
  }

  /** Writes the state soon, within about a second if writes are quick. */
  public synchronized void keep(ClusterState state) {
    boolean lastIsWritten = unwritten == null;
    unwritten = state;
    RecordMap.changes(
        last.services(),
        state.services(),
        (_, before, now) -> urgent |= !Objects.equals(access(before), access(now)));
    last = state;
    if (writer == null && !closed) {
      // A virtual thread would keep one of the few carriers from the API's calls while it encodes.
      writer =
          Thread.ofPlatform().daemon().name("state-cache").start(Supervisor.restarting(this::run));
    }
    if (lastIsWritten || urgent) {
      notifyAll(); // otherwise the writer pauses after a write, and goes on by itself
    }
  }

  private static @Nullable ServiceAccess access(@Nullable ServiceRecord service) {
    return service == null ? null : ServiceAccess.of(service.spec());
  }

  private void run() {
    try {
      while (true) {
        ClusterState state;
        synchronized (this) {
          while (unwritten == null && !closed) {
            wait();
          }
          if (unwritten == null) {
            return;
          }
          state = unwritten;
          unwritten = null;
          urgent = false;
        }
        long began = System.nanoTime();
        write(state);
        pause(pauseAfter(System.nanoTime() - began));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static long pauseAfter(long writeNanos) {
    return Math.clamp(PAUSE_FACTOR * writeNanos, SHORTEST_PAUSE.toNanos(), LONGEST_PAUSE.toNanos());
  }

  private synchronized void pause(long nanos) throws InterruptedException {
    long end = System.nanoTime() + nanos;
    for (long left = nanos / 1_000_000; left > 0 && !closed && !urgent; ) {
      wait(left);
      left = (end - System.nanoTime()) / 1_000_000;
    }
  }

  private void write(ClusterState state) {
    if (keys == null) {
      return;
    }
    // Two caches exist for a moment while a node changes its role.
    try {
      synchronized (StateCache.class) {
        ClusterRecord cluster = state.cluster();
        if (cluster != null && (ringsOf == null || !cluster.hasKeysOf(ringsOf))) {
          files.keepKeys(cluster, keys);
          ringsOf = cluster;
        }
        keepOwn(state);
        files.keep(state);
      }
    } catch (IOException e) {
      LOG.warn("cannot write the cluster state to {}: {}", files.state(), e.getMessage());
    } catch (RuntimeException e) {
      // The next state may be better, and needs this thread.
      Failures.record("thread state-cache", e);
    }
  }

  private void keepOwn(ClusterState state) throws IOException {
    ClusterState ownPayloads = NodeSecrets.ownPayloads(state, nodeId);
    ClusterState ownTasks = NodeSecrets.ownTasks(state, nodeId);
    try {
      if (!ownPayloads.equals(payloads)) {
        files.keepPayloads(ownPayloads);
        payloads = ownPayloads;
      }
      if (!ownTasks.equals(tasks)) {
        files.keepTasks(ownTasks);
        tasks = ownTasks;
      }
    } catch (IOException e) {
      LOG.warn("cannot write the task specs to {}: {}", files.runDir(), e.getMessage());
      payloads = null;
      tasks = null;
      files.dropTasks();
    }
  }

  /** Writes a pending state and ends. */
  @Override
  public void close() {
    Thread running;
    synchronized (this) {
      closed = true;
      running = writer;
      notifyAll();
    }
    if (running != null) {
      try {
        running.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
