package io.meshd.daemon.network.forwarding;

import io.meshd.api.Services.Balancing;
import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.network.ingress.PreservationConfig;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.PublishNetwork;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SiteLabel;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.dataplane.sys.thread.Failures;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Compiles the published ports of a node from the cluster's state. Pure. */
final class IngressCompiler {
  private final ClusterState state;
  private final String nodeId;
  private final List<String> bridges;

  /** Compiled for the first port that needs it; most clusters have none. */
  private @Nullable PreservationConfig preserving;

  /** This node's source outside the tasks' overlays; null while it has none. */
  private @Nullable String alias;

  private IngressCompiler(ClusterState state, String nodeId, List<String> bridges) {
    this.state = state;
    this.nodeId = nodeId;
    this.bridges = bridges;
  }

  /**
   * All ports in ingress mode, sorted by number, protocol and address.
   *
   * @param bridges the subnets of the node's bridges
   */
  static List<IngressPort> compile(ClusterState state, String nodeId, List<String> bridges) {
    return new IngressCompiler(state, nodeId, bridges).ports();
  }

  private PreservationConfig preserving(PortConfig port) {
    if (!ServiceSpecs.preserves(port)) {
      return PreservationConfig.NONE;
    }
    PreservationConfig made = preserving;
    if (made == null) {
      made = PreservedCompiler.config(state, nodeId, bridges);
      preserving = made;
    }
    return made.withStrict(ServiceSpecs.preservesStrictly(port));
  }

