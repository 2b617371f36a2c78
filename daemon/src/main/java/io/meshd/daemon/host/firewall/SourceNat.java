package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.linux.ToolRun;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/** Looks for the host's source NAT rules, in nftables and in both backends of iptables. */
public final class SourceNat {
  private SourceNat() {}

  /**
   * Whether no rule translates exactly this IPv4 subnet. False if this process may not read rules.
   */
  public static boolean isMissing(String subnet) throws IOException {
    Pattern rule = Pattern.compile("(?i) " + Pattern.quote(subnet) + " .*(masquerade|snat)");
    ToolRun nft = ToolRun.run(List.of(ToolRun.find("nft"), "--terse", "list", "ruleset"), "");
    if (nft.exit() != 0 || rule.matcher(nft.out()).find()) {
      return false;
    }
    for (Iptables iptables : Iptables.installed(Iptables.DEFAULT, null)) {
      if (!iptables.ipv6() && rule.matcher(iptables.list("-t", "nat").out()).find()) {
        return false;
      }
    }
    return true;
  }
}
