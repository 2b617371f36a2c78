package io.meshd.daemon.state.machine;

import io.meshd.api.FixedText;
import io.meshd.daemon.state.Allocation;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.References;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.Revision;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Mac;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * The next version of the state while one command is applied. A refused command throws, and its
 * draft is dropped. The iteration order of a persistent map depends on its history, which a
 * snapshot does not keep. So code whose result depends on the order iterates over {@link #sorted}.
 */
final class Draft implements Revision {
  private final ClusterState base;
  private final String at;
  final int format;
  private long version;
  private final AddressPools pools;

  /** Finds records of this draft by what they share. */
  final StateGroups groups;

  @Nullable ClusterRecord cluster;
  PMap<String, NodeRecord> nodes;
  PMap<String, NetworkRecord> networks;
  PMap<String, NodeLocalNetwork> nodeLocalNetworks;
  PMap<String, ServiceRecord> services;
  PMap<String, TaskRecord> tasks;
  PMap<String, EndpointRecord> endpoints;
  PMap<String, NodeAddress> nodeAddresses;
  PayloadStore payloads;
  int nextVni;
  final Map<String, Integer> nextPort;

  /** {@code format}: the {@link CommandFormat} of the command's log entry. */
  Draft(ClusterState base, StateGroups groups, String at, int format) {
    this.base = base;
    this.groups = groups;
    this.at = at;
    this.format = format;
    version = base.version() + 1;
    cluster = base.cluster();
    nodes = base.nodes();
    networks = base.networks();
    nodeLocalNetworks = base.nodeLocalNetworks();
    services = base.services();
    tasks = base.tasks();
    endpoints = base.endpoints();
    nodeAddresses = base.nodeAddresses();
    payloads = base.payloads();
    pools = new AddressPools(this, base.allocation().nextHost());
    nextVni = base.allocation().nextVni();
    nextPort = new HashMap<>(base.allocation().nextPort());
  }

  @Override
  public long version() {
    return version;
  }

  /** Continues with the version and the allocator positions of a restored state. */
  void continueFrom(long restoredVersion, Allocation allocation) {
    version = Math.max(version, restoredVersion);
    pools.continueFrom(allocation.nextHost());
    nextVni = allocation.nextVni();
    nextPort.putAll(allocation.nextPort());
  }

  /** Skips far past this version and another, which another history of the cluster has used. */
  void skipVersions(long past) {
    version = Math.max(version, past) + History.GAP;
  }

  @Override
  public String at() {
    return at;
  }

  /** Whether the command means what it does since that {@link CommandFormat}. */
  boolean means(int since) {
    return format >= since;
  }

  /** Notes the entry's format in the state, so that {@link CommandFormat#agreed} never falls. */
  void recordFormat() {
    if (means(CommandFormat.RECORDED_FORMAT)
        && cluster != null
        && (cluster.logFormat() == null || cluster.logFormat() < format)) {
      cluster = cluster.withLogFormat(format);
    }
  }

  ClusterRecord requireCluster() {
    if (cluster == null) {
      throw new Refusal(
          Outcome.Reason.UNAVAILABLE,
          FixedText.NOT_A_MANAGER.text() + ": the cluster is not initialized");
    }
    return cluster;
  }

  /** The next version, or the same object as before if the command changed nothing. */
  ClusterState build() {
    Allocation allocation = new Allocation(pools.nextHost(), nextVni, Map.copyOf(nextPort));
    ClusterState next =
        new ClusterState(
            version(),
            cluster,
            nodes,
            networks,
            services,
            tasks,
            endpoints,
            nodeAddresses,
            allocation,
            payloads,
            nodeLocalNetworks);
    return unchanged(next) ? base : next;
  }

  boolean hasChanges() {
    return build().version() != base.version();
  }

  private boolean unchanged(ClusterState next) {
    return same(next.nodes(), base.nodes())
        && same(next.networks(), base.networks())
        && same(next.nodeLocalNetworks(), base.nodeLocalNetworks())
        && same(next.services(), base.services())
        && same(next.tasks(), base.tasks())
        && same(next.endpoints(), base.endpoints())
        && same(next.nodeAddresses(), base.nodeAddresses())
        && same(next.payloads(), base.payloads())
        && Objects.equals(next.cluster(), base.cluster())
        && next.allocation().equals(base.allocation());
  }

  // An unchanged map is the same object; comparing contents would cost a full walk.
  @SuppressWarnings("ReferenceEquality")
  private static boolean same(Object a, Object b) {
    return a == b;
  }

  /** Records in the order of their IDs, the same on every node. */
  static <V> List<V> sorted(Map<String, V> map) {
    return map.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .map(Map.Entry::getValue)
        .toList();
  }

  NetworkRecord network(String reference) {
    return References.resolve("network", networks, NetworkRecord::name, reference);
  }

  ServiceRecord service(String reference) {
    return References.resolve("service", services, ServiceRecord::name, reference);
  }

  NodeRecord node(String reference) {
    return References.resolve("node", nodes, NodeRecord::hostname, reference);
  }

  EndpointRecord endpoint(String reference) {
    return References.resolve("endpoint", endpoints, EndpointRecord::name, reference);
  }

  NetworkRecord ingress() {
    return networks.values().stream()
        .filter(NetworkRecord::ingress)
        .findAny()
        .orElseThrow(
            () ->
                Refusal.precondition(
                    "service needs ingress network, but no ingress network is present"));
  }

  /** Allocates the next free address of a network; empty when the network is full. */
  Optional<Attachment> attach(NetworkRecord network) {
    OptionalInt address = pools.allocate(network);
    return address.isPresent()
        ? Optional.of(attachment(network, address.getAsInt()))
        : Optional.empty();
  }

  /** Allocates the given address; empty when it is in use. */
  Optional<Attachment> attach(NetworkRecord network, int address) {
    return pools.reserve(network, address)
        ? Optional.of(attachment(network, address))
        : Optional.empty();
  }

  static Attachment attachment(NetworkRecord network, int address) {
    return new Attachment(network.id(), Ipv4.format(address), Mac.of(address));
  }

  /** Docker's message for a full network. */
  static String exhausted(NetworkRecord network) {
    return FixedText.NETWORK_FULL.text(network.name() + " (" + network.id() + ")");
  }

  void forgetNetwork(String networkId) {
    pools.forget(networkId);
  }

  /** Oldest first; equal ages by ID. */
  List<NodeRecord> nodesByAge(Predicate<NodeRecord> which) {
    return nodes.values().stream()
        .filter(which)
        .sorted(Comparator.comparing(NodeRecord::createdAt).thenComparing(NodeRecord::id))
        .toList();
  }
}
