package io.meshd.daemon.tasks.egress;

import io.meshd.dataplane.sys.netlink.NftSet;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The sets and counters in which an {@link EgressTable} records packets that no rule allows. */
public final class EgressDenials {
  private static final String DENIED = "denied";
  private static final String AUDITED = "audited";

  /** The names of the counters, and the prefixes of the sets. */
  static final List<String> VERDICTS = List.of(DENIED, AUDITED);

  static final List<String> FAMILIES = List.of("ip", "ip6");

  private static final long SECONDS = 600;
  private static final Map<Integer, String> PROTOCOLS =
      Map.of(1, "icmp", 6, "tcp", 17, "udp", 58, "icmpv6");

  /**
   * The packets to one destination.
   *
   * @param port 0 for other protocols than TCP and UDP
   * @param unixMillis time of the last one
   */
  public record Destination(
      InetAddress address,
      String protocol,
      int port,
      boolean audited,
      long packets,
      long unixMillis) {}

  private EgressDenials() {}

  static String definitions() {
    return VERDICTS.stream()
        .map(
            verdict ->
                """
        counter %1$s { }
        set %1$s_ip { type ipv4_addr . inet_proto; %2$s }
        set %1$s_ip6 { type ipv6_addr . inet_proto; %2$s }
        set %1$s_ip_ports { type ipv4_addr . inet_proto . inet_service; %2$s }
        set %1$s_ip6_ports { type ipv6_addr . inet_proto . inet_service; %2$s }
        """
                    .formatted(
                        verdict, "size 1024; flags dynamic,timeout; timeout " + SECONDS + "s;"))
        .collect(Collectors.joining());
  }

  /** These have no verdict, because a full set ends its rule. The texts name the peer's fields. */
  static String rules(boolean audit, String address, String port) {
    return """
        meta l4proto { 6, 17 } update @%1$s_ip_ports { ip %2$s . meta l4proto . th %3$s counter }
        meta l4proto { 6, 17 } update @%1$s_ip6_ports { ip6 %2$s . meta l4proto . th %3$s counter }
        meta l4proto != { 6, 17 } update @%1$s_ip { ip %2$s . meta l4proto counter }
        meta l4proto != { 6, 17 } update @%1$s_ip6 { ip6 %2$s . meta l4proto counter }
        counter name %1$s
        """
        .formatted(audit ? AUDITED : DENIED, address, port);
  }

  static List<Destination> read(Path netns) throws IOException {
    List<Destination> all = new ArrayList<>();
    for (String verdict : VERDICTS) {
      List<String> sets =
          Stream.of("_ip", "_ip6", "_ip_ports", "_ip6_ports").map(verdict::concat).toList();
      for (NftSet.Element one : NftSet.read(netns, EgressTable.NAME, sets)) {
        byte[] address = new byte[one.key().limit() > 16 ? 16 : 4];
        ByteBuffer rest = one.key().get(address);
        int protocol = rest.getInt() >>> 24;
        all.add(
            new Destination(
                InetAddress.getByAddress(address),
                PROTOCOLS.getOrDefault(protocol, Integer.toString(protocol)),
                rest.hasRemaining() ? rest.getChar() : 0,
                verdict.equals(AUDITED),
                one.packets(),
                System.currentTimeMillis() + one.millisLeft() - SECONDS * 1000));
      }
    }
    return all;
  }
}
