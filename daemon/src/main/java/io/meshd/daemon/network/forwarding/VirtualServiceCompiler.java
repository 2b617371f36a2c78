package io.meshd.daemon.network.forwarding;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SiteLabel;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.NamedBackends;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.ForwardingSpec.Balancing;
import io.meshd.dataplane.ForwardingSpec.Choice;
import io.meshd.dataplane.ForwardingSpec.VipBackend;
import io.meshd.dataplane.ForwardingSpec.VirtualService;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.sys.thread.Failures;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Compiles the virtual IPs of a network and their backends: the service's running and draining
 * tasks, and endpoints attached for it, on nodes that are not down. Backends on a node without a
 * daemon drain, as long as its kernel carries their frames. Those on a stalled node keep only their
 * TCP connections. Pure.
 */
final class VirtualServiceCompiler {
  private final ClusterState state;
  private final @Nullable NodeRecord here;

  private final Map<String, List<FoundBackend>> backends = new HashMap<>();

  /**
   * IDs of the services whose tasks all end for good: removed ones, until their tasks have ended.
   */
  private final Set<String> removed = new HashSet<>();

  private record FoundBackend(VipBackend backend, NodeRecord node) {}

  /** {@code nodeId}: of the node whose clients use the virtual IPs. */
  VirtualServiceCompiler(ClusterState state, String nodeId) {
    this.state = state;
    here = state.nodes().get(nodeId);
    NamedBackends named = new NamedBackends(state);
    Set<String> staying = new HashSet<>();
    for (TaskRecord task : state.tasks().values()) {
      if (!task.status().state().terminal()) {
        (task.desiredState() == TaskState.REMOVE ? removed : staying).add(task.serviceId());
      }
      if (task.serving() || RemovedServices.ending(task)) {
        // A starting task that gives way to a complete one keeps the flows that it has.
        boolean draining = !named.include(task);
        String since = task.status().timestamp();
        for (Attachment attachment : task.attachments()) {
          try {
            add(task.id(), task.serviceId(), task.nodeId(), attachment, draining, since);
          } catch (RuntimeException e) {
            Failures.record("service " + task.serviceName(), e);
          }
        }
      }
    }
    removed.removeAll(staying);
    for (EndpointRecord endpoint : state.endpoints().values()) {
      String service = endpoint.serviceId();
      if (service != null) {
        String since = endpoint.createdAt();
        add(endpoint.id(), service, endpoint.nodeId(), endpoint.attachment(), false, since);
      }
    }
  }

  private void add(
      String id,
      String serviceId,
      String nodeId,
      Attachment attachment,
      boolean draining,
      String since) {
    NodeRecord node = reached(nodeId, attachment);
    ServiceRecord service = state.services().get(serviceId);
    if (node == null || service == null) {
      return;
    }
    Ipv4Address ip = Ipv4Address.parse(attachment.address());
    Services.Balancing balancing = ServiceSpecs.balancing(service.spec());
    int weight = ServiceSpecs.weight(balancing, node);
    // Only slow start reads the time, which is slow to parse for every backend.
    long readySince = balancing.slowStart() == null ? 0 : IngressCompiler.millis(since);
    backends
        .computeIfAbsent(key(attachment.networkId(), serviceId), k -> new ArrayList<>())
        .add(
            new FoundBackend(
                new VipBackend(
                    id,
                    ip,
                    weight,
                    draining || node.unattended() || node.stalled(),
                    readySince,
                    isSilent(node, attachment)),
                node));
  }

  private boolean isSilent(NodeRecord node, Attachment at) {
    return node.stalled() && !IngressCompiler.keepsConnections(state, node, at);
  }

  /**
   * The node, if it is up or stalled, or if its kernel still carries the open flows to this
   * address.
   */
  private @Nullable NodeRecord reached(String id, Attachment at) {
    NodeRecord node = state.nodes().get(id);
    return node != null && (node.stalled() || IngressCompiler.keepsConnections(state, node, at))
        ? node
        : IngressCompiler.up(state, id);
  }

