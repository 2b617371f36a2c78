package io.meshd.cli.stack.compose;

import io.meshd.cli.grammar.Failure;
import java.io.PrintStream;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;

/** Collects a plan's errors and warnings, so that the user sees all of them in one run. */
final class PlanReport {
  private final Set<String> errors = new LinkedHashSet<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private final Set<String> printed = new HashSet<>();

  void refuse(String text) {
    errors.add(text);
  }

  void warn(String text) {
    warnings.add(text);
  }

  /** Prints those that it has not printed before. */
  void printWarnings(PrintStream err) {
    for (String text : warnings) {
      if (printed.add(text)) {
        err.println("WARNING: " + text);
      }
    }
  }

  void throwErrors() {
    if (!errors.isEmpty()) {
      throw new Failure(
          "the project cannot be deployed, and nothing was changed:\n  "
              + String.join("\n  ", errors));
    }
  }

  boolean hasErrors() {
    return !errors.isEmpty();
  }
}
