package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PublishNetwork;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Allocates the nodes' own addresses. Each node has one on {@code ingress}, and one on every
 * network whose tasks are targets of a port published in ingress mode. An address stays until its
 * network or node is removed, so that open connections keep their source. A node that is {@link
 * NodeRecord#gone} gets none until it returns; see also {@link AbandonedNodes}.
 */
final class NodeAddresses {
  private NodeAddresses() {}

  /**
   * Gives every node an address on every network that needs one, oldest node first.
   *
   * @return IDs of the full networks, on which some node has no address
   */
  static Set<String> complete(Draft draft) {
    return complete(draft, _ -> true);
  }

  /** {@code mayTake}: whether nodes may take free addresses of a network, by its ID. */
  private static Set<String> complete(Draft draft, Predicate<String> mayTake) {
    Set<String> full = new HashSet<>();
    boolean skipsGone = draft.means(CommandFormat.GONE_NODES);
    List<NodeRecord> nodes = draft.nodesByAge(node -> !(skipsGone && node.gone()));
    Set<String> ids = nodes.stream().map(NodeRecord::id).collect(Collectors.toSet());
    for (String networkId : needed(draft)) {
      NetworkRecord network = draft.networks.get(networkId);
      if (network == null) {
        continue;
      }
      long served =
          draft.groups.nodesOn(draft, networkId).stream()
              .filter(address -> ids.contains(address.nodeId()))
              .count();
      if (served == nodes.size() || !mayTake.test(networkId)) {
        continue;
      }
      for (NodeRecord node : nodes) {
        String key = NodeAddress.key(networkId, node.id());
        if (draft.nodeAddresses.containsKey(key)
            || RuleSupport.unenforced(draft, node.description()) != null) {
          continue;
        }
        Optional<Attachment> attachment = draft.attach(network);
        if (attachment.isEmpty()) {
          full.add(networkId);
          break;
        }
        draft.nodeAddresses =
            draft.nodeAddresses.plus(key, new NodeAddress(node.id(), attachment.get()));
      }
    }
    return full;
  }

  /** Frees all addresses of a node. */
  static void release(Draft draft, String nodeId) {
    for (NodeAddress address : Draft.sorted(draft.nodeAddresses)) {
      if (address.nodeId().equals(nodeId)) {
        draft.nodeAddresses =
            draft.nodeAddresses.minus(NodeAddress.key(address.attachment().networkId(), nodeId));
      }
    }
  }

  /** Gives freed addresses to nodes that joined while their networks were full. */
  static void takeFreed(Draft draft) {
    if (draft.means(CommandFormat.FULL_NETWORKS)) {
      var _ = complete(draft, networkId -> !lacksTasks(draft, networkId));
    }
  }

  /** Whether a task on the network is about to be replaced, so that a free address is its own. */
  private static boolean lacksTasks(Draft draft, String networkId) {
    return draft.services.values().stream()
        .filter(service -> ServiceSpecs.mode(service.spec()).equals("replicated"))
        .filter(
            service ->
                ServiceAddresses.taskNetworks(draft, service.spec()).stream()
                    .anyMatch(network -> network.id().equals(networkId)))
        .anyMatch(service -> attached(draft, service) < ServiceSpecs.replicas(service.spec()));
  }

  private static long attached(Draft draft, ServiceRecord service) {
    return draft.groups.tasksOfService(draft, service.id()).stream()
        .filter(task -> !task.status().state().terminal() && !task.attachments().isEmpty())
        .count();
  }

  private static Set<String> needed(Draft draft) {
    Set<String> needed = new HashSet<>();
    draft.nodeAddresses.values().forEach(a -> needed.add(a.attachment().networkId()));
    draft.networks.values().stream()
        .filter(NetworkRecord::ingress)
        .forEach(network -> needed.add(network.id()));
    draft.services.values().stream()
        .filter(service -> ServiceSpecs.publishesIngress(service.ports()))
        .flatMap(
            service -> PublishNetwork.overlays(service.spec(), draft.networks).stream().limit(1))
        .forEach(network -> needed.add(network.id()));
    return new TreeSet<>(needed);
  }
}
