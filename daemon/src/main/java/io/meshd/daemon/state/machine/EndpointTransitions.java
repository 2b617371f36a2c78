package io.meshd.daemon.state.machine;

import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.check.ObjectNames;
import io.meshd.daemon.state.format.Command;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Applies commands for endpoints without a task: attached namespaces and containers. */
final class EndpointTransitions {
  private EndpointTransitions() {}

  private static final int NAME_LENGTH = 12;

  static String attach(Draft draft, Command.AttachEndpoint command) {
    NodeRecord node = draft.node(command.nodeId());
    NetworkRecord network = draft.network(command.network());
    requireAttachable(network);
    requireSupport(node, network);
    if (command.netns().isEmpty()) {
      throw Refusal.invalid("the network namespace to attach is required");
    }
    String name = name(draft, command.name(), command.id());
    String serviceId = serviceId(draft, command.service(), network);
    for (EndpointRecord other : Draft.sorted(draft.endpoints)) {
      if (inNamespace(other, node, command.netns())
          && other.attachment().networkId().equals(network.id())) {
        throw Refusal.alreadyExists(
            "endpoint %s already attaches this namespace to network %s"
                .formatted(other.name(), network.name()));
      }
    }
    requireNew(draft, command.id());
    put(
        draft,
        new EndpointRecord(
            command.id(),
            draft.version(),
            draft.at(),
            name,
            serviceId,
            node.id(),
            command.netns(),
            interfaceName(draft, node, command.netns()),
            attachment(draft, network, command.address()),
            null));
    return command.id();
  }

  private static void requireAttachable(NetworkRecord network) {
    if (!network.attachable()) {
      throw new Refusal(
          Outcome.Reason.FORBIDDEN, "network " + network.name() + " not manually attachable");
    }
  }

  private static void requireSupport(NodeRecord node, NetworkRecord network) {
    if (network.moreSubnets() != null && !node.knows(CommandFormat.SUBNETS)) {
      throw Refusal.precondition(
          "network %s has multiple subnets, which meshd on %s does not support: upgrade it first"
              .formatted(network.name(), node.hostname()));
    }
  }

  private static void requireNew(Draft draft, String id) {
    if (draft.endpoints.containsKey(id)) {
      throw Refusal.alreadyExists("endpoint with ID " + id + " already exists");
    }
  }

  /** Creates a container's endpoint; its node reports the names later. */
  static String attachContainer(Draft draft, Command.AttachContainer command) {
    NodeRecord node = draft.node(command.nodeId());
    NetworkRecord network = draft.network(command.network());
    if (network.swarm() != null && command.address() != null) {
      AdoptionTransitions.release(draft, network, command.address());
    } else if (!draft.means(CommandFormat.COMPOSE_ORDER)
        || !node.id().equals(network.labels().get(ComposeLabels.NODE))) {
      requireAttachable(network);
    }
    requireSupport(node, network);
    requireNew(draft, command.id());
    put(
        draft,
        new EndpointRecord(
            command.id(),
            draft.version(),
            draft.at(),
            defaultName(command.id()),
            null,
            node.id(),
            "",
            "",
            attachment(draft, network, command.address()),
            EndpointRecord.Container.UNNAMED));
    return command.id();
  }

  /** Names a node's containers; endpoints that were removed meanwhile are skipped. */
  static String nameContainers(Draft draft, Command.NameContainers command) {
    for (Command.ContainerName named : command.containers()) {
      EndpointRecord endpoint = draft.endpoints.get(named.endpointId());
      if (endpoint == null
          || endpoint.container() == null
          || !endpoint.nodeId().equals(command.nodeId())) {
        continue;
      }
      var container = new EndpointRecord.Container(named.containerId(), named.aliases());
      if (container.equals(endpoint.container()) && named.name().equals(endpoint.name())) {
        continue;
      }
      put(draft, endpoint, named.name(), endpoint.serviceId(), container);
    }
    return "";
  }

  private static String defaultName(String id) {
    return id.substring(0, Math.min(NAME_LENGTH, id.length()));
  }

