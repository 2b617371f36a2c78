package io.meshd.daemon.host.link;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Mac;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Temporary network namespaces from which the doctor sends packets: one on each bridge, wired as a
 * task is, and one that plays a machine outside the node.
 *
 * <p>Only descriptors of this process hold them, so after a crash the kernel removes them with
 * their veths and routes. They use the last free addresses of the bridges' subnets, the outside one
 * too: no packet to it can reach another machine.
 */
public final class ProbeNamespaces implements AutoCloseable {
  /** Followed by one digit; the package's files for network managers name it. */
  private static final String PREFIX = "mesh_probe";

  private static final String DEVICE = "eth0";

  /** Each concurrent user takes a slot, which determines its device names and addresses. */
  private static final BlockingQueue<Integer> SLOTS =
      new ArrayBlockingQueue<>(3, true, List.of(0, 1, 2));

  private final @Nullable Path hostNetns;
  private final NodeBridges.Subnets subnets;
  private final List<String> taken;
  private final int slot;
  private final List<Integer> descriptors = new ArrayList<>();
  private final IpChanges removal = new IpChanges();

  /**
   * Waits while three others are open.
   *
   * @param taken the tasks' addresses, with prefix lengths
   */
  public ProbeNamespaces(@Nullable Path hostNetns, NodeBridges.Subnets subnets, List<String> taken)
      throws InterruptedException {
    this.hostNetns = hostNetns;
    this.subnets = subnets;
    this.taken = taken;
    this.slot = SLOTS.take();
  }

  /** Creates the namespace on {@link NodeBridges#LOCAL} or {@link NodeBridges#GATEWAY}. */
  public Path addTask(String bridge) throws IOException, InterruptedException {
    boolean gateway = bridge.equals(NodeBridges.GATEWAY);
    String subnet = gateway ? subnets.gateway() : subnets.local();
    String device = device(gateway ? 1 : 0);
    Path netns = add(device);
    BridgePort port =
        new BridgePort(device, netns, DEVICE, bridge, subnet, address(subnet, 0), gateway);
    IpChanges host = new IpChanges();
    port.hostChanges(host);
    host.apply(hostNetns);
    IpChanges inside = new IpChanges().withoutLinkLocal(DEVICE);
    port.insideChanges(inside);
    inside.apply(netns);
    return netns;
  }

  /**
   * Creates the outside namespace, behind a host interface that is on no bridge. It cannot reply to
   * tasks' own addresses, which it takes for neighbours, so it tests masquerading too.
   */
  public Path addOutside() throws IOException, InterruptedException {
    String device = outsideDevice();
    Path netns = add(device);
    String router = NodeBridges.gatewayOf(subnets.local());
    String mac = Mac.of(Ipv4.parse(address(subnets.local(), 1)));
    IpChanges host =
        new IpChanges()
            .addVeth(device, NodeBridges.MTU, DEVICE, netns)
            .mac(device, mac)
            .withoutLinkLocal(device)
            .up(device);
    IpChanges inside = new IpChanges().withoutLinkLocal(DEVICE).up(DEVICE);
    for (String subnet : List.of(subnets.local(), subnets.gateway())) {
      host.route(IpRoute.to(address(subnet, 1) + "/32", device));
      inside
          .address(DEVICE, NodeBridges.withPrefix(address(subnet, 1), subnet))
          .neighbour(DEVICE, NodeBridges.gatewayOf(subnet), mac); // the host may use arp_ignore
    }
    host.apply(hostNetns);
    inside.route(IpRoute.to(IpRoute.ANY, DEVICE).via(router)).apply(netns);
    return netns;
  }

  /** The host's interface to the outside namespace. */
  public String outsideDevice() {
    return device(2);
  }

  /** An address of the outside namespace that clients on the bridge reach through the host. */
  public String outsideAddress(String bridge) throws IOException {
    return address(bridge.equals(NodeBridges.LOCAL) ? subnets.gateway() : subnets.local(), 1);
  }

  private String device(int number) {
    return PREFIX + (3 * slot + number);
  }

  private String address(String subnet, int number) throws IOException {
    Cidr cidr = Cidr.parse(subnet);
    return LongStream.iterate(cidr.size() - 2, offset -> offset > 1, offset -> offset - 1)
        .mapToObj(offset -> Ipv4.format(cidr.at(offset)))
        .filter(address -> !taken.contains(NodeBridges.withPrefix(address, subnet)))
        .skip(2L * slot + number)
        .findFirst()
        .orElseThrow(() -> new IOException("no free address on this node's bridge " + subnet));
  }

  private Path add(String hostDevice) throws IOException, InterruptedException {
    BridgePort.remove(hostDevice, hostNetns); // the kernel may not be done after a crash
    int descriptor = Netns.make();
    descriptors.add(descriptor);
    removal.delete(hostDevice);
    return Path.of("/proc/self/fd/" + descriptor);
  }

  /** Deletes the veths itself, because a closing socket keeps its namespace for a while. */
  @Override
  public void close() throws IOException {
    boolean interrupted = Thread.interrupted();
    try {
      removal.apply(hostNetns);
    } finally {
      descriptors.forEach(Libc::close);
      SLOTS.add(slot);
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
