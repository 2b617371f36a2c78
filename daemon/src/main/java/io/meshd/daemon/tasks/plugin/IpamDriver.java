package io.meshd.daemon.tasks.plugin;

import io.meshd.api.Mesh;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Docker's IpamDriver protocol: gives Docker the subnets of the cluster's networks, and addresses
 * on them. For each address it has the cluster make an endpoint.
 *
 * <p>Docker requests an address before it says which container needs it, and later names the
 * endpoint by the address alone. Until then this class remembers which endpoint has the address.
 *
 * <p>The address of a task was assigned by the cluster already, so no endpoint is made for it.
 * CreateEndpoint checks that the container is that task's.
 */
final class IpamDriver {
  static final String SPACE = "meshd";
  private static final String GATEWAY = "com.docker.network.gateway";
  private static final String ADDRESS_TYPE = "RequestAddressType";

  /** How long an address is held; Docker makes the endpoint right after it has the address. */
  private static final Duration HOLD_LIMIT = Duration.ofSeconds(60);

  private final String nodeId;
  private final OverlayLookup overlays;
  private final Bindings bindings;
  private final ClusterCalls cluster;
  private final EndpointRemovals removals;
  private final RandomGenerator random = new Random();

  // Guarded by this. Keys are network and address.
  private final Map<String, Held> held = new HashMap<>();
  private int pendingRequests;

  private record Held(String endpointId, long since) {}

  IpamDriver(
      String nodeId,
      OverlayLookup overlays,
      Bindings bindings,
      ClusterCalls cluster,
      EndpointRemovals removals) {
    this.nodeId = nodeId;
    this.overlays = overlays;
    this.bindings = bindings;
    this.cluster = cluster;
    this.removals = removals;
  }

  PluginMessages.PoolAnswer requestPool(PluginMessages.PoolRequest request) throws IOException {
    if (request.v6()) {
      throw new IOException("IPv6 on a meshd network is configured in the swarm: omit --ipv6");
    }
    String pool = nullIfEmpty(request.pool());
    String named = request.options() == null ? null : request.options().get(PluginOptions.NETWORK);
    if (named == null && pool == null) {
      if (nullIfEmpty(request.subPool()) != null) {
        throw new IOException("--ip-range needs --subnet");
      }
      String placeholder =
          OverlayLookup.PLACEHOLDERS
              + random.nextInt(256)
              + "."
              + random.nextInt(256)
              + "."
              + random.nextInt(1, 255)
              + "/32";
      return new PluginMessages.PoolAnswer(placeholder, placeholder, Map.of());
    }
    NetworkRecord network =
        named == null ? overlays.withSubnet(Objects.requireNonNull(pool)) : overlays.named(named);
    Ipv4Subnet subnet =
        network.subnets().stream()
            .filter(one -> pool == null || pool.equals(one.subnet()))
            .findFirst()
            .orElseThrow(
                () ->
                    new IOException(
                        "the subnet of network %s is %s, not %s"
                            .formatted(network.name(), network.subnet(), pool)));
    String range = nullIfEmpty(request.subPool());
    if (range != null && !range.equals(subnet.ipRange())) {
      throw new IOException(
          "the IP range of network %s is set when it is created in the swarm: omit --ip-range"
              .formatted(network.name()));
    }
    return new PluginMessages.PoolAnswer(
        subnet.subnet(), subnet.subnet(), Map.of(GATEWAY, network.withPrefix(subnet.gateway())));
  }

  PluginMessages.AddressAnswer request(PluginMessages.AddressRequest request) throws IOException {
    String wanted = nullIfEmpty(request.address());
    if (request.options() != null && GATEWAY.equals(request.options().get(ADDRESS_TYPE))) {
      return gateway(request.poolId(), wanted);
    }
    NetworkRecord network = overlays.ofPool(request.poolId());
    if (wanted != null && taskAt(network, wanted) != null) {
      return new PluginMessages.AddressAnswer(network.withPrefix(wanted));
    }
    if (wanted != null && holdAgain(network, wanted)) {
      return new PluginMessages.AddressAnswer(network.withPrefix(wanted));
    }
    return new PluginMessages.AddressAnswer(attach(network, wanted).ipv4Address());
  }

  /** Holds an address of this node again that has no endpoint: Docker missed the answer. */
  private boolean holdAgain(NetworkRecord network, String address) throws IOException {
    String known = knownAt(network, address);
    if (known == null
        || bindings.endpoints().stream().anyMatch(e -> known.equals(e.endpointId()))) {
      return false;
    }
    hold(network.id(), address, known);
    return true;
  }

  private synchronized void hold(String networkId, String address, String endpointId) {
    held.put(key(networkId, address), new Held(endpointId, System.nanoTime()));
  }

