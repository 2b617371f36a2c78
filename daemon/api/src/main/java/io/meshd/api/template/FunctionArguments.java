package io.meshd.api.template;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The arguments of a call in a template, with Go's errors for a wrong count or type. */
public record FunctionArguments(String function, List<@Nullable Object> values) {
  /** The arguments do not fit the function's signature. */
  static final class Mismatch extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    /** The argument of the wrong type, or -1 for a wrong count. */
    final int index;

    Mismatch(int index, String message) {
      super(message);
      this.index = index;
    }
  }

  public FunctionArguments exactly(int count) {
    return require(values.size() == count, String.valueOf(count));
  }

  public FunctionArguments atLeast(int count) {
    return require(values.size() >= count, "at least " + count);
  }

  private FunctionArguments require(boolean fits, String wanted) {
    if (!fits) {
      throw new Mismatch(
          -1,
          "wrong number of args for %s: want %s got %d".formatted(function, wanted, values.size()));
    }
    return this;
  }

  /** Returns an argument as a basic value, see {@link GoValues#plain}. */
  public @Nullable Object plain(int index) {
    return GoValues.plain(values.get(index));
  }

  /** Returns the arguments from an index on. */
  public List<@Nullable Object> from(int index) {
    return values.subList(Math.min(index, values.size()), values.size());
  }

  /** Returns an argument as it prints. Unlike in Go, it may have any type. */
  public String string(int index) {
    if (values.get(index) == null) {
      throw wrongType(index, "string");
    }
    return GoValues.text(values.get(index));
  }

  public int integer(int index) {
    if (plain(index) instanceof Long number) {
      return Math.clamp(number, Integer.MIN_VALUE, Integer.MAX_VALUE);
    }
    throw wrongType(index, "int");
  }

  public IllegalArgumentException wrongType(int index, String expected) {
    Object value = values.get(index);
    return new Mismatch(
        index,
        value == null
            ? "invalid value; expected " + expected
            : "wrong type for value; expected %s; got %s"
                .formatted(expected, GoValues.typeName(value)));
  }
}
