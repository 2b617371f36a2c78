package io.meshd.daemon.network.dns;

import io.meshd.api.Services.TaskSpec;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.TaskNetworks;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compiles the DNS names that one node serves from the cluster's state: the zones of all networks
 * that it has tasks or endpoints on, and the clients that may ask there. Pure.
 */
final class ZoneCompiler {

  private final ClusterState state;
  private final String nodeId;
  private final Map<String, Path> sandboxes;

  /** Names of endpoints on this node, by client key. */
  private final Map<String, String> endpointNames = new HashMap<>();

  /** Client keys of the containers on this node that have endpoints. */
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
          boolean inside =
              attachments.stream().allMatch(this::isInternal)
                  && (task == null
                      ? clientSandboxes.containsKey(clientKey)
                      : TaskNetworks.isInternalOnly(state, task));
          boolean container =
              task == null
                  ? containers.contains(clientKey)
                  : !TaskSpec.PROCESS.equals(task.spec().runtime());
          Path taskNetns = task == null ? null : sandboxes.get(task.id());
          Path sandbox =
              task != null && container && attachments.stream().anyMatch(this::hasNames)
                  ? taskNetns
                  : clientSandboxes.get(clientKey);
          for (Attachment attachment : attachments) {
            if (zones.containsKey(attachment.networkId())) {
              List<Attachment> order =
                  container ? inDockerOrder(attachments) : beginWith(attachment, attachments);
              DnsClient client =
                  new DnsClient(name, withOwnNames(task, order, zonesOf(order, zones)), resolvers)
                      .inSandbox(sandbox)
                      .inTask(taskNetns);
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

  /**
   * A stopped container has its service's names only for itself: after {@code docker start} it may
   * look them up before this node knows that it runs.
   */
  private List<Zone> withOwnNames(
      @Nullable TaskRecord task, List<Attachment> order, List<Zone> zones) {
    if (task == null
        || !task.status().staysStopped()
        || task.status().started()
        || !ComposeLabels.hasOwnAddress(task.spec())) {
      return zones;
    }
    Stream<Zone> own =
        order.stream()
            .filter(this::hasNames)
            .map(at -> NetworkZone.ofTask(state, network(at.networkId()), task));
    return Stream.concat(own, zones.stream()).toList();
  }

  private boolean hasNames(Attachment attachment) {
    NetworkRecord network = state.networks().get(attachment.networkId());
    return network != null && !network.ingress();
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
    if (all.size() == 1) {
      return all;
    }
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
    List<Zone> ordered = new ArrayList<>();
    for (Attachment attachment : order) {
      Zone zone = zones.get(attachment.networkId());
      if (zone != null && !ordered.contains(zone)) {
        ordered.add(zone);
      }
    }
    for (Zone zone : List.copyOf(ordered)) {
      Zone lastResort = zone.lastResort();
      if (lastResort != null) {
        ordered.add(lastResort);
      }
    }
    return List.copyOf(ordered);
  }

  /**
   * Attachments on this node, by task ID; for endpoints by namespace or container, so that several
   * endpoints in one namespace are one client. Those in a task's container belong to the task.
   */
  private Map<String, List<Attachment>> attachedHere(List<TaskRecord> ownTasks) {
    Map<String, List<Attachment>> here = new TreeMap<>();
    Map<Path, String> tasksBySandbox = new HashMap<>();
    for (TaskRecord task : ownTasks) {
      if (!task.status().state().terminal()) {
        here.put(task.id(), new ArrayList<>(task.ownAttachments(state)));
        Path sandbox = sandboxes.get(task.id());
        if (sandbox != null) {
          tasksBySandbox.put(sandbox, task.id());
        }
      }
    }
    state.endpoints().values().stream()
        .filter(endpoint -> endpoint.nodeId().equals(nodeId))
        .sorted(Comparator.comparing(EndpointRecord::id))
        .forEach(
            endpoint -> {
              // The cluster learns only after a container's start which endpoints belong to it.
              Path sandbox = sandboxes.get(endpoint.id());
              String clientKey =
                  sandbox == null
                      ? endpoint.namespaceKey()
                      : tasksBySandbox.getOrDefault(sandbox, sandbox.toString());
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

  private NetworkRecord network(String id) {
    return Objects.requireNonNull(state.networks().get(id));
  }
}
