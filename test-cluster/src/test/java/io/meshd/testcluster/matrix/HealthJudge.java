package io.meshd.testcluster.matrix;

import static org.awaitility.Awaitility.await;

import io.meshd.testcluster.matrix.SequenceClients.Client;
import io.meshd.testcluster.matrix.SequenceClients.Results;
import io.meshd.testcluster.matrix.SequenceClients.Route;
import io.meshd.testcluster.matrix.SequenceServices.Published;
import io.meshd.testcluster.matrix.SequenceStep.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Decides whether the cluster tells the truth after one step.
 *
 * <p>The step has settled when nothing has been violated for a while; a violation begins that
 * window again. Health and traffic also agree before a step takes effect. So the window must reach
 * past the timeouts that the step starts, and the step's visible effect must be there.
 */
final class HealthJudge {
  /** How long a step may take to settle, beyond its timeouts and its window. */
  private static final int LIMIT_SECONDS = Integer.getInteger("meshd.settleSeconds", 90);

  /** Beyond the 30 s for which nodes wait for a restarting, removed or silent one. */
  private static final int LONGEST_TIMEOUT = 38;

  /** Beyond the 15 s until a node is Down, and the 10 s for a server or the first state. */
  private static final int USUAL_TIMEOUT = 20;

  private final MatrixCluster nodes;
  private final SequenceModel model;
  private final SequenceClients clients;
  private final NodeAudit audit;
  private final SequenceStep step;
  private final int windowSeconds;
  private final long began = System.nanoTime();
  private long windowBegan = began;
  private boolean awaitsDiagnosis;
  private List<String> violations = List.of("a client has no result");
  private List<String> lastViolations = List.of();
  private List<Client> failing = List.of();
  private List<String> findings = List.of();

  /**
   * @param model after the step
   */
  HealthJudge(
      MatrixCluster nodes,
      SequenceModel model,
      SequenceClients clients,
      NodeAudit audit,
      SequenceStep step,
      int windowSeconds) {
    this.nodes = nodes;
    this.model = model;
    this.clients = clients;
    this.audit = audit;
    this.step = step;
    // A node that alternates between Down and Ready does so every 30 s.
    this.windowSeconds = step.kind() == Kind.NEW_ADDRESS ? LONGEST_TIMEOUT : windowSeconds;
    awaitsDiagnosis = step.kind() == Kind.FAULT && step.row().diagnosis != null;
  }

