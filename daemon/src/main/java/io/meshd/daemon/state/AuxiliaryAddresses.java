package io.meshd.daemon.state;

import io.meshd.api.Networks;
import io.meshd.ipam.Ipv4;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of a network that belong to machines outside the cluster ({@code --aux-address
 * router=10.1.0.5}): no task, endpoint or virtual IP gets one.
 */
public final class AuxiliaryAddresses {
  private AuxiliaryAddresses() {}

  /** All that a request names, of both address families. */
  public static Map<String, String> of(Networks.CreateRequest request) {
    Map<String, String> all = new TreeMap<>();
    bySubnet(request).forEach(all::putAll);
    return all;
  }

  private static List<Map<String, String>> bySubnet(Networks.CreateRequest request) {
    Networks.Ipam ipam = request.ipam();
    return ipam == null || ipam.config() == null
        ? List.of()
        : ipam.config().stream()
            .map(Networks.IpamConfig::auxiliaryAddresses)
            .filter(Objects::nonNull)
            .toList();
  }

  /** Refuses a name with two addresses: the network's record has one for each name. */
  public static void checkNames(Networks.CreateRequest request) {
    Map<String, String> all = new TreeMap<>();
    for (Map<String, String> addresses : bySubnet(request)) {
      addresses.forEach(
          (name, address) -> {
            String other = all.put(name, address);
            if (other != null && !other.equals(address)) {
              throw Refusal.invalid(
                  "ipam configuration: auxiliary addresses %s and %s have the same name %s"
                      .formatted(other, address, name));
            }
          });
    }
  }

  /**
   * Checks the addresses of a request, and returns them for its network's record, null for none.
   *
   * @param subnets the network's, if the user has chosen them; else empty
   */
  public static @Nullable Map<String, String> check(
      Networks.CreateRequest request, List<Ipv4Subnet> subnets) {
    Map<String, String> all = of(request);
    for (Map.Entry<String, String> each : all.entrySet()) {
      String named = "auxiliary address " + each.getKey() + "=" + each.getValue();
      if (subnets.isEmpty()) {
        throw Refusal.invalid("ipam configuration: " + named + " needs a subnet that contains it");
      }
      String address;
      try {
        address = Ipv4.format(Ipv4.parse(each.getValue()));
      } catch (IllegalArgumentException _) {
        throw Refusal.invalid("ipam configuration: " + named + " is not an IPv4 address");
      }
      Ipv4Subnet subnet =
          subnets.stream()
              .filter(one -> one.contains(address))
              .findFirst()
              .orElseThrow(
                  () ->
                      Refusal.invalid(
                          "ipam configuration: subnet %s does not contain %s"
                              .formatted(NetworkRecord.text(subnets), named)));
      if (address.equals(subnet.gateway())) {
        throw Refusal.invalid("ipam configuration: " + named + " is the gateway");
      }
    }
    return all.isEmpty() ? null : Collections.unmodifiableMap(all);
  }
}
