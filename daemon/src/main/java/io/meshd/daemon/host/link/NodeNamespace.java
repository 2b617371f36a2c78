package io.meshd.daemon.host.link;

import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.IpRule;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The node namespace, in which the daemon has one TAP for each network, with the gateway's address.
 * It forwards no packets, and answers ARP only for the address of the interface that was asked.
 */
public final class NodeNamespace {
  public static final String NAME = "meshd";

  /**
   * Address of the name server for clients that cannot be told their network's gateway: containers
   * on overlays, and the node's own containers on other networks. It is link-local (RFC 3927), so
   * no other machine has it.
   */
  public static final String RESOLVER = "169.254.53.53";

  private static final int CLIENTS_TABLE = 100;

  private final NetworkNamespaces namespaces;

  public NodeNamespace(NetworkNamespaces namespaces) {
    this.namespaces = namespaces;
  }

  public Path path() {
    return namespaces.path(NAME);
  }

  /** Makes the namespace and its settings; can be repeated. */
  public void ensure() throws IOException {
    namespaces.ensure(NAME);
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("ipv4/ip_forward", "0");
    settings.put("ipv4/conf/all/arp_ignore", "1");
    settings.put("ipv4/conf/default/arp_ignore", "1");
    settings.put("ipv4/conf/all/arp_announce", "2");
    settings.put("ipv4/conf/default/arp_announce", "2");
    // The ingress opens many short connections to few backends. Without these settings, ports in
    // TIME_WAIT would limit it to some 470 new connections a second to each.
    settings.put("ipv4/ip_local_port_range", "1024 65535");
    settings.put("ipv4/tcp_tw_reuse", "1");
    settings.putAll(withoutIpv6());
    if (Ipv6Interface.possible()) {
      settings.put("ipv6/conf/lo/disable_ipv6", "0"); // a host without IPv6 passes its setting on
    }
    Sysctls.apply(path(), settings);
    // Accepts inbound packets to clients' addresses, in whose names the ingress opens sockets here.
    // The switch lets in no packets but those and the ones to the node's own addresses. The rule
    // comes after the kernel's rule for own addresses; it applies neither to packets that start
    // here nor to the reverse path check (rp_filter).
    IpChanges changes = new IpChanges().up("lo").address("lo", RESOLVER + "/32");
    forClients(changes, IpRoute.ANY);
    if (Ipv6Interface.possible()) {
      forClients(changes, IpRoute.ANY_IPV6);
    }
    changes.apply(path());
  }

  private static void forClients(IpChanges changes, String any) {
    changes
        .addRule(IpRule.forInbound(CLIENTS_TABLE, any, CLIENTS_TABLE))
        .route(IpRoute.to(any, "lo").in(CLIENTS_TABLE).toHere());
  }

  public void remove() throws IOException {
    namespaces.remove(NAME);
  }

  /** Settings that give new devices no IPv6 link-local address; none on a kernel without IPv6. */
  public static Map<String, String> withoutIpv6() {
    return Ipv6Interface.possible() ? Map.of("ipv6/conf/default/disable_ipv6", "1") : Map.of();
  }
}
