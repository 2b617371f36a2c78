package io.meshd.cli.format;

import com.fasterxml.jackson.annotation.JsonValue;
import io.meshd.api.template.GoValues;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.GoDuration;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A field of Docker's API that has a type of its own in Go, so that templates print it otherwise
 * than JSON does: a time as {@code 2026-11-22 18:41:57 +0000 UTC}, a duration as {@code 5s}, and a
 * config's content by {@code printf "%s"} as it was given.
 */
final class TypedValue implements GoValues.Named {
  private static final Set<String> TIMES =
      Set.of("CreatedAt", "UpdatedAt", "Created", "StartedAt", "CompletedAt", "LastExecution");

  private static final Set<String> DURATIONS =
      Set.of(
          "Delay",
          "Monitor",
          "Window",
          "StopGracePeriod",
          "Interval",
          "Timeout",
          "StartPeriod",
          "StartInterval");

  private final Object json;
  private final Object underlying;
  private final Supplier<String> text;
  private final boolean base64;

  private TypedValue(Object json, Object underlying, Supplier<String> text, boolean base64) {
    this.json = json;
    this.underlying = underlying;
    this.text = text;
    this.base64 = base64;
  }

  /** Returns the value of a field with its type, or as it is if JSON has the same type. */
  static Object of(String field, Object value) {
    if (value instanceof String text && !text.isEmpty()) {
      return TIMES.contains(field)
          ? new TypedValue(text, text, () -> HumanText.goTime(text), false)
          : field.equals("Data") ? new TypedValue(text, text, () -> text, true) : text;
    }
    return value instanceof Long nanos && DURATIONS.contains(field)
        ? new TypedValue(nanos, nanos, () -> new GoDuration(nanos).toString(), false)
        : value;
  }

  /**
   * Returns a number that prints without an exponent, as the JSON numbers in Docker's client do.
   */
  static TypedValue decimal(Object json, double number) {
    return new TypedValue(
        json, number, () -> BigDecimal.valueOf(number).stripTrailingZeros().toPlainString(), false);
  }

  static TypedValue constant(Enum<?> constant) {
    return new TypedValue(constant, constant.toString(), constant::toString, false);
  }

  @JsonValue
  Object json() {
    return json;
  }

  @Override
  public Object underlying() {
    return underlying;
  }

  /** Returns what {@code %v} prints. For bytes that is base64, where Go lists them as numbers. */
  @Override
  public String toString() {
    return text.get();
  }

  @Override
  public String string() {
    if (!base64) {
      return toString();
    }
    try {
      byte[] bytes = Base64.getDecoder().decode(toString());
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw new Failure(
          "the content is not text: print it as base64 with --format '{{.Spec.Data}}' and decode it"
              + " with base64 -d");
    }
  }
}
