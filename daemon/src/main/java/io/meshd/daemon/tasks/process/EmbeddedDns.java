package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.dataplane.sys.netlink.NftTable;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Makes {@value #ADDRESS}, the address of Docker's embedded DNS server, answer in a process task's
 * network namespace: configuration files that were made for Docker name it. Packets to its port 53
 * go to the first name server of the task's resolv.conf instead.
 *
 * <p>The kernel translates the addresses (NAT), so there is no socket that could be in the way of a
 * task that serves DNS itself, and nothing to keep while the daemon restarts. Only packets of the
 * name server are tracked: tracking would slow down all others. Rewriting headers without tracking
 * would do too, but the kernel refuses it to nodes without root.
 */
final class EmbeddedDns {
  static final String ADDRESS = "127.0.0.11";
  private static final String LOOPBACK = "127.0.0.0/8";
  private static final int PORT = 53;

  // Numbers of IP protocols.
  private static final int TCP = 6;
  private static final int UDP = 17;

  private EmbeddedDns() {}

  /**
   * Adds or replaces the rules. Does nothing if all name servers are IPv6 or loopback addresses.
   *
   * @param nameservers of the task's resolv.conf
   */
  static void redirect(StoredTask stored, List<String> nameservers, Path netns) throws IOException {
    for (String server : nameservers) {
      String source = isRedirectable(server) ? sourceTo(server, stored) : null;
      if (source != null) {
        table(server, source, stored.task().hasRestrictedEgress()).apply(netns);
        // The answers' destination is a loopback address again before they are routed. What others
        // send to such an address is dropped by the rules.
        Sysctls.apply(netns, Map.of("ipv4/conf/all/route_localnet", "1"));
        return;
      }
    }
  }

  private static boolean isRedirectable(String server) {
    try {
      InetAddress address = InetAddress.ofLiteral(server);
      return address instanceof Inet4Address && !address.isLoopbackAddress();
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** The task's own address towards the server, or null for a task that has no way to it. */
  private static @Nullable String sourceTo(String server, StoredTask stored) {
    int address = Ipv4.parse(server);
    return stored.task().networks().stream()
        .filter(n -> Cidr.parse(n.address() + "/" + n.prefixLength()).contains(address))
        .map(DesiredTask.TaskNetwork::address)
        .findFirst()
        .orElse(stored.bridgeAddress());
  }

  /** {@code trackAll}: for the rules of {@code allow-to}, which must recognize replies. */
  private static NftTable table(String server, String source, boolean trackAll) {
    NftTable table = new NftTable("meshd_dns");
    if (!trackAll) {
      table
          .chain("untracked_out", "filter", NftTable.OUTPUT, NftTable.BEFORE_TRACKING)
          .rule(NftTable.notTo(server), NftTable.notTo(ADDRESS), NftTable.notrack());
    }
    table
        .chain("untracked_in", "filter", NftTable.PREROUTING, NftTable.BEFORE_TRACKING)
        .rule(NftTable.notIn("lo"), NftTable.to(LOOPBACK), NftTable.drop());
    if (!trackAll) {
      table.rule(NftTable.notFrom(server), NftTable.notrack());
    }
    return table
        .chain("queries", "nat", NftTable.OUTPUT, NftTable.DESTINATION_NAT)
        .rule(NftTable.to(ADDRESS), NftTable.toPort(UDP, PORT), NftTable.destinationNat(server))
        .rule(NftTable.to(ADDRESS), NftTable.toPort(TCP, PORT), NftTable.destinationNat(server))
        .chain("source", "nat", NftTable.POSTROUTING, NftTable.SOURCE_NAT)
        .rule(NftTable.from(LOOPBACK), NftTable.to(server), NftTable.sourceNat(source));
  }
}
