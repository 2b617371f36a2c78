package io.meshd.daemon.host.firewall;

import static io.meshd.daemon.host.firewall.FilterTable.FORWARD;

import com.google.common.collect.Sets;
import io.meshd.api.FindingCode;
import io.meshd.daemon.host.firewall.OwnedRules.Chain;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The bridges of a Docker Engine whose rules are not in the host's default iptables. A packet must
 * pass every backend, so {@link ForwardPolicy} would drop what such an Engine accepts. The names
 * come from the Engine's rules in the kernel: its backend can be set by a flag, and a bridge that
 * it does not filter must stay closed.
 *
 * @param nftables of an Engine with {@code firewall-backend: nftables}
 * @param otherIptables of an Engine that uses the other one of iptables-nft and iptables-legacy
 */
record EngineBridges(Set<String> nftables, Set<String> otherIptables) {
  // moby: integration/network/bridge/nftablesdoc
  static final String TABLE = "docker-bridges";
  private static final Pattern BRIDGE_CHAIN =
      Pattern.compile("chain filter-forward-in__([\\w.-]{1,15}) \\{");

  private static final String CHAIN = Chain.ENGINE.label();
  private static final String JUMP = "-j " + CHAIN;

  static EngineBridges read(@Nullable Path netns, List<FilterTable> all) throws IOException {
    Set<String> otherIptables = new TreeSet<>();
    for (FilterTable table : all) {
      if (!table.iptables().standard() && !table.iptables().ipv6()) {
        otherIptables.addAll(ForwardFilter.dockerBridges(table));
      }
    }
    Set<String> nftables = new TreeSet<>();
    if (!NftTable.ruleHandles(netns, "ip", TABLE).isEmpty()) {
      boolean inTable = false;
      for (String line : NftScript.chains(netns)) {
        Matcher chain = BRIDGE_CHAIN.matcher(line);
        if (line.startsWith("table ")) {
          inTable = line.startsWith("table ip " + TABLE + " ");
        } else if (inTable && chain.matches()) {
          nftables.add(chain.group(1));
        }
      }
    }
    return new EngineBridges(nftables, otherIptables);
  }

  /**
   * Exempts the bridges from FORWARD's policy, after all other rules. Like the policy, the chain
   * stays when the node leaves its cluster.
   *
   * @param ownPolicy whether meshd has set the policy to DROP; otherwise the chain is removed
   */
  void exempt(FilterTable table, boolean ownPolicy) throws IOException {
    List<String> rules = new ArrayList<>();
    for (String bridge : Sets.union(nftables, otherIptables)) {
      // Engines before 28 rely on the policy to close unpublished ports.
      String known = nftables.contains(bridge) ? "" : " -m conntrack " + ForwardFilter.KNOWN;
      rules.add("-i " + bridge + " -j ACCEPT");
      rules.add("-o " + bridge + known + " -j ACCEPT");
    }
    if (!ownPolicy || rules.isEmpty()) {
      table.delete(FORWARD, JUMP);
      table.deleteChains(List.of(CHAIN));
      return;
    }
    table.define(CHAIN, rules);
    if (!table.rules(FORWARD).contains(JUMP)) {
      table.insert(FORWARD, table.rules(FORWARD).size(), JUMP);
    }
  }

  /** Warns of rules in DOCKER-USER that the packets of containers do not pass. */
  List<FirewallFinding> review(List<FilterTable> all) throws IOException {
    List<FirewallFinding> findings = new ArrayList<>();
    for (FilterTable table : all) {
      if (!nftables.isEmpty()
          && !table.rules(FORWARD).contains(ForwardFilter.USER_JUMP)
          && denies(table, DockerUserChain.NAME, new HashSet<>())) {
        String program = table.iptables().program();
        findings.add(
            new FirewallFinding(
                FindingCode.DOCKER_USER_INEFFECTIVE,
                false,
                "DOCKER-USER of "
                    + program
                    + " does not apply to containers' egress and host-mode ports, because the"
                    + " Docker Engine uses its nftables backend",
                "run `%s -I FORWARD -j DOCKER-USER`, and add that to the firewall's configuration"
                    .formatted(program)));
      }
    }
    return findings;
  }

  /** Unlike {@link DockerUserChain#denies}, this also counts rules that match no ingress port. */
  private static boolean denies(FilterTable table, String chain, Set<String> seen)
      throws IOException {
    for (String text : table.rules(chain)) {
      IptablesRule rule = IptablesRule.parse(text);
      String target = rule.target();
      if (rule.denies() || (seen.add(target) && table.has(target) && denies(table, target, seen))) {
        return true;
      }
    }
    return false;
  }
}
