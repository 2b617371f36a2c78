package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.link.DockerBridges;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ip6tables rules for a docker_gwbridge with IPv6 for which the Engine has none, which is the
 * default before Engine 27. Without them, containers of different overlays would reach each other
 * over the bridge, and neighbours all their ports. As over IPv4, packets pass DOCKER-USER, and
 * containers get only replies. The rules accept nothing, and translate no address.
 */
public final class Ipv6EgressFilter {
  private Ipv6EgressFilter() {}

  /** Whether this host's Engine has IPv6 rules for the bridge. Lists the rules. */
  public static boolean isLeftToEngine(String bridge) throws IOException {
    return engineFilters(null, HostFirewall.read(Iptables.DEFAULT, null), bridge, true);
  }

  /**
   * Adds or removes the rules.
   *
   * @param noDrop whether the administrator may have turned the Engine's rules off for IPv4 too
   */
  static void apply(@Nullable Path netns, List<FilterTable> all, String bridge, boolean noDrop)
      throws IOException {
    boolean needed =
        DockerBridges.subnetsOf(netns, bridge::equals).stream().anyMatch(one -> one.contains(":"))
            && !engineFilters(netns, all, bridge, true)
            && (!noDrop || engineFilters(netns, all, bridge, false));
    for (FilterTable table : all) {
      if (table.iptables().ipv6()) {
        if (needed) {
          table.define(ForwardFilter.CHAIN, rules(table, bridge));
          ForwardFilter.placeJump(table, true);
        } else {
          table.delete(FilterTable.FORWARD, ForwardFilter.JUMP);
          table.deleteChains(List.of(ForwardFilter.CHAIN));
        }
        table.commit();
      }
    }
  }

  private static List<String> rules(FilterTable table, String bridge) throws IOException {
    List<String> rules = new ArrayList<>();
    if (!table.rules(FilterTable.FORWARD).contains(ForwardFilter.USER_JUMP)) {
      rules.add("-i %s %s".formatted(bridge, ForwardFilter.USER_JUMP));
      rules.add("! -i %1$s -o %1$s %2$s".formatted(bridge, ForwardFilter.USER_JUMP));
    }
    rules.add("-o %s -m conntrack ! %s -j DROP".formatted(bridge, ForwardFilter.KNOWN));
    return rules;
  }

  private static boolean engineFilters(
      @Nullable Path netns, List<FilterTable> all, String bridge, boolean ipv6) throws IOException {
    for (FilterTable table : all) {
      if (table.iptables().ipv6() == ipv6 && ForwardFilter.dockerBridges(table).contains(bridge)) {
        return true;
      }
    }
    return !NftTable.ruleHandles(netns, ipv6 ? "ip6" : "ip", EngineBridges.TABLE).isEmpty();
  }
}
