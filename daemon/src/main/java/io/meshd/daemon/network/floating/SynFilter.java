package io.meshd.daemon.network.floating;

import io.meshd.daemon.host.firewall.NftScript;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.socket.SocketTable;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops the SYNs to addresses that are about to move. The nftables table exists only meanwhile, and
 * its entries expire in case the daemon is killed. Not thread-safe.
 */
final class SynFilter {
  private static final Logger LOG = LoggerFactory.getLogger(SynFilter.class);

  /** ESTABLISHED, SYN_RECV, FIN_WAIT1 and CLOSE_WAIT of net/tcp_states.h. */
  private static final Set<Integer> UNFINISHED = Set.of(1, 3, 4, 8);

  private Set<String> filtered = Set.of();

  /** Filters exactly these addresses. */
  void apply(Set<String> addresses) {
    if (addresses.equals(filtered)) {
      return;
    }
    filtered = addresses;
    StringBuilder body = new StringBuilder();
    int number = 0;
    for (String address : addresses) {
      body.append(rules(number++, address));
    }
    try {
      (addresses.isEmpty()
              ? NftScript.removeTable(Table.FLOATING.family(), Table.FLOATING.label())
              : NftScript.replaceTable(
                  Table.FLOATING.family(), Table.FLOATING.label(), body.toString()))
          .apply(null);
    } catch (IOException e) {
      LOG.warn(
          "cannot change nftables table {}, so new connections may fail while a floating address"
              + " moves: {}",
          Table.FLOATING.label(),
          e.getMessage());
    }
  }

  private static String rules(int number, String address) {
    boolean ipv6 = address.contains(":");
    return """
        set moving%1$d { type %2$s; flags timeout; elements = { %4$s timeout 10s }; }
        chain moving%1$d {
          type filter hook prerouting priority raw; policy accept;
          %3$s daddr @moving%1$d tcp flags & (syn | ack) == syn drop
        }
      """
        .formatted(number, ipv6 ? "ipv6_addr" : "ipv4_addr", ipv6 ? "ip6" : "ip", address);
  }

  /** Whether a TCP connection to the address may still have data to exchange. */
  static boolean hasConnections(String address) throws IOException {
    InetAddress local = InetAddress.ofLiteral(address);
    return SocketTable.ofThisThread().all("tcp").stream()
        .anyMatch(entry -> entry.address().equals(local) && UNFINISHED.contains(entry.state()));
  }
}
