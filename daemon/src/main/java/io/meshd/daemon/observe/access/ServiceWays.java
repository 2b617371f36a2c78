package io.meshd.daemon.observe.access;

import io.meshd.api.Access;
import io.meshd.api.Access.Admission;
import io.meshd.api.Access.Kind;
import io.meshd.api.Access.Way;
import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Traces;
import io.meshd.daemon.network.forwarding.ClusterTables;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.BridgeLabels;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PublishNetwork;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.TaskNetworks;
import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.NetworkPolicy.Mode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists the ways into one service, including those that only its outdated tasks have. Pure. */
final class ServiceWays {
  private static final String CLIENT = "client";
  private static final String REFUSED = "refused";

  private final ClusterState state;
  private final ClusterTables tables;
  private final ServiceRecord service;
  private final List<TaskRecord> tasks;

  /** {@code tasks}: the service's tasks that have not ended. */
  ServiceWays(
      ClusterState state, ClusterTables tables, ServiceRecord service, List<TaskRecord> tasks) {
    this.state = state;
    this.tables = tables;
    this.service = service;
    this.tasks = tasks;
  }

  /** The ways have no flags yet. */
  List<Way> list() {
    List<Way> ways = new ArrayList<>();
    overlays()
        .forEach(
            network ->
                ways.add(
                    overlay(
                        network,
                        tables.group(network, service).orElse(NetworkPolicy.NONE.unlisted()))));
    // There the task is an ordinary container, to which only the network's default applies.
    connected().forEach(network -> ways.add(overlay(network, tables.policy(network).unlisted())));
    localNetworks().forEach(name -> ways.add(local(name)));
    List<NetworkRecord> carriers = tables.ports(service).isEmpty() ? List.of() : carriers();
    for (IngressPort port : tables.ports(service)) {
      targets(port).forEach(target -> ways.add(ingress(port, target, carriers)));
    }
    ways.addAll(hostPorts());
    return ways;
  }

  private Stream<NetworkRecord> networks(Stream<String> ids) {
    return ids.distinct()
        .flatMap(id -> Stream.ofNullable(state.networks().get(id)))
        .sorted(Comparator.comparing(NetworkRecord::name));
  }

  /** Without the ingress network, on which only nodes connect. */
  private Stream<NetworkRecord> overlays() {
    Stream<String> wanted =
        ServiceSpecs.networks(service.spec()).stream().map(NetworkAttachmentConfig::target);
    Stream<String> used =
        tasks.stream().flatMap(task -> task.attachments().stream()).map(Attachment::networkId);
    return networks(Stream.concat(wanted, used)).filter(network -> !network.ingress());
  }

  /** The overlays that a user has connected a task's container to. */
  List<NetworkRecord> connected() {
    return networks(
            tasks.stream()
                .flatMap(task -> TaskNetworks.connected(state, task).stream())
                .map(endpoint -> endpoint.attachment().networkId()))
        .toList();
  }

  private Way overlay(NetworkRecord network, NetworkPolicy.Group group) {
    List<Admission> admitted =
        group.mode() != Mode.ENFORCE
            ? List.of(Admission.ALL)
            : tables.policy(network).rules().stream()
                .filter(rule -> rule.target().equals(group.name()))
                .map(ServiceWays::admission)
                .distinct()
                .toList();
    return new Way(
        service.name(),
        Kind.OVERLAY,
        List.of(network.name()),
        null,
        admitted,
        null,
        group.mode() == Mode.AUDIT,
        CLIENT,
        null,
        network.encrypted(),
        List.of());
  }

  private static Admission admission(NetworkPolicy.Rule rule) {
    String protocol =
        switch (rule.protocol()) {
          case 1 -> "icmp";
          case 6 -> "tcp";
          case 17 -> "udp";
          default -> Admission.ALL.protocol();
        };
    return new Admission(rule.source(), protocol, rule.firstPort(), rule.lastPort());
  }

  private Stream<String> localNetworks() {
    return Stream.concat(
            Stream.of(service.spec().taskTemplate()), tasks.stream().map(TaskRecord::spec))
        .flatMap(
            spec ->
                ServiceSpecs.onHostNetwork(spec)
                    ? Stream.of(ServiceSpecs.HOST)
                    : ServiceSpecs.nodeLocalNetworks(spec).stream().map(this::localName))
        .distinct();
  }

  private String localName(NetworkAttachmentConfig attachment) {
    NodeLocalNetwork network = state.nodeLocalNetworks().get(attachment.target());
    return network == null ? attachment.target() : network.name();
  }

  private Way local(String network) {
    return new Way(
        service.name(),
        Kind.LOCAL,
        List.of(network),
        null,
        List.of(Admission.ALL),
        null,
        false,
        CLIENT,
        null,
        null,
        List.of());
  }

  /** Published connections lead to a task's first attachment. */
  private List<NetworkRecord> carriers() {
    Stream<Attachment> ofTasks =
        tasks.stream().flatMap(task -> task.attachments().stream().limit(1));
    Stream<Attachment> ofEndpoints =
        state.endpoints().values().stream()
            .filter(endpoint -> service.id().equals(endpoint.serviceId()))
            .filter(endpoint -> !PublishNetwork.excludes(endpoint, state.networks()))
            .map(EndpointRecord::attachment);
    return networks(Stream.concat(ofTasks, ofEndpoints).map(Attachment::networkId)).toList();
  }

