package io.meshd.daemon.rest.request;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.meshd.daemon.http.ApiException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Searches names and IDs for the regular expressions of one filter (moby daemon/internal/filters,
 * Match). RE2/J has Go's syntax and matches in linear time, but lacks Go's limits on compiling: it
 * expands nested repeats until the heap is full, and never finishes folding the case of some
 * letters, such as U+1C80. So this class refuses such expressions before it compiles them.
 */
final class NamePattern {
  /** The largest {@link #size} of an expression. It bounds the depth of RE2/J's recursion too. */
  static final int MAX_SIZE = 1000;

  private static final int MAX_TOTAL_SIZE = 20_000;

  private static final Pattern SPECIAL = Pattern.compile("[\\\\.+*?()|\\[\\]{}^$]");
  private static final Pattern IGNORES_CASE = Pattern.compile("\\(\\?[-msU]*i");
  private static final Pattern BEYOND_ASCII = Pattern.compile("[^\\x00-\\x7f]|\\\\[x0-7]");

  private final List<Predicate<String>> alternatives = new ArrayList<>();

  /**
   * An invalid expression matches only itself, as in Docker.
   *
   * @throws ApiException 400 for expressions that are too large
   */
  NamePattern(List<String> values) {
    long total = 0;
    for (String value : values) {
      if (!SPECIAL.matcher(value).find()) {
        alternatives.add(text -> text.contains(value));
        continue;
      }
      long size = size(value);
      total += size;
      if (size > MAX_SIZE || total > MAX_TOTAL_SIZE) {
        throw new ApiException(400, "invalid filter: the regular expression is too large");
      }
      if (IGNORES_CASE.matcher(value).find() && BEYOND_ASCII.matcher(value).find()) {
        throw new ApiException(400, "invalid filter: (?i) allows only literal ASCII characters");
      }
      alternatives.add(value::equals);
      try {
        Pattern pattern = Pattern.compile(value);
        alternatives.add(text -> pattern.matcher(text).find());
      } catch (PatternSyntaxException _) {
        // only equal text matches
      }
    }
  }

  /** Whether the text equals one of the values or contains a match of it. */
  boolean isFoundIn(String text) {
    return alternatives.stream().anyMatch(alternative -> alternative.test(text));
  }

  /**
   * An upper bound of an expression's length with its counted repeats written out. It needs no
   * parser, because it assumes that a repeat after {@code )} or {@code \E} repeats all before it.
   */
  private static long size(String value) {
    long size = 0;
    for (int i = 0; i < value.length() && size <= MAX_SIZE; i++) {
      if (value.charAt(i) == '{') {
        long count = Math.max(1, count(value, i + 1));
        boolean afterGroup = value.startsWith(")", i - 1) || value.startsWith("\\E", i - 2);
        size = afterGroup ? (size + 1) * count : size + 4 * count;
      }
      size++;
    }
    return size;
  }

  /** The larger number of {@code MIN,MAX} at an index; 0 if there is none. */
  private static long count(String value, int from) {
    long largest = 0;
    long number = 0;
    for (int i = from; i < value.length() && largest <= MAX_SIZE; i++) {
      char c = value.charAt(i);
      if (c != ',' && (c < '0' || c > '9')) {
        break;
      }
      number = c == ',' ? 0 : number * 10 + (c - '0');
      largest = Math.max(largest, number);
    }
    return largest;
  }
}
