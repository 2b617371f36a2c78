package io.meshd.daemon.rest.swarm;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.daemon.cluster.control.Managers;
import io.meshd.daemon.state.EnginePlugins;
import io.meshd.daemon.state.GenericResources;
import io.meshd.daemon.state.NodeRecord;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts a node to the API's JSON. */
final class NodeView {
  private NodeView() {}

  /**
   * @param managers as the leader sees them, or null on another node
   * @param leader the leader's control address, or null while it is unknown
   */
  static Nodes.Node of(NodeRecord node, @Nullable Managers managers, @Nullable String leader) {
    Nodes.NodeSpec spec = node.spec();
    return new Nodes.Node(
        node.id(),
        new Services.Version(node.version()),
        node.createdAt(),
        node.updatedAt(),
        new Nodes.NodeSpec(
            spec.name(),
            spec.labels() == null ? Map.of() : spec.labels(),
            spec.role(),
            spec.availability()),
        node.description()
            .withGenericResources(GenericResources.shown(node.description()))
            .withPlugins(plugins(node)),
        new Nodes.NodeStatus(
            node.status().name().toLowerCase(Locale.ROOT), node.statusMessage(), node.vtep()),
        manager(node, managers, leader));
  }

  /** The drivers that the node announces; without any, those that it must have. */
  private static List<Nodes.EnginePlugin> plugins(NodeRecord node) {
    List<Nodes.EnginePlugin> announced = EnginePlugins.of(node);
    if (!announced.isEmpty()) {
      return announced;
    }
    Nodes.EnginePlugin overlay = new Nodes.EnginePlugin("Network", "overlay");
    return node.runsContainers()
        ? List.of(
            new Nodes.EnginePlugin("Log", "json-file"),
            new Nodes.EnginePlugin("Log", "local"),
            new Nodes.EnginePlugin("Network", "bridge"),
            new Nodes.EnginePlugin("Network", "host"),
            new Nodes.EnginePlugin("Network", "null"),
            overlay,
            new Nodes.EnginePlugin("Volume", "local"))
        : List.of(overlay);
  }

  /** The node's status as manager, or null when it is no member of the Raft log. */
  private static Nodes.@Nullable ManagerStatus manager(
      NodeRecord node, @Nullable Managers managers, @Nullable String leader) {
    if (managers == null || !managers.isMember(node.id())) {
      return null;
    }
    boolean leads = node.controlAddress().equals(leader);
    return new Nodes.ManagerStatus(
        leads ? true : null,
        leads || managers.answers(node.id()) ? "reachable" : "unreachable",
        node.controlAddress());
  }
}
