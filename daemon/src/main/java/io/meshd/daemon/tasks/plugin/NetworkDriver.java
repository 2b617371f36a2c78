package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.network.dns.NodeNames;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.egress.TaskEgress;
import io.meshd.daemon.tasks.reconcile.ContainerTaps;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Mac;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Docker's NetworkDriver protocol: gives containers their interfaces on the cluster's networks. The
 * package's comment has Docker's calls when a container starts. When it ends:
 *
 * <pre>
 *   Leave            removes the TAP
 *   DeleteEndpoint   forgets the endpoint
 *   ReleaseAddress   {@link IpamDriver}: removes the cluster's endpoint
 * </pre>
 *
 * Docker repeats a call whose answer it missed, so each call can be repeated.
 */
final class NetworkDriver {
  private static final String GENERIC = "com.docker.network.generic";
  private static final int ON_LINK = 1;
  private static final int LINK_LOCAL_PREFIX = 16;
  private static final Duration TABLES_LIMIT = Duration.ofSeconds(10);

  private final Bindings bindings;
  private final OverlayLookup overlays;
  private final IpamDriver addresses;
  private final ContainerTaps taps;
  private final InterfaceNames interfaceNames;
  private final StateHolder served;
  private final NodeNames names;
  private final TaskEgress egress;
  private final HostsFiles hostsFiles;
  private final Runnable prepareEgress;

  /** When this daemon made each endpoint, in nanoseconds. Guarded by itself. */
  private final Map<String, Long> made = new HashMap<>();

  /** {@code served}: the state by which frames are forwarded. */
  NetworkDriver(
      Bindings bindings,
      OverlayLookup overlays,
      IpamDriver addresses,
      ContainerTaps taps,
      StateHolder served,
      NodeNames names,
      TaskEgress egress,
      HostsFiles hostsFiles,
      Runnable prepareEgress) {
    this.prepareEgress = prepareEgress;
    this.bindings = bindings;
    this.overlays = overlays;
    this.addresses = addresses;
    this.taps = taps;
    this.interfaceNames = new InterfaceNames(taps);
    this.served = served;
    this.names = names;
    this.egress = egress;
    this.hostsFiles = hostsFiles;
  }

  void createNetwork(PluginMessages.NetworkRequest request) throws IOException {
    if (request.ipv6() != null && !request.ipv6().isEmpty()) {
      throw new IOException("IPv6 on a meshd network is configured in the swarm: omit --ipv6");
    }
    List<PluginMessages.IpamData> pools = request.ipv4() == null ? List.of() : request.ipv4();
    PluginMessages.IpamData data = pools.isEmpty() ? null : pools.getFirst();
    if (data == null || data.pool() == null || !IpamDriver.SPACE.equals(data.addressSpace())) {
      throw new IOException(
          "a meshd network gets its addresses from the swarm: create it with --ipam-driver meshd");
    }
    Map<?, ?> options =
        request.options() != null && request.options().get(GENERIC) instanceof Map<?, ?> generic
            ? generic
            : Map.of();
    String named = options.get(PluginOptions.NETWORK) instanceof String name ? name : null;
    BoundNetwork network = new BoundNetwork(request.networkId(), named, null, data.pool());
    if (named != null || !data.pool().startsWith(OverlayLookup.PLACEHOLDERS)) {
      check(network, PluginOptions.TASKS.equals(options.get(PluginOptions.FOR)));
    }
    if (pools.size() > 1) {
      checkPools(pools, overlays.of(network));
    }
    bindings.put(network);
    if (!options.containsKey(PluginOptions.FOR)) {
      prepareEgress.run(); // the containers of a network made by hand may not pass meshd's API
    }
  }

  /** Refuses an Engine's network with subnets of several networks of the cluster. */
  private static void checkPools(List<PluginMessages.IpamData> pools, NetworkRecord overlay)
      throws IOException {
    for (PluginMessages.IpamData data : pools) {
      if (overlay.subnets().stream().noneMatch(one -> one.subnet().equals(data.pool()))) {
        throw new IOException(
            "subnet " + data.pool() + " does not belong to network " + overlay.name());
      }
    }
  }

  /** Refuses a wrong network at once, as far as that can be told. */
  private void check(BoundNetwork network, boolean forTasks) throws IOException {
    NetworkRecord overlay = overlays.of(network);
    if (!network.mayRepresent(overlay)) {
      throw new IOException(
          "subnet %s belongs to network %s, not to %s"
              .formatted(overlay.subnet(), overlay.name(), network.overlay()));
    }
    if (!overlay.admitsContainers() && !forTasks) {
      throw new IOException("network " + overlay.name() + " not manually attachable");
    }
  }

  void deleteNetwork(PluginMessages.Reference request) throws IOException {
    bindings.removeNetwork(request.networkId());
  }

  PluginMessages.EndpointAnswer create(PluginMessages.EndpointRequest request)
      throws IOException, InterruptedException {
    String address = address(request);
    NetworkRecord network = overlays.represented(request.networkId());
    TaskRecord task = task(request, network, address);
    String endpoint = task == null ? addresses.endpointAt(network, address) : null;
    return bind(request, network, address, task, endpoint);
  }

