package io.meshd.daemon.node;

import io.meshd.api.NodeRole;
import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.node.role.ClusterRole;
import io.meshd.daemon.node.role.LockedRole;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.node.role.ManagersLog;
import io.meshd.daemon.node.role.NodeContext;
import io.meshd.daemon.node.role.RoleCertificate;
import io.meshd.daemon.node.role.RoleFollower;
import io.meshd.daemon.node.role.RoleOpener;
import io.meshd.daemon.node.role.SwarmRequests;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the role of an active node, while its forwarding and its tasks go on. Each change holds
 * the lock of the {@link Node}.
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

  private static final Duration REOPEN_PAUSE = Duration.ofSeconds(1);

  private final Node node;
  private final RoleOpener roles;
  private final IdentityStore identities;
  private final RoleFollower follower;

  RoleChanges(Node node, RoleOpener roles) {
    this.node = node;
    this.roles = roles;
    identities = roles.identities();
    follower =
        new RoleFollower(
            role -> {
              synchronized (node) {
                changeRole(role);
              }
            });
  }

  /** Finds out when the node is promoted or demoted. */
  RoleFollower follower() {
    return follower;
  }

  /** Follows the role of a node that becomes active; returns what its roles are opened with. */
  NodeContext begin(NodeIdentity identity) throws IOException {
    follower.follow(identity.nodeId(), identity.role());
    return new NodeContext(
        identity,
        new NodeCredentials(identity, identities.roots(identity)),
        identities,
        roles.description(),
        roles.files(),
        follower::want,
        this::reopenLater);
  }

  /** Follows no role until the next {@link #begin}. */
  void end() {
    follower.follow("", NodeRole.WORKER);
  }

  /**
   * Changes this node's role to the one that the cluster's state gives it.
   *
   * @throws IOException in words when that is not possible yet; {@link RoleFollower} tries again
   */
  private void changeRole(NodeRole role) throws IOException, InterruptedException {
    CurrentRole now = node.active().find().map(ActiveNode::currentRole).orElse(null);
    if (now == null) {
      return;
    }
    ClusterRole before = now.get();
    if (before.identity().role() == role) {
      follower.follow(before.identity().nodeId(), role);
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
            roles.deleteLog();
            return roles.open(context);
          });
    } else {
      // A log that is here was left by an earlier time as a manager.
      roles.deleteLog();
      now.become(identity, roles::open);
    }
    follower.follow(identity.nodeId(), identity.role());
    LOG.info("node {} is now a {}", identity.nodeId(), identity.role().word());
  }

  void unlock(String key) throws IOException, InterruptedException {
    CurrentRole now = node.requireActive().currentRole();
    if (!(now.get() instanceof LockedRole locked)) {
      throw now.get() instanceof ManagerRole
          ? new ApiException(409, "swarm is not locked")
          : noManager(now.get());
    }
    UnlockKey given = SwarmRequests.unlockKey(key);
    NodeIdentity identity = identities.unlock(given);
    PrivateKey own = identity == null ? null : identity.key();
    if (identity == null || own == null) {
      throw new ApiException(401, "swarm could not be unlocked: invalid key provided");
    }
    locked.credentials().renew(own, identity.certificate());
    roles.listen(identity, locked.credentials());
    try {
      now.reopenAs(identity, roles::open);
    } catch (IOException | InterruptedException | RuntimeException e) {
      roles.control().close();
      throw e;
    }
    LOG.info("node {} is unlocked", identity.nodeId());
  }

  /**
   * Makes this node the only manager, with the state that it has: for a cluster whose other
   * managers are lost. Those that return become workers.
   */
  String forceNewCluster(Swarm.InitRequest request) throws IOException, InterruptedException {
    CurrentRole now = node.requireActive().currentRole();
    NodeIdentity identity = now.get().identity();
    String listen =
        SwarmRequests.forcedListenAddress(
            request.listenAddr(), roles.listenAddress(identity.listenAddress()));
    SwarmRequests.requireKept(
        request, identity.controlAddress(), identity.vtep(), identity.dataPathPort());
    if (!(now.get() instanceof ManagerRole before)) {
      throw noManager(now.get());
    }
    if (!before.halted().isEmpty()) {
      throw new IOException(before.halted());
    }
    AtomicReference<@Nullable String> failure = new AtomicReference<>();
    now.reopenAs(
        listen == null ? identity : listenAt(listen, identity),
        context -> {
          try {
            ManagersLog.forceAlone(roles.logDirectory(), identities.dataKeys());
          } catch (IOException e) {
            failure.set(e.getMessage());
            return roles.control().openManager(context, roles.logDirectory());
          }
          ManagerRole alone = roles.control().openManager(context, roles.logDirectory());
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

  /** Returns the identity with that listen address. After a failure the old one applies. */
  private NodeIdentity listenAt(String address, NodeIdentity before) throws IOException {
    NodeIdentity moved = before.withListenAddress(address);
    try {
      node.listenAs(moved);
      identities.saveListenAddress(address);
    } catch (IOException e) {
      node.listenAs(before);
      throw e;
    }
    return moved;
  }

  static ApiException noManager(ClusterRole role) {
    return new ApiException(
        503, role instanceof LockedRole ? SwarmControl.LOCKED : ClusterAccess.WORKER);
  }

  /** Tries until the log opens: the disk may be full for a while. */
  private void reopenLater() {
    new ControlLoop("log-reopen", "open the Raft log", this::reopen).untilSuccess().start();
  }

  private void reopen() throws IOException, InterruptedException {
    Thread.sleep(REOPEN_PAUSE);
    synchronized (node) {
      CurrentRole now = node.active().find().map(ActiveNode::currentRole).orElse(null);
      if (now != null) {
        now.reopen(roles::open);
      }
    }
  }
}
