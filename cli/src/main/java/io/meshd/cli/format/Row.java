package io.meshd.cli.format;

import io.meshd.api.PlainText;
import io.meshd.api.template.GoValues;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One line of a listing. Its fields are what a template can name, as in {@code {{.Name}}}.
 *
 * @param type Docker's name of it in error messages, for example {@code *service.serviceContext}
 * @param fields values by name; strings, except where Docker has a boolean
 * @param label what {@code {{.Label "name"}}} gives; null where Docker has no labels
 */
public record Row(String type, Map<String, Object> fields, @Nullable UnaryOperator<String> label)
    implements GoValues.Named {

  public Row(String type, Map<String, Object> fields) {
    this(type, fields, null);
  }

  /** Returns a row with labels; {@code labels} may be null. */
  public static Row labelled(
      String type, Map<String, Object> fields, @Nullable Map<String, String> labels) {
    return new Row(type, fields, name -> labels == null ? "" : labels.getOrDefault(name, ""));
  }

  /** Returns the row for a table, in which no value may begin another cell or line. */
  Row asCells() {
    Map<String, Object> cells = new LinkedHashMap<>(fields);
    cells.replaceAll((_, value) -> value instanceof String text ? PlainText.line(text) : value);
    UnaryOperator<String> labels = label;
    return new Row(type, cells, labels == null ? null : name -> PlainText.line(labels.apply(name)));
  }

  /** As a whole, a row is the map of its fields. */
  @Override
  public Object underlying() {
    return Objects.requireNonNull(RecordValue.wrap(fields));
  }

  @Override
  public String string() {
    return GoValues.text(underlying());
  }

  @Override
  public String toString() {
    return string();
  }
}
