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
import org.jspecify.annotations.Nullable;

/** The node's membership as the API sees it. Changes exclude one another; reads wait for none. */
record LocalSwarm(MeshdConfig config, NodeMembership node) implements SwarmControl {
  @Override
  public String init(Swarm.InitRequest request) {
    return change(
        () ->
            Boolean.TRUE.equals(request.forceNewCluster())
                ? node.roleChanges().forceNewCluster(request)
                : node.entry().init(request));
  }

  @Override
  public List<String> join(Swarm.JoinRequest request) {
    PendingJoin join = change(() -> node.entry().join(request));
    return run(join::await);
  }

  @Override
  public String restore(byte[] file, @Nullable String advertiseAddr, @Nullable String unlockKey) {
    return change(() -> node.entry().restore(file, advertiseAddr, unlockKey));
  }

  @Override
  public void unlock(String key) {
    var _ =
        change(
            () -> {
              node.roleChanges().unlock(key);
              return "";
            });
  }

  @Override
  public void leave(boolean force) {
    var _ =
        change(
            () -> {
              node.leave(force);
              return "";
            });
  }

  private <T> T change(Step<T> step) {
    synchronized (node) {
      return run(step);
    }
  }

  /** Runs a step and answers its failure to the API's caller, in words. */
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
    ActiveNode now = node.requireActive();
    if (!(now.member() instanceof ManagerRole manager)) {
      throw RoleChanges.noManager(now);
    }
    try {
      return manager.backup().toFile(locked);
    } catch (IOException e) {
      throw new ApiException(503, String.valueOf(e.getMessage()));
    }
  }

  /** Forwards a call to the leader. */
  void forward(Exchange exchange) throws InterruptedException {
    ClusterRole member = node.ofActive(ActiveNode::member);
    if (member == null) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    member.forwarder().forward(exchange);
  }

  @Override
  public LocalStatus localStatus() {
    AddressWait wait = node.waiting();
    if (wait != null) {
      return wait.localStatus();
    }
    PendingJoin join = node.entry().pendingJoin();
    ClusterRole member = node.ofActive(ActiveNode::member);
    if (member == null) {
      return join == null
          ? new LocalStatus("inactive", "", "", false, "", "", List.of())
          : new LocalStatus("pending", "", "", false, "", join.status(), List.of());
    }
    NodeIdentity identity = member.identity();
    return new LocalStatus(
        identity.locked() ? "locked" : "active",
        identity.nodeId(),
        identity.advertiseAddress(),
        identity.manager(),
        identity.clusterId(),
        member.error(),
        member.managers());
  }

  @Override
  public List<String> warnings() {
    return AddressWait.ofOptionalServers(config);
  }

  @Override
  public void catchUp() {
    if (node.ofActive(ActiveNode::member) instanceof ManagerRole manager && manager.hasLeader()) {
      manager.catchUp();
    }
  }

  @Override
  public ClusterState state() {
    ClusterState state = node.ofActive(active -> active.member().state());
    return state == null ? ClusterState.empty() : state;
  }

  @Override
  public @Nullable Proposer proposer() {
    return node.ofActive(active -> active.member().proposer());
  }

  @Override
  public @Nullable String leaderAddress() {
    return node.ofActive(active -> active.member().leaderAddress());
  }

  @Override
  public Map<String, String> schedulingProblems() {
    return node.ofActive(ActiveNode::member) instanceof ManagerRole manager
        ? manager.schedulingProblems()
        : Map.of();
  }

  @Override
  public @Nullable Managers managers() {
    return node.ofActive(active -> active.member().managersSeen());
  }
}
