package io.meshd.daemon.observe.doctor.firewall;

import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.NodeRequests.Answer;
import io.meshd.daemon.host.firewall.FirewallFinding;
import io.meshd.daemon.host.firewall.PacketFilterReview;
import io.meshd.daemon.host.firewall.PacketFilterReview.Cause;
import io.meshd.daemon.host.firewall.PacketFilterReview.Packet;
import io.meshd.daemon.host.firewall.VethReview;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.link.ProbeNamespaces;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.netlink.IpRoute;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sends real packets on the paths of tasks and their clients, all at the same time, and looks for
 * the cause if one fails. It contacts only addresses of the cluster.
 *
 * <ul>
 *   <li>egress: a TCP connection from each bridge to another node's control port, and one to the
 *       outside namespace of {@link ProbeNamespaces}, which decides if there is no such node. On
 *       meshd's bridges the client is a probe namespace, on Docker's a running task.
 *   <li>dns: a query from each of meshd's bridges, and from each task on each of its overlays.
 *   <li>firewall: a connection from the outside namespace to each published TCP port.
 * </ul>
 */
final class TaskPaths {
  /** Of the outside namespace; rules that limit egress usually allow it. */
  private static final int OUTSIDE_PORT = 443;

  private static final int DNS_PORT = 53;
  private static final List<String> BRIDGES = List.of(NodeBridges.LOCAL, NodeBridges.GATEWAY);
  private static final String DOCKER_BRIDGE = "docker0|docker_gwbridge|br-[0-9a-f]{12}";

  private final TaskHost host;
  private final List<Task> tasks;
  private final @Nullable Peer peer;
  private final @Nullable Ports ports;
  private final Duration limit;

  /** Wait for the probes, and add their findings. */
  private final List<Report> reports = new ArrayList<>();

  /** Tasks whose veth is reported, and which therefore say nothing about their bridge. */
  private final Set<Task> detached = new HashSet<>();

  private @Nullable PacketFilterReview filter;

  /** {@code restricted}: by {@code allow-to}, so that it cannot test its bridge's egress. */
  record Task(String id, String name, List<Overlay> overlays, boolean restricted) {}

  /** {@code address}: the task's. */
  record Overlay(String name, String address, String nameServer) {}

  /** A TCP port of another node. */
  record Peer(String hostname, String address, int port) {}

  /**
   * This node's published TCP ports.
   *
   * @param address an IPv4 address of the node; null to use that of a bridge
   * @param hostMode as {@link FirewallCheck#hostMode} returns it
   */
  record Ports(@Nullable String address, List<Integer> numbers, Map<String, String> hostMode) {}

  @FunctionalInterface
  private interface Report {
    void addTo(Notes notes) throws IOException, InterruptedException;
  }

  /** {@code ports}: null to leave them unchecked. {@code limit}: for each response. */
  TaskPaths(
      TaskHost host, List<Task> tasks, @Nullable Peer peer, @Nullable Ports ports, Duration limit) {
    this.host = host;
    this.tasks = tasks;
    this.peer = peer;
    this.ports = ports;
    this.limit = limit;
  }

  /** Call it once. */
  void examine(Notes notes) throws IOException, InterruptedException {
    Notes egress = notes.of("egress");
    Notes dns = notes.of("dns");
    PathAttempt hostToPeer = toPeer(client(host.hostNetns()));
    tasks.forEach(this::queryOverlays);
    VethReview links = new VethReview(host.hostNetns(), host.run());
    reviewVeths(links, egress);
    try (ProbeNamespaces probes =
        new ProbeNamespaces(host.hostNetns(), host.subnets(), host.addresses())) {
      Path outside = probes.addOutside();
      try (ServerSocketChannel server =
          Netns.callIo(outside, () -> ServerSocketChannel.open(StandardProtocolFamily.INET))) {
        server.bind(new InetSocketAddress(OUTSIDE_PORT));
        for (String bridge : BRIDGES) {
          FirewallFinding broken = links.ofBridge(bridge);
          if (broken == null) {
            Path netns = probes.addTask(bridge);
            queryBridge(bridge, netns);
            connect(bridge, netns, null, probes.outsideAddress(bridge), hostToPeer);
          } else {
            egress
                .about("bridge", bridge)
                .error(broken.code(), "tasks have no egress: " + broken.text(), broken.fix());
          }
        }
        connectContainers(probes.outsideAddress(NodeBridges.GATEWAY), hostToPeer);
        if (ports != null) {
          connectToPorts(ports, outside, probes.outsideDevice());
        }
        for (Report report : reports) {
          report.addTo(notes);
        }
      }
    }
    if (egress.isEmpty()) {
      egress.ok(
          "tasks reach %s through the host's FORWARD chain and NAT"
              .formatted(
                  peer != null && hostToPeer.problem() == null
                      ? peer.hostname
                      : "a test namespace outside their bridges"));
    }
    if (dns.isEmpty()) {
      dns.ok(
          "the name server responds on both bridges, and to this node's tasks on overlays (%d)"
              .formatted(tasks.stream().filter(task -> !task.overlays.isEmpty()).count()));
    }
  }

