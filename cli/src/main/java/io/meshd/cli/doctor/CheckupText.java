package io.meshd.cli.doctor;

import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats doctor results: findings by severity, each with its fix, then a summary line. */
final class CheckupText {
  private static final Listing LISTING =
      new Listing(
          "{{.Node}}\t{{.Check}}\t{{.Result}}\t{{.Text}}", "Node, Check, Result, Text=WHAT");

  private CheckupText() {}

  /** Returns the text; {@code all} includes checks that found nothing wrong. */
  static String of(Checkup checkup, boolean all) {
    List<Row> rows = new ArrayList<>();
    checkup.findings().stream()
        .filter(finding -> all || finding.result() != Result.OK)
        .sorted(Comparator.comparing(Finding::result).reversed())
        .forEach(
            finding -> {
              String result = finding.result().name().toLowerCase(Locale.ROOT);
              rows.add(row(finding.node(), finding.check(), result, finding.text()));
              if (finding.mend() != null) {
                rows.add(row("", "", "", "fix: " + finding.mend()));
              }
            });
    String table = rows.isEmpty() ? "" : LISTING.print(null, false, rows) + "\n";
    return table + summary(checkup) + "\n";
  }

  private static Row row(String node, String check, String result, String text) {
    return new Row(
        "*doctor.findingContext",
        Map.of("Node", node, "Check", check, "Result", result, "Text", text));
  }

  private static String summary(Checkup checkup) {
    Map<Result, Integer> counts = new EnumMap<>(Result.class);
    checkup.findings().forEach(finding -> counts.merge(finding.result(), 1, Integer::sum));
    int errors = counts.getOrDefault(Result.ERROR, 0);
    int warnings = counts.getOrDefault(Result.WARNING, 0);
    int notes = counts.getOrDefault(Result.NOTE, 0);
    String examined =
        HumanText.counted(checkup.nodes().size(), "node")
            + " examined"
            + (notes == 0 ? "" : ", " + HumanText.counted(notes, "note"));
    return errors + warnings == 0
        ? "ok: " + examined
        : HumanText.counted(errors, "error")
            + ", "
            + HumanText.counted(warnings, "warning")
            + "; "
            + examined;
  }
}
