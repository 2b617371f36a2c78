package io.meshd.cli.swarm.migration;

import io.meshd.cli.command.Session;
import java.util.ArrayList;
import java.util.List;

/** Prints a line for each object of a plan, and at the end the objects that were not imported. */
final class ImportReport {
  private final Session session;
  private final String layout;
  private final List<String> missing = new ArrayList<>();
  private int changed;

  ImportReport(Session session, List<ImportStep> steps) {
    this.session = session;
    int width = steps.stream().mapToInt(step -> step.name().length()).max().orElse(0);
    int kinds = steps.stream().mapToInt(step -> step.kind().length()).reduce(8, Math::max);
    this.layout = "%-" + kinds + "s %-" + Math.max(width, 1) + "s  %s%n";
  }

  void present(ImportStep.Present step) {
    print(step, step.reason(), step.notes());
  }

  void container(ImportStep.Container step) {
    print(
        step,
        step.outcome(),
        List.of("node " + step.node(), "on " + String.join(", ", step.networks())));
  }

  void leftOut(ImportStep.LeftOut step) {
    missing(step, "skipped: " + step.reason());
  }

  /** Prints a created or updated object; {@code word} says which. */
  void changed(ImportStep step, String word, List<String> notes) {
    changed++;
    print(step, word, notes);
  }

  /** Prints a rejected object, without the prefix that all daemon errors have. */
  void refused(ImportStep step, String word, String reason) {
    missing(
        step,
        word
            + ": "
            + reason.replaceFirst(
                "^(Error response from daemon: )?(rpc error: code = \\w+ desc = )?", ""));
  }

  private void missing(ImportStep step, String text) {
    missing.add(step.kind() + " " + step.name());
    print(step, text, List.of());
  }

  private void print(ImportStep step, String text, List<String> notes) {
    String line = notes.isEmpty() ? text : "%s (%s)".formatted(text, String.join("; ", notes));
    session.out().printf(layout, step.kind(), step.name(), line);
    session.out().flush();
  }

  /**
   * Prints the last lines.
   *
   * @param some printed where something has changed, with the number of changes
   * @return the exit code: 1 if any object was not imported
   */
  int end(String some) {
    session.out().println(changed == 0 ? "Nothing was changed." : some.formatted(changed));
    if (missing.isEmpty()) {
      return 0;
    }
    session.out().flush();
    session.err().println("Not imported: " + String.join(", ", missing));
    return 1;
  }
}
