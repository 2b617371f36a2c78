package io.meshd.cli.format;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Prints rows as a table, as JSON, or by the user's template.
 *
 * @param columns the default table, as a template
 * @param headings the fields that have one, separated by {@code ", "}: {@code DesiredState}, whose
 *     heading is DESIRED STATE, or {@code ID=NODE ID} where it is another
 */
public record Listing(String columns, String headings) {
  private static final String TABLE = "table";

  /** Returns the text of all rows: without a format the table, or with {@code quiet} the IDs. */
  public String print(@Nullable String format, boolean quiet, List<Row> rows) {
    String chosen = choose(format, quiet);
    boolean table = chosen.startsWith(TABLE);
    Template template = template(chosen);
    List<String> lines = new ArrayList<>();
    for (Row row : rows) {
      lines.add(template.execute(table ? row.asCells() : row));
    }
    if (table) {
      lines.addFirst(template.headings(headerRow()));
      return TabWriter.align(lines);
    }
    return lines.isEmpty() ? "" : String.join("\n", lines) + "\n";
  }

  /** Returns a consumer that prints each row at once. Columns widen as longer cells come. */
  public Consumer<Row> lines(@Nullable String format, PrintStream out) {
    String chosen = choose(format, false);
    boolean table = chosen.startsWith(TABLE);
    Template template = template(chosen);
    GrowingColumns columns = new GrowingColumns();
    if (table) {
      out.println(columns.align(template.headings(headerRow())));
      out.flush();
    }
    return row -> {
      String line = template.execute(table ? row.asCells() : row);
      out.println(table ? columns.align(line) : line);
      out.flush();
    };
  }

  private static Template template(String chosen) {
    String body = chosen.startsWith(TABLE) ? chosen.substring(TABLE.length()) : chosen;
    return Template.parse(body.strip().replace("\\t", "\t").replace("\\n", "\n"));
  }

  private String choose(@Nullable String format, boolean quiet) {
    if (format == null || format.isEmpty() || format.equals("table")) {
      return quiet ? "{{.ID}}" : TABLE + columns;
    }
    return format.equals("json") ? "{{json .}}" : format;
  }

  /** Returns the row of headings. */
  private Row headerRow() {
    Map<String, Object> row = new LinkedHashMap<>();
    for (String heading : headings.split(", ", -1)) {
      String[] pair = heading.split("=", 2);
      String words = pair[0].replaceAll("([a-z])([A-Z])", "$1 $2").toUpperCase(Locale.ROOT);
      row.put(pair[0], pair.length == 2 ? pair[1] : words);
    }
    return new Row("a table", row, Listing::labelHeading);
  }

  /** Returns the heading of a label: {@code b c} for {@code com.example.b-c}. */
  private static String labelHeading(String label) {
    return label.substring(label.lastIndexOf('.') + 1).replace('-', ' ').replace('_', ' ');
  }
}
