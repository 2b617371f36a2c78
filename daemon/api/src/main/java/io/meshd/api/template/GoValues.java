package io.meshd.api.template;

import java.util.AbstractMap.SimpleEntry;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The values that templates work with: String, Boolean, Long, Double, List, Map, the types declared
 * here, and null for a missing value.
 */
public final class GoValues {
  /** Limits the characters of a template's output and of a function's arguments. */
  static final int MAX_LENGTH = 16 << 20;

  private GoValues() {}

  /** A value with fixed fields, which prints as {@code {x86_64 linux}}. */
  public interface Struct {
    /** Returns the name of the type in Go. */
    String type();

    /** Returns the fields in the order of their declaration. */
    Map<String, Object> fields();
  }

  /** A basic value with a type that prints differently, as a duration does: see its toString. */
  public interface Named {
    /** Returns the value for comparisons and numeric verbs. */
    Object underlying();

    /** Returns what {@code %s} prints. */
    String string();
  }

  /** A nil pointer: an absent struct inside a struct. */
  public enum Nil {
    NIL
  }

  /**
   * Returns the underlying value of a {@link Named}, null for nil, and any other value as it is.
   */
  public static @Nullable Object plain(@Nullable Object value) {
    return value instanceof Named named ? named.underlying() : value instanceof Nil ? null : value;
  }

  /** Whether a value counts as true: all do except false, zero, nil and empty ones. */
  public static boolean truth(@Nullable Object value) {
    return switch (plain(value)) {
      case null -> false;
      case Boolean yes -> yes;
      case Number number -> number.doubleValue() != 0;
      case String text -> !text.isEmpty();
      case List<?> list -> !list.isEmpty();
      case Map<?, ?> map -> !map.isEmpty();
      default -> true;
    };
  }

  /** Returns what an action prints for a value. */
  public static String text(@Nullable Object value) {
    return value instanceof String text
        ? text
        : value == null ? "<no value>" : GoFormat.DEFAULT.format(value);
  }

  public static String typeName(@Nullable Object value) {
    return switch (value) {
      case null -> "<nil>";
      case Named named -> typeName(named.underlying());
      case Struct struct -> struct.type();
      case String _ -> "string";
      case Boolean _ -> "bool";
      case Long _ -> "int";
      case Double _ -> "float64";
      case List<?> _ -> "[]interface {}";
      case Map<?, ?> _ -> "map[string]interface {}";
      default -> "interface {}";
    };
  }

  /** Refuses a string of this length, before it is built, if it is too long for a template. */
  public static void checkLength(long length) {
    if (length > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "the template produces more than " + MAX_LENGTH + " characters");
    }
  }

  /** Returns what {@code range} visits: a map by sorted key, a list or a count by index. */
  static Iterator<? extends Map.Entry<?, ?>> entries(@Nullable Object value) {
    return switch (plain(value)) {
      case null -> List.<Map.Entry<?, ?>>of().iterator();
      case Map<?, ?> map -> sorted(map).entrySet().iterator();
      case Long count -> LongStream.range(0, count).mapToObj(i -> Map.entry(i, i)).iterator();
      case List<?> list ->
          LongStream.range(0, list.size())
              .mapToObj(i -> new SimpleEntry<Long, @Nullable Object>(i, list.get((int) i)))
              .iterator();
      default -> throw new IllegalArgumentException("range can't iterate over " + text(value));
    };
  }

  static Map<String, @Nullable Object> sorted(Map<?, ?> map) {
    Map<String, @Nullable Object> sorted = new TreeMap<>();
    map.forEach((key, value) -> sorted.put(String.valueOf(key), value));
    return sorted;
  }
}
