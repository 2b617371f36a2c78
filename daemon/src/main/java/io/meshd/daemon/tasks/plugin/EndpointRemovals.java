package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.state.ClusterState;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Removes the cluster's endpoints of this node's containers, which returns their addresses. Docker
 * waits for that, and dockerd's start too, so a removal that takes long, because the cluster has no
 * leader, continues in the background. {@link OrphanEndpoints} repeats one that fails.
 *
 * <p>Remembers the removed endpoints: this node's state is older than the leader's and may still
 * have them.
 */
final class EndpointRemovals {
  private static final Duration WAIT_LIMIT = Duration.ofSeconds(1);

  private final ClusterCalls cluster;
  private final Duration waitLimit;
  private final Map<String, FutureTask<Void>> removals = new ConcurrentHashMap<>();

  EndpointRemovals(ClusterCalls cluster) {
    this(cluster, WAIT_LIMIT);
  }

  /** {@code waitLimit}: how long Docker waits for a removal. */
  EndpointRemovals(ClusterCalls cluster, Duration waitLimit) {
    this.cluster = cluster;
    this.waitLimit = waitLimit;
  }

  /**
   * Removes an endpoint.
   *
   * @throws IOException also when that takes longer than a second
   */
  void remove(String endpointId) throws IOException {
    FutureTask<Void> removal =
        removals.compute(
            endpointId,
            (id, last) -> last == null || last.state() == Future.State.FAILED ? begin(id) : last);
    try {
      removal.get(waitLimit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException("the address will be released once the swarm has a leader", e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException error ? error : new IOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private FutureTask<Void> begin(String endpointId) {
    FutureTask<Void> removal =
        new FutureTask<>(
            () -> {
              cluster.detach(endpointId);
              return null;
            });
    Thread.ofVirtual().name("endpoint-removal").start(removal);
    return removal;
  }

  /** Whether the endpoint was removed; waits for the end of a removal that has begun. */
  boolean isRemoved(String endpointId) throws IOException {
    FutureTask<Void> removal = removals.get(endpointId);
    if (removal == null) {
      return false;
    }
    try {
      removal.get();
      return true;
    } catch (ExecutionException _) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** Forgets the removals of endpoints that this node's state no longer has. */
  void forget(ClusterState state) {
    removals
        .entrySet()
        .removeIf(one -> one.getValue().isDone() && !state.endpoints().containsKey(one.getKey()));
  }
}
