package io.meshd.testcluster.matrix;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a sequence on a new cluster. After each step the rules and a task of each node change, if
 * there is a quorum, and then the step is judged.
 */
final class SequenceRun {
  private static final boolean KEEP_GOING = Boolean.getBoolean("meshd.keepGoing");

  /** The new cluster is judged like a repaired one. */
  private static final SequenceStep START = new SequenceStep(SequenceStep.Kind.REPAIR.word(), "");

  private final Sequence sequence;
  private final int windowSeconds;
  private final SequenceModel model;
  private final List<String> failures = new ArrayList<>();
  private int begun;

  SequenceRun(Sequence sequence, int windowSeconds) {
    this.sequence = sequence;
    this.windowSeconds = windowSeconds;
    model = new SequenceModel(sequence.nodes(), sequence.managers());
  }

  /**
   * Returns the failures, each with the command that repeats it.
   *
   * @param name of the directory in target/logs
   */
  List<String> run(String name) {
    MatrixCluster.Equipment equipment = sequence.outcome().equipment();
    try (MatrixCluster nodes =
            new MatrixCluster(
                name, equipment, sequence.nodes(), sequence.managers(), SequenceServices::deploy);
        SequenceClients clients = new SequenceClients(nodes)) {
      runSteps(nodes, clients);
    } catch (InterruptedException | RuntimeException | AssertionError e) {
      e.printStackTrace(System.out);
      fail(List.of("the sequence ended early: " + e));
    }
    return failures;
  }

  private void runSteps(MatrixCluster nodes, SequenceClients clients) throws InterruptedException {
    SequenceServices services = new SequenceServices(nodes.cluster(), model);
    StepRunner runner = new StepRunner(nodes, model, services);
    NodeAudit audit = new NodeAudit(nodes, model, services);
    MatrixCluster.concurrently(nodes.names(), runner::attachClient);
    SequenceStep step = START;
    while (true) {
      if (model.hasQuorum()) {
        services.nextGeneration();
      }
      HealthJudge judge = new HealthJudge(nodes, model, clients, audit, step, windowSeconds);
      List<String> violations = judge.awaitTruth();
      System.out.printf("%s %s: %s%n", Instant.now(), currentStep(), judge);
      if (!violations.isEmpty()) {
        fail(violations);
      }
      if (begun == sequence.steps().size() || !(violations.isEmpty() || KEEP_GOING)) {
        return;
      }
      step = sequence.steps().get(begun++);
      runner.run(step);
      model.apply(step);
    }
  }

  private String currentStep() {
    return begun == 0 ? "the start" : "step " + begun + ", " + sequence.steps().get(begun - 1);
  }

  private void fail(List<String> violations) {
    String release = MatrixCluster.RELEASE;
    failures.add(
        "after %s:\n  %s\n  repeat: test-cluster/verify -Dtest=RandomFailuresTest %s%s"
            .formatted(
                currentStep(),
                String.join("\n  ", violations),
                sequence.options(Math.max(1, begun)),
                release.isEmpty() ? "" : " -Dmeshd.matrix.release=" + release));
    System.out.println(failures.getLast());
  }
}
