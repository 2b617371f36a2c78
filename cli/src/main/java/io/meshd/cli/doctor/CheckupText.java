package io.meshd.cli.doctor;

import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.api.FindingGroups;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Formats doctor results: groups of findings, causes first, each with its fix, then a summary line.
 */
public final class CheckupText {
  private static final int NODES_SHOWN = 3;
  private static final Listing LISTING =
      new Listing(
          "{{.Node}}\t{{.Check}}\t{{.Result}}\t{{.Text}}", "Node, Check, Result, Text=WHAT");

  private CheckupText() {}

  /** Returns the text; {@code all} includes consequences, and checks that found nothing wrong. */
  static String of(Checkup checkup, boolean all) {
    FindingCauses causes = new FindingCauses(checkup.findings());
    List<Finding> shown =
        checkup.findings().stream()
            .filter(one -> all || (one.result() != Result.OK && !causes.isConsequence(one)))
            .sorted(FindingCauses.ORDER)
            .toList();
    List<String> omitted =
        checkup.findings().stream()
            .filter(one -> !all && causes.isConsequence(one))
            .map(Finding::check)
            .distinct()
            .sorted()
            .toList();
    String table = shown.isEmpty() ? "" : table(shown) + "\n";
    if (!omitted.isEmpty()) {
      table +=
          "Omitted as consequences: findings of %s (--all shows them)\n"
              .formatted(String.join(", ", omitted));
    }
    return table + summary(checkup, FindingGroups.of(shown)) + "\n";
  }

  /** Returns a row for each group of findings, and one for its fix. */
  public static String table(List<Finding> findings) {
    List<Row> rows = new ArrayList<>();
    for (List<Finding> group : FindingGroups.of(findings)) {
      Finding first = group.getFirst();
      String result = first.result().word();
      rows.add(row(nodes(group), first.check(), result, text(group)));
      if (first.mend() != null) {
        rows.add(row("", "", "", "fix: " + first.mend()));
      }
    }
    return LISTING.print(null, false, rows);
  }

  /** Returns the table of all codes. */
  static String codes() {
    return new Listing("{{.Code}}\t{{.Meaning}}", "Code, Meaning")
        .print(
            null,
            false,
            Stream.of(FindingCode.values())
                .map(code -> Map.of("Code", code.word(), "Meaning", code.meaning()))
                .map(fields -> new Row("*doctor.codeContext", Map.copyOf(fields)))
                .toList());
  }

  private static String nodes(List<Finding> group) {
    List<String> nodes = group.stream().map(Finding::node).distinct().toList();
    return nodes.size() <= NODES_SHOWN
        ? String.join(",", nodes)
        : nodes.getFirst() + " +" + (nodes.size() - 1);
  }

  /** The same text from another node is not counted: the first column shows it. */
  private static String text(List<Finding> group) {
    String text = group.getFirst().text();
    boolean same = group.stream().allMatch(one -> one.count() == 1 && one.text().equals(text));
    int more = group.stream().mapToInt(Finding::count).sum() - 1;
    return same ? text : text + " (and " + more + " more like it)";
  }

  private static Row row(String node, String check, String result, String text) {
    return new Row(
        "*doctor.findingContext",
        Map.of("Node", node, "Check", check, "Result", result, "Text", text));
  }

  private static String summary(Checkup checkup, List<List<Finding>> groups) {
    Map<Result, Integer> counts = new EnumMap<>(Result.class);
    groups.forEach(group -> counts.merge(group.getFirst().result(), 1, Integer::sum));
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
