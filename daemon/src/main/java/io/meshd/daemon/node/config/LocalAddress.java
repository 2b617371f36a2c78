package io.meshd.daemon.node.config;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import org.jspecify.annotations.Nullable;

/** Asks the kernel whether an address can be used now, by binding a UDP socket to it. */
public final class LocalAddress {
  private LocalAddress() {}

  /** False also for an IPv6 address that is tentative or was found to be a duplicate. */
  public static boolean isBindable(InetAddress address) {
    return address.isAnyLocalAddress() || bindError(address) == null;
  }

  /** Why the address cannot be bound, or null if it can. */
  static @Nullable String bindError(InetAddress address) {
    try (DatagramChannel channel =
        DatagramChannel.open(
            address instanceof Inet6Address
                ? StandardProtocolFamily.INET6
                : StandardProtocolFamily.INET)) {
      channel.bind(new InetSocketAddress(address, 0));
      return null;
    } catch (IOException | UnsupportedOperationException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
