package io.meshd.daemon.state;

import io.meshd.api.Networks;
import org.jspecify.annotations.Nullable;

/**
 * A network's IPv6 subnet. Its addresses are not allocated: each IPv4 address of the network has a
 * fixed IPv6 address ({@link NetworkRecord#pairs}).
 *
 * @param subnet CIDR, fd00:9::/64
 * @param ipRange the part of the subnet that addresses are taken from, or null for all of it
 * @param gateway fd00:9::1
 */
public record Ipv6Subnet(String subnet, @Nullable String ipRange, String gateway) {
  /** Prefix length of {@link #subnet}. */
  public int prefixLength() {
    return Integer.parseInt(subnet.substring(subnet.indexOf('/') + 1));
  }

  public static boolean isAskedBy(Networks.IpamConfig config) {
    return config.subnet() != null && config.subnet().contains(":");
  }
}
