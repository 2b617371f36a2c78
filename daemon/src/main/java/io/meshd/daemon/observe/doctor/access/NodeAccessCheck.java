package io.meshd.daemon.observe.doctor.access;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.LabelKeys;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.host.firewall.HostFirewall;
import io.meshd.daemon.host.link.DockerBridges;
import io.meshd.daemon.host.link.HostAddress;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.observe.access.NodeAccess;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.engine.BridgeDevices;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.dataplane.sys.netlink.Link;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Adds to {@link AccessFindings} what needs this node's addresses or its Docker Engine. */
public record NodeAccessCheck(ExaminedNode here, Engine engine, HostFirewall firewall)
    implements Check {
  private static final Duration LIMIT = Duration.ofSeconds(7);
  private static final Set<String> LOCAL_DRIVERS = Set.of("bridge", "macvlan", "ipvlan");

  @Override
  public void run(Notes notes) throws IOException, InterruptedException {
    // EngineCheck reports an Engine that fails or hangs.
    Map<String, Set<NodeAccess.Network>> networks =
        NodeRequests.ask(List.of(this), LIMIT, NodeAccessCheck::networks).getFirst().answer();
    new NodeAccess(here.hostname(), addresses(), networks == null ? Map.of() : networks)
        .flags(here.state())
        .forEach((service, flags) -> AccessFindings.report(service, flags, notes));
  }

  /**
   * Masquerading can give a task any address of the node but those of containers' bridges. The
   * address of a renamed docker_gwbridge stands for its subnet, which no label reports.
   */
  private List<String> addresses() throws IOException {
    Set<String> bridges = new HashSet<>(firewall.dockerBridges());
    bridges.remove(firewall.egressBridge());
    bridges.addAll(List.of(NodeBridges.LOCAL, NodeBridges.GATEWAY, NodeBridges.DOCKER_GATEWAY));
    Set<Integer> skipped =
        Link.list(null).stream()
            .filter(link -> bridges.contains(link.name()))
            .map(Link::index)
            .collect(Collectors.toSet());
    return HostAddress.list().stream()
        .filter(one -> !one.floating() && !skipped.contains(one.device()))
        .map(HostAddress::address)
        .filter(address -> isRoutable(InetAddress.ofLiteral(address)))
        .toList();
  }

  private static boolean isRoutable(InetAddress address) {
    return !address.isLoopbackAddress() && !address.isLinkLocalAddress();
  }

  private Map<String, Set<NodeAccess.Network>> networks() throws IOException {
    if (!engine.answers()) {
      return Map.of();
    }
    Set<String> uplinks = DockerBridges.possibleUplinks(null);
    Map<String, NodeAccess.Network> local = new HashMap<>();
    for (JsonNode network : engine.document("/networks")) {
      String name = network.path("Name").asText();
      if (LOCAL_DRIVERS.contains(network.path("Driver").asText())
          && !name.equals(NodeBridges.DOCKER_GATEWAY)) {
        local.put(name, new NodeAccess.Network(name, uplinks.contains(BridgeDevices.of(network))));
      }
    }
    Map<String, Set<NodeAccess.Network>> byService = new HashMap<>();
    for (JsonNode container : engine.document("/containers/json")) {
      TaskRecord task =
          here.state().tasks().get(container.path("Labels").path(LabelKeys.TASK).asText());
      for (var entry : container.at("/NetworkSettings/Networks").properties()) {
        NodeAccess.Network network = local.get(entry.getKey());
        if (task != null && network != null && !isDefaultOf(task, network)) {
          byService.computeIfAbsent(task.serviceId(), _ -> new HashSet<>()).add(network);
        }
      }
    }
    return byService;
  }

  /** A task without networks has its egress on the Engine's default network. */
  private static boolean isDefaultOf(TaskRecord task, NodeAccess.Network network) {
    return network.name().equals("bridge")
        && task.attachments().isEmpty()
        && ServiceSpecs.nodeLocalNetworks(task.spec()).isEmpty();
  }
}
