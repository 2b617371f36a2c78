package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.format.Command;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Applies commands for networks adopted from a Docker Swarm, which decides their addresses. */
final class AdoptionTransitions {
  private AdoptionTransitions() {}

  /**
   * @return the network's ID in this cluster, also if it was adopted before
   */
  static String adopt(Draft draft, Command.AdoptNetwork command) {
    Cidr subnet = NetworkTransitions.parseCidr(command.subnet());
    for (NetworkRecord network : Draft.sorted(draft.networks)) {
      AdoptedNetwork swarm = network.swarm();
      if (swarm != null && swarm.id().equals(command.swarmId())) {
        if (!network.subnet().equals(subnet.toString())) {
          throw Refusal.invalid(
              "network " + network.name() + " already has the subnet " + network.subnet());
        }
        return network.id();
      }
    }
    NetworkTransitions.refuseOverlap(draft, command.name(), subnet);
    if (draft.networks.containsKey(command.id())) {
      throw Refusal.alreadyExists("network with ID " + command.id() + " already exists");
    }
    boolean taken = NetworkTransitions.isNameTaken(draft, command.name());
    NetworkTransitions.put(
        draft,
        new NetworkRecord(
            command.id(),
            draft.version(),
            draft.at(),
            taken ? command.swarmId() : command.name(),
            NetworkTransitions.vni(draft, null),
            subnet.toString(),
            null,
            gateway(command.gateway(), subnet),
            false,
            false,
            false,
            command.options(),
            Map.of(),
            new AdoptedNetwork(command.swarmId(), List.of()),
            null,
            null,
            null));
    return command.id();
  }

  private static String gateway(@Nullable String chosen, Cidr subnet) {
    if (chosen == null) {
      return NetworkTransitions.defaultGateway(subnet);
    }
    int address = NetworkTransitions.parseIpv4(chosen);
    if (!subnet.contains(address)) {
      throw Refusal.invalid("the gateway " + chosen + " is not in the subnet " + subnet);
    }
    return Ipv4.format(address);
  }

  static String follow(Draft draft, Command.FollowServices command) {
    NetworkRecord network = draft.network(command.network());
    AdoptedNetwork before = network.swarm();
    if (before == null) {
      throw Refusal.invalid("network " + network.name() + " does not belong to a Docker Swarm");
    }
    Cidr subnet = Cidr.parse(network.subnet());
    for (AdoptedNetwork.Service service : command.services()) {
      if (!subnet.contains(NetworkTransitions.parseIpv4(service.virtualIp()))) {
        throw Refusal.invalid(
            "the virtual IP " + service.virtualIp() + " is not in the subnet " + subnet);
      }
      service.backends().forEach(NetworkTransitions::parseIpv4);
      service.draining().forEach(NetworkTransitions::parseIpv4);
    }
    if (!before.services().equals(command.services())) {
      NetworkTransitions.put(
          draft,
          network.withSwarm(draft.version(), new AdoptedNetwork(before.id(), command.services())));
    }
    return network.id();
  }

  /** Whether the endpoint's node is down or removed and cannot report the endpoint's end. */
  static boolean nodeIsDown(Draft draft, EndpointRecord endpoint) {
    NodeRecord node = draft.nodes.get(endpoint.nodeId());
    return node == null || node.status() == NodeRecord.NodeState.DOWN;
  }

  /** Removes the former endpoint of an address that the Swarm has given to another container. */
  static void release(Draft draft, NetworkRecord network, String address) {
    for (EndpointRecord endpoint : Draft.sorted(draft.endpoints)) {
      Attachment attachment = endpoint.attachment();
      if (attachment.networkId().equals(network.id()) && attachment.address().equals(address)) {
        draft.endpoints = draft.endpoints.minus(endpoint.id());
      }
    }
  }
}
