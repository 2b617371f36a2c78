package io.meshd.daemon.node;

import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.control.OpenProblems;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.node.role.ClusterRole;
import io.meshd.daemon.node.role.ControlListener;
import io.meshd.daemon.node.role.LockedRole;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.node.role.RoleCertificate;
import io.meshd.daemon.node.role.RoleFollower;
import io.meshd.daemon.node.role.SwarmRequests;
import io.meshd.daemon.raft.AtomixLog;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeRole;
import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.Command;
import io.meshd.daemon.state.Outcome;
import io.meshd.dataplane.sys.thread.Supervisor;
import java.io.IOException;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the membership of an active node, while its forwarding and its tasks go on. Each change
 * holds the lock of the {@link NodeMembership}.
 *
 * <pre>
 *   worker --promoted--> manager --demoted--> worker
 *   manager with autolock --restart--> locked --unlock--> manager
 *   manager --init --force-new-cluster--> manager, the only one
 *   manager --its Raft log fails--> manager, with the log opened again
 * </pre>
 */
final class RoleChanges {
  private static final Logger LOG = LoggerFactory.getLogger(RoleChanges.class);

  // moby daemon/cluster/errors.go
  private static final String NO_MANAGER =
      "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster"
          + " state. Please run this command on a manager node or promote the current node to a"
          + " manager.";

  private static final Duration REOPEN_PAUSE = Duration.ofSeconds(1);

  private final NodeMembership node;
  private final IdentityStore identities;
  private final ControlListener control;
  private final RoleFollower roles;

  RoleChanges(NodeMembership node, IdentityStore identities, ControlListener control) {
    this.node = node;
    this.identities = identities;
    this.control = control;
    roles =
        new RoleFollower(
            role -> {
              synchronized (node) {
                changeRole(role);
              }
            });
  }

  /** Finds out when the node is promoted or demoted. */
  RoleFollower follower() {
    return roles;
  }

  /**
   * Changes this node's role to the one that the cluster's state gives it.
   *
   * @throws IOException in words when that is not possible yet; {@link RoleFollower} tries again
   */
  private void changeRole(NodeRole role) throws IOException, InterruptedException {
    ActiveNode now = node.ofActive(Function.identity());
    if (now == null) {
      return;
    }
    ClusterRole before = now.member();
    if (before.identity().role() == role) {
      roles.follow(before.identity().nodeId(), role);
      return;
    }
    if (before instanceof ManagerRole manager) {
      manager.awaitRemoved();
    }
    NodeIdentity identity = RoleCertificate.ask(before);
    NodeRole given = identity.role();
    if (given == before.identity().role() && !(before instanceof ManagerRole m && m.removed())) {
      throw new IOException("the managers did not issue a certificate for the new role");
    }
    if (before instanceof ManagerRole) {
      // If it was promoted again before the demotion took effect, it joins the log as any worker.
      identity = identity.withRole(NodeRole.WORKER);
    }
    // Saved before the change: after a crash from here on, the node starts in its new role.
    identities.save(identity);
    if (before instanceof ManagerRole) {
      now.reopenAs(
          identity,
          context -> {
            DurableFiles.deleteFolder(node.logFolder());
            return node.member(context);
          });
    } else {
      // A log that is here was left by an earlier time as a manager.
      DurableFiles.deleteFolder(node.logFolder());
      now.become(identity, node::member);
    }
    roles.follow(identity.nodeId(), identity.role());
    LOG.info("node {} is now a {}", identity.nodeId(), identity.role().word());
  }

  void unlock(String key) throws IOException, InterruptedException {
    ActiveNode now = node.requireActive();
    if (!(now.member() instanceof LockedRole locked)) {
      throw now.member() instanceof ManagerRole
          ? new ApiException(409, "swarm is not locked")
          : noManager(now);
    }
    UnlockKey given = SwarmRequests.unlockKey(key);
    NodeIdentity identity = identities.unlock(given);
    PrivateKey own = identity == null ? null : identity.key();
    if (identity == null || own == null) {
      throw new ApiException(401, "swarm could not be unlocked: invalid key provided");
    }
    locked.credentials().renew(own, identity.certificate());
    node.openControl(identity, locked.credentials());
    try {
      now.reopenAs(identity, node::member);
    } catch (IOException | InterruptedException | RuntimeException e) {
      control.close();
      throw e;
    }
    LOG.info("node {} is unlocked", identity.nodeId());
  }

  /**
   * Makes this node the only manager, with the state that it has: for a cluster whose other
   * managers are lost. Those that return become workers.
   */
  String forceNewCluster(Swarm.InitRequest request) throws IOException, InterruptedException {
    ActiveNode now = node.requireActive();
    NodeIdentity identity = now.member().identity();
    SwarmRequests.requireListening(
        request.listenAddr(), node.listenAddress(identity.listenAddress()));
    SwarmRequests.requireKept(
        request, identity.controlAddress(), identity.vtep(), identity.dataPathPort());
    if (!(now.member() instanceof ManagerRole before)) {
      throw noManager(now);
    }
    if (!before.halted().isEmpty()) {
      throw new IOException(before.halted());
    }
    AtomicReference<@Nullable String> failure = new AtomicReference<>();
    now.reopen(
        context -> {
          try {
            var _ = AtomixLog.forceAlone(node.logFolder(), identities.dataKeys());
          } catch (IOException e) {
            failure.set(e.getMessage());
            return control.openManager(context, node.logFolder());
          }
          ManagerRole alone = control.openManager(context, node.logFolder());
          Command takeOver = new Command.TakeOver(Instant.now().toString(), identity.nodeId());
          if (alone.write(List.of(takeOver)) instanceof Outcome.Refused refused) {
            failure.set(refused.message());
          }
          return alone;
        });
    String why = failure.get();
    if (why != null) {
      throw new IOException(why);
    }
    LOG.warn("node {} is now the only manager", identity.nodeId());
    return identity.nodeId();
  }

  static ApiException noManager(ActiveNode now) {
    return new ApiException(
        503, now.member() instanceof LockedRole ? SwarmControl.LOCKED : NO_MANAGER);
  }

  void reopenLater() {
    Thread.ofVirtual().name("log-reopen").start(Supervisor.restarting(this::reopen));
  }

  /** Tries until the log opens: the disk may be full for a while. */
  private void reopen() {
    OpenProblems problems = new OpenProblems();
    try {
      for (boolean done = false; !done; ) {
        Thread.sleep(REOPEN_PAUSE);
        synchronized (node) {
          done = tryReopen(problems);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean tryReopen(OpenProblems problems) throws InterruptedException {
    ActiveNode now = node.ofActive(Function.identity());
    if (now == null) {
      return true;
    }
    try {
      now.reopen(node::member);
      if (problems.end()) {
        LOG.info("reopened the Raft log");
      }
      return true;
    } catch (IOException e) {
      String problem = String.valueOf(e.getMessage());
      if (problems.isNew("log", problem)) {
        LOG.error("cannot open the Raft log: {}", problem);
      }
      return false;
    }
  }
}
