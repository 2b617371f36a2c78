package io.meshd.api;

import org.jspecify.annotations.Nullable;

/**
 * A text that released versions store or send, and then compare. Its wording is a format, which
 * {@code GoldenSentencesTest} pins.
 */
public interface Sentence {

  /** The text, with at most one {@code %s} for its detail. */
  String template();

  default String text(Object... detail) {
    return template().formatted(detail);
  }

  /** The detail in a text of this sentence, or empty if it has none; null for any other text. */
  default @Nullable String detailOf(@Nullable String text) {
    String template = template();
    int start = template.indexOf("%s");
    if (text == null || start < 0) {
      return template.equals(text) ? "" : null;
    }
    int rest = template.length() - start - 2;
    int end = text.length() - rest;
    return end >= start
            && text.regionMatches(0, template, 0, start)
            && text.regionMatches(end, template, start + 2, rest)
        ? text.substring(start, end)
        : null;
  }

  default boolean matches(@Nullable String text) {
    return detailOf(text) != null;
  }
}
