package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.host.link.IpChanges;
import io.meshd.daemon.host.link.Ipv6Interface;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Ipv4Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.NodePort;
import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.sys.netlink.AddressOption;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.vxlan.VxlanOverhead;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The node's own device on each of its networks, a TAP or with the eBPF fast path a veth, in the
 * node namespace. It has the address of each subnet's gateway with the subnet's prefix, and the
 * node's own address as a /32.
 */
final class NodeTaps {
  private final Dataplane dataplane;
  private final Path netns;

  /** The configuration that each device got in this run of the daemon, by network ID. */
  private final Map<String, NodePort> configured = new HashMap<>();

  private boolean orphansRemoved;

  NodeTaps(Dataplane dataplane, Path netns) {
    this.dataplane = dataplane;
    this.netns = netns;
  }

  /**
   * Attaches the devices of all networks and sets their addresses.
   *
   * @param checkDevices whether to look if somebody has deleted a device that was attached
   */
  void attach(ForwardingSpec spec, ClusterState state, boolean checkDevices) throws IOException {
    attach(spec.networks(), state, checkDevices);
  }

  /** Attaches only the devices from which published ports connect. */
  void attachForPorts(ForwardingSpec spec, ClusterState state) throws IOException {
    attach(
        spec.networks().stream()
            .filter(network -> Objects.requireNonNull(network.nodePort()).address() != null)
            .toList(),
        state,
        false);
  }

  private void attach(
      List<ForwardingSpec.Network> networks, ClusterState state, boolean checkDevices)
      throws IOException {
    ErrorList problems = new ErrorList();
    for (ForwardingSpec.Network network : networks) {
      NodePort port = Objects.requireNonNull(network.nodePort());
      if (!checkDevices && port.equals(configured.get(network.id()))) {
        continue;
      }
      problems.attempt(
          () -> {
            String device = OverlayNetwork.nodeDevice(network.id());
            if (dataplane.attachNodePort(
                new TapAttachment(port.port(), netns, device), network.encrypted())) {
              configured.remove(network.id()); // a new device has no addresses
            }
            NetworkRecord record = Objects.requireNonNull(state.networks().get(network.id()));
            if (!port.equals(configured.get(network.id()))) {
              // Before the next network: tasks may wait for a device that was replaced.
              IpChanges changes = new IpChanges();
              address(changes, device, record, port, configured.get(network.id()));
              changes.apply(netns);
              bringIpv6(state, network.id(), port);
              configured.put(network.id(), port);
            }
          });
    }
    problems.throwIfAny();
  }

  private void address(
      IpChanges changes,
      String device,
      NetworkRecord network,
      NodePort port,
      @Nullable NodePort before) {
    int mtu = OverlayNetwork.mtu(network, dataplane.underlay());
    changes
        .mac(device, port.deviceMac().toString())
        .mtu(device, mtu)
        .gsoMaxSegments(device, VxlanOverhead.segmentsPerBatch(mtu))
        .up(device);
    for (Ipv4Subnet subnet : network.subnets()) {
      changes.address(
          device, subnet.gateway() + "/" + subnet.prefixLength(), AddressOption.NO_PREFIX_ROUTE);
    }
    if (before != null && before.address() != null && !before.equals(port)) {
      changes.deleteAddress(device, before.address().ip() + "/32");
    }
    String source = network.gateway();
    if (port.address() != null) {
      source = port.address().ip().toString();
      changes.address(device, source + "/32");
    }
    // Connections from here use the node's own address: every node has the gateway's, so replies to
    // that would go to another node.
    for (Ipv4Subnet subnet : network.subnets()) {
      changes.route(IpRoute.to(subnet.subnet(), device).from(source));
    }
  }

  /** Sets the node's IPv6 address, which connections for preserved IPv6 clients need. */
  private void bringIpv6(ClusterState state, String networkId, NodePort port) throws IOException {
    ForwardingSpec.Address own = port.address();
    NetworkRecord network = state.networks().get(networkId);
    String ipv6 =
        own == null || network == null ? null : network.ipv6WithPrefix(own.ip().toString());
    if (ipv6 != null && Ipv6Interface.possible()) {
      Ipv6Interface.configure(netns, OverlayNetwork.nodeDevice(networkId), ipv6);
    }
  }

  /** Removes devices of networks that this node no longer has, also those of an earlier run. */
  void removeOthers(ForwardingSpec spec) throws IOException {
    Set<String> needed = new HashSet<>();
    spec.networks().forEach(n -> needed.add(n.id()));
    for (String id : List.copyOf(configured.keySet())) {
      if (!needed.contains(id)) {
        dataplane.detachTap(PortNames.node(id));
        configured.remove(id);
      }
    }
    if (!orphansRemoved) {
      removeOrphans(needed);
      orphansRemoved = true;
    }
  }

  private void removeOrphans(Set<String> needed) throws IOException {
    Set<String> wanted = new HashSet<>();
    needed.forEach(id -> wanted.add(OverlayNetwork.nodeDevice(id)));
    IpChanges changes = new IpChanges();
    for (Link link : Link.list(netns)) {
      String name = link.name();
      if (name.startsWith(OverlayNetwork.NODE_DEVICE_PREFIX) && !wanted.contains(name)) {
        changes.delete(name);
      }
    }
    changes.apply(netns);
  }
}
