package io.meshd.testcluster.harness;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Counts a heap's strongly reachable objects by class and holder. The holder is the last field
 * outside collections and the state's records on the shortest path to an object, so that the ups
 * and downs of all other strings hide no leak of strings.
 */
final class HeapCensus {
  private HeapCensus() {}

  /** Weak references, and what the JVM keeps for each class or call site that it has met. */
  private static final Pattern NOT_FOLLOWED =
      Pattern.compile("java\\.lang\\.(ref|invoke|reflect|Class|ClassLoader)\\..*|.*\\.<.*>");

  private static final Pattern NO_HOLDER =
      Pattern.compile(
          "|java\\.(util|lang|time|math|net)\\..*|(org\\.pcollections|com\\.google)\\..*"
              + "|io\\.meshd\\.(api\\.|daemon\\.state\\.[A-Z]).*");

  /** Shorter arrays are mostly strings, which grow with the numbers in them. */
  private static final int LONG_ARRAY = 4096;

  /**
   * {@code skippedFields}: as {@code Class.field}, or a package; what only they hold is not
   * counted.
   */
  static Map<String, Long> count(Path file, Set<String> skippedFields) throws IOException {
    HeapDump dump = new HeapDump(file);
    Map<String, Long> counts = new HashMap<>();
    Map<String, Boolean> followed = new HashMap<>();
    Map<String, Boolean> holds = new HashMap<>();
    Predicate<HeapDump.Edge> follows =
        edge ->
            edge.target() != 0
                && followed.computeIfAbsent(
                    edge.field(),
                    field ->
                        !NOT_FOLLOWED.matcher(field).matches()
                            && skippedFields.stream()
                                .noneMatch(
                                    skipped ->
                                        field.endsWith("." + skipped)
                                            || field.startsWith(skipped + ".")));
    Deque<HeapDump.Edge> queue = new ArrayDeque<>(dump.roots.stream().filter(follows).toList());
    for (HeapDump.Edge next = queue.poll(); next != null; next = queue.poll()) {
      HeapDump.Item item = dump.take(next.target());
      if (item == null) {
        continue;
      }
      String owner = next.field().isEmpty() ? "a GC root" : next.field();
      counts.merge(owner + " holds " + item.type(), 1L + item.length() / LONG_ARRAY, Long::sum);
      for (HeapDump.Edge edge : item.edges()) {
        if (follows.test(edge)) {
          boolean holder =
              holds.computeIfAbsent(edge.field(), field -> !NO_HOLDER.matcher(field).matches());
          queue.add(holder ? edge : new HeapDump.Edge(next.field(), edge.target()));
        }
      }
    }
    return counts;
  }
}
