package io.meshd.daemon.rest.request;

import io.meshd.daemon.http.ApiException;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Searches names and IDs for a filter's regular expression (moby daemon/internal/filters, Match).
 * Java's may take exponential time, unlike Go's, so a search ends after {@link #MAX_STEPS}
 * characters.
 */
public final class NamePattern {
  private static final int MAX_STEPS = 1_000_000;

  private NamePattern() {}

  /**
   * Whether the text equals the value or contains a match of it. An invalid expression matches
   * nothing, as in Docker.
   *
   * @throws ApiException 400 for an expression that takes too many steps
   */
  public static boolean found(String value, String text) {
    if (value.equals(text)) {
      return true;
    }
    try {
      return Pattern.compile(value).matcher(new CountedText(text, value)).find();
    } catch (PatternSyntaxException _) {
      return false;
    }
  }

  /** Counts the characters that the search reads. */
  private static final class CountedText implements CharSequence {
    private final String text;
    private final String value;
    private int steps;

    CountedText(String text, String value) {
      this.text = text;
      this.value = value;
    }

    @Override
    public char charAt(int index) {
      if (++steps > MAX_STEPS) {
        throw new ApiException(
            400,
            "invalid filter '%s': the regular expression takes too long to evaluate"
                .formatted(value));
      }
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
