package io.meshd.daemon.observe.doctor.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FindingCode;
import io.meshd.daemon.host.link.DockerBridges;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.tasks.engine.BridgeDevices;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.ipam.Cidr;
import java.io.IOException;
import java.util.List;

/**
 * Finds the Engine's bridges that another program has deleted or set down, or whose address or
 * route it has removed. It asks only the kernel. A bridge without containers is no fault.
 *
 * @param networks the Engine's last response to {@link BridgeDevices#LIST}
 */
public record EngineBridgeCheck(JsonNode networks) implements Check {
  @Override
  public void run(Notes notes) throws IOException {
    List<Link> links = networks.isEmpty() ? List.of() : Link.list(null);
    for (JsonNode network : networks) {
      String name = BridgeDevices.of(network);
      Link bridge = links.stream().filter(link -> link.name().equals(name)).findAny().orElse(null);
      if (bridge == null) {
        // The probes of tasks find the veths that another deleted bridge has left.
        if (network.path("Name").asText().equals(NodeBridges.DOCKER_GATEWAY)) {
          report(name, "was deleted", "systemctl restart docker", notes);
        }
      } else if (hasEgress(network)
          && links.stream().anyMatch(link -> link.master() == bridge.index())) {
        examine(bridge, network, notes);
      }
    }
  }

  private static boolean hasEgress(JsonNode network) {
    return !network.path("Internal").asBoolean()
        && !network.at("/Options/com.docker.network.bridge.inhibit_ipv4").asBoolean();
  }

  private static void examine(Link bridge, JsonNode network, Notes notes) throws IOException {
    String name = bridge.name();
    if (!bridge.up()) {
      report(name, "is down", "ip link set %s up".formatted(name), notes);
      return;
    }
    for (JsonNode config : network.at("/IPAM/Config")) {
      String given = config.path("Subnet").asText();
      if (!given.matches("[0-9.]+/[0-9]+")) {
        continue;
      }
      String subnet = Cidr.parse(given).toString();
      if (DockerBridges.subnetsOf(null, name::equals).stream()
          .noneMatch(own -> new HostSubnets.Route(own, name).overlaps(subnet))) {
        String gateway = config.path("Gateway").asText();
        String address =
            NodeBridges.withPrefix(
                gateway.isEmpty() ? NodeBridges.gatewayOf(subnet) : gateway, subnet);
        report(
            name,
            "has lost its address",
            "ip address add %s dev %s".formatted(address, name),
            notes);
      } else if (!HostSubnets.hostRoutes(null).contains(new HostSubnets.Route(subnet, name))) {
        report(name, "has lost its route", "ip route add %s dev %s".formatted(subnet, name), notes);
      }
    }
  }

  private static void report(String bridge, String fault, String command, Notes notes) {
    notes.error(
        FindingCode.EGRESS_BROKEN,
        "containers have no egress: the Docker Engine's bridge %s %s".formatted(bridge, fault),
        "run `%s`, and mark %s as unmanaged in the network manager that has changed it"
            .formatted(command, bridge));
  }
}
