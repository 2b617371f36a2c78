package io.meshd.testcluster.matrix;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.matrix.SequenceStep.Kind;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SequenceTest {
  @Test
  void seedsDrawEveryStepAndEndSound() {
    Set<String> missing = new TreeSet<>(SequenceStep.FAULTS.keySet());
    Stream.of(Kind.values())
        .filter(kind -> kind != Kind.FAULT)
        .map(Kind::word)
        .forEach(missing::add);
    for (long seed = 0; seed < 200; seed++) {
      Sequence sequence = Sequence.of(seed);
      assertTrue(sequence.outcome().isSound(), sequence.name());
      sequence.steps().forEach(step -> missing.remove(step.name()));
    }
    assertEquals(Set.of(), missing);
  }

  @Test
  void seedAndPrintedStepsRepeatTheSequence() {
    Sequence sequence = Sequence.of(7);
    assertEquals(sequence, Sequence.of(7));
    String options = sequence.options(sequence.steps().size());
    assertEquals(sequence.steps(), SequenceStep.parse(options.replaceFirst(".*steps=", "")));
  }

  @Test
  void quorumNeedsMostManagers() {
    assertTrue(after("power-loss:n1,power-loss:n4").hasQuorum());
    assertFalse(after("power-loss:n1,frozen:n2").hasQuorum());
    assertTrue(after("power-loss:n1,power-loss:n2,forced-cluster:n3").hasQuorum());
  }

  @Test
  void refusesImpossibleSteps() {
    assertThrows(IllegalArgumentException.class, () -> after("boot:n1"));
    assertThrows(IllegalArgumentException.class, () -> after("blackout,boot:n1,no-tasks"));
  }

  private static SequenceModel after(String steps) {
    return new Sequence(steps, 5, 3, SequenceStep.parse(steps)).outcome();
  }
}
