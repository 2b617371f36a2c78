package io.meshd.dataplane;

import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.ForwardingSpec.LocalPort;
import io.meshd.dataplane.ForwardingSpec.Network;
import io.meshd.dataplane.ForwardingSpec.NodePort;
import io.meshd.dataplane.ForwardingSpec.Preserved;
import io.meshd.dataplane.ForwardingSpec.RemoteEndpoint;
import io.meshd.dataplane.ForwardingSpec.VirtualService;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parts of a {@link ForwardingSpec}, with defaults for what a test does not name. */
public final class TestSpecs {
  private TestSpecs() {}

  /** An unencrypted network, without ports that keep the client's address. */
  public static Network network(
      String id,
      String name,
      int vni,
      Ipv4Address gateway,
      @Nullable NodePort nodePort,
      List<LocalPort> ports,
      List<RemoteEndpoint> remotes,
      List<IpAddress> vteps,
      boolean nodeFlowsOnly,
      List<VirtualService> services) {
    return new Network(
        id,
        name,
        vni,
        gateway,
        nodePort,
        ports,
        remotes,
        vteps,
        nodeFlowsOnly,
        services,
        Preserved.NONE,
        false);
  }

  /** A network without virtual IPs. */
  public static Network network(
      String id,
      String name,
      int vni,
      Ipv4Address gateway,
      @Nullable NodePort nodePort,
      List<LocalPort> ports,
      List<RemoteEndpoint> remotes,
      List<IpAddress> vteps,
      boolean nodeFlowsOnly) {
    return network(
        id, name, vni, gateway, nodePort, ports, remotes, vteps, nodeFlowsOnly, List.of());
  }

  /** A node port without further addresses. */
  public static NodePort nodePort(String port, MacAddress deviceMac, @Nullable Address address) {
    return new NodePort(port, deviceMac, address, List.of());
  }

  /** A task's endpoint. */
  public static RemoteEndpoint remote(Address address, IpAddress vtep) {
    return new RemoteEndpoint(address, vtep, false);
  }
}
