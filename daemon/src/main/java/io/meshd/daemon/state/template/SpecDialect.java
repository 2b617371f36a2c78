package io.meshd.daemon.state.template;

import io.meshd.api.template.FunctionArguments;
import io.meshd.api.template.GoFormat;
import io.meshd.api.template.GoFunctions;
import io.meshd.api.template.GoValues;
import io.meshd.api.template.TemplateDialect;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Swarm's functions for templates in task specs, secrets and configs.
 *
 * <p>Each node expands a stored template whenever it starts a task, so a result must never change
 * between versions: it may be a volume's name or a password. Where released versions differ from
 * Go, this class keeps their result.
 *
 * @param lookups what {@code env}, {@code secret} and {@code config} find, by function and name. A
 *     function without an entry is not available
 * @param sample whether the data is a sample, so that any name may exist and any string be longer
 */
record SpecDialect(Map<String, Map<String, String>> lookups, boolean sample)
    implements TemplateDialect {
  private static final Set<String> FUNCTIONS = Set.of("config", "env", "join", "secret");

  /** Groups: flags, width, precision, verb. */
  private static final Pattern DIRECTIVE =
      Pattern.compile("%([-+# 0]*)(\\d{0,4})(?:\\.(\\d{0,4}))?(.)");

  @Override
  public Set<String> functions() {
    return FUNCTIONS;
  }

  @Override
  public boolean legacy() {
    return true;
  }

  /** Labels have names chosen by the user, which may contain dots. A missing one is empty. */
  @Override
  public @Nullable Object field(@Nullable Object of, List<String> path) {
    Object value = of;
    for (int i = 0; i < path.size(); i++) {
      if (value instanceof Map<?, ?> labels) {
        String name = String.join(".", path.subList(i, path.size()));
        return Objects.requireNonNullElse(labels.get(name), "");
      }
      Map<String, Object> fields =
          value instanceof GoValues.Struct struct ? struct.fields() : Map.of();
      value = fields.get(path.get(i));
      if (value == null) {
        String available = String.join(", ", new TreeSet<>(fields.keySet()));
        throw new IllegalArgumentException(
            "there is no field ."
                + String.join(".", path)
                + (fields.isEmpty() ? "" : ": there are " + available));
      }
    }
    return value;
  }

  /** Unlike in Go, surplus arguments are ignored, and strings are measured in UTF-16 units. */
  @Override
  public @Nullable Object call(String function, FunctionArguments arguments) {
    return switch (function) {
      case "config", "env", "secret" -> lookUp(function, arguments.exactly(1).string(0));
      case "join" -> join(arguments.values().stream().map(GoValues::text).toList());
      case "printf" -> printf(arguments.atLeast(1).string(0), arguments.from(1).iterator());
      case "len", "slice" ->
          arguments.atLeast(1).plain(0) instanceof String text
              ? function.equals("len") ? (Object) (long) text.length() : slice(text, arguments)
              : goFunction(function, arguments.values().subList(0, 1));
      case "not" -> goFunction(function, arguments.atLeast(1).values().subList(0, 1));
      case "ne", "lt", "le", "gt", "ge" ->
          arguments.atLeast(2).plain(0) instanceof Boolean a
                  && arguments.plain(1) instanceof Boolean b
              ? goFunction(function, List.of(a.toString(), b.toString()))
              : goFunction(function, arguments.values().subList(0, 2));
      default -> GoFunctions.call(function, arguments);
    };
  }

  private static @Nullable Object goFunction(String name, List<@Nullable Object> arguments) {
    return GoFunctions.call(name, new FunctionArguments(name, arguments));
  }

  /** As in Swarm, an unknown variable is empty, and an unknown secret or config is an error. */
  private String lookUp(String function, String name) {
    Map<String, String> values = lookups.get(function);
    if (values == null) {
      throw new IllegalArgumentException("only secrets and configs can use this function");
    }
    if (!values.containsKey(name) && !function.equals("env") && !sample) {
      throw new IllegalArgumentException(function + " target " + name + " not found");
    }
    return values.getOrDefault(name, "");
  }

  /** The first argument is the separator. */
  private static String join(List<String> arguments) {
    if (arguments.isEmpty()) {
      return "";
    }
    GoValues.checkLength((arguments.size() - 2L) * arguments.getFirst().length());
    return String.join(arguments.getFirst(), arguments.subList(1, arguments.size()));
  }

  private String slice(String text, FunctionArguments arguments) {
    int count = arguments.values().size();
    if (count > 3) {
      throw new IllegalArgumentException("a string takes at most two indexes");
    }
    int from = count > 1 ? arguments.integer(1) : 0;
    int to = count > 2 ? arguments.integer(2) : text.length();
    boolean fits = 0 <= from && from <= to && to <= text.length();
    if (!fits && !sample) {
      throw new IllegalArgumentException(
          "slice bounds out of range [%d:%d] with length %d".formatted(from, to, text.length()));
    }
    return fits ? text.substring(from, to) : "";
  }

  /** Refuses what Go would only mark in the result, as in {@code %!d(string=1)}. */
  private static String printf(String format, Iterator<@Nullable Object> values) {
    StringBuilder out = new StringBuilder();
    Matcher directive = DIRECTIVE.matcher(format);
    while (directive.find()) {
      boolean percent = directive.group(4).equals("%");
      if (!percent && !values.hasNext()) {
        throw new IllegalArgumentException("missing argument for " + directive.group());
      }
      directive.appendReplacement(out, "");
      GoValues.checkLength(out.append(percent ? "%" : format(directive, values.next())).length());
    }
    if (values.hasNext()) {
      throw new IllegalArgumentException("more arguments than the format has verbs");
    }
    return directive.appendTail(out).toString();
  }

  /**
   * With the verbs of released versions, the {@code #} and space flags and an integer's precision
   * have no effect, {@code %q} escapes only quotes and backslashes, a map or struct is one string,
   * and zeros follow a string's leading sign. Other verbs are Go's.
   */
  private static String format(MatchResult directive, @Nullable Object value) {
    String flags = directive.group(1).replaceAll("[# ]", "");
    int width = Integer.parseInt("0" + directive.group(2));
    String precision = Objects.requireNonNullElse(directive.group(3), "");
    char verb = directive.group(4).charAt(0);
    if (value instanceof Long && "vdxXob".indexOf(verb) >= 0) {
      return new GoFormat(flags, width, -1, verb == 'v' ? 'd' : verb).format(value);
    }
    String stringVerbs = value instanceof Number ? "" : value instanceof Boolean ? "vt" : "vsq";
    if (stringVerbs.indexOf(verb) < 0) {
      String result = GoFormat.sprintf(directive.group(), Collections.singletonList(value));
      if (result.contains("%!")) {
        throw new IllegalArgumentException(
            directive.group() + " cannot format a value of type " + GoValues.typeName(value));
      }
      return result;
    }
    String text = GoValues.text(value);
    if (!precision.isEmpty() && !(value instanceof Boolean)) {
      text = text.substring(0, Math.min(text.length(), Integer.parseInt(precision)));
    }
    if (verb == 'q') {
      text = '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
    int missing = Math.max(0, width - text.length());
    if (flags.contains("-") || !flags.contains("0")) {
      return flags.contains("-") ? text + " ".repeat(missing) : " ".repeat(missing) + text;
    }
    int sign = text.startsWith("-") || text.startsWith("+") ? 1 : 0;
    return text.substring(0, sign) + "0".repeat(missing) + text.substring(sign);
  }
}