  /** Sorted by virtual IP, with backends sorted by ID. */
  List<VirtualService> on(String networkId) {
    List<VirtualService> services = new ArrayList<>();
    for (ServiceRecord service : state.services().values()) {
      for (Services.VirtualIp vip : service.virtualIps()) {
        if (vip.networkId().equals(networkId)) {
          Failures.isolate("service " + service.name(), () -> services.add(service(service, vip)));
        }
      }
    }
    NetworkRecord network = state.networks().get(networkId);
    if (network != null && network.swarm() != null) {
      network.swarm().services().forEach(service -> services.add(service(networkId, service)));
    }
    services.sort(Comparator.comparingInt(service -> service.vip().ip().bits()));
    return List.copyOf(services);
  }

  private VirtualService service(ServiceRecord service, Services.VirtualIp vip) {
    Ipv4Address ip = Ipv4Address.parse(vip.addr().substring(0, vip.addr().indexOf('/')));
    NetworkRecord network = state.networks().get(vip.networkId());
    String ipv6 = network == null ? null : network.ipv6Of(ip.toString());
    List<FoundBackend> found = backends.getOrDefault(key(vip.networkId(), service.id()), List.of());
    return new VirtualService(
        service.id(),
        service.name(),
        new Address(
            ip, ForwardingCompiler.macOf(ip), ipv6 == null ? null : Ipv6Address.parse(ipv6)),
        balancing(ServiceSpecs.balancing(service.spec()), found),
        sorted(found),
        ServiceSpecs.wantsTasks(service.spec()) && !removed.contains(service.id()));
  }

  /**
   * Sorted by ID. A backend on a restarting or unreachable node, where new connections would wait,
   * counts as draining while there is another.
   */
  private static List<VipBackend> sorted(List<FoundBackend> found) {
    boolean others =
        found.stream().anyMatch(each -> each.node.preferred() && !each.backend.draining());
    return found.stream()
        .map(each -> others && !each.node.preferred() ? draining(each) : each.backend)
        .sorted(Comparator.comparing(VipBackend::id))
        .toList();
  }

  private static VipBackend draining(FoundBackend found) {
    VipBackend of = found.backend;
    boolean silent = of.silent() || found.node.unreachable();
    return new VipBackend(of.id(), of.ip(), of.weight(), true, of.readySinceMillis(), silent);
  }

  /** A Docker Swarm's service, with those of its tasks that run on this cluster's nodes. */
  private VirtualService service(String networkId, AdoptedNetwork.Service service) {
    Ipv4Address ip = Ipv4Address.parse(service.virtualIp());
    List<FoundBackend> found = new ArrayList<>();
    for (EndpointRecord endpoint : state.endpoints().values()) {
      Attachment attachment = endpoint.attachment();
      NodeRecord node = reached(endpoint.nodeId(), attachment);
      boolean stays = service.backends().contains(attachment.address());
      boolean has = stays || service.draining().contains(attachment.address());
      if (node != null && has && attachment.networkId().equals(networkId)) {
        long since = IngressCompiler.millis(endpoint.createdAt());
        VipBackend backend =
            new VipBackend(
                endpoint.id(),
                Ipv4Address.parse(attachment.address()),
                ServiceSpecs.DEFAULT_WEIGHT,
                !stays || node.unattended() || node.stalled(),
                since,
                isSilent(node, attachment));
        found.add(new FoundBackend(backend, node));
      }
    }
    return new VirtualService(
        service.id(),
        service.name(),
        new Address(ip, ForwardingCompiler.macOf(ip)),
        Balancing.DEFAULT,
        sorted(found),
        true);
  }

  private Balancing balancing(Services.Balancing spec, List<FoundBackend> found) {
    SiteLabel label = SiteLabel.of(spec);
    return new Balancing(
        "client-ip".equals(spec.affinity()) ? Choice.CLIENT_ADDRESS : Choice.FEWEST_FLOWS,
        Boolean.TRUE.equals(spec.preferLocal()),
        found.stream()
            .filter(each -> label != null && label.isSameSite(here, each.node))
            .map(each -> each.backend.id())
            .collect(Collectors.toUnmodifiableSet()),
        Objects.requireNonNullElse(spec.slowStart(), 0L),
        !Boolean.FALSE.equals(spec.ejectOutliers()));
  }

  private static String key(String network, String service) {
    return network + "/" + service;
  }
}
