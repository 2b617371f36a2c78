package io.meshd.daemon.dns;

import io.meshd.api.Services.TaskSpec;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskTemplates;
import io.meshd.daemon.state.view.NamedBackends;
import io.meshd.dataplane.sys.Failures;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compiles the DNS names that one node serves from the cluster's state: the zones of all networks
 * that it has tasks or endpoints on, and the clients that may ask there. Pure.
 */
final class ZoneCompiler {
  private static final int SHORT_ID = 12;

  private final ClusterState state;
  private final String nodeId;
  private final Map<String, Path> sandboxes;

  /** The zones that are being compiled, by network ID. */
  private final Map<String, Zone.Builder> builders = new HashMap<>();

  /** Names of endpoints on this node, by client key. */
  private final Map<String, String> endpointNames = new HashMap<>();

  /** Client keys of the containers on this node that are not tasks. */
  private final Set<String> containers = new HashSet<>();

  /** Network namespaces of the {@link #containers}, by client key. */
  private final Map<String, Path> clientSandboxes = new HashMap<>();

  private ZoneCompiler(ClusterState state, String nodeId, Map<String, Path> sandboxes) {
    this.state = state;
    this.nodeId = nodeId;
    this.sandboxes = sandboxes;
  }

  /** Sorted by network ID. */
  static List<NetworkNames> compile(ClusterState state, String nodeId) {
    return compile(state, nodeId, new CompiledZones(nodeId));
  }

  /**
   * Like {@link #compile(ClusterState, String)}, with zones that may be there from the last time.
   */
  static List<NetworkNames> compile(ClusterState state, String nodeId, CompiledZones zones) {
    return compile(state, nodeId, zones, Map.of());
  }

  /**
   * @param sandboxes network namespaces of this node's tasks by their IDs, and of its other
   *     containers by the IDs of their endpoints
   */
  static List<NetworkNames> compile(
      ClusterState state, String nodeId, CompiledZones zones, Map<String, Path> sandboxes) {
    return new ZoneCompiler(zones.withRemoved(state), nodeId, sandboxes).compile(zones);
  }

  /**
   * Compiles the zone of one network.
   *
   * @param part of the state, with everything on that network
   */
  static Zone zone(ClusterState part, NetworkRecord network) {
    ZoneCompiler compiler = new ZoneCompiler(part, "", Map.of());
    Zone.Builder builder = builder(network);
    compiler.builders.put(network.id(), builder);
    ServiceNames services = new ServiceNames(part, network.id());
    compiler.endpoints(services);
    compiler.tasks(services);
    if (!network.ingress()) {
      services.addTo(builder);
    }
    return builder.build();
  }

  private List<NetworkNames> compile(CompiledZones compiled) {
    Map<String, List<Attachment>> here = attachedHere(compiled.ownTasks(state));
    Map<String, Zone> zones = compiled.of(state, networks(here.values()));
    Map<String, Map<Integer, DnsClient>> clients = new TreeMap<>();
    here.forEach(
        (clientKey, attachments) -> {
          TaskRecord task = state.tasks().get(clientKey);
          String name =
              task == null ? endpointNames.getOrDefault(clientKey, clientKey) : task.name();
          List<String> resolvers = task == null ? List.of() : task.resolvers();
          Path sandbox = clientSandboxes.get(clientKey);
          boolean inside =
              (task != null || sandbox != null) && attachments.stream().allMatch(this::isInternal);
          boolean container =
              task == null
                  ? containers.contains(clientKey)
                  : !TaskSpec.PROCESS.equals(task.spec().runtime());
          for (Attachment attachment : attachments) {
            if (zones.containsKey(attachment.networkId())) {
              List<Attachment> order =
                  container ? inDockerOrder(attachments) : beginWith(attachment, attachments);
              DnsClient client =
                  new DnsClient(name, zonesOf(order, zones), resolvers)
                      .inSandbox(sandbox)
                      .inTask(task == null ? null : sandboxes.get(task.id()));
              clients
                  .computeIfAbsent(attachment.networkId(), id -> new HashMap<>())
                  .put(ReverseNames.ipv4(attachment.address()), inside ? client.isolate() : client);
            }
          }
        });
    List<NetworkNames> names = new ArrayList<>();
    zones
        .keySet()
        .forEach(
            id ->
                names.add(
                    new NetworkNames(
                        network(id).gateway(), Map.copyOf(clients.getOrDefault(id, Map.of())))));
    return List.copyOf(names);
  }

