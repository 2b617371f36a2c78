package io.meshd.daemon.cluster.control;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class OpenProblemsTest {
  private final OpenProblems problems = new OpenProblems();

  @Test
  void problemIsNewAgainWhenItChanges() {
    assertTrue(problems.isNew("n1", "no answer"));
    assertTrue(problems.isNew("n2", "no answer"));
    assertFalse(problems.isNew("n1", "no answer"));
    assertTrue(problems.isNew("n1", "connection refused"));
    assertFalse(problems.isNew("n2", "no answer"));
  }

  @Test
  void problemsEndOnce() {
    assertFalse(problems.end());
    assertTrue(problems.isNew("n1", "no answer"));
    assertTrue(problems.end());
    assertFalse(problems.end());
    assertTrue(problems.isNew("n1", "no answer"));
  }
}
