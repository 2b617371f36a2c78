package io.meshd.daemon.network.dns;

import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.VirtualIp;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Names the services on one network. A name leads to the service's virtual IP there, or to its
 * ready tasks. Tasks from before an update keep the network and the aliases that the update
 * removed, until they are replaced, as in Swarm.
 */
final class ServiceNames {
  private final ClusterState state;
  private final String networkId;

  /** Backends on the network that take new connections, by service. */
  private final Map<String, List<ServiceBackend>> backends = new HashMap<>();

  /** Tasks on the network that count only while no task is ready, by service. */
  private final Map<String, List<ServiceBackend>> fallbacks = new HashMap<>();

  /** Names that only outdated tasks still have for their service, by service. */
  private final Map<String, Set<String>> earlierNames = new HashMap<>();

  /** Services with a ready task on any network. */
  private final Set<String> ready = new HashSet<>();

  /**
   * @param name the backend's own name on the network
   * @param avoided whether other backends are preferred, because its node takes no new connections
   */
  private record ServiceBackend(String name, int address, boolean avoided) {}

  /** {@code state}: with everything on the network, and all tasks of its services. */
  ServiceNames(ClusterState state, String networkId) {
    this.state = state;
    this.networkId = networkId;
  }

  /** Adds a ready task, on whichever networks it is. */
  void add(TaskRecord task) {
    ready.add(task.serviceId());
    for (Attachment attachment : task.attachments()) {
      if (attachment.networkId().equals(networkId)) {
        add(backends, task.serviceId(), attachment, task.name(), task.nodeId());
        ServiceRecord service = state.services().get(task.serviceId());
        if (service != null && !service.isUpToDate(task)) {
          earlierNames
              .computeIfAbsent(service.id(), id -> new HashSet<>())
              .addAll(
                  names(service, Objects.requireNonNullElse(task.spec().networks(), List.of())));
        }
      }
    }
  }

  /** Adds a task that runs, but listens on no published port yet or is being replaced. */
  void addFallback(TaskRecord task) {
    for (Attachment attachment : task.attachments()) {
      if (attachment.networkId().equals(networkId)) {
        add(fallbacks, task.serviceId(), attachment, task.name(), task.nodeId());
      }
    }
  }

  /** Adds an endpoint on the network that is attached for a service. */
  void add(EndpointRecord endpoint, String serviceId) {
    add(backends, serviceId, endpoint.attachment(), endpoint.name(), endpoint.nodeId());
  }

  private void add(
      Map<String, List<ServiceBackend>> to,
      String serviceId,
      Attachment attachment,
      String name,
      String node) {
    NodeRecord on = state.nodes().get(node);
    to.computeIfAbsent(serviceId, id -> new ArrayList<>())
        .add(
            new ServiceBackend(
                name, ReverseNames.ipv4(attachment.address()), on == null || !on.preferred()));
  }

  /** The service's name and aliases on the network; empty if it is not among these. */
  private Set<String> names(ServiceRecord service, List<NetworkAttachmentConfig> networks) {
    Set<String> names = new HashSet<>();
    for (NetworkAttachmentConfig config : networks) {
      if (config.target().equals(networkId)) {
        names.add(service.name());
        names.addAll(Objects.requireNonNullElse(config.aliases(), List.of()));
      }
    }
    return names;
  }

  void addTo(Zone.Builder zone, ServiceRecord service) {
    Set<String> names = names(service, ServiceSpecs.networks(service.spec()));
    names.addAll(earlierNames.getOrDefault(service.id(), Set.of()));
    if (!names.isEmpty()) {
      add(service, names, zone);
    }
  }

  private void add(ServiceRecord service, Set<String> called, Zone.Builder zone) {
    List<ServiceBackend> places =
        NodeRecord.preferUp(found(service.id()), place -> !place.avoided());
    List<Integer> addresses = places.stream().map(ServiceBackend::address).toList();
    Integer vip = vip(service);
    List<Integer> answer = vip == null ? addresses : List.of(vip);
    boolean elsewhere = places.isEmpty() && ready.contains(service.id());
    Zone.Builder names = elsewhere ? zone.lastResort() : zone;
    names.names(called, answer);
    names.names(called.stream().map(name -> "tasks." + name).toList(), addresses);
    if (!service.ports().isEmpty()) {
      List<NameRecords.Target> tasks = vip == null ? targets(names, places) : List.of();
      for (String name : called) {
        ports(
            names,
            service,
            name,
            vip == null ? tasks : targets(names, List.of(new ServiceBackend(name, vip, false))));
      }
    }
    if (vip != null) {
      zone.pointer(vip, service.name());
    }
  }

  /**
   * The service's backends on the network. If the service has no ready task on any network, its
   * fallbacks here: the members of a database cluster, for example, look for each other before they
   * listen for clients.
   */
  private List<ServiceBackend> found(String serviceId) {
    List<ServiceBackend> there = backends.getOrDefault(serviceId, List.of());
    return there.isEmpty() && !ready.contains(serviceId)
        ? fallbacks.getOrDefault(serviceId, List.of())
        : there;
  }

  private @Nullable Integer vip(ServiceRecord service) {
    for (VirtualIp vip : service.virtualIps()) {
      if (vip.networkId().equals(networkId)) {
        return ReverseNames.ipv4(vip.addr());
      }
    }
    return null;
  }

  /** Adds _80._tcp.web for each published target port, and _http._tcp.web for a named one. */
  private static void ports(
      Zone.Builder names, ServiceRecord service, String name, List<NameRecords.Target> targets) {
    for (PortConfig port : service.ports()) {
      String suffix = "._" + ServiceSpecs.protocol(port) + "." + name;
      names.ports("_" + port.targetPort() + suffix, port.targetPort(), targets);
      if (port.name() != null && !port.name().isEmpty()) {
        names.ports("_" + port.name() + suffix, port.targetPort(), targets);
      }
    }
  }

  private static List<NameRecords.Target> targets(Zone.Builder names, List<ServiceBackend> places) {
    List<NameRecords.Target> targets = new ArrayList<>();
    for (ServiceBackend place : places) {
      DomainName name = names.full(place.name());
      if (name != null) {
        targets.add(new NameRecords.Target(name, place.address()));
      }
    }
    return List.copyOf(targets);
  }
}