  /** Waits until the step has settled. Returns the last violations if it does not. */
  List<String> awaitTruth() {
    int limit = timeouts() + windowSeconds + LIMIT_SECONDS;
    await()
        .forever() // the condition has the limit, so that no round is interrupted
        .pollInSameThread()
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> isSettled() || (secondsSince(began) > limit && !violations.isEmpty()));
    return violations;
  }

  private int timeouts() {
    return switch (step.kind()) {
      case FAULT -> Math.min(step.row().seconds, LONGEST_TIMEOUT);
      case MANAGERS_KILLED, REMOVE -> LONGEST_TIMEOUT;
      case STOP, SHUTDOWN, POWER_LOSS -> model.hasQuorum() ? USUAL_TIMEOUT : LONGEST_TIMEOUT;
      case BOOT, HEAL, OLD_ADDRESS -> model.hasQuorum() ? 0 : USUAL_TIMEOUT;
      case NO_SERVER, FORCED_CLUSTER -> USUAL_TIMEOUT;
      case NO_TASKS, SCALED_TO_ZERO, FULL_SUBNET, SLOW_UPDATE, FAILED_UPDATE, REPAIR ->
          model.nodesAreSound() ? 0 : USUAL_TIMEOUT;
      case BLACKOUT, LEAVE, JOIN, PROMOTE, DRAIN, ACTIVATE, NEW_ADDRESS, PIN -> 0;
      case REVERTED_DISK, REVERTED_MANAGERS, FORCED_SPLIT -> 0;
    };
  }

  private boolean isSettled() {
    Map<Client, Results> results = clients.since(windowBegan);
    if (results.values().stream().anyMatch(r -> r.succeeded() + r.failed() == 0)) {
      return false;
    }
    boolean longEnough =
        secondsSince(windowBegan) >= windowSeconds && secondsSince(began) >= timeouts();
    List<String> found = new ArrayList<>();
    checkHealthz(results, found);
    checkDoctor(results, found);
    checkList(found);
    if (model.hasQuorum()) {
      found.addAll(
          audit.violations(node -> of(results, node, Published.SHARED, Route.PORT).failed() == 0));
    }
    if (model.nodesAreSound() && !hasWebChanged(results)) {
      found.add("web does not show the effect of " + model.web().word());
    }
    violations = found;
    if (!found.isEmpty()) {
      lastViolations = found;
      windowBegan = System.nanoTime();
    }
    return found.isEmpty() && longEnough;
  }

  private void checkHealthz(Map<Client, Results> results, List<String> found) {
    for (String node : nodes.names()) {
      for (Published service : Published.values()) {
        Results health = of(results, node, service, Route.HEALTHZ);
        Results requests = of(results, node, service, Route.PORT);
        boolean falselyGreen = health.succeeded() > 0 && requests.failed() > 0;
        boolean falselyRed = health.failed() > 0 && requests.succeeded() > 0;
        if (!model.isDrained(node) && (falselyGreen || falselyRed)) {
          found.add(
              "/healthz/%s on %s: %s; but requests: %s"
                  .formatted(service.service(), node, health, requests));
        }
      }
    }
  }

  private void checkDoctor(Map<Client, Results> results, List<String> found) {
    failing =
        results.entrySet().stream()
            .filter(entry -> entry.getValue().failed() > 0 && shouldBeServed(entry.getKey()))
            .map(Map.Entry::getKey)
            .toList();
    if (failing.isEmpty() && !model.isSound() && !awaitsDiagnosis) {
      return;
    }
    String manager = model.manager();
    findings = model.isOn(manager) ? nodes.doctor(manager) : List.of("no manager has power");
    awaitsDiagnosis &= findings.isEmpty();
    if (model.isSound()) {
      findings.forEach(finding -> found.add("all is sound, but doctor reports " + finding));
      failing.forEach(
          c -> found.add("all is sound, but the client " + c + " has " + results.get(c)));
    } else if (findings.isEmpty()) {
      found.add(
          "doctor reports nothing, but "
              + (failing.isEmpty() ? "there is a fault" : failing + " fail"));
    }
  }

  /** The list has no probes, and must still show every fault that clients notice. */
  private void checkList(List<String> found) {
    if (!model.isOn(model.manager()) || (failing.isEmpty() && !model.isSound())) {
      return;
    }
    List<String> listed = nodes.listed(model.manager());
    if (model.isSound()) {
      listed.forEach(finding -> found.add("all is sound, but the list has " + finding));
    } else if (listed.isEmpty()) {
      found.add("the list of findings is empty, but " + failing + " fail");
    }
  }

  private boolean shouldBeServed(Client client) {
    return client.route() != Route.HEALTHZ
        && model.isMember(client.node())
        && !(client.service() == Published.WEB && model.web() == Kind.SCALED_TO_ZERO);
  }

  /** Other steps can finish an update, so its state counts only directly after its own step. */
  private boolean hasWebChanged(Map<Client, Results> results) {
    if (EnumSet.of(Kind.NO_TASKS, Kind.SCALED_TO_ZERO, Kind.NO_SERVER).contains(model.web())) {
      return nodes.names().stream()
          .filter(model::isMember)
          .allMatch(node -> of(results, node, Published.WEB, Route.PORT).succeeded() == 0);
    }
    Map<Kind, String> updates = Map.of(Kind.SLOW_UPDATE, "updating", Kind.FAILED_UPDATE, "paused");
    if (step.kind() == Kind.FULL_SUBNET) {
      return show("service ps --no-trunc web").contains("no available IPv4 addresses");
    }
    String state = updates.get(step.kind());
    return state == null || show("service inspect -f {{.UpdateStatus.State}} web").equals(state);
  }

  private String show(String command) {
    String[] words = MatrixServices.words(command).toArray(String[]::new);
    return nodes.cluster().meshctl(model.manager(), words).out().strip();
  }

  private static Results of(
      Map<Client, Results> results, String node, Published service, Route route) {
    return Objects.requireNonNull(results.get(new Client(node, service, route)));
  }

  private static double secondsSince(long nanoTime) {
    return (System.nanoTime() - nanoTime) / 1e9;
  }

  /** Says what the last round saw, and what kept the step from settling sooner. */
  @Override
  public String toString() {
    return "%.0f s, %s; failing clients: %s; doctor: %s; delayed by: %s"
        .formatted(
            secondsSince(began),
            model.isSound() ? "sound" : "not sound",
            failing,
            findings,
            lastViolations);
  }
}
