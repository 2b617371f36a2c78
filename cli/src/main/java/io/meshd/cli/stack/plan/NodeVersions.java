package io.meshd.cli.stack.plan;

import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.VersionFloor;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Tells which nodes are too old for a deploy. */
public final class NodeVersions {
  /** The log format of the managers that check whole deploys and store their IDs. */
  private static final int FORMAT = 17;

  private NodeVersions() {}

  /** The hostnames of the nodes that keep the cluster from using this version's log format. */
  public static List<String> blockers(ApiClient api) {
    return api.list(Paths.NODES, List.of(), Nodes.Node[].class).stream()
        .filter(NodeVersions::blocks)
        .map(node -> node.description().hostname())
        .sorted()
        .toList();
  }

  /** The hostnames of the managers, and of the nodes with these IDs, that lack a log format. */
  public static List<String> older(ApiClient api, int format, Set<String> nodeIds) {
    return api.list(Paths.NODES, List.of(), Nodes.Node[].class).stream()
        .filter(node -> (isManager(node) || nodeIds.contains(node.id())) && !knows(node, format))
        .map(node -> node.description().hostname())
        .sorted()
        .toList();
  }

  /** {@code feature}: begins the error. */
  public static void requireManagers(ApiClient api, String feature) {
    List<String> older = blockers(api);
    if (!older.isEmpty()) {
      throw new Failure(
          "%s needs this version on all managers, and at least %s on workers: upgrade meshd on %s"
              .formatted(feature, VersionFloor.RELEASE, String.join(", ", older)));
    }
  }

  /** Whether the node is an older manager, or below the {@link VersionFloor}. */
  public static boolean blocks(Nodes.Node node) {
    return !knows(node, isManager(node) ? FORMAT : VersionFloor.FORMAT);
  }

  private static boolean isManager(Nodes.Node node) {
    return node.spec().is(NodeRole.MANAGER) || node.managerStatus() != null;
  }

  public static boolean isCurrent(Nodes.Node node) {
    return knows(node, FORMAT);
  }

  private static boolean knows(Nodes.Node node, int wanted) {
    Map<String, String> labels = node.description().engine().labels();
    String format = labels == null ? "" : labels.getOrDefault("meshd.log-format", "");
    return format.matches("\\d{1,6}") && Integer.parseInt(format) >= wanted;
  }
}