  /** One finding for all tasks with an error, and one for those with a warning. */
  private void reviewVeths(VethReview links, Notes notes) {
    Map<Boolean, List<Map.Entry<Task, FirewallFinding>>> found = new LinkedHashMap<>();
    for (Task task : tasks) {
      try {
        Path netns = host.netns().apply(task.id);
        FirewallFinding finding = netns == null ? null : links.ofTask(netns);
        if (finding != null && runs(task)) {
          found
              .computeIfAbsent(finding.error(), _ -> new ArrayList<>())
              .add(Map.entry(task, finding));
        }
      } catch (IOException _) {
        // the task has just ended
      }
    }
    found.forEach(
        (error, all) -> {
          String who = "task " + all.getFirst().getKey().name + more(all.size());
          FirewallFinding first = all.getFirst().getValue();
          if (error) {
            all.forEach(one -> detached.add(one.getKey()));
            notes.error(first.code(), who + " has no egress: " + first.text(), first.fix());
          } else {
            notes.warning(first.code(), who + ": " + first.text(), first.fix());
          }
        });
  }

  private void queryOverlays(Task task) {
    Path netns = host.netns().apply(task.id);
    if (netns == null) {
      return;
    }
    task.overlays.forEach(
        overlay -> {
          String server = overlay.nameServer;
          PathAttempt probe =
              new PathAttempt(
                  () -> // the default route would lead the query out of the node
                  overlay.address.equals(client(netns).sourceTo(server))
                          ? client(netns).query(server, true)
                          : "it has no route there from " + overlay.address);
          reports.add(
              notes -> {
                String problem = probe.problem();
                if (problem != null && runs(task)) {
                  notes
                      .of("dns")
                      .about("network", overlay.name)
                      .error(
                          FindingCode.DNS_UNREACHABLE,
                          "task %s cannot query the name server %s on network %s (%s)"
                              .formatted(task.name, server, overlay.name, problem),
                          "see this node's findings of `fastpath` and `limits`; if there are none,"
                              + " check the task's interfaces and routes, or replace it"
                              + " (`meshctl service update --force SERVICE`)");
                }
              });
        });
  }

  private void queryBridge(String bridge, Path netns) {
    String server =
        NodeBridges.gatewayOf(
            bridge.equals(NodeBridges.LOCAL) ? host.subnets().local() : host.subnets().gateway());
    PathAttempt udp = new PathAttempt(() -> client(netns).query(server, false));
    PathAttempt tcp = new PathAttempt(() -> client(netns).connect(server, DNS_PORT));
    reports.add(
        notes -> {
          String protocol = udp.problem() == null ? "tcp" : "udp";
          String problem = udp.problem() == null ? tcp.problem() : udp.problem();
          if (problem != null) {
            Cause cause = causeOf(Packet.dns(bridge, protocol), netns);
            notes
                .of("dns")
                .about("bridge", bridge)
                .error(
                    FindingCode.DNS_UNREACHABLE,
                    "tasks on %s cannot query the name server %s:53/%s (%s): %s"
                        .formatted(bridge, server, protocol, problem, cause.text()),
                    cause.fix());
          }
        });
  }

  /** Picks one task on each of Docker's bridges. A task on a macvlan, for example, is on none. */
  private void connectContainers(String outside, PathAttempt hostToPeer) throws IOException {
    List<HostSubnets.Route> bridges = new ArrayList<>(HostSubnets.hostRoutes(host.hostNetns()));
    bridges.removeIf(route -> !route.device().matches(DOCKER_BRIDGE));
    for (Task task : tasks) {
      Path netns =
          bridges.isEmpty() || task.restricted || detached.contains(task)
              ? null
              : host.netns().apply(task.id);
      String source;
      try {
        source = netns == null ? null : client(netns).sourceTo(outside);
      } catch (IOException _) {
        continue; // the task has just ended
      }
      for (HostSubnets.Route route : List.copyOf(bridges)) {
        if (netns != null && source != null && route.overlaps(source + "/32")) {
          bridges.removeIf(other -> other.device().equals(route.device()));
          connect(route.device(), netns, task, outside, hostToPeer);
          break;
        }
      }
    }
  }

