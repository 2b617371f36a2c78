package io.meshd.api.template;

import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The functions of a {@link GoTemplate} and how it reads its data. Methods report an error in the
 * template with an IllegalArgumentException; the engine adds the position.
 */
public interface TemplateDialect {
  /** A field that takes arguments, as in {@code .Label "name"}. */
  record Method(String name, Function<FunctionArguments, @Nullable Object> body) {}

  /** Returns the names of the functions that this dialect adds to {@link GoFunctions#NAMES}. */
  Set<String> functions();

  /** Calls any function except {@code and} and {@code or}; see {@link GoFunctions#call}. */
  @Nullable Object call(String function, FunctionArguments arguments);

  /** Returns the value or {@link Method} at a path of fields, such as {@code .Task.Slot}. */
  @Nullable Object field(@Nullable Object of, List<String> path);

  /** What a text or a string constant of the template stands for. */
  default String literal(String text) {
    return text;
  }

  /**
   * Whether to keep the meaning that stored task specs rely on where it differs from Go's:
   *
   * <ul>
   *   <li>{@code 010} is ten, {@code .5} is a field, and {@code 1.} is a number and the dot
   *   <li>a string's escapes are Java's if they are valid there
   *   <li>a left trim marker also removes Unicode spaces
   *   <li>{@code f (a).B} passes two arguments
   *   <li>{@code template} without an argument passes an empty map
   *   <li>the {@code else} of a {@code range} does not see its variables, and a {@code continue}
   *       there ends only that {@code else}
   * </ul>
   */
  default boolean legacy() {
    return false;
  }
}
