package io.meshd.daemon.cluster.control;

import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.state.ClusterState;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** This node's place in a cluster, for {@code /swarm} and forwarded calls. All calls block. */
public interface SwarmControl {

  /** moby daemon/cluster/errors.go. */
  String LOCKED =
      "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm"
          + " unlock\" to unlock it.";

  /** moby daemon/cluster/errors.go. */
  String NOT_IN_SWARM = "This node is not part of a swarm";

  /** Begins the error of a node that waits for its address or is joining; the reason follows. */
  String PENDING = "This node is part of a swarm, but is ";

  /**
   * Creates a cluster with this node as its only manager.
   *
   * @return the node's ID
   * @throws io.meshd.daemon.http.ApiException 503 when it is in a cluster already, 400 for a bad
   *     address or port
   */
  String init(Swarm.InitRequest request);

  /** Returns warnings for the user. */
  List<String> join(Swarm.JoinRequest request);

  /** {@code force}: leave even as the last manager, with which the cluster's state is lost. */
  void leave(boolean force);

  /**
   * Unlocks the keys of a locked manager, which then takes part in the cluster again.
   *
   * @param key as it was shown to the user
   * @throws io.meshd.daemon.http.ApiException in Swarm's words: 409 when the manager is not locked,
   *     400 for text that is no unlock key, 401 for a wrong one
   */
  void unlock(String key);

  /**
   * A backup file that restores this manager on an empty disk. It contains every secret of the
   * cluster, sealed.
   *
   * @param locked whether the file opens with the swarm's unlock key only, if it has one
   * @throws io.meshd.daemon.http.ApiException 503 on a node that is no manager or does not lead
   */
  byte[] backup(boolean locked);

  /**
   * Makes this node the only manager of the cluster in a backup file.
   *
   * @param file as {@link #backup} made it
   * @param advertiseAddr this machine's address or interface, if it is another one than the manager
   *     had; null to keep that
   * @param unlockKey as it was shown to the user; null for none
   * @param withoutData whether the manager's services may start without their local data
   * @return the node's ID
   * @throws io.meshd.daemon.http.ApiException 503 when the node is in a cluster already, 401 when
   *     the file opens with another unlock key only, 409 when data is missing, 400 with a complete
   *     sentence for an unusable file; nothing has changed then
   */
  String restore(
      byte[] file, @Nullable String advertiseAddr, @Nullable String unlockKey, boolean withoutData);

  LocalStatus localStatus();

  /**
   * On a manager with a leader, waits until {@link #state} holds every change that was acknowledged
   * before the call. Elsewhere returns at once.
   */
  void catchUp();

  /** The newest state on this node, with version 0 without a cluster. */
  ClusterState state();

  /** Proposes commands; null when this node does not lead. */
  @Nullable Proposer proposer();

  /** The leader's control address host:port, or null while it is unknown. */
  @Nullable String leaderAddress();

  /** The managers as the leader sees them, or null when this node does not lead. */
  @Nullable Managers managers();

  /**
   * @param localNodeState inactive, pending, active, error, locked
   * @param managers control addresses host:port
   */
  record LocalStatus(
      String localNodeState,
      String nodeId,
      String nodeAddress,
      boolean manager,
      String clusterId,
      String error,
      List<String> managers) {}

  /** What the orchestrator could not do, by service ID; empty unless this node leads. */
  default Map<String, String> schedulingProblems() {
    return Map.of();
  }

  /** What is wrong on this node without keeping it from its work, for {@code /info}. */
  default List<String> warnings() {
    return List.of();
  }
}
