package io.meshd.daemon.host.link;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.netlink.AddressMessages;
import io.meshd.dataplane.sys.netlink.IpPrefix;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.LinkMessages;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An address of a device in the daemon's network namespace, read and changed over rtnetlink(7).
 *
 * <p>A <i>floating</i> address is a /32 or /128 without a route, which is deprecated and has a
 * lifetime. So the kernel never chooses it as a source address, and deletes it unless it is
 * renewed. The same properties identify it for the next daemon.
 *
 * @param device the device's index
 * @param address in canonical form
 */
public record HostAddress(int device, String address, int prefixLength, boolean floating) {
  /**
   * @param resolves whether its neighbors find it by ARP and neighbor discovery
   * @param running whether it is up and has a carrier
   */
  public record Device(int index, String name, String mac, boolean resolves, boolean running) {}

  /** A floating address of a device. */
  public static HostAddress floating(int device, String address) {
    return new HostAddress(device, address, IpPrefix.parse(address).length(), true);
  }

  /** The addresses of all devices. */
  public static List<HostAddress> list() throws IOException {
    return list(null);
  }

  static List<HostAddress> list(@Nullable Path netns) throws IOException {
    return NetlinkSocket.call(
        netns,
        "cannot list the node's addresses",
        socket -> new AddressMessages(socket).list().stream().map(HostAddress::of).toList());
  }

  /** The floating addresses that this machine has now; none if that cannot be read. */
  public static List<String> floatingNow() {
    try {
      return list().stream().filter(HostAddress::floating).map(HostAddress::address).toList();
    } catch (IOException e) {
      return List.of(); // a process that may not list addresses has added none either
    }
  }

  private static HostAddress of(AddressMessages.Found found) {
    IpPrefix ip = found.address();
    return new HostAddress(
        found.device(), ip.address(), ip.length(), ip.isSingle() && found.leased());
  }

  /** Reads the present state of this address's device. */
  public Device readDevice() throws IOException {
    Link link =
        NetlinkSocket.call(
            null,
            "cannot read the interface of " + address,
            socket -> new LinkMessages(socket).get(device));
    return new Device(device, link.name(), link.mac(), link.usesArp(), link.running());
  }

  /** Adds this address as a floating one, or sets its remaining lifetime, in whole seconds. */
  public void renew(Duration lifetime) throws IOException {
    NetlinkSocket.run(
        null,
        "cannot add the address " + address,
        socket -> new AddressMessages(socket).lease(device, prefix(), (int) lifetime.toSeconds()));
  }

  /** Removes this address, if its device has it. */
  public void delete() throws IOException {
    NetlinkSocket.run(
        null,
        "cannot remove the address " + address,
        socket ->
            socket.ignoring(
                Set.of(Errno.EADDRNOTAVAIL, Errno.ENODEV),
                _ -> new AddressMessages(socket).delete(device, prefix())));
  }

  private IpPrefix prefix() {
    return new IpPrefix(address, prefixLength);
  }
}
