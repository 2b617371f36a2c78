package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.LinkMessages;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Checks that the interface with this node's VXLAN address is up. If it belongs to a VPN, no route
 * to another node may lead to an Ethernet interface, where the overlays' traffic would be
 * plaintext.
 */
public record InterfaceCheck(ExaminedNode here, Dataplane dataplane) implements Check {
  private static final Set<String> VPN_KINDS = Set.of("wireguard", "tun");

  @Override
  public void run(Notes notes) throws IOException {
    String own = dataplane.underlay().address().toString();
    NetworkInterface device = NetworkInterface.getByInetAddress(InetAddress.ofLiteral(own));
    if (device == null) {
      return; // AddressCheck reports it
    }
    String name = device.getName();
    Link link =
        NetlinkSocket.call(
            null, "cannot read " + name, socket -> new LinkMessages(socket).get(name));
    if (!link.up()) {
      notes.warning(
          FindingCode.INTERFACE_DOWN,
          "%s has this node's VXLAN address %s, but is down".formatted(name, own),
          "run `ip link set %s up` before you look into other findings".formatted(name));
    }
    if (!VPN_KINDS.contains(link.kind()) || device.getHardwareAddress() != null) {
      return;
    }
    List<String> outside =
        NetlinkSocket.call(null, "cannot read routes", socket -> routedByEthernet(socket, own));
    if (!outside.isEmpty()) {
      notes.warning(
          FindingCode.VPN_BYPASSED,
          "overlay traffic leaves outside the VPN of %s: %s"
              .formatted(name, String.join(", ", outside)),
          "route these nodes' addresses through %s, and keep them from the default route with `ip route add unreachable VPN-SUBNET metric 9999`"
              .formatted(name));
    }
  }

  private List<String> routedByEthernet(NetlinkSocket socket, String own) throws IOException {
    List<String> found = new ArrayList<>();
    for (NodeRecord node : here.others()) {
      RouteMessages.NextHop hop = new RouteMessages(socket).nextHop(node.vtep(), own);
      NetworkInterface device = hop == null ? null : NetworkInterface.getByIndex(hop.device());
      if (device != null && device.getHardwareAddress() != null) {
        found.add("to %s (%s) by %s".formatted(node.hostname(), node.vtep(), device.getName()));
      }
    }
    return found;
  }
}
