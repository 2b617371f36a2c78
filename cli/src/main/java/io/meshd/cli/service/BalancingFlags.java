package io.meshd.cli.service;

import static io.meshd.cli.service.FlagChecks.notNegative;
import static io.meshd.cli.service.FlagChecks.oneOf;
import static io.meshd.cli.service.FlagChecks.set;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.grammar.KeyValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The flags {@code --endpoint-*} that Docker lacks: how a virtual IP and published ports choose a
 * task. A field is null if its flag was not given.
 */
final class BalancingFlags {
  @Option(
      names = "--endpoint-affinity",
      paramLabel = "string",
      description = "Session affinity (\"none\", \"client-ip\") (default \"none\")")
  @Nullable String affinity;

  @Option(
      names = "--endpoint-prefer-local",
      arity = "0..1",
      description = "Prefer tasks on the client's node when any are available")
  @Nullable Boolean preferLocal;

  @Option(
      names = "--endpoint-prefer-same",
      paramLabel = "label",
      description =
          "Prefer tasks on nodes that have the same value of this node label as the client's node"
              + " (\"\" to remove)")
  @Nullable String preferSame;

  @Option(
      names = "--endpoint-weight",
      paramLabel = "node=weight",
      description = "Load-balancing weight of each task on the given node, 0 to 1000 (default 100)")
  List<KeyValue> weights = new ArrayList<>();

  @Option(
      names = "--endpoint-slow-start",
      paramLabel = "duration",
      description =
          "Time for a new task to ramp up to its full weight (ns|us|ms|s|m|h) (default 0s)")
  @Nullable GoDuration slowStart;

  @Option(
      names = "--endpoint-eject",
      arity = "0..1",
      description = "Temporarily stop sending connections to tasks that refuse them (default true)")
  @Nullable Boolean eject;

  @Option(
      names = "--publish-with-dnsrr",
      arity = "0..1",
      description = "Allow publishing ports in ingress mode when the endpoint mode is dnsrr")
  @Nullable Boolean withDnsrr;

  void applyTo(SpecTree spec) {
    set(withDnsrr, v -> spec.endpoint().put("IngressDNSRR", v));
    if (affinity == null
        && preferLocal == null
        && preferSame == null
        && weights.isEmpty()
        && slowStart == null
        && eject == null) {
      return;
    }
    ObjectNode balancing = SpecTree.child(spec.endpoint(), "Balancing");
    set(
        affinity,
        v -> balancing.put("Affinity", oneOf("endpoint-affinity", v, "none", "client-ip")));
    set(preferLocal, v -> balancing.put("PreferLocal", v));
    if (preferSame != null && preferSame.isBlank()) {
      balancing.remove("PreferSame");
    } else {
      set(preferSame, v -> balancing.put("PreferSame", v.strip()));
    }
    set(slowStart, v -> balancing.put("SlowStart", notNegative("endpoint-slow-start", v)));
    set(eject, v -> balancing.put("EjectOutliers", v));
    for (KeyValue weight : weights) {
      SpecTree.child(balancing, "Weights").put(weight.key(), weight(weight));
    }
  }

  private static int weight(KeyValue nodeWeight) {
    String value = nodeWeight.value();
    if (value.isEmpty() || value.length() > 6 || !value.chars().allMatch(Character::isDigit)) {
      throw new Failure(
          "invalid value \"%s=%s\" for --endpoint-weight: must be NODE=N, with N from 0 to 1000"
              .formatted(nodeWeight.key(), value));
    }
    return Integer.parseInt(value);
  }
}