  /** IDs of the tasks and endpoints whose open connections are lost, as their nodes are down. */
  static Set<String> lost(ClusterState state) {
    if (state.nodes().values().stream().noneMatch(node -> node.status() == NodeState.DOWN)) {
      return Set.of();
    }
    IngressCompiler compiler = new IngressCompiler(state, "", List.of());
    Set<String> lost = new HashSet<>();
    for (TaskRecord task : state.tasks().values()) {
      if (compiler.isLost(task.nodeId(), task.serviceId(), task.attachments())) {
        lost.add(task.id());
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      List<Attachment> at = List.of(endpoint.attachment());
      if (compiler.isLost(endpoint.nodeId(), endpoint.serviceId(), at)) {
        lost.add(endpoint.id());
      }
    }
    return lost;
  }

  /**
   * Whether a node that is down has lost the published connections to its task or endpoint. Without
   * a daemon the node's kernel may still carry them, except connections that keep their clients'
   * addresses.
   *
   * @param at the attachments of the task or endpoint; published connections lead to the first one
   */
  private boolean isLost(String id, @Nullable String serviceId, List<Attachment> at) {
    NodeRecord node = state.nodes().get(id);
    if (node == null || node.status() != NodeState.DOWN || node.stalled()) {
      return false;
    }
    ServiceRecord service = serviceId == null ? null : state.services().get(serviceId);
    return at.isEmpty()
        || !keepsConnections(state, node, at.getFirst())
        || (service != null && service.ports().stream().anyMatch(ServiceSpecs::preserves));
  }

  /**
   * Tests by its ID whether a task or endpoint can no longer respond to the proxy, because it has
   * ended, is withdrawn or is {@link #lost}.
   *
   * @param facts of this node's tasks, by ID
   */
  static Predicate<String> gone(ClusterState state, Map<String, TaskFacts> facts) {
    IngressCompiler compiler = new IngressCompiler(state, "", List.of());
    return id -> {
      TaskRecord task = state.tasks().get(id);
      if (task != null) {
        TaskFacts own = facts.get(id);
        return (own == null ? task.status().state().terminal() : own.ended())
            || !compiler.reaches(task.nodeId(), task.serviceId(), task.attachments());
      }
      EndpointRecord endpoint = state.endpoints().get(id);
      return endpoint == null
          || !compiler.reaches(
              endpoint.nodeId(), endpoint.serviceId(), List.of(endpoint.attachment()));
    };
  }

  private boolean reaches(String otherNode, @Nullable String serviceId, List<Attachment> at) {
    return !at.isEmpty()
        && state.nodes().containsKey(otherNode)
        && !isLost(otherNode, serviceId, at);
  }

  private List<IngressPort> ports() {
    NodeRecord here = state.nodes().get(nodeId);
    alias = here == null ? null : new NodeAliases(state).source(here);
    Set<String> publishing = new HashSet<>();
    for (ServiceRecord service : state.services().values()) {
      if (ServiceSpecs.publishesIngress(service.ports())) {
        publishing.add(service.id());
      }
    }
    Map<String, List<ServiceBackend>> backendsByService = backendsByService(publishing);
    List<IngressPort> ports = new ArrayList<>();
    for (ServiceRecord service : state.services().values()) {
      List<ServiceBackend> own = backendsByService.getOrDefault(service.id(), List.of());
      for (PortConfig port : service.ports()) {
        if (ServiceSpecs.ingress(port) && ServiceSpecs.publishedPort(port) != 0) {
          Failures.isolate(
              "service " + service.name(),
              () -> ports.addAll(onEachAddress(port, port(service, port, own))));
        }
      }
    }
    ports.sort(
        Comparator.comparingInt(IngressPort::publishedPort)
            .thenComparing(IngressPort::protocol)
            .thenComparing(port -> Objects.requireNonNullElse(port.hostIp(), "")));
    return List.copyOf(ports);
  }

  /** A port with floating addresses is bound on each of them, and on no other. */
  private static List<IngressPort> onEachAddress(PortConfig config, IngressPort port) {
    List<String> floating = FloatingIps.of(config);
    return floating.isEmpty() ? List.of(port) : floating.stream().map(port::onFloating).toList();
  }

  private IngressPort port(ServiceRecord service, PortConfig port, List<ServiceBackend> own) {
    Balancing balancing = ServiceSpecs.balancing(service.spec());
    return new IngressPort(
        ServiceSpecs.protocol(port).equals("udp")
            ? IngressPort.Protocol.UDP
            : IngressPort.Protocol.TCP,
        ServiceSpecs.publishedPort(port),
        port.hostIp(),
        service.name(),
        clientAddress(port),
        preserving(port),
        new IngressPort.Balancing(
            "client-ip".equals(balancing.affinity()),
            Boolean.TRUE.equals(balancing.preferLocal()),
            sameSite(balancing, own),
            Objects.requireNonNullElse(balancing.slowStart(), 0L),
            !Boolean.FALSE.equals(balancing.ejectOutliers())),
        backendsOf(service, port, own).stream()
            .sorted(Comparator.comparing(ServiceBackend::id))
            .filter(backend -> alias != null || !usesAlias(backend, service, port))
            .map(
                backend ->
                    backend(
                        backend,
                        balancing,
                        backend.targetPort(service, port),
                        usesAlias(backend, service, port) ? alias : null))
            .toList(),
        ServiceSpecs.wantsTasks(service.spec()),
        false,
        port.allow());
  }

  /**
   * The backends that listen on the port. Without any, those that serve another port: a server such
   * as FTP opens a data port only when a client of its control port asks for it.
   */
  private static List<ServiceBackend> backendsOf(
      ServiceRecord service, PortConfig port, List<ServiceBackend> serving) {
    List<ServiceBackend> listening =
        serving.stream().filter(backend -> backend.answersOn(service, port)).toList();
    return listening.isEmpty() ? serving : listening;
  }

  private Set<String> sameSite(Balancing balancing, List<ServiceBackend> backends) {
    SiteLabel label = SiteLabel.of(balancing);
    NodeRecord here = state.nodes().get(nodeId);
    return backends.stream()
        .filter(backend -> label != null && label.isSameSite(here, backend.node))
        .map(ServiceBackend::id)
        .collect(Collectors.toUnmodifiableSet());
  }

  private static IngressPort.ClientAddress clientAddress(PortConfig port) {
    if (ServiceSpecs.preserves(port)) {
      return IngressPort.ClientAddress.PRESERVE;
    }
    if (IngressSource.OVERLAY.equals(port.clientAddress())) {
      return IngressPort.ClientAddress.OVERLAY;
    }
    return "proxy-v2".equals(port.clientAddress())
        ? IngressPort.ClientAddress.PROXY_V2
        : IngressPort.ClientAddress.SNAT;
  }

  /** Attached endpoints have no routes for their replies, so they see the overlay's address. */
  private boolean usesAlias(ServiceBackend backend, ServiceRecord service, PortConfig port) {
    TaskRecord task = backend.task;
    return task != null
        && IngressSource.isWanted(service, port)
        && IngressSource.isOnOverlay(task, state.networks())
        && IngressSource.isReady(task, backend.node, port);
  }

  private IngressPort.Backend backend(
      ServiceBackend backend, Balancing balancing, int targetPort, @Nullable String source) {
    return new IngressPort.Backend(
        backend.id,
        backend.at.address(),
        ipv6(backend.at),
        targetPort,
        ServiceSpecs.weight(balancing, backend.node),
        backend.node.id().equals(nodeId),
        backend.readySinceMillis,
        source);
  }

  /**
   * A task that takes connections, or an endpoint attached for the service.
   *
   * @param task null for an endpoint, which counts as ready
   */
  private record ServiceBackend(
      String id, Attachment at, NodeRecord node, long readySinceMillis, @Nullable TaskRecord task) {

    int targetPort(ServiceRecord service, PortConfig port) {
      return task == null ? port.targetPort() : service.targetPort(task, port);
    }

    boolean answersOn(ServiceRecord service, PortConfig port) {
      return task == null
          || task.status().answersOn(targetPort(service, port), ServiceSpecs.protocol(port));
    }
  }

  private @Nullable String ipv6(Attachment at) {
    NetworkRecord network = state.networks().get(at.networkId());
    return network == null ? null : network.ipv6Of(at.address());
  }

  private Map<String, List<ServiceBackend>> backendsByService(Set<String> publishing) {
    Map<String, List<ServiceBackend>> byService = new HashMap<>();
    for (TaskRecord task : state.tasks().values()) {
      if (!publishing.contains(task.serviceId())) {
        continue;
      }
      NodeRecord node = up(state, task.nodeId());
      if (task.serving()
          && !task.attachments().isEmpty()
          && !task.isAheadOf(state, nodeId)
          && !awaitsEncryption(task)
          && node != null) {
        Attachment at = task.attachments().getFirst();
        byService
            .computeIfAbsent(task.serviceId(), id -> new ArrayList<>())
            .add(new ServiceBackend(task.id(), at, node, millis(task.status().timestamp()), task));
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      String service = endpoint.serviceId();
      NodeRecord node = up(state, endpoint.nodeId());
      if (service != null
          && publishing.contains(service)
          && node != null
          && fromNodes(endpoint)
          && !PublishNetwork.excludes(endpoint, state.networks())) {
        byService
            .computeIfAbsent(service, id -> new ArrayList<>())
            .add(
                new ServiceBackend(
                    endpoint.id(),
                    endpoint.attachment(),
                    node,
                    millis(endpoint.createdAt()),
                    null));
      }
    }
    byService.replaceAll(
        (service, all) -> NodeRecord.preferUp(all, backend -> backend.node.preferred()));
    return byService;
  }

  /** Whether the task is from before its service's first port, and would get that in plaintext. */
  private boolean awaitsEncryption(TaskRecord task) {
    ServiceRecord service = state.services().get(task.serviceId());
    if (service == null || service.isUpToDate(task)) {
      return false;
    }
    List<PortConfig> before =
        service.portsBefore().getOrDefault(task.specVersion(), service.ports());
    NetworkRecord network = state.networks().get(task.attachments().getFirst().networkId());
    return !ServiceSpecs.publishesIngress(before)
        && network != null
        && !network.encrypted()
        && PublishNetwork.isIngressEncrypted(state.networks());
  }

  /** Whether nodes have addresses on the endpoint's network, to connect from. */
  private boolean fromNodes(EndpointRecord endpoint) {
    return state
        .nodeAddresses()
        .containsKey(NodeAddress.key(endpoint.attachment().networkId(), endpoint.nodeId()));
  }

  /** The node, unless it is down: its tasks count as gone even before they are replaced. */
  static @Nullable NodeRecord up(ClusterState state, String id) {
    NodeRecord node = state.nodes().get(id);
    return node == null || node.status() == NodeState.DOWN ? null : node;
  }

  /**
   * Whether open connections to an address outlast the death of its node's daemon, because the
   * node's kernel carries them. It carries none on encrypted networks.
   */
  static boolean keepsConnections(ClusterState state, NodeRecord node, Attachment at) {
    NetworkRecord network = state.networks().get(at.networkId());
    return node.unattended() && network != null && !network.encrypted();
  }

  /** Parses another node's timestamp; 0, long ago, if it is none. */
  static long millis(String timestamp) {
    return Times.parse(timestamp, Instant.EPOCH).toEpochMilli();
  }
}
