package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.host.link.Ipv6Interface;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.Underlay;
import java.io.IOException;

/** Properties of a network's devices that follow from its record. */
public final class OverlayNetwork {
  /** Limit for the underlay's MTU unless the network sets one: the common size of jumbo frames. */
  private static final int LARGEST_UNASKED = 9000;

  private static final int LARGEST_UNDERLAY = 65_535; // RFC 791

  /** Docker's allowance for encryption; the sealed header takes as much ({@code SealedHeader}). */
  private static final int SEALING_OVERHEAD = 26;

  private static final int SMALLEST_MTU = 68; // RFC 791
  private static final int SMALLEST_IPV6_MTU = 1280; // RFC 8200; below it the kernel disables IPv6

  private OverlayNetwork() {}

  /**
   * The largest underlay packets that a network uses.
   *
   * @param underlay as of {@link Dataplane#underlay}
   */
  public static int underlayMtu(NetworkRecord network, Underlay underlay) {
    String option = network.options().get(NetworkRecord.MTU_OPTION);
    return option != null && option.matches("[0-9]{2,5}")
        ? Math.min(Integer.parseInt(option), LARGEST_UNDERLAY)
        : Math.min(underlay.mtu(), LARGEST_UNASKED);
  }

  /**
   * MTU of this node's interfaces on a network: the underlay's MTU, as the network or this node
   * sets it, less the overhead of VXLAN and encryption. On an ordinary underlay that is 1450, or
   * 1424 when encrypted, as in Docker; 20 less where nodes reach each other over IPv6. Nodes may
   * differ: the data plane fits each frame to its path.
   *
   * @param underlay as of {@link Dataplane#underlay}
   */
  public static int mtu(NetworkRecord network, Underlay underlay) {
    int mtu = underlayMtu(network, underlay) - underlay.overhead();
    if (network.encrypted()) {
      mtu -= SEALING_OVERHEAD;
      mtu -= Math.floorMod(mtu, 4);
    }
    return Math.max(network.ipv6() == null ? SMALLEST_MTU : SMALLEST_IPV6_MTU, mtu);
  }

  /**
   * @throws IOException when this node cannot carry the network; the message says why
   */
  public static void check(NetworkRecord network) throws IOException {
    String missing = network.encrypted() ? Dataplane.missingForEncryption() : null;
    if (missing != null) {
      throw new IOException(
          "network "
              + network.name()
              + " is encrypted, but this node does not support encryption: "
              + missing);
    }
    if (network.ipv6() != null && !Ipv6Interface.possible()) {
      throw new IOException(
          "network "
              + network.name()
              + " uses IPv6, but IPv6 is not available in this node's kernel");
    }
  }

  /** Name of the network's TAP in the node namespace: 14 bytes of at most 15. */
  public static String nodeDevice(String networkId) {
    return NODE_DEVICE_PREFIX + networkId.substring(0, Math.min(12, networkId.length()));
  }

  public static final String NODE_DEVICE_PREFIX = "mn";
}
