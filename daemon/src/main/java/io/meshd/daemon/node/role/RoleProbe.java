package io.meshd.daemon.node.role;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.cluster.history.Rival;
import io.meshd.daemon.cluster.history.RivalSearch;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the managers for this node's role at the start, and when it has had no leader for a while.
 * The node may have been demoted or removed while it was away; then the others keep it out of the
 * log, and no state says so. Until the first answer the node takes no part in elections: after
 * {@code swarm init --force-new-cluster}, former managers that return together would form the old
 * cluster again. A removed node gets no other role, and stays out of elections. A manager whose
 * users have gone on changing the old cluster stays in it ({@link Rival#lacksLaterChangeOf}).
 */
final class RoleProbe implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RoleProbe.class);
  private static final Duration LEADERLESS_LIMIT = Duration.ofSeconds(3);

  /**
   * How long elections wait for the first question to end, with or without an answer. Long, because
   * a busy node needs many seconds from opening its log to asking.
   */
  static final Duration FIRST_LIMIT = Duration.ofSeconds(60);

  /**
   * How long this node stays out of elections after each answer that it is no manager any more.
   * Long, because the manager that answers may restart in that time.
   */
  private static final Duration FORMER_LIMIT = Duration.ofMinutes(10);

  private final ManagerRole manager;
  private final ReplicatedLog log;
  private final RivalSearch rivals;
  private final Consumer<NodeRole> onRole;
  private final ControlLoop loop =
      new ControlLoop("role-probe", "ask the managers for this node's role", this::probe)
          .when(this::lacksLeader);

  /** A certificate request; null before the first pass. */
  private @Nullable String request;

  /** When this node last had a leader. Only for the own thread, and its checks while it waits. */
  private long lastLeader;

  private volatile String refusal = "";
  private volatile boolean removed;
  private volatile @Nullable Rival refusedRival;

  RoleProbe(ManagerRole manager, ReplicatedLog log, RivalSearch rivals, Consumer<NodeRole> onRole) {
    this.rivals = rivals;
    this.manager = manager;
    this.log = log;
    this.onRole = onRole;
  }

  void start() {
    loop.start();
  }

  /** Why the other managers refuse this node, or empty. */
  String refusal() {
    return refusal;
  }

  /** The manager whose worker this node refuses to become while it has no leader, or null. */
  @Nullable Rival refusedRival() {
    return refusedRival;
  }

  /** Whether this node has no leader, and a manager says that it was removed. */
  boolean removed() {
    return removed && !manager.hasLeader();
  }

  private void probe() throws InterruptedException {
    if (request != null) {
      var _ = ask(request);
      return;
    }
    String first = NodeKeys.request(NodeKeys.generate());
    if (manager.hasLeader() || !ask(first)) {
      log.abstain(Duration.ZERO);
    }
    lastLeader = System.nanoTime();
    request = first;
  }

  /** Whether this node has had no leader for a while. */
  private boolean lacksLeader() {
    if (!manager.hasLeader()) {
      return System.nanoTime() - lastLeader > LEADERLESS_LIMIT.toNanos();
    }
    lastLeader = System.nanoTime();
    refusal = "";
    refusedRival = null;
    if (removed) {
      removed = false;
      log.abstain(Duration.ZERO);
    }
    return false;
  }

  /**
   * Asks for this node's role. Returns whether a manager has named it, or has said that the node
   * was removed.
   */
  private boolean ask(String request) throws InterruptedException {
    try {
      NodeRole role = NodeCredentials.roleOf(manager.askCertificate(request));
      refusedRival = role == NodeRole.WORKER ? rivalToRefuse() : null;
      if (role == null || refusedRival != null) {
        return false;
      }
      removed = false;
      log.abstain(role == NodeRole.MANAGER ? Duration.ZERO : FORMER_LIMIT);
      onRole.accept(role);
      return true;
    } catch (RemovedNodeException e) {
      refusal = ErrorText.of(e);
      removed = true;
      log.abstain(FORMER_LIMIT);
      return true;
    } catch (IOException e) {
      refusal = ErrorText.of(e);
      LOG.debug("cannot get this node's role from a manager: {}", refusal);
      return false;
    }
  }

  private @Nullable Rival rivalToRefuse() throws InterruptedException {
    return rivals.askManagers().stream()
        .filter(rival -> rival.lacksLaterChangeOf(manager.state()))
        .findFirst()
        .orElse(null);
  }

  @Override
  public void close() {
    loop.close();
  }
}
