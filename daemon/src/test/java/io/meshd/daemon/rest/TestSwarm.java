package io.meshd.daemon.rest;

import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.Managers;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node of a cluster of three, which applies commands without a log; or a node without a cluster.
 */
public class TestSwarm implements SwarmControl {
  private final TestCluster cluster;
  private volatile boolean active;
  private final boolean leads;
  private final boolean manages;

  /** The request that created the cluster, or null. */
  public volatile Swarm.@Nullable InitRequest initRequest;

  protected TestSwarm(TestCluster cluster, boolean active, boolean leads) {
    this(cluster, active, leads, leads);
  }

  private TestSwarm(TestCluster cluster, boolean active, boolean leads, boolean manages) {
    this.manages = manages;
    this.cluster = cluster;
    this.active = active;
    this.leads = leads;
  }

  public static TestSwarm leader(TestCluster cluster) {
    return new TestSwarm(cluster, true, true);
  }

  static TestSwarm worker(TestCluster cluster) {
    return new TestSwarm(cluster, true, false);
  }

  /** A manager that does not lead. */
  static TestSwarm follower(TestCluster cluster) {
    return new TestSwarm(cluster, true, false, true);
  }

  /** A node without a cluster, which leads the given one after {@code init}. */
  public static TestSwarm beforeInit(TestCluster cluster) {
    return new TestSwarm(cluster, false, true);
  }

  static TestSwarm inactive() {
    return new TestSwarm(new TestCluster(), false, false);
  }

  @Override
  public String init(Swarm.InitRequest request) {
    if (active) {
      throw new ApiException(
          503,
          "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and"
              + " join another one.");
    }
    initRequest = request;
    active = leads;
    return "newnode";
  }

  @Override
  public List<String> join(Swarm.JoinRequest request) {
    return List.of();
  }

  @Override
  public void leave(boolean force) {
    if (!force) {
      throw new ApiException(
          503, "You are attempting to leave the swarm on a node that is a manager");
    }
  }

  @Override
  public void unlock(String key) {
    throw new ApiException(409, "swarm is not locked");
  }

  @Override
  public byte[] backup(boolean locked) {
    return new byte[] {1, 2, 3};
  }

  @Override
  public String restore(
      byte[] file,
      @Nullable String advertiseAddr,
      @Nullable String unlockKey,
      boolean withoutData) {
    throw new ApiException(400, "the file is not a swarm backup");
  }

  @Override
  public LocalStatus localStatus() {
    return active
        ? new LocalStatus(
            "active",
            leads ? "n1" : "n2",
            leads ? "192.0.2.1" : "192.0.2.2",
            manages,
            "cluster",
            "",
            List.of("192.0.2.1:2377"))
        : new LocalStatus("inactive", "", "", false, "", "", List.of());
  }

  @Override
  public void catchUp() {}

  @Override
  public ClusterState state() {
    return cluster.state();
  }

  @Override
  public @Nullable Proposer proposer() {
    return leads ? cluster.proposer(cluster.machine()::apply) : null;
  }

  @Override
  public @Nullable Managers managers() {
    return leads ? new Managers(Map.of("n1", true)) : null;
  }

  @Override
  public @Nullable String leaderAddress() {
    return active ? "192.0.2.1:2377" : null;
  }
}
