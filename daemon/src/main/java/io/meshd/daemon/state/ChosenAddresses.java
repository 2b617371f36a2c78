package io.meshd.daemon.state;

import io.meshd.api.Services;
import io.meshd.api.Services.FixedAddresses;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import io.meshd.ipam.Ipv6;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses that a service's spec chooses on one of its networks. An IPv6 address stands for
 * the IPv4 address that it is paired with ({@link DualStackSubnet}), so all are IPv4 here.
 *
 * @param vip null to allocate any
 * @param slots the address of slot 1 first; empty to allocate any
 */
public record ChosenAddresses(NetworkRecord network, @Nullable String vip, List<String> slots) {
  public static List<String> virtualIps(Services.ServiceSpec spec) {
    FixedAddresses fixed = fixed(spec);
    return fixed == null || fixed.virtualIps() == null ? List.of() : fixed.virtualIps();
  }

  public static List<String> slots(Services.ServiceSpec spec) {
    FixedAddresses fixed = fixed(spec);
    return fixed == null || fixed.slots() == null ? List.of() : fixed.slots();
  }

  private static @Nullable FixedAddresses fixed(Services.ServiceSpec spec) {
    return spec.endpointSpec() == null ? null : spec.endpointSpec().addresses();
  }

  /** The choices on each of the spec's networks, which are IDs; empty if it makes none. */
  public static List<ChosenAddresses> of(
      Services.ServiceSpec spec, Map<String, NetworkRecord> networks) {
    if (virtualIps(spec).isEmpty() && slots(spec).isEmpty()) {
      return List.of();
    }
    return ServiceSpecs.networks(spec).stream()
        .map(config -> networks.get(config.target()))
        .filter(Objects::nonNull)
        .map(network -> on(network, spec))
        .toList();
  }

  public static ChosenAddresses on(NetworkRecord network, Services.ServiceSpec spec) {
    List<String> vips = select(network, virtualIps(spec));
    if (vips.size() > 1) {
      throw Refusal.invalid(
          "a service has one virtual IP on network %s, not %s"
              .formatted(network.name(), String.join(" and ", vips)));
    }
    return new ChosenAddresses(
        network, vips.isEmpty() ? null : vips.getFirst(), select(network, slots(spec)));
  }

  /** The slots' addresses, then the virtual IP. */
  public List<String> all() {
    return Stream.concat(slots.stream(), Stream.ofNullable(vip)).toList();
  }

  /** The address of a slot; null if it has none here. */
  public @Nullable String ofSlot(long slot) {
    return slot >= 1 && slot <= slots.size() ? slots.get((int) slot - 1) : null;
  }

  /** Whether a subnet of the network has the address; refuses a text that is no address. */
  public static boolean contains(NetworkRecord network, String address) {
    try {
      if (!address.contains(":")) {
        return network.subnets().stream().anyMatch(subnet -> subnet.contains(address));
      }
      Ipv6 ipv6 = Ipv6.parse(address);
      return network.ipv6() != null && Cidr6.parse(network.ipv6().subnet()).contains(ipv6);
    } catch (IllegalArgumentException _) {
      throw Refusal.invalid(
          "invalid fixed address \"%s\": use an IPv4 or IPv6 address without a prefix length"
              .formatted(address));
    }
  }

  /** The network's addresses in a list. If it has both families, they must be the same pairs. */
  private static List<String> select(NetworkRecord network, List<String> all) {
    List<String> ipv4 = new ArrayList<>();
    List<String> paired = new ArrayList<>();
    for (String address : all) {
      if (!contains(network, String.valueOf(address))) {
        continue;
      }
      if (address.contains(":")) {
        paired.add(ipv4Of(network, address));
      } else {
        ipv4.add(address);
      }
    }
    if (!ipv4.isEmpty() && !paired.isEmpty() && !ipv4.equals(paired)) {
      throw Refusal.invalid(
          "on network %s each IPv6 address is paired with an IPv4 address, such as %s with %s: list one family, or the same pairs in the same order"
              .formatted(network.name(), network.ipv6Of(ipv4.getFirst()), ipv4.getFirst()));
    }
    return ipv4.isEmpty() ? paired : ipv4;
  }

  private static String ipv4Of(NetworkRecord network, String ipv6) {
    String ipv4 = network.ipv4Of(ipv6);
    if (ipv4 == null) {
      DualStackSubnet pairs = Objects.requireNonNull(network.pairs());
      throw Refusal.invalid(
          "address %s has no IPv4 address to pair with: network %s uses %s to %s"
              .formatted(
                  ipv6,
                  network.name(),
                  pairs.ipv6Of(pairs.ipv4().at(1)),
                  pairs.ipv6Of(pairs.ipv4().at(pairs.ipv4().size() - 2))));
    }
    return ipv4;
  }
}
