package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.format.StateDelta;
import io.meshd.daemon.state.view.ConcernedNodes;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The manager's recent states for the nodes that watch it, without secrets. Keeps {@value #KEPT},
 * so that a reconnecting node gets a delta. States share unchanged parts, so they cost little.
 *
 * <p>A change wakes only the watches of the nodes that it concerns. The others get it with their
 * next beat. A new service without published ports wakes no watch before it has tasks.
 */
public final class StateFeed implements StateListener {
  private static final int KEPT = 128;

  private final ReentrantLock lock = new ReentrantLock();
  private final Deque<ClusterState> recent = new ArrayDeque<>();
  private final Map<String, Watcher> watchers = new HashMap<>();
  private ClusterState current = ClusterState.empty();

  /** The newest version that concerned every node. */
  private long forAll;

  /** Used by the thread that brings the states. */
  private final ConcernedNodes concerned = new ConcernedNodes();

  private static final class Watcher {
    final Condition news;

    /** The newest version that concerned this node. */
    long version;

    Watcher(Condition news) {
      this.news = news;
    }
  }

  @Override
  public void onState(ClusterState state) {
    ClusterState old = current();
    ClusterState next = state.redacted();
    @Nullable Set<String> nodes = onlyAddsServices(old, next) ? Set.of() : concerned.of(old, next);
    lock.lock();
    try {
      current = next;
      recent.addFirst(next);
      if (recent.size() > KEPT) {
        recent.removeLast();
      }
      if (nodes == null) {
        forAll = next.version();
        watchers.values().forEach(watcher -> watcher.news.signalAll());
        watchers.keySet().retainAll(next.nodes().keySet());
        return;
      }
      for (String id : nodes) {
        Watcher watcher = watchers.get(id);
        if (watcher != null) {
          watcher.version = next.version();
          watcher.news.signalAll();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Whether services without published ports are all that is new. The leader creates their tasks
   * some milliseconds later, and the nodes concerned then get both at once.
   */
  private static boolean onlyAddsServices(ClusterState old, ClusterState next) {
    int added = next.services().size() - old.services().size();
    if (added <= 0) {
      return false;
    }
    StateDelta change = StateDelta.between(old, next);
    return change.cluster() == null
        && change.nodes().none()
        && change.networks().none()
        && change.tasks().none()
        && change.endpoints().none()
        && change.nodeAddresses().none()
        && change.payloads() == null
        && change.payloadParts() == null
        && change.services().puts().size() == added // none was changed or removed
        && change.services().puts().values().stream()
            .noneMatch(service -> ServiceSpecs.publishesIngress(service.ports()));
  }

  public ClusterState current() {
    lock.lock();
    try {
      return current;
    } finally {
      lock.unlock();
    }
  }

  /** The state of that version, or null when it is not kept any more. */
  @Nullable ClusterState at(long version) {
    lock.lock();
    try {
      Iterator<ClusterState> each = recent.iterator();
      while (each.hasNext()) {
        ClusterState state = each.next();
        if (state.version() == version) {
          return state;
        }
      }
      return null;
    } finally {
      lock.unlock();
    }
  }

  /** Waits for a later version that concerns the node; false when none came within that time. */
  boolean awaitNews(String nodeId, long version, Duration limit) throws InterruptedException {
    lock.lock();
    try {
      long left = limit.toNanos();
      while (left > 0 && !hasNews(nodeId, version)) {
        left = watcher(nodeId).news.awaitNanos(left);
      }
      return hasNews(nodeId, version);
    } finally {
      lock.unlock();
    }
  }

  private boolean hasNews(String nodeId, long version) {
    return Math.max(forAll, watcher(nodeId).version) > version;
  }

  /** A node's watcher; a new one does not know the changes before it, so that they all count. */
  private Watcher watcher(String nodeId) {
    return watchers.computeIfAbsent(
        nodeId,
        id -> {
          Watcher watcher = new Watcher(lock.newCondition());
          watcher.version = current.version();
          return watcher;
        });
  }
}
