package io.meshd.testcluster.matrix;

import io.meshd.testcluster.matrix.ClientLoop.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.function.Executable;

/** All violations and measurements of one cell. Thread-safe. */
final class CellReport {
  private static final String VIOLATION = "  violation: ";

  private final Row.Cell cell;
  private final List<String> lines = new CopyOnWriteArrayList<>();

  CellReport(Row.Cell cell) {
    this.cell = cell;
  }

  void note(String text) {
    lines.add("  " + text);
  }

  void violation(String text) {
    lines.add(VIOLATION + text.replace('\n', ' '));
  }

  /** Runs a step, whose failure is a violation. Returns whether it succeeded. */
  boolean attempt(String what, Executable step) {
    try {
      step.execute();
      return true;
    } catch (Throwable e) {
      violation(what + ": " + e);
      return false;
    }
  }

  /** Adds a line for each effect that clients have seen since the fault began. */
  void addTraffic(List<ClientLoop> clients, long began) {
    for (Effect effect : Effect.values()) {
      Set<String> names = new TreeSet<>();
      Set<String> errors = new TreeSet<>();
      DoubleSummaryStatistics seconds = new DoubleSummaryStatistics();
      for (ClientLoop client : clients) {
        for (Sample sample : client.since(began)) {
          if (sample.effect() == effect) {
            names.add(client.name);
            errors.add(sample.error());
            seconds.accept((sample.began() - began) / 1e9);
          }
        }
      }
      if (!names.isEmpty()) {
        String text =
            "%d requests sent from %.1f to %.1f s by %s: %s"
                .formatted(seconds.getCount(), seconds.getMin(), seconds.getMax(), names, errors);
        addEffect(effect, seconds.getMax(), text);
      }
    }
  }

  void addEffect(Effect effect, double second, String text) {
    if (cell.row().accepts(effect, second)) {
      note("expected: " + effect + " " + text);
    } else {
      violation(effect + " " + text);
    }
  }

  boolean passed() {
    return lines.stream().noneMatch(line -> line.startsWith(VIOLATION));
  }

  static boolean passedEarlier(Row.Cell cell, Path results) throws IOException {
    return Files.exists(results) && Files.readAllLines(results).contains("PASS " + cell);
  }

  void appendTo(Path results) throws IOException {
    Files.writeString(results, this + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  @Override
  public String toString() {
    // The violations come first, because the summary of a test run shortens long messages.
    return (passed() ? "PASS " : "FAIL ")
        + cell
        + lines.stream()
            .sorted(Comparator.comparing(line -> !line.startsWith(VIOLATION)))
            .collect(Collectors.joining("\n", "\n", ""));
  }
}
