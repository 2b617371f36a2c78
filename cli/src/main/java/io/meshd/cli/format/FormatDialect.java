package io.meshd.cli.format;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.meshd.api.Json;
import io.meshd.api.template.FunctionArguments;
import io.meshd.api.template.GoFunctions;
import io.meshd.api.template.GoValues;
import io.meshd.api.template.TemplateDialect;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The functions that Docker's client adds to templates, and how they read meshctl's data. */
enum FormatDialect implements TemplateDialect {
  /** A key that a map lacks prints {@code <no value>}. */
  DEFAULT,
  /** A key that a map lacks is an error, as with Go's {@code missingkey=error}. */
  STRICT,
  /** For a table's headings: text functions leave them unchanged, and a missing one is empty. */
  HEADINGS;

  private static final Set<String> FUNCTIONS =
      Set.of("json", "upper", "lower", "title", "join", "split", "truncate", "pad");

  private static final Set<String> TEXT_FUNCTIONS =
      Set.of("json", "upper", "lower", "title", "join", "split", "truncate", "index", "slice");

  @Override
  public Set<String> functions() {
    return FUNCTIONS;
  }

  @Override
  public @Nullable Object call(String function, FunctionArguments arguments) {
    if (this == HEADINGS
        && TEXT_FUNCTIONS.contains(function)
        && arguments.atLeast(1).plain(0) instanceof String heading) {
      return heading;
    }
    return switch (function) {
      case "json" -> json(arguments.exactly(1).values().getFirst());
      case "upper" -> arguments.exactly(1).string(0).toUpperCase(Locale.ROOT);
      case "lower" -> arguments.exactly(1).string(0).toLowerCase(Locale.ROOT);
      case "title" ->
          Pattern.compile("(?<![\\p{L}\\d_])\\p{L}")
              .matcher(arguments.exactly(1).string(0))
              .replaceAll(letter -> letter.group().toUpperCase(Locale.ROOT));
      case "join" -> join(arguments.exactly(2));
      case "split" -> split(arguments.exactly(2).string(0), arguments.string(1));
      case "truncate" -> {
        String text = arguments.exactly(2).string(0);
        yield text.substring(0, Math.min(text.length(), count(arguments, 1)));
      }
      case "pad" -> {
        String text = arguments.exactly(3).string(0);
        GoValues.checkLength((long) count(arguments, 1) + count(arguments, 2));
        yield text.isEmpty()
            ? text
            : " ".repeat(count(arguments, 1)) + text + " ".repeat(count(arguments, 2));
      }
      default -> GoFunctions.call(function, arguments);
    };
  }

  /** Returns JSON as Go writes it. For a row that means sorted keys and escaped HTML characters. */
  private static String json(@Nullable Object value) {
    try {
      if (value instanceof Row row) {
        return Json.MAPPER
            .writeValueAsString(new TreeMap<>(row.fields()))
            .replace("<", "\\u003c")
            .replace(">", "\\u003e")
            .replace("&", "\\u0026");
      }
      return Json.MAPPER.writeValueAsString(value instanceof GoValues.Nil ? null : value);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(e.getOriginalMessage(), e);
    }
  }

  private static String join(FunctionArguments arguments) {
    return switch (arguments.plain(0)) {
      case null -> "";
      case List<?> list ->
          list.stream().map(GoValues::text).collect(Collectors.joining(arguments.string(1)));
      default -> throw arguments.wrongType(0, "[]string");
    };
  }

  private static List<String> split(String text, String separator) {
    return separator.isEmpty()
        ? text.codePoints().mapToObj(Character::toString).toList()
        : List.of(text.split(Pattern.quote(separator), -1));
  }

  private static int count(FunctionArguments arguments, int index) {
    int count = arguments.integer(index);
    if (count < 0) {
      throw new IllegalArgumentException("negative length: " + count);
    }
    return count;
  }

  @Override
  public @Nullable Object field(@Nullable Object of, List<String> path) {
    Object value = of;
    try {
      for (String name : path) {
        value = field(value, name);
      }
    } catch (IllegalArgumentException e) {
      if (this != HEADINGS) {
        throw e;
      }
      return "";
    }
    return value;
  }

  private @Nullable Object field(@Nullable Object of, String name) {
    if (of instanceof Row row) {
      UnaryOperator<String> label = row.label();
      return label != null && name.equals("Label")
          ? new Method(name, arguments -> label.apply(arguments.exactly(1).string(0)))
          : require(RecordValue.wrap(row.fields().get(name)), name, row.type());
    }
    return switch (of) {
      case RecordValue record -> require(record.field(name), name, record.type());
      case Map<?, ?> map when this != STRICT || map.containsKey(name) -> map.get(name);
      case Map<?, ?> _ ->
          throw new IllegalArgumentException("map has no entry for key \"" + name + "\"");
      case null -> {
        if (this == STRICT) {
          throw new IllegalArgumentException("nil data; no entry for key \"" + name + "\"");
        }
        yield null;
      }
      case GoValues.Nil _ -> throw new IllegalArgumentException("nil pointer evaluating ." + name);
      default -> require(null, name, GoValues.typeName(of));
    };
  }

  private static Object require(@Nullable Object field, String name, String type) {
    if (field == null) {
      throw new IllegalArgumentException("can't evaluate field " + name + " in type " + type);
    }
    return field;
  }
}
