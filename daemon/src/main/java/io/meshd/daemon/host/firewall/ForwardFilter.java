package io.meshd.daemon.host.firewall;

import static io.meshd.daemon.host.firewall.FilterTable.FORWARD;
import static io.meshd.daemon.host.firewall.FilterTable.INPUT;

import io.meshd.daemon.host.firewall.OwnedRules.Chain;
import io.meshd.daemon.host.link.NodeBridges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The iptables rules that let the packets of the node's bridges pass a firewall that drops by
 * default. Forwarded packets pass DOCKER-USER first, as those of containers do.
 */
final class ForwardFilter {
  static final String CHAIN = Chain.FORWARD.label();
  static final String JUMP = "-j " + CHAIN;
  static final String USER_JUMP = "-j " + DockerUserChain.NAME;
  static final String KNOWN = "--ctstate RELATED,ESTABLISHED,DNAT";
  private static final List<String> BRIDGES = List.of(NodeBridges.LOCAL, NodeBridges.GATEWAY);

  /** Egress, its replies, and host-mode ports. Earlier versions put them above all other rules. */
  static final List<String> ACCEPTS =
      BRIDGES.stream()
          .flatMap(b -> Stream.of("-i " + b, "-o " + b + " -m conntrack " + KNOWN))
          .map(packets -> packets + " -j ACCEPT")
          .toList();

  /** Subject only the bridges' packets to DOCKER-USER, so a router's others stay as they were. */
  private static final List<String> BRIDGE_JUMPS =
      BRIDGES.stream()
          .flatMap(b -> Stream.of("-i " + b + " " + USER_JUMP, "-o " + b + " " + USER_JUMP))
          .toList();

  /** Accept the DNS queries that NAT rules lead to the node's name server (dns.NodeNames). */
  private static final List<String> DNS =
      Stream.concat(BRIDGES.stream(), Stream.of("docker0", "docker_gwbridge", "br-+"))
          .map(b -> "-i " + b + " -m conntrack --ctstate DNAT --ctorigdstport 53 -j ACCEPT")
          .toList();

  /** Chains in which a Docker Engine names its bridges as output interfaces. */
  private static final List<String> DOCKER_CHAINS =
      List.of(
          "DOCKER-BRIDGE",
          "DOCKER-INTERNAL",
          "DOCKER-ISOLATION-STAGE-1",
          "DOCKER-ISOLATION-STAGE-2");

  private ForwardFilter() {}

  /** False in a new table, and after a reload of the firewall. */
  static boolean isInstalled(FilterTable table) throws IOException {
    return table.rules(FORWARD).contains(JUMP);
  }

  /**
   * Adds the rules that are missing.
   *
   * @param ownPolicy whether meshd has set FORWARD's policy to DROP
   */
  static void apply(FilterTable table, boolean ownPolicy) throws IOException {
    deleteEarlierRules(table);
    List<String> rules = new ArrayList<>();
    for (String docker : dockerBridges(table)) {
      // Docker isolates its networks from each other; the ACCEPT below must not undo that.
      BRIDGES.forEach(
          own -> rules.add("-i %s -o %s -m conntrack ! %s -j DROP".formatted(own, docker, KNOWN)));
    }
    rules.addAll(ACCEPTS);
    table.define(CHAIN, rules);
    if (ownPolicy) {
      table.ensure(FORWARD, USER_JUMP); // also the place for the administrator's ACCEPT rules
    }
    boolean general = table.rules(FORWARD).contains(USER_JUMP);
    for (String jump : BRIDGE_JUMPS) {
      if (general) {
        table.delete(FORWARD, jump);
      } else {
        table.ensure(FORWARD, jump);
      }
    }
    placeJump(table, table.has("DOCKER") || (table.dropsByPolicy(FORWARD) && !ownPolicy));
    if (table.dropsByPolicy(INPUT) || table.end(INPUT) < table.rules(INPUT).size()) {
      for (String rule : DNS) {
        table.ensure(INPUT, rule);
      }
    }
  }

  /**
   * Puts the jump below those to DOCKER-USER.
   *
   * @param first directly below them, where Docker has its rules; otherwise below the
   *     administrator's rules in FORWARD, but above one that denies everything
   */
  static void placeJump(FilterTable table, boolean first) throws IOException {
    if (table.rules(FORWARD).indexOf(JUMP) < belowUserJumps(table)) {
      table.delete(FORWARD, JUMP);
      table.insert(FORWARD, Math.max(belowUserJumps(table), first ? 0 : table.end(FORWARD)), JUMP);
    }
  }

  private static int belowUserJumps(FilterTable table) throws IOException {
    List<String> rules = table.rules(FORWARD);
    return 1
        + Stream.concat(Stream.of(USER_JUMP), BRIDGE_JUMPS.stream())
            .mapToInt(rules::indexOf)
            .max()
            .orElseThrow();
  }

  static Set<String> dockerBridges(FilterTable table) throws IOException {
    Set<String> bridges = new TreeSet<>();
    for (String chain : DOCKER_CHAINS) {
      for (String rule : table.rules(chain)) {
        IptablesRule.Option out = IptablesRule.parse(rule).option("-o");
        if (out != null && !out.negated()) {
          bridges.add(out.value());
        }
      }
    }
    return bridges;
  }

  private static void deleteEarlierRules(FilterTable table) throws IOException {
    for (String rule : ACCEPTS) {
      table.delete(DockerUserChain.NAME, rule);
      table.delete(FORWARD, rule);
    }
  }

  /** Leaves FORWARD's policy, and DOCKER-USER with its jump: they are the administrator's now. */
  static void remove(FilterTable table) throws IOException {
    deleteEarlierRules(table);
    for (String rule : BRIDGE_JUMPS) {
      table.delete(FORWARD, rule);
    }
    for (String rule : DNS) {
      table.delete(INPUT, rule);
    }
    table.delete(FORWARD, JUMP);
    table.deleteChains(List.of(CHAIN));
  }
}