  /** {@code task}: the namespace's, null for a probe. */
  private void connect(
      String bridge, Path netns, @Nullable Task task, String outside, PathAttempt hostToPeer) {
    PathAttempt near = new PathAttempt(() -> client(netns).connect(outside, OUTSIDE_PORT));
    PathAttempt far = toPeer(client(netns));
    reports.add(
        notes -> {
          // A node that the host cannot reach either is a finding of ControlCheck.
          Peer target = hostToPeer.problem() == null ? peer : null;
          String problem = target == null ? near.problem() : far.problem();
          if (problem == null || (task != null && !runs(task))) {
            return;
          }
          Cause cause =
              causeOf(Packet.egress(bridge, target == null ? OUTSIDE_PORT : target.port), netns);
          if (target != null && near.problem() == null) {
            notes
                .of("egress")
                .about("bridge", bridge)
                .warning(
                    FindingCode.EGRESS_RESTRICTED,
                    ("tasks on %s cannot connect to %s:%d of %s (%s), though the host can, and"
                            + " forwards other packets of theirs: %s")
                        .formatted(
                            bridge,
                            target.address,
                            target.port,
                            target.hostname,
                            problem,
                            cause.text()),
                    cause.fix());
          } else {
            notes
                .of("egress")
                .about("bridge", bridge)
                .error(
                    FindingCode.EGRESS_BROKEN,
                    "tasks on %s have no egress (%s): %s".formatted(bridge, problem, cause.text()),
                    cause.fix());
          }
        });
  }

  private PathAttempt toPeer(NamespaceClient client) {
    return new PathAttempt(() -> peer == null ? null : client.connect(peer.address, peer.port));
  }

  private void connectToPorts(Ports own, Path outside, String device) {
    String address =
        own.address == null ? NodeBridges.gatewayOf(host.subnets().local()) : own.address;
    Map<Integer, PathAttempt> probes = new LinkedHashMap<>();
    for (int port : own.numbers) {
      probes.put(port, new PathAttempt(() -> client(outside).probe(address, port)));
    }
    reports.add(
        notes -> {
          List<Answer<Integer, Boolean>> answers = new ArrayList<>();
          for (Map.Entry<Integer, PathAttempt> probe : probes.entrySet()) {
            String problem = probe.getValue().problem();
            answers.add(
                new Answer<>(
                    probe.getKey(),
                    problem == null ? true : null,
                    problem == null ? null : new IOException(problem)));
          }
          Map<Integer, String> failed = FirewallCheck.unreachable(own.hostMode, answers);
          for (Map.Entry<Integer, String> port : failed.entrySet()) {
            Cause cause =
                own.hostMode.containsKey(port.getKey() + "/tcp")
                    ? new Cause(
                        false, "in host mode it passes FORWARD", FirewallCheck.HOST_MODE_FIX)
                    : causeOf(Packet.toIngressPort(device, port.getKey()), null);
            notes
                .of("firewall")
                .port(port.getKey(), "tcp")
                .warning(
                    FindingCode.PORT_UNREACHABLE,
                    "published port %d/tcp is not reachable from a client outside the node (%s): %s"
                        .formatted(port.getKey(), port.getValue(), cause.text()),
                    cause.fix()
                        + "; ignore this if the port is open only to certain interfaces or sources");
          }
          if (failed.isEmpty()) {
            notes
                .of("firewall")
                .ok(
                    "this node's published TCP ports are reachable from outside (%d)"
                        .formatted(own.numbers.size()));
          }
        });
  }

  /** {@code client}: the namespace whose veth may be the cause. */
  private Cause causeOf(Packet packet, @Nullable Path client) throws IOException {
    FirewallFinding veth =
        client == null ? null : new VethReview(host.hostNetns(), host.run()).ofTask(client);
    if (veth != null && veth.error()) {
      return new Cause(true, veth.text(), veth.fix());
    }
    if (HostSubnets.hostRoutes(host.hostNetns()).stream()
        .noneMatch(
            route -> route.device().equals(packet.device()) && route.overlaps(IpRoute.ANY))) {
      return new Cause(
          true,
          "the host has no route to " + packet.device(),
          "find the program that removes its address or route (`ip monitor`), and mark the device"
              + " unmanaged there");
    }
    if (filter == null) {
      filter = new PacketFilterReview(host.hostNetns());
    }
    Cause cause = filter.causeOf(packet);
    return cause != null
        ? cause
        : new Cause(
            false,
            "no firewall rule was found that denies it",
            ("see this node's findings of `engine` and `limits`, and check the routes (`ip rule`, `ip route`),"
                    + " NAT and the %s chain (`nft list ruleset`)")
                .formatted(packet.chain()));
  }

  private boolean runs(Task task) {
    return host.netns().apply(task.id) != null;
  }

  private NamespaceClient client(@Nullable Path netns) {
    return new NamespaceClient(netns, limit);
  }

  private static String more(int count) {
    return count == 1 ? "" : " (and " + (count - 1) + " more)";
  }
}
