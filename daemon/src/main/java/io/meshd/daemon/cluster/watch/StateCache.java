package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.view.NodeSecrets;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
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
  private final ControlLoop writer =
      new ControlLoop("state-cache", "store the cluster state", this::pauseAndWrite)
          .retryWith(Backoff.slow())
          .atEnd(this::write)
          .onPlatformThread();

  /** Used by the passes only. */
  private long nextWrite = System.nanoTime();

  private final AtomicReference<@Nullable ClusterState> unwritten = new AtomicReference<>();
  private ClusterState last = ClusterState.empty();

  /** The record whose key rings were written last, as they rarely change. */
  private @Nullable ClusterRecord ringsOf;

  // What was written last of the node's own tasks.
  private @Nullable ClusterState tasks;
  private @Nullable ClusterState payloads;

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

  Path leftHistories() {
    return files.leftHistories();
  }

  /** Writes the state soon, within about a second if writes are quick. */
  public synchronized void keep(ClusterState state) {
    unwritten.set(state);
    RecordMap.changes(
        last.services(),
        state.services(),
        (_, before, now) -> {
          if (!Objects.equals(access(before), access(now))) {
            writer.wakeUrgently();
          }
        });
    last = state;
    writer.wake();
    writer.start();
  }

  private static @Nullable ServiceAccess access(@Nullable ServiceRecord service) {
    return service == null ? null : ServiceAccess.of(service.spec());
  }

  private void pauseAndWrite() throws IOException, InterruptedException {
    writer.pause(Duration.ofNanos(nextWrite - System.nanoTime()));
    long began = System.nanoTime();
    try {
      write();
    } finally {
      long now = System.nanoTime();
      long pause = PAUSE_FACTOR * (now - began);
      nextWrite = now + Math.clamp(pause, SHORTEST_PAUSE.toNanos(), LONGEST_PAUSE.toNanos());
    }
  }

  private void write() throws IOException {
    ClusterState state = unwritten.get();
    if (keys == null || state == null) {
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
      throw new IOException(files.state() + ": " + e.getMessage(), e);
    }
    unwritten.compareAndSet(state, null);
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
    writer.finish();
  }
}
