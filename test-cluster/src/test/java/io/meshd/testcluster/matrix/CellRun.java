package io.meshd.testcluster.matrix;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Runs one cell.
 *
 * <ol>
 *   <li>The clients start, and the fault begins.
 *   <li>The services change, and doctor is asked.
 *   <li>The fault ends, and the cluster must heal by itself.
 *   <li>What happened to clients and tasks is compared with the row.
 * </ol>
 */
final class CellRun {
  /** A node may take so long to notice that it cannot serve. */
  private static final Duration HEALTH_DELAY = Duration.ofSeconds(15);

  /** Doctor is asked so long before the fault's end. */
  private static final int DOCTOR_SECONDS = 12;

  private final MatrixCluster nodes;
  private final Row row;
  private final CellReport report;
  private final String leader;
  private final String sick;
  private final String manager;
  private final MatrixServices services;
  private long began;

  CellRun(MatrixCluster nodes, Row.Cell cell, CellReport report) {
    this.nodes = nodes;
    this.report = report;
    row = cell.row();
    leader = nodes.leader();
    sick = nodes.nodeWith(cell.role());
    manager =
        MatrixCluster.MANAGERS.stream()
            .filter(node -> !node.equals(sick) && !node.equals(leader))
            .findFirst()
            .orElseThrow();
    services = new MatrixServices(nodes, manager);
  }

  /** Throws if the cluster is unfit for another cell. */
  void run(int seconds) throws IOException, InterruptedException {
    services.createWeb(row.linkToLeader ? Set.of(sick, leader) : Set.of(sick));
    Map<String, String> tasks = services.running("shared");
    try (MatrixClients clients = new MatrixClients(nodes.cluster(), services, sick)) {
      clients.start();
      report.note("%s is sick from %s, and %s leads".formatted(sick, Instant.now(), leader));
      began = System.nanoTime();
      long ended = applyFault(seconds);
      try {
        awaitHealing(clients);
      } finally {
        report.addTraffic(clients.all(), began);
        checkHealth(clients, ended);
        report.attempt("listing tasks", () -> checkTasks(tasks));
      }
    }
    services.removeWebAndLate();
  }

  /** Returns when the fault ended, as {@link System#nanoTime}. */
  private long applyFault(int seconds) throws InterruptedException {
    Runnable end = row.fault.begin(nodes, sick);
    Thread changes =
        Thread.startVirtualThread(() -> report.attempt("changing services", this::changeServices));
    long ended;
    try {
      Diagnosis diagnosis = row.diagnosis;
      if (diagnosis != null) {
        changes.join();
        holdUntil(seconds - DOCTOR_SECONDS);
        List<String> findings =
            seconds < row.seconds ? awaitDiagnosis(diagnosis) : nodes.doctor(manager);
        noteTime("doctor responded");
        findings.forEach(finding -> report.note("doctor: " + finding));
        diagnosis.violations(findings, sick).forEach(report::violation);
      }
      holdUntil(seconds);
    } finally {
      ended = System.nanoTime();
      end.run();
    }
    noteTime("the fault ended");
    changes.join();
    return ended;
  }

  /** The short form of a cell waits for the diagnosis, instead of asking at a set time. */
  private List<String> awaitDiagnosis(Diagnosis diagnosis) {
    return MatrixServices.poll("doctor's diagnosis")
        .until(() -> nodes.doctor(manager), found -> diagnosis.violations(found, sick).isEmpty());
  }

  private void changeServices() {
    if (sick.equals(leader)) {
      services.awaitLeader();
      noteTime("a change was accepted");
    }
    services.createLate(sick);
    services.updateAndScaleWeb();
    noteTime("web was updated and scaled");
    if (row.getsNewRules) {
      services.closeSecondPort(sick);
      noteTime("a new allow-list was enforced");
    }
  }

  private void holdUntil(int second) throws InterruptedException {
    Thread.sleep(Duration.ofSeconds(second).minusNanos(System.nanoTime() - began));
  }

  private void awaitHealing(MatrixClients clients) {
    awaitNone("unhealthy nodes and services", services::unhealthy);
    noteTime("nodes and services were healthy");
    awaitNone("failing clients", clients::failing);
    clients.stop(); // their load would delay the responses that doctor waits for
    awaitNone("findings of doctor", () -> nodes.doctor(manager));
    noteTime("all had healed");
  }

  private static void awaitNone(String what, Supplier<List<String>> problems) {
    MatrixServices.poll("healing")
        .untilAsserted(() -> assertEquals(List.of(), problems.get(), what));
  }

  private void checkHealth(MatrixClients clients, long ended) {
    long unannounced = clients.failuresWithGoodHealth(began + HEALTH_DELAY.toNanos(), ended);
    if (unannounced > 0) {
      report.addEffect(Effect.HEALTH_CHECK_MISLEADS, 0, "for " + unannounced + " requests");
    }
  }

  private void checkTasks(Map<String, String> before) {
    Map<String, String> lost = new HashMap<>(before);
    lost.keySet().removeAll(services.running("shared").keySet());
    for (String node : lost.values()) {
      if (node.equals(sick)) {
        report.addEffect(Effect.TASKS_REPLACED, 0, "on " + node);
      } else {
        report.violation("the healthy node " + node + " lost its task");
      }
    }
  }

  private void noteTime(String event) {
    report.note("%.1f s: %s".formatted((System.nanoTime() - began) / 1e9, event));
  }
}