  private boolean isInternal(Attachment attachment) {
    NetworkRecord network = state.networks().get(attachment.networkId());
    return network != null && network.internal();
  }

  /**
   * The order in which Docker Swarm searches a container's networks: internal ones last, then by
   * name. The network on which the container's query arrives must not decide: it is the one that
   * Docker has joined first, which can be another one after each start.
   */
  private List<Attachment> inDockerOrder(List<Attachment> all) {
    return all.stream()
        .sorted(Comparator.comparing(this::isInternal).thenComparing(this::networkName))
        .toList();
  }

  private String networkName(Attachment attachment) {
    NetworkRecord network = state.networks().get(attachment.networkId());
    return network == null ? "" : network.name();
  }

  private static List<Attachment> beginWith(Attachment first, List<Attachment> all) {
    List<Attachment> order = new ArrayList<>(all);
    order.addFirst(first);
    return order;
  }

  /**
   * The zones of a client's networks in this order. Names of services without a ready task on the
   * zone's network come last.
   */
  private static List<Zone> zonesOf(List<Attachment> order, Map<String, Zone> zones) {
    Set<Zone> seen = new LinkedHashSet<>();
    order.forEach(a -> seen.add(zones.get(a.networkId())));
    List<Zone> ordered = new ArrayList<>(seen.stream().filter(Objects::nonNull).toList());
    List.copyOf(ordered).stream()
        .map(Zone::lastResort)
        .filter(Objects::nonNull)
        .forEach(ordered::add);
    return List.copyOf(ordered);
  }

  /**
   * Attachments on this node, by task ID; for endpoints by namespace or container, so that several
   * endpoints in one namespace are one client.
   */
  private Map<String, List<Attachment>> attachedHere(List<TaskRecord> ownTasks) {
    Map<String, List<Attachment>> here = new TreeMap<>();
    for (TaskRecord task : ownTasks) {
      if (!task.status().state().terminal()) {
        here.put(task.id(), task.ownAttachments(state));
      }
    }
    state.endpoints().values().stream()
        .filter(endpoint -> endpoint.nodeId().equals(nodeId))
        .sorted(Comparator.comparing(EndpointRecord::id))
        .forEach(
            endpoint -> {
              // The cluster learns only after a container's start which endpoints belong to it.
              Path sandbox = sandboxes.get(endpoint.id());
              String clientKey = sandbox == null ? endpoint.namespaceKey() : sandbox.toString();
              here.computeIfAbsent(clientKey, netns -> new ArrayList<>())
                  .add(endpoint.attachment());
              if (endpoint.container() != null) {
                containers.add(clientKey);
              }
              if (sandbox != null) {
                clientSandboxes.put(clientKey, sandbox);
              }
              if (!endpoint.name().isEmpty()) {
                endpointNames.putIfAbsent(clientKey, endpoint.name());
              }
            });
    return here;
  }

  /** The networks of these attachments that exist. */
  private Set<String> networks(Collection<List<Attachment>> attachments) {
    Set<String> networks = new TreeSet<>();
    attachments.forEach(all -> all.forEach(a -> networks.add(a.networkId())));
    networks.retainAll(state.networks().keySet());
    return networks;
  }

  private static Zone.Builder builder(NetworkRecord network) {
    Zone.Builder builder =
        new Zone.Builder(
            network.name(), network.subnets().stream().map(Ipv4Subnet::subnet).toList());
    Ipv6Subnet ipv6 = network.ipv6();
    DualStackSubnet pairs = network.pairs();
    return ipv6 == null || pairs == null
        ? builder
        : builder.ipv6(Cidr6.parse(ipv6.subnet()), pairs);
  }