  /** Makes an endpoint on a network of a Docker Swarm, which has assigned the address. */
  PluginMessages.EndpointAnswer createAt(
      NetworkRecord network, PluginMessages.EndpointRequest request)
      throws IOException, InterruptedException {
    String address = address(request);
    BoundEndpoint before = bindings.endpoint(request.endpointId());
    String known = before == null || !before.address().equals(address) ? null : before.endpointId();
    boolean there = known != null && overlays.state().endpoints().containsKey(known);
    return bind(request, network, address, null, there ? known : addresses.take(network, address));
  }

  private static String address(PluginMessages.EndpointRequest request) throws IOException {
    PluginMessages.Interface wanted = request.wanted();
    if (wanted == null || wanted.address() == null || wanted.address().isEmpty()) {
      throw new IOException(
          "an endpoint on a meshd network needs an address allocated by the swarm");
    }
    return IpamDriver.withoutPrefix(wanted.address());
  }

  /** Stores the endpoint, which has a {@code task} or else the cluster's {@code endpoint}. */
  private PluginMessages.EndpointAnswer bind(
      PluginMessages.EndpointRequest request,
      NetworkRecord network,
      String address,
      @Nullable TaskRecord task,
      @Nullable String endpoint)
      throws IOException, InterruptedException {
    String mac = Mac.of(Ipv4.parse(address));
    String asked = request.wanted() == null ? null : request.wanted().macAddress();
    boolean chosen = asked != null && !asked.isEmpty();
    if (chosen && !mac.equals(asked)) {
      throw new IOException(
          "the MAC address on network %s is derived from the IP address %s and must be %s, not %s"
              .formatted(network.name(), address, mac, asked));
    }
    interfaceNames.choose(request);
    synchronized (made) {
      made.put(request.endpointId(), System.nanoTime());
    }
    bindings.put(
        new BoundEndpoint(
            request.endpointId(),
            request.networkId(),
            network.id(),
            endpoint,
            task == null ? null : task.id(),
            address,
            mac,
            ContainerTaps.device(request.endpointId()),
            null,
            0));
    addresses.unhold(network.id(), address);
    Predicate<ClusterState> known =
        state ->
            endpoint == null
                ? task != null && state.tasks().containsKey(task.id())
                : state.endpoints().containsKey(endpoint);
    if (!served.await(known, TABLES_LIMIT)) {
      throw new IOException(
          MissedStarts.NOT_READY
              + "this node did not set up forwarding for address %s within %s s"
                  .formatted(address, TABLES_LIMIT.toSeconds()));
    }
    // Meshd's networks have no IPv6 in Docker; then Docker takes the address from the driver.
    return new PluginMessages.EndpointAnswer(
        new PluginMessages.Interface(null, network.ipv6WithPrefix(address), chosen ? null : mac));
  }

  /** The task of the container, or null. Only a task's own container may use its address. */
  private @Nullable TaskRecord task(
      PluginMessages.EndpointRequest request, NetworkRecord network, String address)
      throws IOException {
    TaskRecord task = addresses.taskAt(network, address);
    Object named = request.options() == null ? null : request.options().get(PluginOptions.TASK);
    if (named == null && task == null) {
      return null;
    }
    if (task == null || !task.id().equals(named)) {
      throw new IOException(
          named == null
              ? "Address already in use: " + address
              : "task " + named + " does not have the address " + address + " on this node");
    }
    return task;
  }

  PluginMessages.JoinAnswer join(PluginMessages.JoinRequest request) throws IOException {
    BoundEndpoint endpoint = bindings.endpoint(request.endpointId());
    if (endpoint == null) {
      throw new IOException("endpoint " + request.endpointId() + " is not known to meshd");
    }
    NetworkRecord network = overlays.named(endpoint.overlayId());
    boolean restricted =
        egress.join(endpoint.taskId(), Path.of(request.sandboxKey()), overlays.state());
    // The ingress network has no name server: the container asks the one on its way out.
    int prefix = network.ingress() ? 0 : resolverPrefix(endpoint, request.sandboxKey());
    bindings.put(endpoint.joined(request.sandboxKey(), prefix));
    taps.make(endpoint.port(), endpoint.device(), network);
    if (restricted) {
      taps.exemptFromEgressRules(endpoint.device());
    }
    taps.follow(endpoint.port(), Path.of(request.sandboxKey()), endpoint.mac());
    updateNames();
    // Beside a task's own networks, ingress changes neither its egress nor its hostname's address.
    TaskRecord task = network.ingress() ? addresses.taskAt(network, endpoint.address()) : null;
    boolean onlyForPorts = task != null && task.attachments().size() > 1;
    hostsFiles.joined(endpoint, addressesOfTask(endpoint));
    if (onlyForPorts) {
      hostsFiles.hide(endpoint);
    }
    List<PluginMessages.StaticRoute> routes = new ArrayList<>();
    if (prefix != 0) {
      routes.add(onLink(Cidr.parse(NodeNamespace.RESOLVER + "/" + prefix).toString()));
    }
    List<String> subnets = network.subnetsBeside(endpoint.address());
    if (subnets != null) {
      subnets.forEach(subnet -> routes.add(onLink(subnet)));
    }
    String name =
        interfaceNames.join(endpoint.id(), routes, network.ipv6WithPrefix(endpoint.address()));
    return new PluginMessages.JoinAnswer(
        new PluginMessages.InterfaceName(endpoint.device(), name),
        routes,
        network.internal() || onlyForPorts);
  }

