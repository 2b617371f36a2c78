package io.meshd.daemon.node;

import io.meshd.api.FlowCacheSetting;
import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.backup.Backup;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.join.ClusterBootstrap;
import io.meshd.daemon.cluster.join.JoinClient;
import io.meshd.daemon.cluster.join.PendingJoin;
import io.meshd.daemon.host.link.DockerBridges;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.node.config.AdvertiseAddress;
import io.meshd.daemon.node.config.ClusterPorts;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.node.role.RestoreRequest;
import io.meshd.daemon.node.role.RoleOpener;
import io.meshd.daemon.node.role.SwarmRequests;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.FirstIngress;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a node that is in no cluster into one: by init, join or restore. The caller holds the lock
 * of the {@link Node}.
 */
final class ClusterEntry {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterEntry.class);

  // moby daemon/cluster/errors.go
  private static final String IN_SWARM =
      "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and"
          + " join another one.";

  /** How long Docker lets the caller of a join wait for a manager's response. */
  private static final Duration JOIN_PATIENCE = Duration.ofSeconds(20);

  private final Node node;
  private final RoleOpener roles;
  private final ClusterExit exit;
  private final RestoredData data;
  private final MeshdConfig config;
  private final IdentityStore identities;
  private final Ids ids = Ids.random();
  private volatile @Nullable PendingJoin lastJoin;

  ClusterEntry(Node node, RoleOpener roles, ClusterExit exit, RestoredData data) {
    this.node = node;
    this.roles = roles;
    this.exit = exit;
    this.data = data;
    config = roles.config();
    identities = roles.identities();
  }

  private void requireInactive() {
    exit.requireFinished(); // or the old tasks would run on in the next swarm
    node.refuseWhileWaiting();
    if (node.active().find().isPresent() || pendingJoin() != null) {
      throw new ApiException(503, IN_SWARM);
    }
  }

  String init(Swarm.InitRequest request) throws IOException, InterruptedException {
    requireInactive();
    String listen = SwarmRequests.otherListenAddress(request.listenAddr(), config.listenAddr());
    int port = roles.listenAddress(listen).getPort();
    ClusterBootstrap bootstrap =
        ClusterBootstrap.of(SwarmRequests.plan(request, roles.description().read(), port), ids);
    NodeIdentity identity = located(bootstrap.identity()).withListenAddress(listen);
    List<Command> entries = new ArrayList<>(List.of(bootstrap.init(), bootstrap.node()));
    UnlockKey lock = Boolean.TRUE.equals(request.autoLockManagers()) ? UnlockKey.drawn() : null;
    if (lock != null) {
      entries.add(new Command.SetUnlockKey(bootstrap.init().at(), lock.toString()));
    }
    // Tried first, so that a refused request changes nothing on the host.
    StateMachine trial = new StateMachine();
    for (Command entry : entries) {
      if (trial.apply(entry) instanceof Outcome.Refused refused) {
        throw new ApiException(refused.reason().httpStatus(), refused.message());
      }
    }
    entries.addAll(FirstIngress.move(trial.state(), ownBridges(), ids.next()));
    boolean kernel =
        request.spec() != null
            && FlowCacheSetting.KERNEL.equals(request.spec().get(FlowCacheSetting.FIELD));
    return startFirstManager(identity, kernel, lock, entries, "created");
  }

  private static List<String> ownBridges() {
    try {
      return DockerBridges.withNodeBridges();
    } catch (IOException e) {
      LOG.warn("the ingress network may overlap a bridge of this node: {}", e.getMessage());
      return List.of();
    }
  }

  /** Begins a join, which takes the lock itself once a manager has admitted the node. */
  PendingJoin join(Swarm.JoinRequest request) throws IOException {
    requireInactive();
    String listen = SwarmRequests.otherListenAddress(request.listenAddr(), config.listenAddr());
    int port = roles.listenAddress(listen).getPort();
    JoinClient.Applicant applicant =
        SwarmRequests.applicant(request, roles.description().read(), port);
    requireFreePorts(listen);
    PendingJoin join = new PendingJoin(() -> tryJoin(request, applicant, listen), JOIN_PATIENCE);
    lastJoin = join;
    join.start();
    return join;
  }

  /** The join in progress, or null. Needs no lock. */
  @Nullable PendingJoin pendingJoin() {
    PendingJoin join = lastJoin;
    return join != null && join.isPending() ? join : null;
  }

  /** Returns whether there was a join to cancel. */
  boolean cancelJoin() {
    PendingJoin join = pendingJoin();
    if (join != null) {
      join.cancel();
    }
    return join != null;
  }

  private List<String> tryJoin(
      Swarm.JoinRequest request, JoinClient.Applicant applicant, @Nullable String listen)
      throws IOException, InterruptedException {
    JoinClient.Joined joined =
        JoinClient.join(SwarmRequests.managers(request), request.joinToken(), applicant);
    synchronized (node) {
      if (Thread.interrupted()) {
        throw new InterruptedException("the join was cancelled");
      }
      try {
        return finishJoin(request, joined, listen);
      } finally {
        lastJoin = null;
      }
    }
  }

  private List<String> finishJoin(
      Swarm.JoinRequest request, JoinClient.Joined joined, @Nullable String listen)
      throws IOException, InterruptedException {
    NodeIdentity identity = located(joined.identity()).withListenAddress(listen);
    deleteOldFiles();
    // Saved before the log counts on this node's vote, which has to return after a crash.
    identities.save(identity);
    try {
      node.enter(identity, joined.kernel(), roles::open);
    } catch (IOException | InterruptedException | RuntimeException e) {
      identities.delete();
      roles.announceFailedJoin(identity);
      throw e;
    }
    LOG.info("node {} joined cluster {}", identity.nodeId(), identity.clusterId());
    return SwarmRequests.warnings(request, identity.advertiseAddress(), joined.seenAddress());
  }

  String restore(
      byte[] file, @Nullable String advertiseAddr, @Nullable String unlockKey, boolean withoutData)
      throws IOException, InterruptedException {
    requireInactive();
    Backup backup =
        RestoreRequest.read(file, advertiseAddr, unlockKey, config.listenAddr().getPort());
    if (!withoutData) {
      data.require(backup.state(), backup.head().nodeId());
    }
    String listen = SwarmRequests.restoredListenAddress(backup.head(), config.listenAddr());
    return startFirstManager(
        located(backup.identity()).withListenAddress(listen),
        SwarmSettings.of(backup.state()).usesKernel(),
        backup.unlockKey(),
        RestoreRequest.commands(backup),
        "restored");
  }

  /**
   * Starts the first manager of a cluster. Saves the identity last: after a crash before that, the
   * log on disk belongs to no node and is deleted when the node next enters a cluster.
   */
  private String startFirstManager(
      NodeIdentity identity,
      boolean kernel,
      @Nullable UnlockKey lock,
      List<Command> entries,
      String verb)
      throws IOException, InterruptedException {
    requireFreePorts(identity.listenAddress());
    deleteOldFiles();
    var _ = identities.lock(lock);
    node.enter(
        identity,
        kernel,
        context -> {
          ManagerRole manager = roles.control().openFirstManager(context, roles.logDirectory());
          if (manager.write(entries) instanceof Outcome.Refused refused) {
            manager.close();
            roles.deleteLog();
            throw new ApiException(refused.reason().httpStatus(), refused.message());
          }
          return manager;
        });
    ActiveNode now = node.requireActive();
    try {
      identities.save(identity.withManagers(now.role().managers()));
    } catch (IOException e) {
      exit.leave(now); // otherwise the node would forget its cluster at the next start
      throw e;
    }
    LOG.info("node {} {} cluster {}", identity.nodeId(), verb, identity.clusterId());
    return identity.nodeId();
  }

  /** Notes in a new identity whether the node has its address only by translation. */
  private static NodeIdentity located(NodeIdentity identity) {
    return identity.withTranslated(!AdvertiseAddress.isHere(identity.vtep()));
  }

  /** Deletes what is left of an earlier cluster. */
  private void deleteOldFiles() throws IOException {
    identities.begin();
    roles.deleteState();
  }

  /**
   * Checks that no other program, such as a Docker Swarm on this machine, has the ports for control
   * and gossip. This comes before a join: if the node could not start after it, the managers would
   * list a node that is down.
   */
  private void requireFreePorts(@Nullable String listen) throws IOException {
    ClusterPorts.requireFree(roles.listenAddress(listen));
    ClusterPorts.requireFree(new InetSocketAddress(config.gossipPort()));
  }
}
