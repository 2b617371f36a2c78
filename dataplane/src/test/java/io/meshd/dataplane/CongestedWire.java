package io.meshd.dataplane;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;

/**
 * A router between two nodes that always marks congestion instead of dropping (RFC 3168): each
 * outer header that allows it gets CE. So a TCP connection that uses ECN sees marks only if both
 * ends of the tunnel carry the field.
 */
final class CongestedWire {
  private CongestedWire() {}

  /**
   * Checks that TCP between two tasks sees marks both ways, and arrives intact.
   *
   * @param node one of the two, which marks what it receives and sends in place of a router. Its
   *     frames must pass its network stack, as those of a flow cache do not
   */
  static void check(String node, String taskA, String ipA, String taskB, String ipB)
      throws Exception {
    for (String family : List.of("ip", "ip6")) {
      // Linux 7.3 ignores `ip6 ecn set ce`, which writes one byte, so this rule writes two.
      String set = family.equals("ip") ? "ip ecn set ce" : "@nh,0,16 set @nh,0,16 | 0x30";
      String mark = "udp dport 4789 %s ecn != not-ect %s;".formatted(family, set);
      TestNamespaces.in(
          node,
          "nft",
          "add table %1$s wire; flush table %1$s wire;".formatted(family)
              + chain(family, "prerouting", mark)
              + chain(family, "output", mark));
    }
    for (String task : List.of(taskA, taskB)) {
      TestNamespaces.in(task, "sysctl", "-qw", "net.ipv4.tcp_ecn=1");
    }
    Transfer.check(taskA, taskB, ipB, 20_000_000);
    Transfer.check(taskB, taskA, ipA, 20_000_000);
    for (String task : List.of(taskA, taskB)) {
      long marked = marked(task);
      assertTrue(marked > 100, task + " sent segments that arrived marked: " + marked);
    }
  }

  private static String chain(String family, String hook, String rule) {
    return "add chain %1$s wire %2$s { type filter hook %2$s priority 0; };".formatted(family, hook)
        + "add rule %s wire %s %s".formatted(family, hook, rule);
  }

  /** TCP segments that a namespace has sent, and whose receivers reported CE. */
  private static long marked(String task) {
    String count = TestNamespaces.in(task, "nstat", "-asz", "TcpExtTCPDeliveredCE");
    return count
        .lines()
        .filter(line -> line.startsWith("TcpExtTCPDeliveredCE"))
        .mapToLong(line -> Long.parseLong(line.split("\\s+", -1)[1]))
        .sum();
  }
}
