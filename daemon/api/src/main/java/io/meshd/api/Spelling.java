package io.meshd.api;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds what a mistyped word was meant to be. */
public final class Spelling {
  private Spelling() {}

  /** The nearest word, if it is near enough for a typing error or an abbreviation. */
  public static Optional<String> nearest(String typed, Stream<String> words) {
    return words
        .filter(
            word ->
                distance(typed, word) <= (typed.length() < 4 ? 1 : 2)
                    || (typed.length() > 2 && word.startsWith(typed)))
        .min(Comparator.comparingInt(word -> distance(typed, word)));
  }

  /** Levenshtein's edit distance. */
  public static int distance(String from, String to) {
    int[] row = IntStream.rangeClosed(0, to.length()).toArray();
    for (int i = 0; i < from.length(); i++) {
      int diagonal = row[0]++;
      for (int j = 1; j < row.length; j++) {
        int replaced = diagonal + (from.charAt(i) == to.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[to.length()];
  }
}
