package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.OpenProblems;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.security.NodeRole;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.thread.Supervisor;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that this node should have another role, and changes it. Retries until that works, or the
 * managers say that the node was removed.
 */
public final class RoleFollower implements StateListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RoleFollower.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final Change change;
  private final OpenProblems problems = new OpenProblems();
  private String nodeId = "";
  private NodeRole role = NodeRole.WORKER;
  private @Nullable NodeRole wanted;
  private boolean running;
  private boolean closed;

  /** Changes the role; blocks. */
  @FunctionalInterface
  public interface Change {
    void to(NodeRole role) throws IOException, InterruptedException;
  }

  public RoleFollower(Change change) {
    this.change = change;
  }

  /** Sets the node and its present role. */
  public synchronized void follow(String id, NodeRole now) {
    if (!nodeId.equals(id)) {
      wanted = null;
    }
    nodeId = id;
    role = now;
  }

  @Override
  public synchronized void onState(ClusterState state) {
    NodeRecord node = state.nodes().get(nodeId);
    if (node == null) {
      return;
    }
    want(node.manager() ? NodeRole.MANAGER : NodeRole.WORKER);
  }

  /** Takes a role that was learned from elsewhere than a state. */
  public synchronized void want(NodeRole learned) {
    wanted = learned;
    if (wanted != role && !running && !closed) {
      running = true;
      Thread.ofVirtual().name("role").start(Supervisor.restarting(this::run));
    }
  }

  private void run() {
    try {
      for (NodeRole next = next(); next != null; next = next()) {
        try {
          change.to(next);
        } catch (RemovedNodeException e) {
          LOG.info("giving up changing this node's role to {}: {}", next.word(), ErrorText.of(e));
          giveUp(next);
        } catch (IOException e) {
          String problem = ErrorText.of(e);
          if (problems.isNew(next.word(), problem)) {
            LOG.warn("cannot change this node's role to {}, will retry: {}", next.word(), problem);
          }
          Thread.sleep(RETRY_INTERVAL);
        } catch (RuntimeException e) {
          if (problems.isNew(next.word(), e.toString())) {
            LOG.error("cannot change this node's role to {}, will retry", next.word(), e);
          }
          Thread.sleep(RETRY_INTERVAL);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Forgets a role until a state or a manager names it again. */
  private synchronized void giveUp(NodeRole tried) {
    if (wanted == tried) {
      wanted = null;
    }
  }

  private synchronized @Nullable NodeRole next() {
    if (wanted == null || wanted == role || closed) {
      running = false;
      if (problems.end() && wanted == role) {
        LOG.info("this node now has its desired role, {}", role.word());
      }
      return null;
    }
    return wanted;
  }

  @Override
  public synchronized void close() {
    closed = true;
  }
}
