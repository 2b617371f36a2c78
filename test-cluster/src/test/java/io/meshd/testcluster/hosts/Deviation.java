package io.meshd.testcluster.hosts;

import io.meshd.packaging.DocPages;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A fact with different values on the two sides. In a deliberate one, {@code *} matches any text.
 *
 * @param fact the host's profile, the service and the fact, as in {@code ipv6/plain/mtu front}
 */
record Deviation(String fact, String swarm, String meshd) {
  private static final String RESOURCES = "test-cluster/src/test/resources/";
  private static final String ABSENT = "none";

  static List<Deviation> between(
      String place, Map<String, String> swarm, Map<String, String> meshd) {
    TreeSet<String> facts = new TreeSet<>(swarm.keySet());
    facts.addAll(meshd.keySet());
    return facts.stream()
        .map(
            fact ->
                new Deviation(
                    place + "/" + fact,
                    swarm.getOrDefault(fact, ABSENT),
                    meshd.getOrDefault(fact, ABSENT)))
        .filter(one -> !one.swarm().equals(one.meshd()))
        .toList();
  }

  /** The deliberate ones, from the table in this resource. */
  static List<Deviation> documented(String resource) {
    String file = RESOURCES + resource;
    List<String> facts = DocPages.quotes(file, "Fact");
    List<String> swarm = DocPages.quotes(file, "On Docker Swarm");
    List<String> meshd = DocPages.quotes(file, "On meshd");
    if (swarm.size() != facts.size() || meshd.size() != facts.size()) {
      throw new AssertionError("each row in " + file + " needs one fact and two values");
    }
    return IntStream.range(0, facts.size())
        .mapToObj(row -> new Deviation(facts.get(row), swarm.get(row), meshd.get(row)))
        .toList();
  }

  boolean covers(Deviation found) {
    return matches(fact, found.fact) && matches(swarm, found.swarm) && matches(meshd, found.meshd);
  }

  private static boolean matches(String pattern, String text) {
    return text.matches(Pattern.quote(pattern).replace("*", "\\E.*\\Q"));
  }

  @Override
  public String toString() {
    return "| `%s` | `%s` | `%s` |".formatted(fact, swarm, meshd);
  }
}
