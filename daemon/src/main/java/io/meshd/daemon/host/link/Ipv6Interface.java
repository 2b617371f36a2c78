package io.meshd.daemon.host.link;

import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.dataplane.sys.netlink.AddressOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Sets up IPv6 on an overlay's interface. Router advertisements are ignored: an overlay has no
 * router. The link-local address is derived from the MAC: the switch accepts no other. The search
 * for duplicate addresses (RFC 4862 section 5.4) is off: the cluster assigns each one once.
 */
public final class Ipv6Interface {
  private static final Path SETTINGS = Path.of("/proc/sys/net/ipv6");

  private Ipv6Interface() {}

  /** Whether this kernel has IPv6. */
  public static boolean possible() {
    return Files.exists(SETTINGS);
  }

  /**
   * Gives an interface an address; its MAC must be set. Can be repeated.
   *
   * @param address with prefix length
   */
  public static void configure(Path netns, String device, String address) throws IOException {
    Map<String, String> settings = new LinkedHashMap<>();
    String of = "ipv6/conf/" + device + "/";
    settings.put(of + "accept_ra", "0");
    settings.put(of + "autoconf", "0");
    settings.put(of + "addr_gen_mode", "0"); // EUI-64
    settings.put(of + "dad_transmits", "0");
    // Last, because the kernel makes the link-local address at this moment.
    settings.put(of + "disable_ipv6", "0");
    Sysctls.apply(netns, settings);
    new IpChanges().address(device, address, AddressOption.NO_DUPLICATE_DETECTION).apply(netns);
  }
}
