package io.meshd.testcluster.access;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The differences from the model in one round, grouped by kind. */
final class Differences {
  private static final int EXAMPLES = 12;

  private final Map<String, Set<String>> byKind = new LinkedHashMap<>();
  private String phase = "";

  void beginPhase(String name) {
    phase = name;
  }

  void expect(String what, Object expected, Object actual, Object example) {
    if (!expected.equals(actual)) {
      add("%s: %s instead of %s".formatted(what, actual, expected), example);
    }
  }

  void add(String kind, Object example) {
    byKind.computeIfAbsent(phase + ": " + kind, _ -> new LinkedHashSet<>()).add(example.toString());
  }

  boolean isEmpty() {
    return byKind.isEmpty();
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    byKind.forEach(
        (kind, all) -> {
          text.append("%s (%d times)\n".formatted(kind, all.size()));
          all.stream().limit(EXAMPLES).forEach(example -> text.append(example.indent(4)));
        });
    return text.toString();
  }
}
