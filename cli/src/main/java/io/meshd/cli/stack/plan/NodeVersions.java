package io.meshd.cli.stack.plan;

import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.List;
import java.util.Map;

/** Tells which nodes are too old for a deploy. */
public final class NodeVersions {
  /** The log format of the managers that check whole deploys and store their IDs. */
  private static final int FORMAT = 17;

  private NodeVersions() {}

  /** The hostnames of the managers that run an older meshd. */
  public static List<String> olderManagers(ApiClient api) {
    return api.list(Paths.NODES, List.of(), Nodes.Node[].class).stream()
        .filter(node -> isManager(node) && !isCurrent(node))
        .map(node -> node.description().hostname())
        .sorted()
        .toList();
  }

  /** {@code feature}: begins the error. */
  public static void requireManagers(ApiClient api, String feature) {
    List<String> older = olderManagers(api);
    if (!older.isEmpty()) {
      throw new Failure(
          "%s needs this version on all managers: upgrade meshd on %s"
              .formatted(feature, String.join(", ", older)));
    }
  }

  public static boolean isManager(Nodes.Node node) {
    return node.spec().is(NodeRole.MANAGER) || node.managerStatus() != null;
  }

  public static boolean isCurrent(Nodes.Node node) {
    return knows(node, FORMAT);
  }

  public static boolean knows(Nodes.Node node, int wanted) {
    Map<String, String> labels = node.description().engine().labels();
    String format = labels == null ? "" : labels.getOrDefault("meshd.log-format", "");
    return format.matches("\\d{1,6}") && Integer.parseInt(format) >= wanted;
  }
}