  /** Outdated tasks can have another target port; without backends, the table has none. */
  private Stream<Integer> targets(IngressPort port) {
    Stream<Integer> planned =
        service.ports().stream()
            .filter(config -> ServiceSpecs.ingress(config) && isSame(config, port))
            .map(PortConfig::targetPort);
    return Stream.concat(planned, port.backends().stream().map(IngressPort.Backend::port))
        .distinct();
  }

  private static boolean isSame(PortConfig config, IngressPort port) {
    List<String> floating = FloatingIps.of(config);
    return ServiceSpecs.publishedPort(config) == port.publishedPort()
        && ServiceSpecs.protocol(config).equals(port.protocol().label())
        && (floating.isEmpty()
            ? Objects.equals(config.hostIp(), port.hostIp())
            : floating.stream().anyMatch(address -> address.equals(port.hostIp())));
  }

  private Way ingress(IngressPort port, int target, List<NetworkRecord> carriers) {
    Access.Port at =
        new Access.Port(port.hostIp(), port.protocol().label(), port.publishedPort(), target);
    return new Way(
        service.name(),
        port.floating() ? Kind.FLOATING : Kind.INGRESS,
        carriers.stream().map(NetworkRecord::name).toList(),
        at,
        admitted(at, port.allow()),
        null,
        false,
        switch (port.clientAddress()) {
          case SNAT -> "node";
          case OVERLAY -> "overlay";
          case PROXY_V2 -> "proxy-v2";
          case PRESERVE -> CLIENT;
        },
        ipv6Clients(port, carriers),
        carriers.isEmpty() ? null : carriers.stream().allMatch(NetworkRecord::encrypted),
        List.of());
  }

  /** An IPv6 client's address can be preserved only on a network with IPv6. */
  private static @Nullable String ipv6Clients(IngressPort port, List<NetworkRecord> carriers) {
    String address = port.hostIp();
    if (port.clientAddress() != IngressPort.ClientAddress.PRESERVE
        || (address != null && !address.contains(":"))
        || carriers.stream().allMatch(network -> network.ipv6() != null)) {
      return null;
    }
    return port.preserving().strict() ? REFUSED : "stand-in";
  }

  /** The tasks report the numbers that their nodes chose, and the ports that they still hold. */
  private List<Way> hostPorts() {
    List<PortConfig> held =
        tasks.stream()
            .flatMap(task -> Stream.ofNullable(task.status().hostPorts()))
            .flatMap(List::stream)
            .toList();
    Stream<PortConfig> planned =
        service.ports().stream()
            .filter(ServiceSpecs::host)
            .filter(port -> held.isEmpty() || ServiceSpecs.publishedPort(port) != 0);
    boolean closed =
        TaskNetworks.isInternalOnly(state, service.spec())
            && tasks.stream()
                .filter(task -> !task.attachments().isEmpty())
                .allMatch(task -> TaskNetworks.isInternalOnly(state, task));
    Map<List<?>, Way> byNumber = new LinkedHashMap<>();
    planned.forEach(port -> byNumber.put(number(port), host(port, closed)));
    held.forEach(port -> byNumber.putIfAbsent(number(port), host(withEarlierList(port), closed)));
    return List.copyOf(byNumber.values());
  }

  private static List<?> number(PortConfig port) {
    int published = ServiceSpecs.publishedPort(port);
    return List.of(
        String.valueOf(port.hostIp()),
        ServiceSpecs.protocol(port),
        published,
        published == 0 ? port.targetPort() : 0);
  }

  /** A port that the service gave up keeps its allow-list until the task ends. */
  private PortConfig withEarlierList(PortConfig held) {
    return Stream.ofNullable(service.previousSpec())
        .flatMap(spec -> ServiceSpecs.ports(spec).stream())
        .filter(port -> ServiceSpecs.host(port) && number(port).equals(number(held)))
        .findFirst()
        .orElse(held);
  }

  private Way host(PortConfig port, boolean closed) {
    Access.Port at =
        new Access.Port(
            port.hostIp(),
            ServiceSpecs.protocol(port),
            ServiceSpecs.publishedPort(port),
            port.targetPort());
    // Without NAT the Engine's proxy relays IPv6 clients; the rules of a process are for IPv4.
    String ofContainer = translatesIpv6() ? null : "bridge";
    String ipv6 = ServiceSpecs.container(service.spec()) ? ofContainer : REFUSED;
    return new Way(
        service.name(),
        Kind.HOST,
        List.of(),
        at,
        closed ? List.of() : admitted(at, port.allow()),
        closed ? Traces.End.HOST_PORT_INTERNAL.meaning() : null,
        false,
        CLIENT,
        port.hostIp() == null ? ipv6 : null,
        null,
        List.of());
  }

  /** Whether the service has tasks, and each gets IPv6 clients by NAT on docker_gwbridge. */
  private boolean translatesIpv6() {
    if (state.nodes().values().stream().noneMatch(BridgeLabels::translatesIpv6)) {
      return false;
    }
    List<TaskRecord> tasks =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()) && task.reachable())
            .toList();
    return !tasks.isEmpty()
        && tasks.stream()
            .allMatch(
                task -> {
                  NodeRecord node = state.nodes().get(task.nodeId());
                  return node != null
                      && BridgeLabels.translatesIpv6(node)
                      && !task.attachments().isEmpty();
                });
  }

  private static List<Admission> admitted(Access.Port port, @Nullable List<String> allow) {
    return (allow == null ? Stream.of(Access.EVERYBODY) : allow.stream())
        .map(client -> new Admission(client, port.protocol(), port.target(), port.target()))
        .toList();
  }
}
