package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.LabelKeys;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An overlay network with its allocated VNI, subnet and gateway.
 *
 * @param vni VXLAN network identifier, 24 bits (RFC 7348), from 4096
 * @param subnet IPv4 CIDR, 10.0.1.0/24
 * @param ipRange the part of the subnet that addresses are taken from, or null for all of it
 * @param gateway 10.0.1.1
 * @param ingress true for the network that carries published ports to tasks without a network of
 *     their own
 * @param swarm what a Docker Swarm decides about a network adopted from it; null for the cluster's
 *     own networks
 * @param ipv6 null for a network with IPv4 only
 * @param auxiliaryAddresses addresses that are never allocated, by the names that the user gave
 *     them; null for none
 * @param moreSubnets IPv4 subnets after the first, in the user's order; null for none. Addresses
 *     come from the first subnet that has one left. All subnets share one VNI, and endpoints reach
 *     each other without a router.
 */
public record NetworkRecord(
    String id,
    long version,
    String createdAt,
    String name,
    int vni,
    String subnet,
    @Nullable String ipRange,
    String gateway,
    boolean attachable,
    boolean internal,
    boolean ingress,
    Map<String, String> options,
    Map<String, String> labels,
    @Nullable AdoptedNetwork swarm,
    @Nullable Ipv6Subnet ipv6,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Map<String, String> auxiliaryAddresses,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<Ipv4Subnet> moreSubnets) {
  /** Docker's option for the MTU of the underlay. */
  public static final String MTU_OPTION = "com.docker.network.driver.mtu";

  /** Docker's driver option for encryption. Its presence counts, not its value (libnetwork). */
  public static final String ENCRYPTED_OPTION = "encrypted";

  /** The label or driver option with the policy of services that have none of their own. */
  public static final String DEFAULT_POLICY = LabelKeys.DEFAULT_POLICY;

  /**
   * Whether users' containers can join on some node: on any if it is attachable, or else on the
   * node of its Compose project. The managers check the node.
   */
  public boolean admitsContainers() {
    return attachable || labels.containsKey(ComposeLabels.NODE);
  }

  /** allow, deny or audit. */
  public String defaultPolicy() {
    return defaultPolicy(labels, options);
  }

  /** A label wins over an option. Other values, which an earlier meshd stored, mean allow. */
  public static String defaultPolicy(
      @Nullable Map<String, String> labels, @Nullable Map<String, String> options) {
    String value = labels == null ? null : labels.get(DEFAULT_POLICY);
    if (value == null && options != null) {
      value = options.get(DEFAULT_POLICY);
    }
    return value != null && List.of("deny", "audit").contains(value) ? value : "allow";
  }

  /** This network with newer decisions of its Docker Swarm. */
  public NetworkRecord withSwarm(long newVersion, AdoptedNetwork other) {
    return with(newVersion, options, labels, other);
  }

  /** This network with one label in place of all that were meant as its default policy. */
  public NetworkRecord withDefaultPolicy(long newVersion, String policy) {
    Map<String, String> newLabels = withoutDefaultPolicy(labels);
    newLabels.put(DEFAULT_POLICY, policy);
    return with(newVersion, withoutDefaultPolicy(options), newLabels, swarm);
  }

  private static Map<String, String> withoutDefaultPolicy(Map<String, String> all) {
    Map<String, String> rest = new TreeMap<>(all);
    rest.keySet().removeIf(key -> key.matches("(?i)(io\\.)?meshd?\\.default[-_]?policy"));
    return rest;
  }

  private NetworkRecord with(
      long newVersion,
      Map<String, String> newOptions,
      Map<String, String> newLabels,
      @Nullable AdoptedNetwork other) {
    return new NetworkRecord(
        id,
        newVersion,
        createdAt,
        name,
        vni,
        subnet,
        ipRange,
        gateway,
        attachable,
        internal,
        ingress,
        newOptions,
        newLabels,
        other,
        ipv6,
        auxiliaryAddresses,
        moreSubnets);
  }

  /** All IPv4 subnets, in the order in which they are filled. */
  public List<Ipv4Subnet> subnets() {
    List<Ipv4Subnet> all = new ArrayList<>();
    all.add(new Ipv4Subnet(subnet, ipRange, gateway));
    if (moreSubnets != null) {
      all.addAll(moreSubnets);
    }
    return all;
  }

  /** Subnets for a sentence: {@code 10.1.0.0/24, 10.2.0.0/24}. */
  public static String text(List<Ipv4Subnet> subnets) {
    return subnets.stream().map(Ipv4Subnet::subnet).collect(Collectors.joining(", "));
  }

  /** The subnet that has the address, which must be one of the network's. */
  public Ipv4Subnet subnetOf(String address) {
    List<Ipv4Subnet> all = subnets();
    return all.stream().filter(one -> one.contains(address)).findFirst().orElse(all.getFirst());
  }

  /** The subnets that an endpoint with this address reaches by a route; null for none. */
  public @Nullable List<String> subnetsBeside(String address) {
    String own = subnetOf(address).subnet();
    return moreSubnets == null
        ? null
        : subnets().stream().map(Ipv4Subnet::subnet).filter(one -> !one.equals(own)).toList();
  }

  /** Adds the prefix length of its subnet to an address of the network: {@code 10.0.1.3/24}. */
  public String withPrefix(String address) {
    return address + "/" + subnetOf(address).prefixLength();
  }

  /** The pairing of the network's IPv4 and IPv6 addresses; null without IPv6. */
  public @Nullable DualStackSubnet pairs() {
    if (ipv6 == null) {
      return null;
    }
    String range = ipv6.ipRange() == null ? ipv6.subnet() : ipv6.ipRange();
    return new DualStackSubnet(Cidr.parse(subnet), Cidr6.parse(range));
  }

  /** The IPv6 address paired with an IPv4 address of the network; null without IPv6. */
  public @Nullable String ipv6Of(String address) {
    DualStackSubnet pairs = pairs();
    return pairs == null ? null : pairs.ipv6Of(Ipv4.parse(address)).toString();
  }

  /** {@link #ipv6Of} with the prefix length of the subnet: fd00:9::3/64. */
  public @Nullable String ipv6WithPrefix(String address) {
    return ipv6 == null ? null : ipv6Of(address) + "/" + ipv6.prefixLength();
  }

  /** The IPv4 address paired with an IPv6 address of the network; null if there is none. */
  public @Nullable String ipv4Of(String address) {
    DualStackSubnet pairs = pairs();
    if (ipv6 == null || pairs == null) {
      return null;
    }
    Ipv6 wanted = Ipv6.parse(address);
    // The user may have chosen both gateways, which then need not be a pair.
    if (wanted.equals(Ipv6.parse(ipv6.gateway()))) {
      return gateway;
    }
    OptionalInt found = pairs.ipv4Of(wanted);
    return found.isPresent() ? Ipv4.format(found.getAsInt()) : null;
  }

  /** Whether traffic between nodes is encrypted. */
  public boolean encrypted() {
    return options.containsKey(ENCRYPTED_OPTION);
  }
}
