package io.meshd.daemon.host.link;

import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.ipam.Cidr;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The IPv4 subnets of the Engine's bridges, which it creates at any time. They are read from the
 * kernel, because forwarding must not wait for the Engine. Not thread-safe.
 */
public final class DockerBridges {
  private static final Pattern NAME = Pattern.compile("docker0|docker_gwbridge|br-[0-9a-f]{12}");

  private List<HostAddress> addresses = List.of();
  private List<Cidr> subnets = List.of();

  /** Whether the Engine gives a bridge such a name by default. */
  public static boolean isDefaultName(String device) {
    return NAME.matcher(device).matches();
  }

  /** Reads the subnets again. */
  public void refresh() throws IOException {
    List<HostAddress> now =
        HostAddress.list().stream().filter(one -> !one.address().contains(":")).toList();
    if (now.equals(addresses)) {
      return;
    }
    Set<Integer> bridges =
        Link.list(null).stream()
            .filter(link -> isDefaultName(link.name()))
            .map(Link::index)
            .collect(Collectors.toSet());
    subnets =
        now.stream()
            .filter(one -> bridges.contains(one.device()))
            .map(one -> Cidr.parse(one.address() + "/" + one.prefixLength()))
            .toList();
    addresses = now;
  }

  /** As of the last {@link #refresh} that succeeded. */
  public List<Cidr> subnets() {
    return subnets;
  }
}
