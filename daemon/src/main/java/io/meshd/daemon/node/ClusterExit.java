package io.meshd.daemon.node;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.node.role.LeaveWarning;
import io.meshd.daemon.node.role.LockedRole;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.node.role.RoleOpener;
import io.meshd.daemon.rest.volume.HeldServices;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import io.meshd.dataplane.sys.thread.Failures;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes a node out of its cluster. The caller holds the lock of the {@link Node}. */
final class ClusterExit implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterExit.class);

  // moby daemon/cluster/errors.go
  private static final String LOCKED =
      "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this"
          + " message.";
  private static final String PENDING =
      "This manager is waiting for its address. Leaving now erases its copy of the swarm's state,"
          + " which may be the only one, and the other managers keep counting it for their quorum."
          + " See \"meshctl info\" for how to move it, or use `--force` to ignore this message.";
  private static final String UNFINISHED =
      "cannot finish an interrupted swarm leave, so its tasks may still run: ";

  private final Node node;
  private final RoleOpener roles;

  /** The identity that an earlier daemon was giving up when it crashed. */
  private @Nullable NodeIdentity interrupted;

  ClusterExit(Node node, RoleOpener roles) {
    this.node = node;
    this.roles = roles;
  }

  /** {@code force}: leave also as a manager, or with the data of a service. */
  void leave(boolean force) throws IOException, InterruptedException {
    AddressWait wait = node.waiting();
    if (wait != null) {
      if (wait.identity().manager() && !force) {
        throw new ApiException(503, PENDING);
      }
      if (!force) {
        ClusterState cached = roles.cache(wait.identity()).load();
        refuse(HeldServices.leaveWarningByTasks(cached, wait.identity().nodeId()));
      }
      leaveUnstarted(wait.identity());
      return;
    }
    ActiveNode now = node.requireActive();
    if (now.role() instanceof LockedRole && !force) {
      throw new ApiException(503, LOCKED);
    }
    if (now.role() instanceof ManagerRole manager && !force) {
      String held = node.api().heldServices().leaveWarning();
      refuse((held.isEmpty() ? "" : held + " ") + LeaveWarning.of(manager));
    }
    // The services of a removed node wait already, and its removal has named them.
    if (!force && !now.role().isExpelled()) {
      refuse(node.api().heldServices().leaveWarning());
    }
    now.tasks().disconnectContainers(); // only an active node can return their addresses
    leave(now);
  }

  private static void refuse(String warning) {
    if (!warning.isEmpty()) {
      throw new ApiException(503, warning);
    }
  }

  /** Deactivates the node and deletes its files. */
  void leave(ActiveNode now) throws IOException {
    // The identity goes first: after a crash from here on, the next daemon finishes the leave.
    roles.identities().beginLeave();
    node.deactivate(now);
    finish();
  }

  /**
   * Removes what earlier daemons made for a cluster in which this one has not been active. Tells no
   * manager: this machine may be a clone of a node that works.
   */
  private void leaveUnstarted(NodeIdentity stored) throws IOException {
    NodeIdentity identity = AddressWait.onLoopback(stored);
    NodeForwarding opened =
        new NodeForwarding(
            roles.config(),
            node.flowCache().apply(),
            identity,
            roles.listenAddress(identity.listenAddress()).getPort(),
            InetAddress.getLoopbackAddress(),
            ClusterState::empty,
            () -> {});
    try (NodeTasks left =
        new NodeTasks(
            roles.config(),
            identity.nodeId(),
            opened,
            node.api().mountedSockets(),
            _ -> {},
            _ -> null,
            _ -> List.of(),
            HeldSlots.NONE,
            node.disks())) {
      roles.identities().beginLeave();
      node.stopWaiting();
      opened.leave(left::leave);
    } catch (IOException | RuntimeException e) {
      opened.abandon();
      throw e;
    }
    finish();
  }

  private void finish() throws IOException {
    node.standBy();
    node.flowCache().store(false);
    roles.deleteState();
    roles.identities().delete();
  }

  /**
   * Finishes a leave that a crash has interrupted, in the background. The daemon's start must not
   * wait for it: tasks have a grace period, and Docker starts later.
   */
  void finishInterruptedLeave() {
    try {
      interrupted = roles.identities().unfinishedLeave();
    } catch (IOException e) {
      LOG.error("{}{}", UNFINISHED, e.getMessage());
    }
    if (interrupted != null) {
      Thread.ofVirtual()
          .name("leave")
          .start(() -> Failures.isolate("swarm leave", this::requireFinished));
    }
  }

  /** Finishes an interrupted leave now, if there is one. Takes the lock itself. */
  void requireFinished() {
    synchronized (node) {
      if (interrupted == null) {
        return;
      }
      try {
        leaveUnstarted(interrupted);
      } catch (IOException e) {
        throw new ApiException(500, UNFINISHED + e.getMessage());
      }
      interrupted = null;
      LOG.info("finished the swarm leave that a crash had interrupted");
    }
  }

  /** Leaves an interrupted leave to the next daemon. */
  @Override
  public void close() {
    interrupted = null;
  }
}
