package io.meshd.daemon.node;

import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.control.Managers;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.cluster.join.PendingJoin;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ClusterRole;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The node as the API sees it. Changes exclude one another; reads wait for none. */
record LocalSwarm(
    MeshdConfig config, Node node, ClusterEntry entry, RoleChanges roleChanges, ClusterExit exit)
    implements SwarmControl {
  @Override
  public String init(Swarm.InitRequest request) {
    return change(
        () ->
            Boolean.TRUE.equals(request.forceNewCluster())
                ? roleChanges.forceNewCluster(request)
                : entry.init(request));
  }

  @Override
  public List<String> join(Swarm.JoinRequest request) {
    PendingJoin join = change(() -> entry.join(request));
    return run(join::await);
  }

  @Override
  public String restore(
      byte[] file,
      @Nullable String advertiseAddr,
      @Nullable String unlockKey,
      boolean withoutData) {
    return change(() -> entry.restore(file, advertiseAddr, unlockKey, withoutData));
  }

  @Override
  public void unlock(String key) {
    var _ =
        change(
            () -> {
              roleChanges.unlock(key);
              return "";
            });
  }

  @Override
  public void leave(boolean force) {
    var _ =
        change(
            () -> {
              if (!entry.cancelJoin()) {
                exit.leave(force);
              }
              return "";
            });
  }

  private <T> T change(Step<T> step) {
    synchronized (node) {
      return run(step);
    }
  }

  /** Runs a step and turns its failure into the API's error. */
  private static <T> T run(Step<T> step) {
    try {
      return step.run();
    } catch (IOException e) {
      throw new ApiException(500, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ApiException(503, "interrupted");
    }
  }

  @FunctionalInterface
  private interface Step<T> {
    T run() throws IOException, InterruptedException;
  }

  @Override
  public byte[] backup(boolean locked) {
    ClusterRole role = node.requireActive().role();
    if (!(role instanceof ManagerRole manager)) {
      throw RoleChanges.noManager(role);
    }
    try {
      return manager.backup().toFile(locked);
    } catch (IOException e) {
      throw new ApiException(503, String.valueOf(e.getMessage()));
    }
  }

  private Optional<ClusterRole> role() {
    return node.active().find().map(ActiveNode::role);
  }

  /** Forwards a call to the leader. */
  void forward(Exchange exchange) throws InterruptedException {
    role()
        .orElseThrow(() -> new ApiException(503, RaftProposer.NO_LEADER))
        .forwarder()
        .forward(exchange);
  }

  @Override
  public LocalStatus localStatus() {
    AddressWait wait = node.waiting();
    if (wait != null) {
      return wait.localStatus();
    }
    PendingJoin join = entry.pendingJoin();
    ClusterRole role = role().orElse(null);
    if (role == null) {
      return join == null
          ? new LocalStatus("inactive", "", "", false, "", "", List.of())
          : new LocalStatus("pending", "", "", false, "", join.status(), List.of());
    }
    NodeIdentity identity = role.identity();
    return new LocalStatus(
        identity.locked() ? "locked" : "active",
        identity.nodeId(),
        identity.advertiseAddress(),
        identity.manager(),
        identity.clusterId(),
        role.error(),
        role.managers());
  }

  @Override
  public List<String> warnings() {
    return AddressWait.ofOptionalServers(config);
  }

  @Override
  public void catchUp() {
    if (role().orElse(null) instanceof ManagerRole manager && manager.hasLeader()) {
      manager.catchUp();
    }
  }

  @Override
  public ClusterState state() {
    return role().map(ClusterRole::state).orElseGet(ClusterState::empty);
  }

  @Override
  public @Nullable Proposer proposer() {
    return role().map(ClusterRole::proposer).orElse(null);
  }

  @Override
  public @Nullable String leaderAddress() {
    return role().map(ClusterRole::leaderAddress).orElse(null);
  }

  @Override
  public Map<String, String> schedulingProblems() {
    return role().orElse(null) instanceof ManagerRole manager
        ? manager.duties().schedulingProblems()
        : Map.of();
  }

  @Override
  public @Nullable Managers managers() {
    return role().map(ClusterRole::managersSeen).orElse(null);
  }
}
