package io.meshd.cli.stack.plan;

import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.VersionFloor;
import io.meshd.cli.http.ApiClient;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Tells which nodes are too old for a command. */
public final class NodeVersions {
  /** The log format of the managers whose copies keep all files and their attributes. */
  public static final int COMPLETE_COPIES = 18;

  /** The log format of the managers and nodes that know the label of a stopped stack. */
  public static final int STOPPED_STACKS = 18;

  /** The log format of the managers that record on which node each source has its data. */
  public static final int STORED_HOLDS = 18;

  private NodeVersions() {}

  /** The hostnames of the managers, and of the nodes with these IDs, that lack a log format. */
  public static List<String> older(ApiClient api, int format, Set<String> nodeIds) {
    return api.list(Paths.NODES, List.of(), Nodes.Node[].class).stream()
        .filter(node -> (isManager(node) || nodeIds.contains(node.id())) && !knows(node, format))
        .map(node -> node.description().hostname())
        .sorted()
        .toList();
  }

  /** The hostnames of the nodes below the {@link VersionFloor}. */
  public static List<String> belowFloor(Collection<Nodes.Node> nodes) {
    return nodes.stream()
        .filter(node -> !knows(node, VersionFloor.FORMAT))
        .map(node -> node.description().hostname())
        .sorted()
        .toList();
  }

  private static boolean isManager(Nodes.Node node) {
    return node.spec().is(NodeRole.MANAGER) || node.managerStatus() != null;
  }

  private static boolean knows(Nodes.Node node, int wanted) {
    Map<String, String> labels = node.description().engine().labels();
    String format = labels == null ? "" : labels.getOrDefault("meshd.log-format", "");
    return format.matches("\\d{1,6}") && Integer.parseInt(format) >= wanted;
  }
}
