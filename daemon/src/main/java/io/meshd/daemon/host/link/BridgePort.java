package io.meshd.daemon.host.link;

import io.meshd.dataplane.sys.netlink.AddressOption;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Mac;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A veth from a task's namespace to one of the node's bridges, with the task's default route.
 *
 * @param hostDevice name on the host, at most 15 bytes
 * @param device name in the namespace
 * @param address dotted IPv4 in the bridge's subnet
 * @param isolated whether the task reaches no other isolated port of the bridge
 */
public record BridgePort(
    String hostDevice,
    Path netns,
    String device,
    String bridge,
    String subnet,
    String address,
    boolean isolated) {

  /** Name of a task's veth on the host, at most 15 bytes; 12 characters of an ID are unique. */
  public static String hostDevice(String taskId) {
    return "mv" + taskId.substring(0, Math.min(12, taskId.length()));
  }

  /** Adds the changes on the host: both ends of the veth, and the bridge as master of one. */
  public void hostChanges(IpChanges changes) {
    changes
        .addVeth(hostDevice, NodeBridges.MTU, device, netns)
        .withoutLinkLocal(hostDevice)
        .mtu(hostDevice, NodeBridges.MTU)
        .master(hostDevice, bridge)
        .up(hostDevice)
        .isolated(hostDevice, isolated);
  }

  /** Adds the changes in the namespace: address, MAC and default route. The veth must exist. */
  public void insideChanges(IpChanges changes) {
    changes
        .mac(device, Mac.of(Ipv4.parse(address)))
        .mtu(device, NodeBridges.MTU)
        .up(device)
        .address(device, NodeBridges.withPrefix(address, subnet), AddressOption.BROADCAST)
        .route(IpRoute.to(IpRoute.ANY, device).via(NodeBridges.gatewayOf(subnet)));
  }

  /** Removes the veth by its host end; the kernel removes the other end with it. */
  public static void remove(String hostDevice, @Nullable Path hostNetns) throws IOException {
    new IpChanges().delete(hostDevice).apply(hostNetns);
  }
}
