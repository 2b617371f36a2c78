package io.meshd.daemon.network.floating;

import io.meshd.daemon.host.link.HostAddress;
import io.meshd.daemon.host.link.HostAddress.Device;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Where this node would put a floating address.
 *
 * @param own the node's own address in that subnet
 */
record Placement(Device device, String own) {
  /** Bridges of Docker and meshd: every node has the same subnets there. */
  private static final Pattern LOCAL_BRIDGE =
      Pattern.compile("docker0|docker_gwbridge|mesh_(gw)?bridge|br-[0-9a-f]{12}");

  /**
   * Finds a working link in the address's subnet.
   *
   * @throws IOException with the reason if there is none
   */
  static Placement find(String address, List<HostAddress> all) throws IOException {
    if (isOwn(address, all)) {
      throw new IOException("it is one of this node's own addresses");
    }
    String reason = "it is not a host address in the subnet of any interface";
    for (HostAddress own : all) {
      if (own.floating() || !isHostIn(address, own)) {
        continue;
      }
      Device device = own.readDevice();
      if (LOCAL_BRIDGE.matcher(device.name()).matches()) {
        reason = device.name() + " is a bridge for this node's containers";
      } else if (!device.resolves()) {
        reason = device.name() + " does not use ARP or neighbor discovery";
      } else if (!device.running()) {
        reason = "the link of " + device.name() + " is down";
      } else {
        return new Placement(device, own.address());
      }
    }
    throw new IOException(reason);
  }

  /** Whether the machine has the address permanently. */
  static boolean isOwn(String address, List<HostAddress> all) {
    return all.stream().anyMatch(own -> !own.floating() && own.address().equals(address));
  }

  /** Whether the address is in a subnet, and is neither its first nor its broadcast address. */
  static boolean isHostIn(String address, HostAddress subnet) {
    byte[] asked = InetAddress.ofLiteral(address).getAddress();
    byte[] own = InetAddress.ofLiteral(subnet.address()).getAddress();
    if (asked.length != own.length) {
      return false;
    }
    int hostBits = 8 * own.length - subnet.prefixLength();
    BigInteger first = new BigInteger(1, own).shiftRight(hostBits).shiftLeft(hostBits);
    BigInteger host = new BigInteger(1, asked).subtract(first);
    return host.signum() > 0
        && host.bitLength() <= hostBits
        && (own.length > 4 || host.bitCount() < hostBits);
  }
}