  private static String name(Draft draft, @Nullable String wanted, String id) {
    if (wanted == null || wanted.isEmpty()) {
      return defaultName(id);
    }
    ObjectNames.check(wanted);
    if (draft.endpoints.values().stream()
        .anyMatch(e -> e.container() == null && e.name().equals(wanted))) {
      throw Refusal.alreadyExists("endpoint with name " + wanted + " already exists");
    }
    return wanted;
  }

  private static @Nullable String serviceId(
      Draft draft, @Nullable String reference, NetworkRecord network) {
    if (reference == null || reference.isEmpty()) {
      return null;
    }
    ServiceRecord service = draft.service(reference);
    boolean attached =
        ServiceSpecs.networks(service.spec()).stream()
            .anyMatch(config -> config.target().equals(network.id()));
    if (!attached) {
      throw Refusal.invalid(
          "service " + service.name() + " is not attached to network " + network.name());
    }
    return service.id();
  }

  private static boolean inNamespace(EndpointRecord endpoint, NodeRecord node, String netns) {
    return endpoint.nodeId().equals(node.id()) && endpoint.netns().equals(netns);
  }

  /** The first of eth0, eth1, ... that no other endpoint uses in the namespace. */
  private static String interfaceName(Draft draft, NodeRecord node, String netns) {
    Set<String> used =
        draft.endpoints.values().stream()
            .filter(endpoint -> inNamespace(endpoint, node, netns))
            .map(EndpointRecord::interfaceName)
            .collect(Collectors.toSet());
    int number = 0;
    while (used.contains("eth" + number)) {
      number++;
    }
    return "eth" + number;
  }

  private static Attachment attachment(
      Draft draft, NetworkRecord network, @Nullable String wanted) {
    if (wanted == null || wanted.isEmpty()) {
      return draft.attach(network).orElseThrow(() -> ServiceAddresses.full(network));
    }
    int address = NetworkTransitions.parseIpv4(wanted);
    if (network.subnets().stream().noneMatch(subnet -> subnet.contains(wanted))) {
      throw Refusal.invalid(
          "no configured subnet contains IP address %s: network %s has %s"
              .formatted(wanted, network.name(), NetworkRecord.text(network.subnets())));
    }
    Optional<Attachment> attachment = draft.attach(network, address);
    return attachment.orElseThrow(
        () ->
            new Refusal(
                Outcome.Reason.FORBIDDEN,
                "Address already in use: " + wanted + reservation(draft, network, wanted)));
  }

  /** Names the service that reserves an address: no list of tasks may show it. */
  private static String reservation(Draft draft, NetworkRecord network, String address) {
    return draft.groups.servicesReserving(draft, network.id()).stream()
        .filter(service -> service.slotAddresses(network).contains(address))
        .map(service -> " is a slot address of service " + service.name())
        .findFirst()
        .or(
            () ->
                Optional.ofNullable(RollbackAddresses.on(draft, network).get(address))
                    .map(name -> " is reserved until the update of service " + name + " has ended"))
        .orElse("");
  }

  static String detach(Draft draft, Command.DetachEndpoint command) {
    EndpointRecord endpoint = draft.endpoint(command.endpoint());
    draft.endpoints = draft.endpoints.minus(endpoint.id());
    return endpoint.id();
  }

  static void leaveService(Draft draft, EndpointRecord endpoint) {
    put(draft, endpoint, endpoint.name(), null, endpoint.container());
  }

  /** Stores the endpoint with another name, service and container. */
  private static void put(
      Draft draft,
      EndpointRecord old,
      String name,
      @Nullable String serviceId,
      EndpointRecord.@Nullable Container container) {
    put(
        draft,
        new EndpointRecord(
            old.id(),
            draft.version(),
            old.createdAt(),
            name,
            serviceId,
            old.nodeId(),
            old.netns(),
            old.interfaceName(),
            old.attachment(),
            container));
  }

  private static void put(Draft draft, EndpointRecord endpoint) {
    draft.endpoints = draft.endpoints.plus(endpoint.id(), endpoint);
  }
}
