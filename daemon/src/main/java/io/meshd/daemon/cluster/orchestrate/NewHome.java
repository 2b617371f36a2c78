package io.meshd.daemon.cluster.orchestrate;

import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The node for a held slot whose constraints exclude the node with its data. A person has asked for
 * another node then, but perhaps not thought of the data, so that node has to have it already.
 *
 * @param node the only candidate that has every source, with content, and no old copy; or null
 * @param why there is none
 */
record NewHome(@Nullable NodeRecord node, String why) {
  /** Until a node's first response, and between later checks. */
  private static final Duration SOON = Duration.ofSeconds(1);

  private static final Duration LATER = Duration.ofSeconds(5);
  private static final int NAMED_NODES = 3;

  static NewHome find(
      VolumeWriters writers,
      ServiceRecord service,
      long slot,
      SlotHold hold,
      List<NodeRecord> candidates,
      SourceChecks checks,
      Plan plan) {
    List<NodeRecord> confirmed = new ArrayList<>();
    List<String> refusals = new ArrayList<>();
    boolean complete = true;
    for (NodeRecord node :
        candidates.stream().sorted(Comparator.comparing(NodeRecord::hostname)).toList()) {
      if (writers.hasOldCopy(service, slot, hold, node)) {
        refusals.add(node.hostname() + " has only an old copy");
        continue;
      }
      SourceChecks.Result result =
          checks.of(node, hold.sources().stream().map(one -> one.on(service, slot, node)).toList());
      if (result == null) {
        complete = false;
      } else if (result.verdict() == SourceChecks.Verdict.PRESENT) {
        confirmed.add(node);
      } else {
        refusals.add(refusal(node.hostname(), result));
      }
    }
    if (complete && confirmed.size() == 1) {
      return new NewHome(confirmed.getFirst(), "");
    }
    plan.wakeAt(plan.now().plus(complete ? LATER : SOON));
    if (!complete) {
      return new NewHome(null, "no other node has confirmed that data yet");
    }
    if (!confirmed.isEmpty()) {
      List<String> names = confirmed.stream().map(NodeRecord::hostname).toList();
      return new NewHome(null, "several other nodes have such data: " + some(names));
    }
    return new NewHome(null, refusals.isEmpty() ? "no other node is suitable" : some(refusals));
  }

  private static String refusal(String node, SourceChecks.Result result) {
    return switch (result.verdict()) {
      case MISSING -> "%s does not have %s".formatted(node, result.detail());
      case EMPTY -> "%s is empty on %s".formatted(result.detail(), node);
      case UNKNOWN, PRESENT -> "%s cannot confirm that data (%s)".formatted(node, result.detail());
    };
  }

  private static String some(List<String> all) {
    int more = all.size() - NAMED_NODES;
    return more <= 0
        ? String.join(", ", all)
        : String.join(", ", all.subList(0, NAMED_NODES)) + " and " + more + " more";
  }
}
