package io.meshd.dataplane.switching;

import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.NetworkPolicy.Rule;
import io.meshd.dataplane.wire.Ipv4Header;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Merges the rules of a policy by their pair of groups, so that a check takes one lookup however
 * many rules there are. A protocol and a port form one number, a {@link #service}, and a rule is a
 * range of such numbers.
 */
public final class Grants {
  private static final int LAST_PORT = 0xffff;
  private static final int LAST_PROTOCOL = 0xff;

  /** Names of two groups; the source may be {@link Rule#EVERYBODY}. */
  public record Pair(String source, String target) {}

  /** Services from {@code first} to {@code last}, inclusive. */
  public record Range(int first, int last) {}

  private Grants() {}

  /** The allowed services of each pair, ascending and disjoint. */
  public static Map<Pair, List<Range>> of(NetworkPolicy policy) {
    Map<Pair, List<Range>> grants = new HashMap<>();
    for (Rule rule : policy.rules()) {
      grants
          .computeIfAbsent(new Pair(rule.source(), rule.target()), _ -> new ArrayList<>())
          .add(range(rule));
    }
    grants.replaceAll((_, ranges) -> merged(ranges));
    return grants;
  }

  static int service(int protocol, int port) {
    return protocol << Short.SIZE | port;
  }

  static Range range(Rule rule) {
    int protocol = rule.protocol();
    return switch (protocol) {
      case Rule.ANY_PROTOCOL -> new Range(0, service(LAST_PROTOCOL, LAST_PORT));
      case Ipv4Header.PROTOCOL_TCP, Ipv4Header.PROTOCOL_UDP ->
          new Range(service(protocol, rule.firstPort()), service(protocol, rule.lastPort()));
      default -> new Range(service(protocol, 0), service(protocol, LAST_PORT));
    };
  }

  private static List<Range> merged(List<Range> ranges) {
    ranges.sort(Comparator.comparingInt(Range::first));
    List<Range> merged = new ArrayList<>();
    for (Range range : ranges) {
      if (!merged.isEmpty() && range.first <= merged.getLast().last + 1) {
        Range before = merged.removeLast();
        merged.add(new Range(before.first, Math.max(before.last, range.last)));
      } else if (range.first <= range.last) {
        merged.add(range);
      }
    }
    return merged;
  }
}
