package io.meshd.testcluster.access;

import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.Traces;
import io.meshd.testcluster.access.Attempt.ViaPort;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.NodeApi;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.awaitility.core.ConditionTimeoutException;

/** Compares traces with the model: the verdict, the encryption and the address that a task sees. */
record TraceComparison(NodeApi manager, ReferenceModel model, Differences differences) {
  /** What a trace rightly says while a node stalls. Like a lost packet, it is repeated. */
  private static final Set<String> UNREACHABLE =
      Set.of(
          "node_silent",
          "path_silent",
          "no_holder",
          "dropped.awaits_backend",
          "virtual.rsts",
          "virtual.unreachables",
          "ingress.failed.no_backend");

  void compare(List<Attempt> attempts) throws IOException {
    for (Attempt attempt : attempts) {
      NodeApi.Answer answer = ask(attempt);
      if (isUnreachable(answer) && differences.isEmpty()) {
        answer = awaitVerdict(attempt);
      }
      if (answer.done()) {
        compareOne(attempt, Json.MAPPER.treeToValue(answer.body(), Traces.Trace.class));
      } else {
        differences.add("trace fails", attempt + ": " + answer.body());
      }
    }
  }

  private NodeApi.Answer awaitVerdict(Attempt attempt) {
    try {
      return CommandWait.await()
          .atMost(PacketComparison.LIMIT)
          .until(() -> ask(attempt), answer -> !isUnreachable(answer));
    } catch (ConditionTimeoutException _) {
      differences.add("trace reaches no verdict", attempt);
      return ask(attempt);
    }
  }

  private static boolean isUnreachable(NodeApi.Answer answer) {
    return UNREACHABLE.contains(answer.body().path("Reason").asText());
  }

  /** The cluster does not know the nodes' IPv6 addresses, so a user gives the node's name. */
  private NodeApi.Answer ask(Attempt attempt) {
    String to =
        attempt.via() instanceof ViaPort at
                && Lan.addresses(at.node()).getLast().equals(attempt.address())
            ? at.node()
            : attempt.address();
    String query =
        "?src=%s&dst=%s&port=%d&protocol=%s"
            .formatted(attempt.client().name(), to, attempt.port(), attempt.protocol());
    return manager.ask("GET", Paths.TRACE + query, null, PacketComparison.LIMIT);
  }

  private void compareOne(Attempt attempt, Traces.Trace trace) {
    boolean arrives =
        trace.outcome()
            == (attempt.via() instanceof Attempt.ViaEgress
                ? Traces.Outcome.LEAVES
                : Traces.Outcome.ARRIVES);
    String last = trace.hops().isEmpty() ? "" : trace.hops().getLast().text();
    differences.expect(
        "trace arrives",
        model.arrives(attempt),
        arrives,
        attempt + ": " + trace.reason() + ", " + last);
    if (!arrives || !model.arrives(attempt)) {
      return;
    }
    for (Traces.Hop hop : trace.hops()) {
      if (hop.step().equals("vxlan")) {
        differences.expect(
            "trace says encrypted",
            model.isEncrypted(attempt),
            hop.text().contains("encrypted"),
            attempt);
      } else if (hop.step().equals("backend")) {
        differences.expect(
            "trace says that the task sees the client",
            model.seen(attempt).equals(ReferenceModel.source(attempt)),
            hop.text().contains("sees the client's address"),
            attempt);
      }
    }
  }
}
