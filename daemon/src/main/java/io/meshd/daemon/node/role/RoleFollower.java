package io.meshd.daemon.node.role;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that this node should have another role, and changes it. Retries until that works, or the
 * managers say that the node was removed.
 */
public final class RoleFollower implements StateListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RoleFollower.class);

  private final Change change;

  /** Quiet, because a node that was just demoted has a state that still calls it a manager. */
  private final ControlLoop loop =
      new ControlLoop("role", "change this node's role", this::changeRole)
          .retryWith(Backoff.everySecond())
          .quiet();

  private String nodeId = "";
  private NodeRole role = NodeRole.WORKER;
  private @Nullable NodeRole wanted;

  /** Keeps each new state from ending the pause after a failed change. */
  private boolean changing;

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
    boolean news = wanted != learned;
    wanted = learned;
    if (news || (wanted != role && !changing)) {
      changing = true;
      loop.wake();
      loop.start();
    }
  }

  private void changeRole() throws IOException, InterruptedException {
    NodeRole next = next();
    if (next == null) {
      return;
    }
    try {
      change.to(next);
    } catch (RemovedNodeException e) {
      LOG.info("giving up changing this node's role to {}: {}", next.word(), ErrorText.of(e));
      giveUp(next);
    } catch (IOException e) {
      throw new IOException("it should be a " + next.word() + ": " + ErrorText.of(e), e);
    }
    loop.wake(); // another role may be wanted by now
  }

  /** Forgets a role until a state or a manager names it again. */
  private synchronized void giveUp(NodeRole tried) {
    if (wanted == tried) {
      wanted = null;
    }
  }

  private synchronized @Nullable NodeRole next() {
    changing = wanted != null && wanted != role;
    return changing ? wanted : null;
  }

  @Override
  public void close() {
    loop.stop();
  }
}
