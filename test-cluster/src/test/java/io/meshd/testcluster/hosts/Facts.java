package io.meshd.testcluster.hosts;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Parses what the probes print. */
final class Facts {
  private static final String SEPARATOR = " =";

  private Facts() {}

  /** Parses lines of {@code FACT = VALUE}. The values of one fact are sorted and joined. */
  static SortedMap<String, String> parse(String text) {
    return text.lines()
        .filter(line -> line.contains(SEPARATOR))
        .map(line -> line.replaceAll("\\s+", " ").split(SEPARATOR, 2))
        .map(parts -> Map.entry(parts[0], parts[1].strip()))
        .filter(fact -> !fact.getValue().isEmpty())
        .sorted(Map.Entry.comparingByValue())
        .collect(
            Collectors.toMap(
                Map.Entry::getKey, Map.Entry::getValue, (a, b) -> a + ", " + b, TreeMap::new));
  }
}
