package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An enum whose constants are lower-case words in JSON.
 *
 * <p>The records of Docker's API keep states and modes as strings, so that an unknown value from a
 * user or a newer version can be quoted, stored and sent back. Compare them by the records' {@code
 * is} methods or by {@link #matches}: an unknown value or another spelling matches no constant.
 */
public interface ApiEnum {
  String name();

  @JsonValue
  default String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  default boolean matches(@Nullable String text) {
    return word().equals(text);
  }

  /** The constant with exactly this word, or null. */
  static <E extends ApiEnum> @Nullable E find(E[] values, @Nullable String text) {
    return Arrays.stream(values).filter(value -> value.matches(text)).findAny().orElse(null);
  }

  static List<String> words(ApiEnum[] values) {
    return Arrays.stream(values).map(ApiEnum::word).toList();
  }
}
