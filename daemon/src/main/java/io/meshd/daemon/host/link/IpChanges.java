package io.meshd.daemon.host.link;

import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.netlink.AddressMessages;
import io.meshd.dataplane.sys.netlink.AddressOption;
import io.meshd.dataplane.sys.netlink.IpPrefix;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.IpRule;
import io.meshd.dataplane.sys.netlink.LinkMessages;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.RouteMessages;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A list of changes to devices, addresses, routes and rules of one network namespace. Applying it
 * tries every change, in order. "Exists already" and "is gone already" are no errors, so a list can
 * be applied again at any time. Other refusals are reported with the equivalent ip(8) command.
 */
public final class IpChanges {
  private static final Set<Integer> NONE = Set.of();
  private static final Set<Integer> EXISTS = Set.of(Errno.EEXIST);
  private static final Set<Integer> GONE =
      Set.of(Errno.ENODEV, Errno.ESRCH, Errno.ENOENT, Errno.EADDRNOTAVAIL);

  private final List<Change> changes = new ArrayList<>();

  private record Change(String words, Set<Integer> tolerated, NetlinkSocket.Changes request) {}

  @FunctionalInterface
  private interface LinkRequest {
    void make(LinkMessages links) throws IOException;
  }

  /** Adds a bridge, unless it exists. */
  public IpChanges addBridge(String name) {
    return link("add name " + name + " type bridge", EXISTS, links -> links.addBridge(name));
  }

  /** Adds a veth pair, unless it exists. */
  public IpChanges addVeth(String name, int mtu, String peer, Path peerNetns) {
    return link(
        "add name %s mtu %d type veth peer name %s netns %s".formatted(name, mtu, peer, peerNetns),
        EXISTS,
        links -> links.addVeth(name, mtu, peer, peerNetns));
  }

  /** Removes a device, if it exists. */
  public IpChanges delete(String device) {
    return link("delete dev " + device, GONE, links -> links.delete(device));
  }

  public IpChanges up(String device) {
    return set(device, "up", links -> links.up(device));
  }

  /** Linux then forgets the device's routes and IPv6 addresses. */
  public IpChanges down(String device) {
    return set(device, "down", links -> links.down(device));
  }

  public IpChanges rename(String device, String name) {
    return set(device, "name " + name, links -> links.rename(device, name));
  }

  /** {@code mac}: with colons. */
  public IpChanges mac(String device, String mac) {
    return set(device, "address " + mac, links -> links.mac(device, mac));
  }

  public IpChanges mtu(String device, int mtu) {
    return set(device, "mtu " + mtu, links -> links.mtu(device, mtu));
  }

  /** Sets the device's group, which it keeps in another namespace and under another name. */
  public IpChanges group(String device, int group) {
    return set(device, "group " + group, links -> links.group(device, group));
  }

  /** Sets how many segments the kernel may pass as one frame. */
  public IpChanges gsoMaxSegments(String device, int segments) {
    return set(device, "gso_max_segs " + segments, links -> links.gsoMaxSegments(device, segments));
  }

  public IpChanges master(String device, String bridge) {
    return set(device, "master " + bridge, links -> links.master(device, bridge));
  }

  /** Gives the device no IPv6 link-local address when it goes up. */
  public IpChanges withoutLinkLocal(String device) {
    if (!Ipv6Interface.possible()) {
      return this;
    }
    return set(device, "addrgenmode none", links -> links.withoutLinkLocal(device));
  }

  /** Sets whether the port is kept from the bridge's other isolated ports; needs a bridge. */
  public IpChanges isolated(String port, boolean isolated) {
    return set(
        port,
        "type bridge_slave isolated " + (isolated ? "on" : "off"),
        links -> links.isolated(port, isolated));
  }

  /**
   * Sets an address of a device, or changes its options.
   *
   * @param address with prefix length
   */
  public IpChanges address(String device, String address, AddressOption... options) {
    StringBuilder words = new StringBuilder("address replace " + address);
    for (AddressOption option : options) {
      words.append(' ').append(option.word);
    }
    return add(
        words + " dev " + device,
        NONE,
        socket -> new AddressMessages(socket).replace(device, IpPrefix.parse(address), options));
  }

  /** Removes an address, given with its prefix length, if the device has it. */
  public IpChanges deleteAddress(String device, String address) {
    return add(
        "address delete " + address + " dev " + device,
        GONE,
        socket -> new AddressMessages(socket).delete(device, IpPrefix.parse(address)));
  }

  /** Adds a permanent neighbour entry, so that the neighbour need not answer ARP. */
  public IpChanges neighbour(String device, String address, String mac) {
    return add(
        "neighbour replace %s lladdr %s dev %s nud permanent".formatted(address, mac, device),
        NONE,
        socket -> new AddressMessages(socket).neighbour(device, IpPrefix.parse(address), mac));
  }

  IpChanges deleteNeighbour(String device, String address) {
    return add(
        "neighbour delete %s dev %s".formatted(address, device),
        GONE,
        socket -> new AddressMessages(socket).deleteNeighbour(device, IpPrefix.parse(address)));
  }

  /** Adds a route, or replaces the one to the same destination. */
  public IpChanges route(IpRoute route) {
    return add("route replace " + route, NONE, socket -> new RouteMessages(socket).replace(route));
  }

  /** Removes a route, if it exists. */
  IpChanges deleteRoute(RouteMessages.Found route) {
    return add(
        "route delete " + route.destination() + " table " + route.table(),
        GONE,
        socket -> new RouteMessages(socket).delete(route));
  }

  /** Adds a rule after the others of its priority, even if an equal one exists. */
  IpChanges appendRule(IpRule rule) {
    return add("rule add " + rule, NONE, socket -> new RouteMessages(socket).append(rule));
  }

  /** Adds a rule, unless it exists. */
  IpChanges addRule(IpRule rule) {
    return add("rule add " + rule, EXISTS, socket -> new RouteMessages(socket).add(rule));
  }

  /** Removes a rule, if it exists. */
  IpChanges deleteRule(IpRule rule) {
    return add("rule delete " + rule, GONE, socket -> new RouteMessages(socket).delete(rule));
  }

  private IpChanges set(String device, String words, LinkRequest request) {
    return link("set dev " + device + " " + words, NONE, request);
  }

  private IpChanges link(String words, Set<Integer> tolerated, LinkRequest request) {
    return add("link " + words, tolerated, socket -> request.make(new LinkMessages(socket)));
  }

  private IpChanges add(String words, Set<Integer> tolerated, NetlinkSocket.Changes request) {
    changes.add(new Change(words, tolerated, request));
    return this;
  }

  /**
   * Applies the set.
   *
   * @param netns the network namespace by path, or null for the daemon's own
   * @throws LinuxException with every change that failed
   */
  public void apply(@Nullable Path netns) throws IOException {
    if (changes.isEmpty()) {
      return;
    }
    List<String> errors =
        NetlinkSocket.call(
            netns, "cannot change the network configuration", socket -> errors(socket, netns));
    if (!errors.isEmpty()) {
      throw new LinuxException(errors);
    }
  }

  private List<String> errors(NetlinkSocket socket, @Nullable Path netns) {
    List<String> errors = new ArrayList<>();
    String where = netns == null ? "" : " (in " + netns + ")";
    for (Change change : changes) {
      try {
        socket.ignoring(change.tolerated, change.request);
      } catch (IOException | IllegalArgumentException e) {
        errors.add("ip " + change.words + where + ": " + e.getMessage());
      }
    }
    return errors;
  }
}