  private PluginMessages.AddressAnswer gateway(String pool, @Nullable String wanted)
      throws IOException {
    if (pool.startsWith(OverlayLookup.PLACEHOLDERS)) {
      return new PluginMessages.AddressAnswer(pool);
    }
    NetworkRecord network = overlays.ofPool(pool);
    String gateway =
        network.subnets().stream()
            .filter(subnet -> subnet.subnet().equals(pool))
            .map(Ipv4Subnet::gateway)
            .findFirst()
            .orElse(network.gateway());
    if (wanted != null && !wanted.equals(gateway)) {
      throw new IOException(
          "the gateway of network " + network.name() + " is " + gateway + ": omit --gateway");
    }
    return new PluginMessages.AddressAnswer(network.withPrefix(gateway));
  }

  /** Gets an address from the cluster, and holds it for the endpoint that Docker will make. */
  private Mesh.Endpoint attach(NetworkRecord network, @Nullable String wanted) throws IOException {
    synchronized (this) {
      pendingRequests++;
    }
    try {
      Mesh.Endpoint made = cluster.attach(network.id(), wanted);
      hold(network.id(), withoutPrefix(made.ipv4Address()), made.id());
      return made;
    } finally {
      synchronized (this) {
        pendingRequests--;
      }
    }
  }

  /** The cluster's endpoint with this address here; requested anew if the cluster has none. */
  String endpointAt(NetworkRecord network, String address) throws IOException {
    String known = knownAt(network, address);
    return known == null ? attach(network, address).id() : known;
  }

  /** Takes an address that a Docker Swarm has assigned, even from another node that had it. */
  String take(NetworkRecord network, String address) throws IOException {
    return attach(network, address).id();
  }

  @Nullable String knownAt(NetworkRecord network, String address) throws IOException {
    synchronized (this) {
      Held there = held.get(key(network.id(), address));
      if (there != null) {
        return there.endpointId();
      }
    }
    for (EndpointRecord endpoint : overlays.state().endpoints().values()) {
      if (mine(endpoint)
          && at(endpoint.attachment(), network, address)
          && !removals.isRemoved(endpoint.id())) {
        return endpoint.id();
      }
    }
    return null;
  }

  /** Whether the endpoint is a container's on this node. */
  boolean mine(EndpointRecord endpoint) {
    return endpoint.container() != null && endpoint.nodeId().equals(nodeId);
  }

  private static boolean at(Attachment attachment, NetworkRecord network, String address) {
    return attachment.networkId().equals(network.id()) && attachment.address().equals(address);
  }

  /** The task of this node to which the cluster gave the address, or null. */
  @Nullable TaskRecord taskAt(NetworkRecord network, String address) throws IOException {
    for (TaskRecord task : overlays.state().tasks().values()) {
      if (task.nodeId().equals(nodeId)
          && !task.status().state().terminal()
          && task.attachments().stream().anyMatch(a -> at(a, network, address))) {
        return task;
      }
    }
    return null;
  }

  /** Holds the address no longer: an endpoint has it now. */
  synchronized void unhold(String networkId, String address) {
    held.remove(key(networkId, address));
  }

  void release(PluginMessages.AddressRequest request) throws IOException {
    String address = nullIfEmpty(request.address());
    if (address == null
        || request.poolId().isEmpty() // IPv6, which goes with the IPv4 address
        || request.poolId().equals(address + "/32")) { // of a placeholder pool
      return;
    }
    NetworkRecord network;
    try {
      network = overlays.ofPool(request.poolId());
    } catch (IOException _) {
      return; // the network is gone, with all its addresses
    }
    String endpoint = knownAt(network, address);
    if (endpoint != null) {
      unhold(network.id(), address);
      removals.remove(endpoint);
    }
  }

  /** Endpoints of this node that no container has: Docker requested and never used them. */
  synchronized Set<String> orphans(ClusterState state) {
    Set<String> unknown = new HashSet<>();
    if (pendingRequests > 0) {
      return unknown; // an endpoint may belong to a request that is not answered yet
    }
    long now = System.nanoTime();
    held.values().removeIf(h -> now - h.since() > HOLD_LIMIT.toNanos());
    Set<String> known = new HashSet<>();
    held.values().forEach(h -> known.add(h.endpointId()));
    // Read under the same lock: an address leaves "held" only after its endpoint was bound.
    bindings.endpoints().stream().map(BoundEndpoint::endpointId).forEach(known::add);
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (mine(endpoint) && !known.contains(endpoint.id())) {
        unknown.add(endpoint.id());
      }
    }
    return unknown;
  }

  private static String key(String networkId, String address) {
    return networkId + "/" + address;
  }

  private static @Nullable String nullIfEmpty(@Nullable String text) {
    return text == null || text.isEmpty() ? null : text;
  }

  static String withoutPrefix(String address) {
    int slash = address.indexOf('/');
    return slash < 0 ? address : address.substring(0, slash);
  }
}
