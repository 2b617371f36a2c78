package io.meshd.daemon.tasks.egress;

import static io.meshd.daemon.host.firewall.NftScript.braces;

import io.meshd.daemon.host.firewall.NftScript;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.EgressRule;
import io.meshd.ipam.AddressSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nftables table of one task. It checks every packet of the task's own connections, in both
 * directions, so a changed list applies to open ones.
 *
 * <p>Overlays are recognized by their interfaces' group. Their subnets would not do, because a
 * socket may choose its interface, and their names are not known before the Engine has moved them.
 *
 * <p>The node's NAT may remember a connection longer than the task's namespace does. Its peer must
 * not pass for a client then: a TCP client has to begin with a SYN, and a public UDP client needs a
 * published port.
 *
 * @param notPublic see {@link EgressPolicy#notPublic}
 * @param onLink the {@link LinkPrefixes}, which {@code public} excludes too. Their UDP clients
 *     still need a published port
 * @param udpPorts the targets of the task's published UDP ports
 */
public record EgressTable(
    EgressPolicy policy, Set<String> notPublic, Set<String> onLink, List<Integer> udpPorts) {
  /** The device group of a restricted task's overlay interfaces. */
  public static final int OVERLAY_GROUP = 4789;

  static final String NAME = "meshd_egress";

  /** A counter that no rule uses. It tells the next daemon from which state the rules are. */
  static final String VERSION = "state_version";

  /** Replaces the rules in one transaction, and keeps what they have recorded. */
  NftScript script(long version) {
    AddressSet excluded = AddressSet.parse(notPublic);
    AddressSet withLinks =
        AddressSet.parse(Stream.concat(notPublic.stream(), onLink.stream()).toList());
    return new NftScript(
        """
        define not_public_ip = %4$s
        define not_public_ip6 = %5$s
        define excluded_ip = %4$s
        define excluded_ip6 = %7$s
        add table inet %1$s
        flush table inet %1$s
        add counter inet %1$s %2$s
        delete counter inet %1$s %2$s
        table inet %1$s {
          counter %2$s { packets %3$s bytes 0 }
          %6$s
        }
        """
            .formatted(
                NAME,
                VERSION,
                version,
                braces(excluded.ipv4()),
                braces(excluded.ipv6()),
                EgressDenials.definitions() + outbound() + (policy.audit() ? "" : inbound()),
                braces(withLinks.ipv6())));
  }

  /** The ICMPv6 types are those of neighbour and multicast listener discovery. */
  private String outbound() {
    return """
        chain replies {
          meta l4proto != udp accept
          ip daddr $not_public_ip accept
          ip6 daddr $not_public_ip6 accept
          %s
        }
        chain outbound {
          type filter hook postrouting priority 0; policy accept;
          oifgroup %s accept
          oifname "lo" accept
          ct direction reply jump replies
          %s
          icmpv6 type { 131-133, 135, 136, 143 } accept
          %s
          %s
        }
        """
        .formatted(
            udpPorts.isEmpty() ? "" : "udp sport " + braces(udpPorts) + " accept",
            OVERLAY_GROUP,
            accepts("daddr", "dport"),
            EgressDenials.rules(policy.audit(), "daddr", "dport"),
            policy.audit() ? "accept" : "drop");
  }

  private String inbound() {
    return """
        chain responses {
          %s
          drop
        }
        chain inbound {
          type filter hook prerouting priority 0; policy accept;
          iifgroup %s accept
          iifname "lo" accept
          ct state new tcp flags & syn == 0 drop
          ct state established ct direction reply goto responses
        }
        """
        .formatted(
            accepts("saddr", "sport") + EgressDenials.rules(false, "saddr", "sport"),
            OVERLAY_GROUP);
  }

  /** Items with the same ports share a set lookup. The arguments name the peer's header fields. */
  private String accepts(String address, String port) {
    StringBuilder rules = new StringBuilder();
    policy.rules().stream()
        .collect(Collectors.groupingBy(EgressRule::ports))
        .forEach(
            (ports, items) -> {
              for (String peers : peers(items, address)) {
                rules.append("%s %s accept\n".formatted(match(ports, port), peers));
              }
            });
    return rules.toString();
  }

  private static List<String> peers(List<EgressRule> items, String field) {
    AddressSet listed =
        AddressSet.parse(items.stream().flatMap(item -> Stream.ofNullable(item.block())).toList());
    List<String> matches = new ArrayList<>();
    for (String family : EgressDenials.FAMILIES) {
      List<?> blocks = family.equals("ip") ? listed.ipv4() : listed.ipv6();
      if (!blocks.isEmpty()) {
        matches.add("%s %s %s".formatted(family, field, braces(blocks)));
      }
      if (items.stream().anyMatch(item -> item.block() == null)) {
        matches.add("%1$s %2$s != $excluded_%1$s".formatted(family, field));
      }
    }
    return matches;
  }

  private static String match(EgressRule.Ports ports, String field) {
    return switch (ports.protocol()) {
      case 0 -> "";
      case 1 -> "meta l4proto { 1, 58 }";
      default ->
          "meta l4proto %s th %s %s%s"
              .formatted(
                  ports.protocol(),
                  field,
                  ports.first(),
                  ports.last() == ports.first() ? "" : "-" + ports.last());
    };
  }
}
