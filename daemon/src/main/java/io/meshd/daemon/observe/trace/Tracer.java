package io.meshd.daemon.observe.trace;

import io.meshd.api.HostAndPort;
import io.meshd.api.Services;
import io.meshd.api.Traces;
import io.meshd.api.Traces.Candidate;
import io.meshd.api.Traces.End;
import io.meshd.api.Traces.Outcome;
import io.meshd.api.Traces.Trace;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.BridgeLabels;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.TaskNetworks;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.Ipv6;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Traces the first packet of a connection from node to node, and the answer back. Each step is
 * asked of the node that would handle it; this class only knows from the state which node that is.
 *
 * <pre>
 *  task or endpoint: {@link #traceFromWorkload}: name -> network -> {@link OverlayTrace}
 *  client:           {@link #traceFromClient}: listener -> backend -> {@link OverlayTrace} from the node
 *  {@link OverlayTrace}: the sender's switch -> VXLAN -> the receiver's switch -> the answer's way back
 * </pre>
 */
final class Tracer {
  private static final int ICMP = 1;
  private static final int FIRST_PORT = 32_768;
  private static final int PORTS = 28_000;

  private final ClusterState state;
  private final TraceLookup lookup;
  private final TraceRun run;
  private final OverlayTrace overlay;
  private final String to;
  private final int port;
  private final int protocol;

  /**
   * @param to a name or an address
   * @param port 0 for a ping
   * @param protocol tcp or udp
   */
  Tracer(
      ClusterState state,
      NodeCall.Document<Traces.Question, Traces.Found> nodes,
      String to,
      int port,
      String protocol) {
    this.state = state;
    this.run = new TraceRun(state, nodes);
    this.lookup = run.lookup();
    this.to = to;
    this.port = port;
    this.protocol = port == 0 ? ICMP : protocol.equals("udp") ? TraceRun.UDP : TraceRun.TCP;
    this.overlay = new OverlayTrace(run, this.protocol);
  }

  Trace trace(String from) throws InterruptedException {
    TraceLookup.Source source = lookup.source(from);
    String target =
        port == 0
            ? to
            : HostAndPort.join(to, port) + "/" + (protocol == TraceRun.UDP ? "udp" : "tcp");
    try {
      switch (source) {
        case TraceLookup.Workload place -> traceFromWorkload(place);
        case TraceLookup.Client client -> traceFromClient(client.address());
      }
      return new Trace(source.label(), target, Outcome.ARRIVES, null, null, run.hops());
    } catch (TraceRun.Stop stop) {
      return new Trace(
          source.label(), target, stop.outcome, stop.reason, stop.getMessage(), run.hops());
    }
  }

  // 1. From a task or endpoint on a network.

  private void traceFromWorkload(TraceLookup.Workload place)
      throws TraceRun.Stop, InterruptedException {
    if (place.nodeId().isEmpty() || !place.runs()) {
      throw TraceRun.end(End.NOT_RUNNING);
    }
    String address = TraceLookup.isAddress(to) ? resolveAddress(place) : resolveName(place);
    Attachment at = address.contains(":") ? null : lookup.onLink(place.attachments(), address);
    if (at == null) {
      traceOutside(place, address);
      return;
    }
    if (address.equals(at.address())) {
      run.hop(
          place.nodeId(),
          "switch",
          address + " is the source's own address: the packet stays in its network namespace");
      overlay.requireServer(place.nodeId(), place.owner(), address, port);
      return;
    }
    overlay.follow(
        place.nodeId(),
        lookup.owner(place, at),
        at.networkId(),
        new OverlayTrace.Packet(at.address(), randomPort(), address, port),
        at.address());
  }

  /**
   * The IPv4 address for {@code to}: an IPv6 packet takes the same path as an IPv4 packet between
   * the same two endpoints. An address outside the overlays stays as it is.
   */
  private String resolveAddress(TraceLookup.Workload place) {
    String address = lookup.ipv4Of(to);
    if (address == null) {
      return to;
    }
    if (!address.equals(to)) {
      run.hop(place.nodeId(), "name", to + " is the same endpoint as " + address);
    }
    return address;
  }

  /** Resolves {@code to} as the task's resolver does, at the gateway of its first network. */
  private String resolveName(TraceLookup.Workload place)
      throws TraceRun.Stop, InterruptedException {
    Attachment first =
        place.attachments().stream()
            .filter(attachment -> !lookup.network(attachment.networkId()).ingress())
            .findFirst()
            .orElse(null);
    if (first == null) {
      throw TraceRun.end(End.NO_NETWORK);
    }
    String gateway = lookup.network(first.networkId()).gateway();
    TaskRecord task = state.tasks().get(place.owner().id());
    Traces.Names names = query(place, first);
    if (names.outcome().equals("dns.forward.sent")) {
      ResolverTrace.follow(run, place, to, task == null ? List.of() : task.resolvers());
      throw new TraceRun.Stop(
          Outcome.LEAVES,
          null,
          "an external DNS name"
              + (task != null && task.spec().hasRestrictedEgress()
                  ? "; allow-to may still drop the packet, so trace the name's address too"
                  : ""));
    }
    if (names.outcome().equals("dns.bind_failed")) {
      throw new TraceRun.Stop(
          Outcome.ENDS,
          names.outcome(),
          "meshd cannot serve DNS in the container: see `meshctl doctor`");
    }
    if (names.addresses().isEmpty()) {
      run.hop(
          place.nodeId(),
          "name",
          "DNS server "
              + gateway
              + " has no address for "
              + to
              + " (queried from "
              + first.address()
              + ")");
      throw new TraceRun.Stop(
          Outcome.ENDS, names.outcome(), "the name does not exist on any of the source's networks");
    }
    run.hop(place.nodeId(), "name", to + " is " + String.join(", ", names.addresses()));
    return names.addresses().getFirst();
  }

  private Traces.Names query(TraceLookup.Workload place, Attachment at)
      throws TraceRun.Stop, InterruptedException {
    String gateway = lookup.network(at.networkId()).gateway();
    return Objects.requireNonNull(
        run.ask(place.nodeId(), new Traces.Name(gateway, at.address(), to)).names());
  }

  /** Traces a packet to an address that is on none of the sender's networks. */
  private void traceOutside(TraceLookup.Workload place, String address)
      throws TraceRun.Stop, InterruptedException {
    boolean ipv6 = address.contains(":");
    for (NetworkRecord network : state.networks().values()) {
      Ipv6Subnet subnet = network.ipv6();
      if (ipv6 && subnet != null && Cidr6.parse(subnet.subnet()).contains(Ipv6.parse(address))) {
        throw new TraceRun.Stop(
            Outcome.ENDS,
            End.NOT_ATTACHED.word(),
            "%s is on network %s, but no endpoint can have it".formatted(address, network.name()));
      }
      if (!ipv6 && TraceLookup.isIn(network, address)) {
        throw new TraceRun.Stop(
            Outcome.ENDS,
            End.NOT_ATTACHED.word(),
            "%s is on network %s, to which the source is not attached"
                .formatted(address, network.name()));
      }
    }
    // Only tasks: others may have interfaces of their own.
    TaskRecord task = state.tasks().get(place.owner().id());
    if (task != null && TaskNetworks.isInternalOnly(state, task)) {
      throw TraceRun.end(End.NO_WAY_OUT);
    }
    if (task != null) {
      EgressTrace.check(run, state, task, address, protocol, port);
    }
    NodeRecord sender = run.node(place.nodeId());
    NodeRecord node = lookup.node(address);
    String source = ipv6 ? leaveByIpv6(place, task, sender) : sender.address();
    if (!ipv6) {
      run.hop(place.nodeId(), "way-out", "egress through eth1, with source NAT to " + source);
    }
    if (node == null && port != 0) {
      node = FloatingTrace.enter(run, state, address);
    }
    if (node == null || port == 0) {
      throw new TraceRun.Stop(Outcome.LEAVES, null, "an address outside the overlay networks");
    }
    String own =
        task != null && node.id().equals(sender.id())
            ? run.egressAddress(node, place.owner().id(), address)
            : null;
    if (own != null) {
      run.hop(node.id(), "way-out", "the packet stays on this node, so its source remains " + own);
    }
    tracePublishedPort(node, own == null ? source : own, address);
  }

  /** Ends the trace unless the source has IPv6 egress; returns the address that others see. */
  private String leaveByIpv6(
      TraceLookup.Workload place, @Nullable TaskRecord task, NodeRecord sender)
      throws TraceRun.Stop, InterruptedException {
    String own = task == null ? null : run.egressAddress(sender, task.id(), to);
    if (task == null ? !BridgeLabels.hasIpv6Egress(sender) : own == null) {
      throw new TraceRun.Stop(
          Outcome.ENDS,
          End.NOT_ATTACHED.word(),
          to
              + " is not on any overlay network, and the source has no IPv6 egress: only"
              + " containers have it, if their node's docker_gwbridge has IPv6");
    }
    boolean translated = BridgeLabels.translatesIpv6(sender);
    run.hop(
        place.nodeId(),
        "way-out",
        translated
            ? "egress through eth1, by the Docker Engine's ip6tables rules"
            : "egress through eth1 without source NAT: replies need a route to docker_gwbridge");
    return own == null || (translated && sender.address().contains(":")) ? sender.address() : own;
  }

  // 2. From a client outside, to a published port.

  private void traceFromClient(String client) throws TraceRun.Stop, InterruptedException {
    NodeRecord floating = FloatingTrace.enter(run, state, to);
    NodeRecord node = floating == null ? lookup.node(to) : floating;
    if (node == null) {
      throw new ApiException(
          404,
          "no node matches " + to + ": the destination for an external client must be NODE:PORT");
    }
    if (port == 0) {
      throw new ApiException(
          400, "the destination for an external client must include a published port: NODE:PORT");
    }
    tracePublishedPort(node, client, floating == null ? node.address() : to);
  }

  private void tracePublishedPort(NodeRecord node, String client, String asked)
      throws TraceRun.Stop, InterruptedException {
    String name = port + "/" + (protocol == TraceRun.UDP ? "udp" : "tcp");
    String word = protocol == TraceRun.UDP ? "udp" : "tcp";
    FloatingTrace.checkPort(run, state, node, asked, port, word);
    AllowListTrace.check(run, state, node, name, client, asked);
    Traces.Port found = run.ask(node.id(), new Traces.Connect(word, port, client, asked)).port();
    if (found == null) {
      traceHostPort(node, name, word, client.contains(":"));
      return;
    }
    Traces.FirewallRule rule = found.firewall();
    if (rule != null) {
      run.hop(node.id(), "firewall", rule.text());
      if (rule.certain()) {
        throw TraceRun.end(End.HOST_FIREWALL);
      }
    }
    if (found.problem() != null) {
      run.hop(node.id(), "listener", found.problem());
      throw new TraceRun.Stop(
          Outcome.ENDS, "ingress.listener.bind_failed", "this node could not bind the port");
    }
    List<Candidate> backends = run.named(found.backends());
    Candidate chosen = backends.stream().filter(Candidate::chosen).findFirst().orElse(null);
    if (chosen == null) {
      run.hop(
          node.id(),
          "listener",
          "%s of service %s: bound, not listening".formatted(name, found.service()));
      throw new TraceRun.Stop(
          Outcome.ENDS,
          "ingress.failed.no_backend",
          "no task is ready, so the node's kernel refuses the connection");
    }
    run.hop(node.id(), "listener", "%s of service %s".formatted(name, found.service()));
    if (found.refusal() != null) {
      throw new TraceRun.Stop(
          Outcome.ENDS,
          found.refusal(),
          "the port has client-address preserve-strict, and cannot preserve this address (%s)"
              .formatted(found.fallback()));
    }
    String fallback = found.fallback();
    run.hop(
        node.id(),
        "backend",
        "%s at %s:%d, %s; %s%s"
            .formatted(
                TraceRun.nameOf(chosen),
                chosen.address(),
                found.targetPort(),
                run.how(node.id(), backends, found.byClient(), "connections"),
                seenAddress(found),
                fallback == null ? "" : " (" + fallback + ")"),
        backends);
    traceFromNode(node, client, chosen.address(), found);
    TaskRecord task = state.tasks().get(chosen.id());
    if (task != null && !found.mode().equals("overlay")) {
      boolean fromNode =
          found.preservedFrom() == 0 && found.standIn() == null && found.source() != null;
      run.checkConflicts(task, protocol, found.targetPort(), fromNode);
    }
    if (found.failure() != null) { // the tables allow it, but connections fail all the same
      throw new TraceRun.Stop(Outcome.ENDS, "ingress.failed.all_backends", found.failure());
    }
  }

  private static String seenAddress(Traces.Port found) {
    if (found.preservedFrom() != 0) {
      return "the task sees the client's address";
    }
    if (found.standIn() != null) {
      return "proxied, the task sees the stand-in address " + found.standIn().address();
    }
    return found.mode().equals("proxy-v2")
        ? "proxied, with the client's address in a PROXY protocol header"
        : "proxied, the task sees the node's address "
            + Objects.requireNonNullElse(found.source(), "on its network");
  }

  private void traceFromNode(NodeRecord node, String client, String backend, Traces.Port found)
      throws TraceRun.Stop, InterruptedException {
    NetworkRecord network = networkOf(backend);
    NodeAddress own = state.nodeAddresses().get(NodeAddress.key(network.id(), node.id()));
    if (own == null) {
      throw TraceRun.end(End.NO_ADDRESS);
    }
    int slice = found.preservedFrom();
    String source =
        slice == 0
            ? Objects.requireNonNullElse(found.source(), own.attachment().address())
            : client;
    if (found.standIn() != null) {
      source = found.standIn().address();
      slice = found.standIn().port();
    }
    if (source.contains(":")) {
      source = TraceLookup.SOME_CLIENT; // the switches' dry runs take only IPv4
      run.hop(node.id(), "name", client + " takes the same path as the IPv4 client " + source);
    }
    overlay.follow(
        node.id(),
        new Traces.Owner("node", ""),
        network.id(),
        new OverlayTrace.Packet(
            source, slice == 0 ? randomPort() : slice, backend, found.targetPort()),
        own.attachment().address());
  }

  /** The network with this address. Published ports lead to a task's first attachment. */
  private NetworkRecord networkOf(String address) throws TraceRun.Stop {
    for (NetworkRecord network : state.networks().values()) {
      if (TraceLookup.isIn(network, address)) {
        return network;
      }
    }
    throw TraceRun.end(End.NOT_ATTACHED);
  }

  private void traceHostPort(NodeRecord node, String name, String word, boolean ipv6)
      throws TraceRun.Stop, InterruptedException {
    for (TaskRecord task : state.tasks().values()) {
      List<Services.PortConfig> ports = task.status().hostPorts();
      if (!task.nodeId().equals(node.id()) || !task.reachable() || ports == null) {
        continue;
      }
      for (Services.PortConfig each : ports) {
        Integer published = each.publishedPort();
        if (published != null && published == port && word.equals(each.protocol())) {
          if (ipv6 && task.status().containerId() == null) {
            throw new TraceRun.Stop(
                Outcome.ENDS,
                End.PORT_NOT_PUBLISHED.word(),
                "the host-mode ports of a process task accept only IPv4");
          }
          String by =
              ipv6 && !(BridgeLabels.translatesIpv6(node) && !task.attachments().isEmpty())
                  ? "the Docker Engine, whose proxy hides an IPv6 client's address"
                  : "the kernel (DNAT)";
          run.hop(
              node.id(),
              "host-port",
              "%s is forwarded to task %s by %s".formatted(name, task.name(), by));
          run.requireServer(node.id(), task.id(), protocol, each.targetPort(), null);
          return;
        }
      }
    }
    throw closedPort(node, name, word);
  }

  /** Explains a port that no task of the node holds. */
  private TraceRun.Stop closedPort(NodeRecord node, String name, String word) {
    List<ServiceRecord> publishers =
        state.services().values().stream()
            .filter(service -> publishesInHostMode(service, word))
            .sorted(Comparator.comparing(ServiceRecord::name))
            .toList();
    if (publishers.isEmpty()) {
      run.hop(node.id(), "listener", "no service publishes " + name + " on this node");
      return TraceRun.end(End.PORT_NOT_PUBLISHED);
    }
    boolean internal = true;
    for (ServiceRecord service : publishers) {
      boolean closed = TaskNetworks.isInternalOnly(state, service.spec());
      internal &= closed;
      run.hop(
          node.id(),
          "host-port",
          "service %s publishes %s in host mode, but %s"
              .formatted(
                  service.name(),
                  name,
                  closed ? "is only on internal networks" : "no task of it holds the port here"));
    }
    return TraceRun.end(internal ? End.HOST_PORT_INTERNAL : End.HOST_PORT_WITHOUT_TASK);
  }

  private boolean publishesInHostMode(ServiceRecord service, String word) {
    return service.ports().stream()
        .filter(ServiceSpecs::host)
        .anyMatch(
            each ->
                ServiceSpecs.publishedPort(each) == port
                    && ServiceSpecs.protocol(each).equals(word));
  }

  static int randomPort() {
    return FIRST_PORT + ThreadLocalRandom.current().nextInt(PORTS);
  }
}
