package io.meshd.api.template;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Go's predefined template functions. Lengths and indexes of strings count UTF-8 bytes. */
public final class GoFunctions {
  public static final Set<String> NAMES =
      Set.of(
          "and or not eq ne lt le gt ge len index slice print printf println html urlquery"
              .split(" "));

  private GoFunctions() {}

  /**
   * Calls one of {@link #NAMES}.
   *
   * @throws IllegalArgumentException with Go's message
   */
  public static @Nullable Object call(String name, FunctionArguments arguments) {
    return switch (name) {
      // With arguments, the engine evaluates these two itself, to stop at the deciding one.
      case "and", "or" -> arguments.atLeast(1).plain(0);
      case "not" -> !GoValues.truth(arguments.exactly(1).plain(0));
      case "eq" -> equalsAny(arguments.atLeast(1));
      case "ne" -> !equalsAny(arguments.exactly(2));
      case "lt" -> compare(arguments) < 0;
      case "le" -> compare(arguments) <= 0;
      case "gt" -> compare(arguments) > 0;
      case "ge" -> compare(arguments) >= 0;
      case "len" -> length(arguments.exactly(1).plain(0));
      case "index" -> index(arguments.atLeast(1));
      case "slice" -> slice(arguments.atLeast(1).plain(0), arguments.from(1));
      case "print" -> print(arguments.values());
      case "printf" -> GoFormat.sprintf(arguments.atLeast(1).string(0), arguments.from(1));
      case "println" -> {
        StringJoiner line = new StringJoiner(" ", "", "\n");
        arguments.values().forEach(value -> line.add(GoFormat.DEFAULT.format(value)));
        yield line.toString();
      }
      case "html" ->
          print(arguments.values())
              .replace("&", "&amp;")
              .replace("<", "&lt;")
              .replace(">", "&gt;")
              .replace("\"", "&#34;")
              .replace("'", "&#39;");
      // RFC 3986's unreserved characters stay; URLEncoder differs in two of them.
      case "urlquery" ->
          URLEncoder.encode(
                  new String(GoStrings.encode(print(arguments.values())), ISO_8859_1), ISO_8859_1)
              .replace("*", "%2A")
              .replace("%7E", "~");
      default -> throw new IllegalArgumentException("the function is not available here");
    };
  }

  /** Joins values as Go's Sprint does: with a space between two if neither is a string. */
  private static String print(List<@Nullable Object> values) {
    StringBuilder out = new StringBuilder();
    for (int i = 0; i < values.size(); i++) {
      if (i > 0 && !(values.get(i) instanceof String) && !(values.get(i - 1) instanceof String)) {
        out.append(' ');
      }
      out.append(GoFormat.DEFAULT.format(values.get(i)));
    }
    return out.toString();
  }

  private static boolean equalsAny(FunctionArguments arguments) {
    if (arguments.values().size() == 1) {
      throw new IllegalArgumentException("missing argument for comparison");
    }
    return arguments.from(1).stream().anyMatch(v -> equal(arguments.plain(0), GoValues.plain(v)));
  }

  private static boolean equal(@Nullable Object a, @Nullable Object b) {
    if (a == null || b == null || (a instanceof Boolean && b instanceof Boolean)) {
      return Objects.equals(a, b);
    }
    if (a instanceof GoValues.Struct left && b instanceof GoValues.Struct right) {
      return left.fields().equals(right.fields());
    }
    if (isOrdered(a) != isOrdered(b) || a instanceof Boolean || b instanceof Boolean) {
      throw new IllegalArgumentException("incompatible types for comparison");
    }
    return compare(a, b) == 0;
  }

  private static int compare(FunctionArguments arguments) {
    return compare(arguments.exactly(2).plain(0), arguments.plain(1));
  }

  private static int compare(@Nullable Object a, @Nullable Object b) {
    if (a instanceof String left && b instanceof String right) {
      return left.compareTo(right);
    }
    if (a instanceof Long left && b instanceof Long right) {
      return left.compareTo(right);
    }
    if (a instanceof Number left && b instanceof Number right) {
      return (int) Math.signum(left.doubleValue() - right.doubleValue());
    }
    throw new IllegalArgumentException(
        isOrdered(a) && isOrdered(b)
            ? "incompatible types for comparison"
            : "invalid type for comparison");
  }

  private static boolean isOrdered(@Nullable Object value) {
    return value instanceof String || value instanceof Number;
  }

  private static long length(@Nullable Object value) {
    return switch (value) {
      case String text -> text.getBytes(UTF_8).length;
      case List<?> list -> list.size();
      case Map<?, ?> map -> map.size();
      case null -> throw new IllegalArgumentException("len of nil pointer");
      default -> throw new IllegalArgumentException("len of type " + GoValues.typeName(value));
    };
  }

  /** A key that a map lacks gives an empty string, as in Go's maps of labels and options. */
  private static @Nullable Object index(FunctionArguments arguments) {
    Object value = arguments.values().getFirst();
    for (Object key : arguments.from(1)) {
      value =
          switch (GoValues.plain(value)) {
            case Map<?, ?> map when key instanceof String ->
                Objects.requireNonNullElse(map.get(key), "");
            case Map<?, ?> _ ->
                throw new IllegalArgumentException(
                    "value has type " + GoValues.typeName(key) + "; should be string");
            case List<?> list -> list.get(element(key, list.size(), "slice"));
            case String text -> {
              byte[] bytes = GoStrings.encode(text);
              yield Byte.toUnsignedLong(bytes[element(key, bytes.length, "string")]);
            }
            case null -> throw new IllegalArgumentException("index of untyped nil");
            default ->
                throw new IllegalArgumentException(
                    "can't index item of type " + GoValues.typeName(value));
          };
    }
    return value;
  }

  private static int element(@Nullable Object index, int length, String kind) {
    int position = bound(index, length);
    if (position == length) {
      throw new IllegalArgumentException("reflect: " + kind + " index out of range");
    }
    return position;
  }

  private static int bound(@Nullable Object index, int length) {
    if (!(GoValues.plain(index) instanceof Long position)) {
      throw new IllegalArgumentException(
          "cannot index slice/array with type " + GoValues.typeName(index));
    }
    if (position < 0 || position > length) {
      throw new IllegalArgumentException("index out of range: " + position);
    }
    return position.intValue();
  }

  private static Object slice(@Nullable Object value, List<@Nullable Object> bounds) {
    if (!(value instanceof String) && !(value instanceof List)) {
      throw new IllegalArgumentException("can't slice item of type " + GoValues.typeName(value));
    }
    if (bounds.size() > 3) {
      throw new IllegalArgumentException("too many slice indexes: " + bounds.size());
    }
    if (bounds.size() == 3 && value instanceof String) {
      throw new IllegalArgumentException("cannot 3-index slice a string");
    }
    int length = (int) length(value);
    int from = bounds.isEmpty() ? 0 : bound(bounds.get(0), length);
    int to = bounds.size() < 2 ? length : bound(bounds.get(1), length);
    if (from > to) {
      throw new IllegalArgumentException("invalid slice index: " + from + " > " + to);
    }
    return value instanceof List<?> list
        ? list.subList(from, to)
        : new String(((String) value).getBytes(UTF_8), from, to - from, UTF_8);
  }
}
