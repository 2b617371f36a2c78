package io.meshd.daemon.host.firewall;

import static io.meshd.daemon.host.firewall.FilterTable.FORWARD;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.firewall.IpForwarding.Origin;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.link.NodeBridges;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Drops forwarded packets that nobody allowed, if meshd has turned forwarding on. Like Docker it
 * sets the policy of iptables' FORWARD chain: the ACCEPT rules of VPNs and hypervisors are there,
 * and they could not override a drop in a table of meshd's own. Only a host without iptables gets
 * such a table. A host whose own nftables chain drops by default needs neither.
 */
final class ForwardPolicy {
  private final @Nullable Path netns;
  private final HostTables tables;
  private final IpForwarding forwarding;
  private boolean started;

  ForwardPolicy(@Nullable Path netns, HostTables tables, IpForwarding forwarding) {
    this.netns = netns;
    this.tables = tables;
    this.forwarding = forwarding;
  }

  /**
   * Edits the policy at the start and after a reload of the firewall. A policy that the
   * administrator has changed since stays, as with Docker.
   *
   * @return whether the policy is DROP because of meshd
   */
  boolean apply(FilterTable table) throws IOException {
    boolean own = forwarding.origin() == Origin.MESHD_WITH_POLICY;
    if (own && forwarding.noDrop()) {
      table.setPolicy(FORWARD, "ACCEPT");
      table.commit();
      forwarding.record(Origin.MESHD);
      return false;
    }
    boolean due = (!started && !own) || !ForwardFilter.isInstalled(table);
    if (forwarding.mustDrop() && due && !table.dropsByPolicy(FORWARD) && !nftablesDrops()) {
      table.setPolicy(FORWARD, "DROP");
      forwarding.record(Origin.MESHD_WITH_POLICY);
      return true;
    }
    return own && table.dropsByPolicy(FORWARD);
  }

  /** {@code byIptables}: whether the edits of {@link #apply} were committed. */
  void finish(boolean byIptables, EngineBridges engine) throws IOException {
    if (!byIptables && forwarding.mustDrop() && !nftablesDrops()) {
      tables.ensure(Table.FORWARD, rules(engine));
    } else if (tables.has(Table.FORWARD)
        || (!started && NftScript.tables(netns).contains(Table.FORWARD.toString()))) {
      tables.remove(Table.FORWARD);
    }
    started = true;
  }

  private static String rules(EngineBridges engine) {
    String bridges =
        Stream.concat(Stream.of(NodeBridges.LOCAL, NodeBridges.GATEWAY), engine.nftables().stream())
            .collect(Collectors.joining("\", \"", "{ \"", "\" }"));
    return """
      chain forward {
        type filter hook forward priority filter; policy drop;
        iifname %1$s accept
        oifname %1$s accept
      }
    """
        .formatted(bridges);
  }

  /** Whether an IPv4 forward chain of nftables that is not meshd's has the policy drop. */
  private boolean nftablesDrops() throws IOException {
    boolean foreign = false;
    for (String line : NftScript.chains(netns)) {
      if (line.startsWith("table ")) {
        foreign = line.matches("table (ip|inet) .*") && !line.contains(Table.FORWARD.label());
      } else if (foreign && line.contains("hook forward") && line.contains("policy drop")) {
        return true;
      }
    }
    return false;
  }

  /** Warns of a host that forwards everything, unless that is known to be intended. */
  List<FirewallFinding> review(List<FilterTable> all) throws IOException {
    if (forwarding.noDrop() || forwarding.origin() == Origin.OTHER || tables.has(Table.FORWARD)) {
      return List.of();
    }
    for (FilterTable table : all) {
      if (!table.iptables().ipv6()
          && (table.dropsByPolicy(FORWARD) || table.end(FORWARD) < table.rules(FORWARD).size())) {
        return List.of();
      }
    }
    if (nftablesDrops()) {
      return List.of();
    }
    String cause =
        switch (forwarding.origin()) {
          case OTHER, UNKNOWN ->
              "an earlier version of meshd may have enabled ip_forward; if so, meshd drops such"
                  + " packets after the next reboot";
          case WIDENED ->
              "forwarding was enabled on only some interfaces before meshd enabled ip_forward";
          case MESHD, MESHD_WITH_POLICY ->
              "meshd enabled ip_forward, and the policy has been changed since";
        };
    return List.of(
        new FirewallFinding(
            FindingCode.FORWARDING_OPEN,
            false,
            "this host forwards any packet for its neighbours (FORWARD policy ACCEPT): " + cause,
            "run `iptables -P FORWARD DROP`; if the host is meant to be a router, set"
                + " `ip-forward-no-drop: true` in meshd.yaml instead"));
  }
}
