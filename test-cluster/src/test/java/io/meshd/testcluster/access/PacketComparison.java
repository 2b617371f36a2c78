package io.meshd.testcluster.access;

import io.meshd.testcluster.access.Attempt.ViaNetwork;
import io.meshd.testcluster.access.Attempt.ViaPort;
import io.meshd.testcluster.access.Party.Replica;
import io.meshd.testcluster.access.ProbeFlow.Arrival;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Compares the flows of one deployed stack with the model.
 *
 * <p>No verdict depends on the machine's speed. Messages are repeated until all permitted flows
 * have worked twice in a row, and a forbidden flow has had the same time to show that it is open.
 */
final class PacketComparison {
  /** Only a difference from the model reaches this limit. */
  static final Duration LIMIT = Duration.ofSeconds(Long.getLong("meshd.access.seconds", 60));

  /** The limit once the round has failed anyway. */
  private static final Duration SHORT_LIMIT = Duration.ofSeconds(3);

  @FunctionalInterface
  private interface Condition {
    boolean holds() throws IOException;
  }

  private final ProbeTraffic traffic;
  private final UnderlayCapture capture;
  private final Differences differences;
  private final List<ProbeFlow> flows = new ArrayList<>();

  PacketComparison(ProbeTraffic traffic, UnderlayCapture capture, Differences differences) {
    this.traffic = traffic;
    this.capture = capture;
    this.differences = differences;
  }

  /** Replaces all flows with new ones. */
  void connect(ReferenceModel model, List<Attempt> attempts) throws IOException {
    for (ProbeFlow flow : flows) {
      traffic.end(flow);
    }
    flows.clear();
    attempts.forEach(attempt -> flows.add(traffic.open(attempt)));
    int first = exchange(model);
    exchange(model);
    Set<Integer> plain = expectedInPlaintext(model);
    beatUntil(() -> capture.readable().containsAll(plain));
    plain.removeAll(capture.readable());
    flows.stream()
        .filter(flow -> plain.contains(flow.id))
        .forEach(flow -> differences.add("the capture lacks an unencrypted flow", flow.attempt));
    compare(model, first);
  }

  /**
   * Changes the rules while all flows keep sending. A flow that both versions permit must go on,
   * one that both versions of a rule forbid must never arrive, and one that loses its permission
   * must stop.
   */
  void change(ReferenceModel before, ReferenceModel after, Runnable deploy) throws IOException {
    for (ProbeFlow flow : List.copyOf(flows)) {
      if (!before.arrives(flow.attempt) && after.arrives(flow.attempt)) {
        traffic.end(flow); // TCP would repeat its SYN only after a long pause
        flows.remove(flow);
      }
    }
    CompletableFuture<Void> deployed =
        CompletableFuture.runAsync(deploy, Thread::startVirtualThread);
    while (!deployed.isDone()) {
      traffic.beat();
    }
    deployed.join();
    exchange(after);
    int first = exchange(after);
    exchange(after);
    compare(after, first);
    for (ProbeFlow flow : flows) {
      if (!before.mayArriveDuringChangeTo(after, flow.attempt)
          && flow.atServer > 0
          && flow.atServer < first) {
        differences.add("a forbidden flow arrived during the change", flow.attempt);
      }
    }
  }

  /** Sends until every permitted flow has worked in both directions. Returns the first beat. */
  private int exchange(ReferenceModel model) throws IOException {
    int first = traffic.nextBeat();
    List<ProbeFlow> permitted = flows.stream().filter(flow -> model.arrives(flow.attempt)).toList();
    beatUntil(() -> permitted.stream().allMatch(flow -> flow.worksSince(first)));
    permitted.stream()
        .filter(flow -> !flow.worksSince(first))
        .forEach(
            flow ->
                differences.add(
                    flow.atServer < first
                        ? "a permitted flow does not arrive"
                        : "replies do not arrive",
                    flow.attempt + ": " + flow.lastError));
    return first;
  }

  private void beatUntil(Condition done) throws IOException {
    long end = System.nanoTime() + (differences.isEmpty() ? LIMIT : SHORT_LIMIT).toNanos();
    do {
      traffic.beat();
    } while (!done.holds() && System.nanoTime() - end < 0);
  }

  /** Finding these shows that the capture would find the others too. */
  private Set<Integer> expectedInPlaintext(ReferenceModel model) {
    return flows.stream()
        .filter(flow -> model.carrier(flow.attempt).isPresent() && !model.isEncrypted(flow.attempt))
        .filter(
            flow -> flow.arrivals.stream().anyMatch(at -> crossesNodes(flow.attempt, at.task())))
        .map(flow -> flow.id)
        .collect(Collectors.toCollection(HashSet::new));
  }

  private static boolean crossesNodes(Attempt attempt, Replica server) {
    return attempt.via() instanceof ViaPort at
        ? !at.node().equals(server.node())
        : attempt.client() instanceof Replica client && !client.node().equals(server.node());
  }

  private void compare(ReferenceModel model, int firstBeat) throws IOException {
    Set<Integer> readable = capture.readable();
    for (ProbeFlow flow : flows) {
      Attempt attempt = flow.attempt;
      if (model.arrives(attempt)) {
        flow.arrivals.forEach(arrival -> compareArrival(model, attempt, arrival));
      } else if (flow.atServer >= firstBeat) {
        differences.add("a forbidden flow arrives", attempt);
      }
      if (model.isEncrypted(attempt) && readable.contains(flow.id)) {
        differences.add("plaintext on the underlay", attempt);
      }
    }
  }

  private void compareArrival(ReferenceModel model, Attempt attempt, Arrival arrival) {
    differences.expect(
        "reaches", attempt.server().name(), arrival.task().service().name(), attempt);
    // A task that reaches itself through its virtual IP sees that address.
    boolean hairpin =
        attempt.via() instanceof ViaNetwork && arrival.task().equals(attempt.client());
    String expected = hairpin ? attempt.address() : model.seen(attempt);
    if (!ReferenceModel.contains(expected, arrival.seen())) {
      differences.add(
          "the task sees a wrong address",
          "%s: %s instead of %s".formatted(attempt, arrival.seen(), expected));
    }
  }
}
