package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.api.Services;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.view.AddressUsage;
import java.util.List;

/** Reports overlays that have few or no free addresses, and nodes without a slice. */
public final class SubnetFindings {
  private SubnetFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "subnets");
    for (AddressUsage.Capacity capacity : AddressUsage.capacities(state)) {
      if (capacity.nearlyFull()) {
        report(capacity, state, notes.about(capacity.network()));
      }
    }
    reportSlices(state, notes);
    return notes.findings();
  }

  private static void reportSlices(ClusterState state, Notes notes) {
    List<Services.PortConfig> ports =
        state.services().values().stream()
            .flatMap(service -> service.ports().stream())
            .filter(ServiceSpecs::preserves)
            .toList();
    boolean strict = ports.stream().anyMatch(ServiceSpecs::preservesStrictly);
    for (NodeRecord node : state.nodes().values()) {
      if (node.lacksSlice() && !ports.isEmpty()) {
        notes
            .on(node)
            .add(
                strict ? Result.ERROR : Result.WARNING,
                FindingCode.NO_SLICE,
                "the node cannot preserve clients' addresses, because %d other nodes hold all ranges of source ports: %s"
                    .formatted(
                        NodeRecord.SLICES,
                        strict
                            ? "its preserve-strict ports refuse external clients"
                            : "tasks see a stand-in address"),
                "remove nodes that are gone with `meshctl node rm NODE`, or send clients to other nodes");
      }
    }
  }

  private static void report(AddressUsage.Capacity capacity, ClusterState state, Notes notes) {
    NetworkRecord network = capacity.network();
    String text =
        "network %s has %d of %d addresses free"
            .formatted(network.name(), capacity.free(), capacity.size());
    String fix =
        network.ingress()
            ? "attach published services to overlays of their own, or recreate the ingress network"
                + " with a larger --subnet"
            : "remove tasks from it, or move its services to a network with a larger --subnet";
    if (capacity.free() > 0) {
      notes.warning(FindingCode.SUBNET_NEARLY_FULL, text, fix);
      return;
    }
    List<NodeRecord> nodes = state.nodes().values().stream().filter(node -> !node.gone()).toList();
    List<String> without =
        nodes.stream()
            .filter(
                node ->
                    !state.nodeAddresses().containsKey(NodeAddress.key(network.id(), node.id())))
            .map(NodeRecord::hostname)
            .sorted()
            .toList();
    // Nodes have addresses only on the networks that published ports lead to.
    if (without.isEmpty() || without.size() == nodes.size()) {
      notes.warning(FindingCode.SUBNET_FULL, text + ": further tasks stay pending", fix);
    } else if (network.ingress() && !hasTasks(network, state)) {
      notes.warning(
          FindingCode.SUBNET_FULL,
          "%s, and none for %s: tasks see the clients of its published ports come from 248.0.0.0/8"
              .formatted(text, String.join(", ", without)),
          "recreate the ingress network with a larger --subnet");
    } else {
      notes.error(
          FindingCode.SUBNET_FULL,
          "%s, and none for %s, whose published ports cannot reach its tasks"
              .formatted(text, String.join(", ", without)),
          fix);
    }
  }

  private static boolean hasTasks(NetworkRecord network, ClusterState state) {
    return state.tasks().values().stream()
        .flatMap(task -> task.attachments().stream())
        .anyMatch(attachment -> attachment.networkId().equals(network.id()));
  }
}