  /** In the order of the service's networks, without ingress; empty for a user's container. */
  private List<String> addressesOfTask(BoundEndpoint endpoint) throws IOException {
    String id = endpoint.taskId();
    ClusterState state = overlays.state();
    TaskRecord task = id == null ? null : state.tasks().get(id);
    List<String> addresses = new ArrayList<>();
    for (Attachment at : task == null ? List.<Attachment>of() : task.attachments()) {
      NetworkRecord network = state.networks().get(at.networkId());
      if (network != null && !network.ingress()) {
        addresses.add(at.address());
      }
    }
    return addresses;
  }

  /**
   * Chooses the prefix length of the container's route to the name server. Each of its networks has
   * such a route, and the most specific one is used. Docker accepts no route twice, so each gets a
   * shorter prefix. 0, for no route, when the link-local block has none left.
   */
  int resolverPrefix(BoundEndpoint joining, String sandbox) {
    Set<Integer> used = new HashSet<>();
    for (BoundEndpoint other : bindings.endpoints()) {
      if (sandbox.equals(other.sandbox()) && !other.id().equals(joining.id())) {
        used.add(other.resolverPrefix());
      }
    }
    int prefix = 32;
    while (used.contains(prefix)) {
      prefix--;
    }
    return prefix <= LINK_LOCAL_PREFIX ? 0 : prefix;
  }

  private static PluginMessages.StaticRoute onLink(String destination) {
    return new PluginMessages.StaticRoute(destination, ON_LINK, "");
  }

  void leave(PluginMessages.Reference request) throws IOException {
    BoundEndpoint endpoint = bindings.endpoint(Objects.requireNonNull(request.endpointId()));
    if (endpoint != null) {
      taps.remove(endpoint.port(), endpoint.device());
      bindings.put(endpoint.left());
      updateNames();
      hostsFiles.left(endpoint);
    }
  }

  void delete(PluginMessages.Reference request) throws IOException {
    delete(Objects.requireNonNull(request.endpointId()));
  }

  /** Deletes an endpoint; Docker releases its address in another call. */
  void delete(String id) throws IOException {
    BoundEndpoint endpoint = bindings.endpoint(id);
    if (endpoint != null) {
      taps.remove(endpoint.port(), endpoint.device());
      bindings.removeEndpoint(id);
      updateNames();
      hostsFiles.left(endpoint);
    }
    interfaceNames.forget(id);
    synchronized (made) {
      made.remove(id);
    }
  }

  /**
   * Tells the DNS server and the egress rules the containers' namespaces. A Docker Swarm, whose
   * networks are not bound, has DNS of its own.
   */
  synchronized void updateNames() {
    Map<String, Path> sandboxes = new HashMap<>();
    for (BoundEndpoint endpoint : bindings.endpoints()) {
      String id = endpoint.taskId() == null ? endpoint.endpointId() : endpoint.taskId();
      if (id != null
          && endpoint.sandbox() != null
          && bindings.network(endpoint.networkId()) != null) {
        sandboxes.put(id, Path.of(endpoint.sandbox()));
      }
    }
    egress.setSandboxes(sandboxes);
    names.setContainers(sandboxes);
  }

  Map<String, Object> info(PluginMessages.Reference request) {
    hostsFiles.correct(Objects.requireNonNull(request.endpointId()));
    BoundEndpoint endpoint = bindings.endpoint(Objects.requireNonNull(request.endpointId()));
    if (endpoint != null) {
      interfaceNames.rename(endpoint);
    }
    return Map.of(
        "Value",
        endpoint == null
            ? Map.of()
            : Map.of("mesh.device", endpoint.device(), "mesh.network", endpoint.overlayId()));
  }

  /** Reopens the TAPs of running containers; {@link OrphanEndpoints} handles missing ones. */
  void reopenTaps() throws IOException {
    ErrorList errors = new ErrorList();
    for (BoundEndpoint endpoint : bindings.endpoints()) {
      String sandbox = endpoint.sandbox();
      if (sandbox != null) {
        errors.attempt(
            () -> {
              var _ = taps.takeAgain(endpoint.port(), Path.of(sandbox), endpoint.mac());
            });
      }
    }
    errors.throwIfAny();
  }

  /** Whether this daemon made the endpoint so recently that Docker may not list it yet. */
  boolean isYoungerThan(String id, Duration age) {
    synchronized (made) {
      Long since = made.get(id);
      return since != null && System.nanoTime() - since < age.toNanos();
    }
  }
}
