package io.meshd.daemon.rest.swarm;

import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.SlotSource;
import java.util.ArrayList;
import java.util.List;

/** Names the held slots that other labels, or another role, would exclude from their node. */
record ExcludedSlots(ClusterAccess cluster) {

  void addTo(Routes routes) {
    cluster.add(routes, "POST", Paths.EXCLUDED_SLOTS, ExcludedSlots::respond);
  }

  private static void respond(Exchange exchange, Proposer proposer) {
    ClusterState state = proposer.state();
    NodeRecord node = Lookup.node(state, exchange.param("id"));
    NodeRecord changed = node.with(RequestFields.readAndLog(exchange, Nodes.NodeSpec.class));
    List<String> lines = new ArrayList<>();
    for (ServiceRecord service : state.services().values()) {
      Constraint.of(service.spec().taskTemplate()).stream()
          .filter(one -> Constraint.allMatch(List.of(one), node))
          .filter(one -> !Constraint.allMatch(List.of(one), changed))
          .findFirst()
          .ifPresent(constraint -> lines.addAll(describe(state, service, node, constraint)));
    }
    exchange.respond(200, RequestFields.printable(lines.stream().sorted().toList()));
  }

  private static List<String> describe(
      ClusterState state, ServiceRecord service, NodeRecord node, String constraint) {
    List<String> lines = new ArrayList<>();
    for (long slot : LocalVolumes.slotsInUse(state, service)) {
      VolumeHome home = service.homes().get(slot);
      List<SlotSource> sources =
          home == null || !home.nodeId().equals(node.id())
              ? List.of()
              : SlotHold.ownSources(state, service, slot, home);
      if (!sources.isEmpty()) {
        lines.add(
            "%s.%d will stop and wait, because its %s is on %s, which no longer meets its constraint `%s`; undo this change, or move the slot with `meshctl service move`"
                .formatted(
                    service.name(),
                    slot,
                    SlotSource.describe(sources, service, slot, node),
                    node.hostname(),
                    constraint));
      }
    }
    return lines;
  }
}
