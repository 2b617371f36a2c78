package io.meshd.testcluster.harness;

import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Skips the test classes whose turn comes after the time that {@code verify --within} allows. A
 * class that has begun runs to its end, and those with the tag {@code core} always run.
 */
public final class TimeLimit implements ExecutionCondition {
  /** The configuration parameter with the time, in seconds since the epoch. */
  private static final String LAST_START = "meshd.lastStart";

  /** The long tier is skipped for a reason of its own, which the summary counts apart. */
  private static final Set<String> EXEMPT = Set.of("core", "long");

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    boolean outermostClass = context.getParent().filter(context.getRoot()::equals).isPresent();
    Optional<String> lastStart = context.getConfigurationParameter(LAST_START);
    return outermostClass && skips(context.getTags(), lastStart, Instant.now())
        ? ConditionEvaluationResult.disabled("NOT TESTED: the time of --within had run out")
        : ConditionEvaluationResult.enabled("no time limit applies");
  }

  static boolean skips(Set<String> tags, Optional<String> lastStart, Instant now) {
    return lastStart.filter(last -> now.getEpochSecond() > Long.parseLong(last)).isPresent()
        && Collections.disjoint(tags, EXEMPT);
  }
}