  /**
   * Null if this node serves no names there: networks that it does not have, and {@code ingress}.
   */
  private Zone.@Nullable Builder builderWithNames(String networkId) {
    Zone.Builder builder = builders.get(networkId);
    return builder == null || network(networkId).ingress() ? null : builder;
  }

  private NetworkRecord network(String id) {
    return Objects.requireNonNull(state.networks().get(id));
  }

  private void endpoints(ServiceNames services) {
    for (EndpointRecord endpoint : state.endpoints().values()) {
      Failures.isolate("endpoint " + endpoint.name(), () -> endpoint(endpoint, services));
    }
  }

  private void endpoint(EndpointRecord endpoint, ServiceNames services) {
    Attachment attachment = endpoint.attachment();
    Zone.Builder names = builderWithNames(attachment.networkId());
    if (names == null) {
      return;
    }
    int address = ReverseNames.ipv4(attachment.address());
    EndpointRecord.Container container = endpoint.container();
    if (container != null) {
      container(endpoint, container, names, address);
      return;
    }
    if (isUp(endpoint.nodeId())) {
      names.name(endpoint.name(), List.of(address));
      if (endpoint.serviceId() != null) {
        services.add(endpoint, endpoint.serviceId());
      }
    }
    names.pointer(address, endpoint.name());
  }

  /** Names a container as Docker does; containers with the same name share it. */
  private void container(
      EndpointRecord endpoint,
      EndpointRecord.Container container,
      Zone.Builder names,
      int address) {
    if (container.id().isEmpty()) {
      return;
    }
    if (isUp(endpoint.nodeId())) {
      names.name(endpoint.name(), List.of(address));
      container.aliases().forEach(alias -> names.name(alias, List.of(address)));
      names.taskName(shortId(container.id()), address);
    }
    names.pointer(address, endpoint.name());
  }

  private static String shortId(String id) {
    return id.substring(0, Math.min(SHORT_ID, id.length()));
  }

  private void tasks(ServiceNames services) {
    NamedBackends named = new NamedBackends(state);
    for (TaskRecord task : state.tasks().values()) {
      if (!task.nodeId().isEmpty() && !task.status().state().terminal()) {
        Failures.isolate("service " + task.serviceName(), () -> task(task, services, named));
      }
    }
  }

  private void task(TaskRecord task, ServiceNames services, NamedBackends named) {
    for (Attachment attachment : task.attachments()) {
      Zone.Builder names = builderWithNames(attachment.networkId());
      if (names == null) {
        continue;
      }
      int address = ReverseNames.ipv4(attachment.address());
      for (String name : taskNames(task)) {
        names.taskName(name, address);
      }
      names.pointer(address, task.name());
    }
    if (!isUp(task.nodeId())) {
      return;
    }
    if (named.include(task)) {
      services.add(task);
    } else if (task.running()) {
      services.addStarting(task);
    }
  }

  /** The task's name, its hostnames, and its ID, full and as {@code ps} shows it. */
  private Set<String> taskNames(TaskRecord task) {
    Set<String> names = new LinkedHashSet<>();
    names.add(task.name());
    names.add(shortId(task.id()));
    names.add(task.id());
    String hostname = hostname(task);
    if (hostname != null && !hostname.isEmpty()) {
      names.add(hostname);
    }
    String containerId = task.status().containerId();
    if (containerId != null) {
      names.add(shortId(containerId)); // Docker's hostname of a container without another
    }
    return names;
  }

  /** The task's hostname with its template filled in, or null if none is set. */
  private @Nullable String hostname(TaskRecord task) {
    String hostname = task.spec().containerSpec().hostname();
    if (hostname == null || !hostname.contains("{{")) {
      return hostname;
    }
    try {
      return new TaskTemplates(task, state).fill(task.spec()).containerSpec().hostname();
    } catch (IllegalArgumentException e) {
      return null; // the task's node rejects it for this
    }
  }

  /** Tasks on a dead node count as gone, even before they are replaced. */
  private boolean isUp(String node) {
    NodeRecord record = state.nodes().get(node);
    return record != null && record.status() != NodeState.DOWN;
  }
}
