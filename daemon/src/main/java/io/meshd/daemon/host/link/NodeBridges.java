package io.meshd.daemon.host.link;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.dataplane.sys.netlink.AddressOption;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Mac;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's two bridges, by which tasks reach the world outside the overlays.
 *
 * <ul>
 *   <li>{@value #LOCAL}: for tasks without a network; they reach each other.
 *   <li>{@value #GATEWAY}: for tasks on overlays; its ports are isolated, so no packet passes from
 *       task to task.
 * </ul>
 *
 * The subnets are chosen once and kept on disk: 172.17.0.0/16 and 172.18.0.0/16 if they are free,
 * or the last free ones beside a Docker Engine, which uses the first. Where routes cover all
 * private subnets, those by way of a router do not count: the bridge's own route is more specific.
 */
public final class NodeBridges {
  public static final String LOCAL = "mesh_bridge";
  public static final String GATEWAY = "mesh_gwbridge";
  public static final String DOCKER_GATEWAY = "docker_gwbridge";
  public static final int MTU = 1500;
  private static final Logger LOG = LoggerFactory.getLogger(NodeBridges.class);
  private static final String CHANGED = "a network manager or another program has changed it";

  private final @Nullable Path hostNetns;
  private final Path file;
  private volatile @Nullable Subnets ensured;

  /** The bridges' subnets, such as 172.17.0.0/16. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Subnets(
      @JsonProperty("local") String local, @JsonProperty("gateway") String gateway) {}

  /**
   * @param hostNetns the bridges' namespace, null for the daemon's own
   * @param file where the subnets are kept
   */
  public NodeBridges(@Nullable Path hostNetns, Path file) {
    this.hostNetns = hostNetns;
    this.file = file;
  }

  /** Makes the bridges, unless they exist. Their firewall rules must exist already. */
  public void ensure(Subnets subnets) throws IOException {
    ensured = subnets;
    makeBridge(LOCAL, subnets.local());
    makeBridge(GATEWAY, subnets.gateway());
  }

  /**
   * Repairs the bridges if another program has deleted one, set it down, or changed its address,
   * route or MTU.
   *
   * @return whether one was repaired; the tasks then have to be connected again
   */
  public boolean restoreBridges() throws IOException {
    Subnets subnets = Objects.requireNonNull(ensured, "the bridges were never made");
    Map<String, Link> links = links();
    boolean local = restore(LOCAL, subnets.local(), links.get(LOCAL));
    return restore(GATEWAY, subnets.gateway(), links.get(GATEWAY)) || local;
  }

  private boolean restore(String name, String subnet, @Nullable Link link) throws IOException {
    String fault = bridgeFault(link, subnet);
    if (fault == null) {
      return false;
    }
    LOG.warn("repairing the bridge {}, which {}: {}", name, fault, CHANGED);
    makeBridge(name, subnet);
    // The kernel adds this route only with a new address.
    new IpChanges().route(IpRoute.to(subnet, name).from(gatewayOf(subnet))).apply(hostNetns);
    return true;
  }

  private @Nullable String bridgeFault(@Nullable Link bridge, String subnet) throws IOException {
    String fault = linkFault(bridge);
    if (bridge == null || fault != null) {
      return fault;
    }
    String task = Ipv4.format(Cidr.parse(subnet).at(2));
    if (!reaches(gatewayOf(subnet), bridge, true)) {
      return "has lost its address";
    }
    // The kernel may ignore routes over a bridge without ports (ignore_routes_with_linkdown).
    return bridge.carrier() && !reaches(task, bridge, false) ? "has lost its route" : null;
  }

  private boolean reaches(String address, Link bridge, boolean own) throws IOException {
    return NetlinkSocket.call(
        hostNetns,
        "cannot read routes",
        socket -> new RouteMessages(socket).reaches(address, bridge.index(), own));
  }

  private static @Nullable String linkFault(@Nullable Link link) {
    if (link == null) {
      return "was deleted";
    }
    if (!link.up()) {
      return "is down";
    }
    return link.mtu() == MTU ? null : "has MTU " + link.mtu();
  }

  /**
   * Finds the tasks whose veths another program has changed, and logs how.
   *
   * @param bridges the bridge of each task, by the task's ID
   * @return IDs of the tasks that have to be connected again
   */
  public List<String> disconnected(Map<String, String> bridges) throws IOException {
    Map<String, Link> links = bridges.isEmpty() ? Map.of() : links();
    List<String> tasks = new ArrayList<>();
    bridges.forEach(
        (task, bridge) -> {
          String device = BridgePort.hostDevice(task);
          String fault = portFault(links.get(device), bridge, links.get(bridge));
          if (fault != null) {
            LOG.warn(
                "repairing the veth {} of task {}, which {}: {}", device, task, fault, CHANGED);
            tasks.add(task);
          }
        });
    return tasks;
  }

  private static @Nullable String portFault(
      @Nullable Link port, String name, @Nullable Link bridge) {
    String fault = linkFault(port);
    if (port == null || fault != null) {
      return fault;
    }
    if (bridge == null || port.master() != bridge.index()) {
      return "is not on " + name;
    }
    return port.isolated() == name.equals(GATEWAY) ? null : "has the wrong isolation";
  }

  private Map<String, Link> links() throws IOException {
    Map<String, Link> links = new HashMap<>();
    Link.list(hostNetns).forEach(link -> links.put(link.name(), link));
    return links;
  }

  /** Removes the bridges and the file with the subnets. */
  public void remove() throws LinuxException {
    ErrorList errors = new ErrorList();
    errors.attempt(() -> new IpChanges().delete(LOCAL).delete(GATEWAY).apply(hostNetns));
    errors.attempt(() -> Files.deleteIfExists(file));
    errors.throwIfAny();
  }

  /** The bridge's own address: the first host address of its subnet. */
  public static String gatewayOf(String subnet) {
    return Ipv4.format(Cidr.parse(subnet).at(1));
  }

  /** An address of the subnet, with its prefix length: 172.17.0.2/16. */
  public static String withPrefix(String address, String subnet) {
    return address + subnet.substring(subnet.indexOf('/'));
  }

  /** Reads the stored subnets, or chooses and stores them. */
  public Subnets subnets() throws IOException {
    Subnets known;
    try {
      known = DurableFiles.read(file, Subnets.class);
    } catch (DurableFiles.CorruptFileException _) {
      // Running tasks have addresses in the subnets of existing bridges.
      String local = subnetOf(LOCAL);
      String gateway = subnetOf(GATEWAY);
      known = local == null || gateway == null ? null : new Subnets(local, gateway);
      DurableFiles.setAside(file, file);
      if (known != null) {
        DurableFiles.write(file, Json.bytes(known));
      }
    }
    if (known != null) {
      return known;
    }
    Subnets chosen;
    try {
      chosen = choose(HostSubnets.routes(hostNetns));
    } catch (IOException _) {
      chosen = choose(HostSubnets.narrowRoutes(hostNetns));
    }
    DurableFiles.write(file, Json.bytes(chosen));
    return chosen;
  }

  /** Null if the bridge or its address is missing. */
  private @Nullable String subnetOf(String bridge) throws IOException {
    return NetworkNamespaces.call(
            hostNetns,
            () ->
                Stream.ofNullable(NetworkInterface.getByName(bridge))
                    .flatMap(device -> device.getInterfaceAddresses().stream())
                    .filter(
                        own ->
                            own.getAddress() instanceof Inet4Address
                                && !own.getAddress().isLinkLocalAddress())
                    .map(
                        own ->
                            own.getAddress().getHostAddress() + "/" + own.getNetworkPrefixLength())
                    .findFirst())
        .map(address -> Cidr.parse(address).toString())
        .orElse(null);
  }

  private Subnets choose(List<String> routes) throws IOException {
    List<String> taken = new ArrayList<>(routes);
    // The Engine keeps the first subnets: its users expect containers there.
    boolean last = HostSubnets.hasDockerBridge(hostNetns);
    String local = last ? HostSubnets.lastFree(17, taken) : HostSubnets.firstFree(17, taken);
    taken.add(local);
    String gateway = last ? HostSubnets.lastFree(18, taken) : HostSubnets.firstFree(18, taken);
    return new Subnets(local, gateway);
  }

  private void makeBridge(String name, String subnet) throws IOException {
    String gateway = gatewayOf(subnet);
    new IpChanges()
        .addBridge(name)
        // With a MAC of its own: otherwise a bridge takes one from its changing ports.
        .mac(name, Mac.of(Ipv4.parse(gateway)))
        .mtu(name, MTU)
        .withoutLinkLocal(name)
        .up(name)
        .address(name, withPrefix(gateway, subnet), AddressOption.BROADCAST)
        .apply(hostNetns);
    if (Ipv6Interface.possible()) {
      // Otherwise a task could announce itself as the host's IPv6 router.
      Sysctls.apply(hostNetns, Map.of("ipv6/conf/" + name + "/accept_ra", "0"));
    }
  }
}
