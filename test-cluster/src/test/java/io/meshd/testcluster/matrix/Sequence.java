package io.meshd.testcluster.matrix;

import io.meshd.testcluster.matrix.SequenceStep.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * Steps for a new cluster of this size.
 *
 * @param name says where the steps come from, such as {@code seed 7}
 */
record Sequence(String name, int nodes, int managers, List<SequenceStep> steps) {
  private static final int RANDOM_STEPS = 12;

  /** Draws possible steps, and then repairs until the cluster is sound. */
  static Sequence of(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int managers = random.nextInt(3) == 0 ? 1 : 3;
    int nodes = managers + 1 + random.nextInt(2);
    SequenceModel model = new SequenceModel(nodes, managers);
    List<SequenceStep> steps = new ArrayList<>();
    while (steps.size() < RANDOM_STEPS || !model.isSound()) {
      List<SequenceStep> repairs = model.repairs();
      boolean repair = steps.size() >= RANDOM_STEPS || (!repairs.isEmpty() && random.nextBoolean());
      SequenceStep step = draw(random, repair ? repairs : model.possibleSteps());
      model.apply(step);
      steps.add(step);
    }
    return new Sequence("seed " + seed, nodes, managers, List.copyOf(steps));
  }

  /** A third of the steps are faults of the matrix; all other kinds are equally likely. */
  private static SequenceStep draw(SplittableRandom random, List<SequenceStep> steps) {
    List<Kind> kinds = steps.stream().map(SequenceStep::kind).distinct().toList();
    Kind kind =
        kinds.contains(Kind.FAULT) && random.nextInt(3) == 0 ? Kind.FAULT : any(random, kinds);
    return any(random, steps.stream().filter(step -> step.kind() == kind).toList());
  }

  private static <T> T any(SplittableRandom random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns the model after all steps. Throws if one of them is impossible. */
  SequenceModel outcome() {
    SequenceModel model = new SequenceModel(nodes, managers);
    steps.forEach(model::apply);
    return model;
  }

  /** Returns the options with which {@link RandomFailuresTest} runs the first steps again. */
  String options(int count) {
    return "-Dmeshd.nodes=%d -Dmeshd.managers=%d -Dmeshd.steps=%s"
        .formatted(
            nodes,
            managers,
            steps.stream()
                .limit(count)
                .map(SequenceStep::toString)
                .collect(Collectors.joining(",")));
  }

  @Override
  public String toString() {
    return name;
  }
}
