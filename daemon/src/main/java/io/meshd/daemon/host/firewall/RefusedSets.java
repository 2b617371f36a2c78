package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.socket.RefusedClient;
import io.meshd.dataplane.sys.netlink.NftSet;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The nftables sets in which {@link AllowListRules} record the clients that they drop. */
final class RefusedSets {
  private static final long SECONDS = 600;
  private static final int TCP = 6;

  /** The bytes of a key after the address: protocol and port. */
  private static final int AFTER_ADDRESS = 8;

  /** A chain that records a packet and returns, also if its set is full. */
  static final String CHAIN = "refused";

  /** The sets and the chain, for a table's body. */
  static final String DEFINITION =
      """
        set refused_ipv4 { type ipv4_addr . %1$s }
        set refused_ipv6 { type ipv6_addr . %1$s }
        chain %3$s {
          meta l4proto tcp update @refused_ipv4 { ip saddr . %2$s }
          meta l4proto udp update @refused_ipv4 { ip saddr . %2$s }
          meta l4proto tcp update @refused_ipv6 { ip6 saddr . %2$s }
          meta l4proto udp update @refused_ipv6 { ip6 saddr . %2$s }
        }
      """
          .formatted(
              "inet_proto . inet_service; size 1024; flags dynamic,timeout; timeout "
                  + SECONDS
                  + "s;",
              "meta l4proto . ct original proto-dst counter",
              CHAIN);

  private RefusedSets() {}

  /** The newest clients. */
  static List<RefusedClient> read(@Nullable Path netns, String table) throws IOException {
    List<RefusedClient> all = new ArrayList<>();
    for (NftSet.Element one : NftSet.read(netns, table, List.of("refused_ipv4", "refused_ipv6"))) {
      byte[] address = new byte[one.key().limit() - AFTER_ADDRESS];
      one.key().get(0, address);
      all.add(
          new RefusedClient(
              InetAddress.getByAddress(address),
              one.key().get(address.length) == TCP ? "tcp" : "udp",
              one.key().getChar(address.length + Integer.BYTES),
              one.packets(),
              System.currentTimeMillis() + one.millisLeft() - SECONDS * 1000));
    }
    all.sort(Comparator.comparingLong(RefusedClient::unixMillis).reversed());
    return all.stream().limit(RefusedClient.KEPT).toList();
  }
}
