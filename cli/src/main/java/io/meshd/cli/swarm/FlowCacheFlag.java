package io.meshd.cli.swarm;

import io.meshd.api.FlowCacheSetting;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code --flow-cache} of {@code swarm init} and {@code swarm update}. */
final class FlowCacheFlag {
  @Option(
      names = "--flow-cache",
      paramLabel = "string",
      description = "Forward traffic by the eBPF fast path (\"kernel\") or in userspace (\"off\")")
  @Nullable String value;

  /** The field for the swarm's spec; none without the flag. */
  Map<String, String> field() {
    if (value == null) {
      return Map.of();
    }
    if (!value.equals(FlowCacheSetting.KERNEL) && !value.equals(FlowCacheSetting.OFF)) {
      throw new Failure(
          "invalid argument \"%s\" for \"--flow-cache\" flag: use kernel or off".formatted(value));
    }
    return Map.of(FlowCacheSetting.FIELD, value);
  }

  /** Names the nodes that do not run with the value, and what they need. */
  void printRemainingSteps(ApiClient api, PrintStream out) {
    if (value == null) {
      return;
    }
    Map<String, Set<String>> steps = new TreeMap<>();
    for (Nodes.Node node : api.list(Paths.NODES, List.of(), Nodes.Node[].class)) {
      Map<String, String> labels = node.description().engine().labels();
      String running = labels == null ? "" : labels.getOrDefault(FlowCacheSetting.LABEL, "");
      if (!running.startsWith(value)) {
        steps
            .computeIfAbsent(step(running), _ -> new TreeSet<>())
            .add(node.description().hostname());
      }
    }
    steps.forEach((step, nodes) -> out.println(step + ": " + String.join(", ", nodes)));
    if (value.equals(FlowCacheSetting.KERNEL)) {
      out.println(
          "Running tasks keep their path until they are replaced. `meshctl doctor --all` names them, and the nodes that cannot use the fast path.");
    }
  }

  private static String step(String running) {

    return running.endsWith(FlowCacheSetting.OWN)
        ? "These nodes keep the flow-cache of their meshd.yaml"
        : "Run `systemctl reload meshd` on these nodes, one at a time";
  }
}
