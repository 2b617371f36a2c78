package io.meshd.daemon.host.firewall;

import static io.meshd.daemon.host.firewall.NftScript.braces;

import io.meshd.daemon.host.link.ReplyRoutes;
import io.meshd.daemon.host.link.ReplyRoutes.Overlay;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.socket.RemoteAddresses;
import io.meshd.daemon.host.socket.RemoteAddresses.Flow;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The nftables table that marks those replies of a task which {@link ReplyRoutes} cannot recognize
 * by their source. A mark makes the kernel route the packet again. All other packets keep the route
 * that the task gave them.
 *
 * <ul>
 *   <li>A UDP server on an unbound socket sends replies like its own datagrams, from the address of
 *       its default route. So the table remembers each client's address and port, and gives the
 *       datagrams to those the overlay address as their source. A socket that the server connects
 *       to a client gets the egress address for good, so the client's datagrams get it as their
 *       destination.
 *   <li>Replies on connections that the task passes on by destination NAT, as a nested Engine or a
 *       VPN gateway does, get the overlay address only after they are routed.
 * </ul>
 *
 * @param device the index of the overlay's interface
 * @param translated whether replies through the task's NAT need a mark
 * @param egress the task's IPv4 egress address; null if it has none
 */
public record ReplyMarks(
    ReplyRoutes routes, int device, boolean translated, @Nullable String egress) {
  private static final Logger LOG = LoggerFactory.getLogger(ReplyMarks.class);
  private static final String NAME = "meshd_replies";

  /** Bounds the script of {@link #rememberTrackedClients}, and leaves space for new clients. */
  private static final int MOST_TRACKED = 50_000;

  /**
   * The clients of one address family. {@code known} outlasts the longest idle time of a UDP
   * session. While a flood of clients fills it, {@code recent} still serves prompt replies.
   */
  private static final String SETS =
      """
      set known_$ip { type $type . inet_service . inet_service; size 262144; flags dynamic,timeout; timeout 310s; }
      set recent_$ip { type $type . inet_service . inet_service; size 131072; flags dynamic,timeout; timeout 5s; }
      """;

  private static final String UDP =
      """
      chain remember_$ip {
        $connected
        $delivered update @known_$ip { $ip saddr . udp sport . udp dport }
        $delivered update @recent_$ip { $ip saddr . udp sport . udp dport }
      }
      chain requests_$ip {
        type filter hook input priority 1000; policy accept;
        iif $device $ip daddr $address $ip saddr != $subnets udp dport $ports goto remember_$ip
        $redirected
      }
      chain reply_$ip {
        update @known_$ip { $ip daddr . udp dport . udp sport }
        update @recent_$ip { $ip daddr . udp dport . udp sport }
        meta mark 0 meta mark set $mark
        $ip saddr != $address meta mark set $mark $rewrite
      }
      chain replies_$ip {
        type route hook output priority -310; policy accept;
        $ip daddr . udp dport . udp sport @recent_$ip goto reply_$ip
        $ip daddr . udp dport . udp sport @known_$ip goto reply_$ip
      }
      """;

  /** For a server whose port the task's own NAT has changed. */
  private static final String REDIRECTED =
      "iif $device $ip saddr != $subnets ct status dnat ct original $ip daddr $address"
          + " meta l4proto udp ct original proto-dst $ports goto remember_$ip";

  /**
   * Tries the egress address, unless a socket is bound or connected on the overlay address. The
   * lookup cannot tell a connected socket from a bound one. So it is only for clients that have
   * already reached a socket, and never for a tunnel's address, on which a server may have a socket
   * for trusted peers. Over IPv6 this would lose fragmented datagrams: the kernel either cannot
   * reassemble them afterwards, or finds their checksum wrong.
   */
  private static final String CONNECTED =
      """
      chain connected_$ip {
        socket wildcard 0 return
        $ip daddr set $egress socket wildcard 0 return
        $ip daddr set $address
      }
      """;

  private static final String TO_CONNECTED =
      "$ip daddr $address $ip saddr . udp sport . udp dport @known_$ip jump connected_$ip";

  private static final String SOURCE_NAT =
      """
      chain source_$ip {
        type nat hook postrouting priority 50; policy accept;
        oif $device meta mark $mark $ip saddr != $address snat $ip to $address
      }
      """;

  private static final String NAT =
      """
      chain translated_$ip {
        ct original $ip daddr != $address accept
        ct original $ip saddr $subnets accept
        meta mark set $translated
        $preserved
      }
      chain forwarded_$ip {
        type filter hook prerouting priority -140; policy accept;
        ct direction reply ct status dnat goto translated_$ip
      }
      chain own_$ip {
        type route hook output priority -140; policy accept;
        ct direction reply ct status dnat goto translated_$ip
      }
      """;

  /** Whether the task needs no table. */
  public boolean isEmpty() {
    return !translated && routes.clientPorts("udp").isEmpty();
  }

  /** The handles of the table's rules, which differ once somebody has changed them. */
  public static List<Long> handles(Path netns) throws IOException {
    return NftTable.ruleHandles(netns, "inet", NAME);
  }

  /** Removes the table of meshd 0.9, if there is one. */
  public static void removeOldTable(Path netns) throws IOException {
    if (!NftTable.ruleHandles(netns, "ip", "meshd_ingress").isEmpty()) {
      NftScript.removeTable("ip", "meshd_ingress").apply(netns);
    }
  }

  public static void remove(Path netns) throws IOException {
    NftScript.removeTable("inet", NAME).apply(netns);
  }

  /** Replaces the rules in one transaction, and keeps the clients that they have remembered. */
  public void apply(Path netns) throws IOException {
    try {
      script("$ip saddr set $address", egress, "").apply(netns);
    } catch (LinuxException e) {
      // Newer kernels refuse to rewrite headers in a user namespace. NAT needs a conntrack zone
      // apart from the request's, so the task's firewall then takes the reply for a new flow.
      script("ct zone set $mark", null, SOURCE_NAT).apply(netns);
      LOG.info(
          "UDP replies in {} use NAT, because headers cannot be rewritten: {}",
          netns,
          e.getMessage());
    }
  }

  /**
   * Adds the clients that connection tracking has seen the server answer, because the rules of
   * meshd 0.9 needed no list of them. Without that, a server could send to a client only after the
   * client's next datagram.
   */
  public void rememberTrackedClients(Path netns) {
    List<Integer> ports = routes.clientPorts("udp");
    if (ports.isEmpty()) {
      return;
    }
    try {
      String commands =
          RemoteAddresses.answeredUdpFlows(netns).stream()
              .filter(flow -> ports.contains(flow.server().getPort()))
              .flatMap(flow -> overlays().flatMap(overlay -> addition(flow, overlay)))
              .limit(MOST_TRACKED)
              .collect(Collectors.joining());
      if (!commands.isEmpty()) {
        new NftScript(commands).apply(netns);
      }
    } catch (IOException e) {
      LOG.info("cannot take over the UDP clients of {}: {}", netns, e.getMessage());
    }
  }

  private static Stream<String> addition(Flow flow, Overlay overlay) {
    return flow.server().getAddress().equals(InetAddress.ofLiteral(overlay.address()))
        ? Stream.of(
            "add element inet %s known_%s { %s . %s . %s }\n"
                .formatted(
                    NAME,
                    family(overlay),
                    flow.client().getAddress().getHostAddress(),
                    flow.client().getPort(),
                    flow.server().getPort()))
        : Stream.empty();
  }

  private NftScript script(String rewrite, @Nullable String tried, String chains) {
    List<Integer> ports = routes.clientPorts("udp");
    String template =
        ((ports.isEmpty() ? "" : SETS + UDP + chains) + (translated ? NAT : ""))
            .replace("$rewrite", rewrite)
            .replace("$redirected", translated ? REDIRECTED : "")
            .replace("$preserved", markPreserved("tcp") + markPreserved("udp"))
            .replace("$ports", braces(ports))
            .replace("$device", Integer.toString(device))
            .replace("$mark", Integer.toString(ReplyRoutes.REPLY_MARK))
            .replace("$translated", Integer.toString(ReplyRoutes.TRANSLATED_MARK));
    String body =
        overlays()
            .map(overlay -> fill(template, ports.isEmpty() ? null : tried, overlay))
            .collect(Collectors.joining());
    return new NftScript(
        "add table inet %1$s\nflush table inet %1$s\ntable inet %1$s {\n%2$s}\n"
            .formatted(NAME, body));
  }

  private String markPreserved(String protocol) {
    List<Integer> ports = routes.clientPorts(protocol);
    return ports.isEmpty()
        ? ""
        : "meta l4proto %s ct original proto-dst %s meta mark set $mark\n"
            .formatted(protocol, braces(ports));
  }

  private Stream<Overlay> overlays() {
    return Stream.concat(Stream.of(routes.ipv4()), Stream.ofNullable(routes.ipv6()));
  }

  private static String fill(String template, @Nullable String tried, Overlay overlay) {
    String other = overlay.isIpv6() ? null : tried;
    return (other == null ? template : template + CONNECTED.replace("$egress", other))
        .replace("$connected", other == null ? "" : TO_CONNECTED)
        .replace("$delivered", other == null ? "" : "socket wildcard { 0, 1 }")
        .replace("$ip", family(overlay))
        .replace("$type", overlay.isIpv6() ? "ipv6_addr" : "ipv4_addr")
        .replace("$address", overlay.address())
        .replace("$subnets", braces(overlay.subnets()));
  }

  private static String family(Overlay overlay) {
    return overlay.isIpv6() ? "ip6" : "ip";
  }
}
