package io.meshd.daemon.state;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * One version of everything the cluster agreed on. Immutable; the next version shares what did not
 * change, so two versions are compared entry by entry by reference.
 *
 * @param version counts applied changes; 0 is the empty state before the cluster exists
 * @param networks the overlays
 * @param nodeAddresses by {@link NodeAddress#key}
 * @param allocation where the {@code ipam} allocators continue; empty on workers
 */
public record ClusterState(
    long version,
    @Nullable ClusterRecord cluster,
    PMap<String, NodeRecord> nodes,
    PMap<String, NetworkRecord> networks,
    PMap<String, ServiceRecord> services,
    PMap<String, TaskRecord> tasks,
    PMap<String, EndpointRecord> endpoints,
    PMap<String, NodeAddress> nodeAddresses,
    Allocation allocation,
    PayloadStore payloads,
    PMap<String, NodeLocalNetwork> nodeLocalNetworks) {

  /** One instance, because {@link #hasSameRecords} compares by identity. */
  private static final PMap<String, NodeLocalNetwork> NO_NODE_LOCAL_NETWORKS = RecordMap.empty();

  /** A state without node-local networks, such as the part of one overlay. */
  public ClusterState(
      long version,
      @Nullable ClusterRecord cluster,
      PMap<String, NodeRecord> nodes,
      PMap<String, NetworkRecord> networks,
      PMap<String, ServiceRecord> services,
      PMap<String, TaskRecord> tasks,
      PMap<String, EndpointRecord> endpoints,
      PMap<String, NodeAddress> nodeAddresses,
      Allocation allocation,
      PayloadStore payloads) {
    this(
        version,
        cluster,
        nodes,
        networks,
        services,
        tasks,
        endpoints,
        nodeAddresses,
        allocation,
        payloads,
        NO_NODE_LOCAL_NETWORKS);
  }

  private static final ClusterState EMPTY =
      new ClusterState(
          0,
          null,
          RecordMap.empty(),
          RecordMap.empty(),
          RecordMap.empty(),
          RecordMap.empty(),
          RecordMap.empty(),
          RecordMap.empty(),
          Allocation.EMPTY,
          PayloadStore.EMPTY);

  /** Version 0, before the cluster exists. */
  public static ClusterState empty() {
    return EMPTY;
  }

  /**
   * The state that workers receive: without join tokens, keys of the CA and the allocators'
   * positions, which only the state machine needs. {@code NodeSecrets} selects the registry
   * credentials, secrets and configs for each node.
   */
  public ClusterState redacted() {
    return copy(
        cluster == null ? null : cluster.redacted(),
        nodes,
        services,
        tasks,
        endpoints,
        Allocation.EMPTY,
        payloads);
  }

  /** The state that a manager caches: {@link #redacted}, but with the last user's change. */
  public ClusterState cached() {
    return copy(
        cluster == null ? null : cluster.redacted().withUserChange(cluster.userChange()),
        nodes,
        services,
        tasks,
        endpoints,
        Allocation.EMPTY,
        payloads);
  }

  /**
   * Whether this version has the very same records as another, so that only the version differs.
   * False does not mean that they differ.
   */
  @SuppressWarnings("ReferenceEquality") // unchanged parts are the same objects
  public boolean hasSameRecords(ClusterState other) {
    return cluster == other.cluster
        && nodes == other.nodes
        && networks == other.networks
        && nodeLocalNetworks == other.nodeLocalNetworks
        && services == other.services
        && tasks == other.tasks
        && endpoints == other.endpoints
        && nodeAddresses == other.nodeAddresses
        && payloads == other.payloads;
  }

  /** This version with the key rings of an earlier one, which a removed node receives last. */
  public ClusterState withKeysOf(ClusterState earlier) {
    return earlier.cluster == null
        ? this
        : withKeys(earlier.cluster.gossipKeys(), earlier.cluster.dataKeys());
  }

  /** This version with other key rings. */
  public ClusterState withKeys(List<String> gossipKeys, List<String> dataKeys) {
    ClusterRecord next = cluster == null ? null : cluster.withKeys(gossipKeys, dataKeys);
    return copy(next, nodes, services, tasks, endpoints, allocation, payloads);
  }

  /** This version with other services and tasks. */
  public ClusterState with(
      PMap<String, ServiceRecord> otherServices, PMap<String, TaskRecord> otherTasks) {
    return copy(cluster, nodes, otherServices, otherTasks, endpoints, allocation, payloads);
  }

  /** This version with other nodes, tasks and endpoints. */
  public ClusterState with(
      PMap<String, NodeRecord> otherNodes,
      PMap<String, TaskRecord> otherTasks,
      PMap<String, EndpointRecord> otherEndpoints) {
    return copy(cluster, otherNodes, services, otherTasks, otherEndpoints, allocation, payloads);
  }

  /** This version with exactly these secrets and configs. */
  public ClusterState with(PayloadStore others) {
    return copy(cluster, nodes, services, tasks, endpoints, allocation, others);
  }

  /** The types of all parameters differ, so that the compiler finds swapped arguments. */
  private ClusterState copy(
      @Nullable ClusterRecord otherCluster,
      PMap<String, NodeRecord> otherNodes,
      PMap<String, ServiceRecord> otherServices,
      PMap<String, TaskRecord> otherTasks,
      PMap<String, EndpointRecord> otherEndpoints,
      Allocation otherAllocation,
      PayloadStore otherPayloads) {
    return new ClusterState(
        version,
        otherCluster,
        otherNodes,
        networks,
        otherServices,
        otherTasks,
        otherEndpoints,
        nodeAddresses,
        otherAllocation,
        otherPayloads,
        nodeLocalNetworks);
  }

  /** Empty before the cluster exists. */
  public String clusterId() {
    return cluster == null ? "" : cluster.id();
  }

  public boolean sameCluster(ClusterState other) {
    return cluster != null && other.cluster != null && cluster.id().equals(other.cluster.id());
  }

  /** The hostname of a node, or its ID if the state does not have the node. */
  public String hostname(String nodeId) {
    NodeRecord node = nodes.get(nodeId);
    return node == null ? nodeId : node.hostname();
  }

  /** The nodes that are not {@link NodeRecord#abandoned}. */
  public List<NodeRecord> presentNodes() {
    return nodes.values().stream().filter(node -> !node.abandoned()).toList();
  }

  /** The ID of the node of a task or an endpoint; empty if there is none. */
  public String nodeIdOf(String taskOrEndpoint) {
    TaskRecord task = tasks.get(taskOrEndpoint);
    EndpointRecord endpoint = task == null ? endpoints.get(taskOrEndpoint) : null;
    return task != null ? task.nodeId() : endpoint != null ? endpoint.nodeId() : "";
  }
}
