package io.meshd.daemon.network.dns;

import com.google.common.collect.Maps;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import io.meshd.ipam.Ipv6;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The names of one network. Immutable. */
public final class Zone {
  private final List<Cidr> subnets;
  private final Map<DomainName, NameRecords> names;
  private final @Nullable Ipv6Mapping ipv6Mapping;
  private final @Nullable Zone lastResort;

  /** The network's IPv6 subnet, and the mapping between its IPv4 and IPv6 addresses. */
  private record Ipv6Mapping(Cidr6 subnet, DualStackSubnet pairs) {}

  private Zone(
      List<Cidr> subnets,
      Map<DomainName, NameRecords> names,
      @Nullable Ipv6Mapping ipv6Mapping,
      @Nullable Zone lastResort) {
    this.subnets = subnets;
    this.names = names;
    this.ipv6Mapping = ipv6Mapping;
    this.lastResort = lastResort;
  }

  /**
   * Names of services whose ready tasks are all on other networks. They count only if no zone of
   * the client has the name: during an update the others may lead to the old tasks. Null for none.
   */
  @Nullable Zone lastResort() {
    return lastResort;
  }

  @Nullable NameRecords find(DomainName name) {
    return names.get(name);
  }

  /** Whether the address is in one of the network's IPv4 subnets. */
  boolean contains(int address) {
    for (Cidr subnet : subnets) {
      if (subnet.contains(address)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the address is in the network's IPv6 subnet. */
  boolean contains(Ipv6 address) {
    return ipv6Mapping != null && ipv6Mapping.subnet.contains(address);
  }

  /** Whether names also have AAAA records. */
  boolean hasIpv6() {
    return ipv6Mapping != null;
  }

  /** The IPv6 address that belongs to an IPv4 address; only for a zone with IPv6. */
  Ipv6 ipv6Of(int address) {
    return Objects.requireNonNull(ipv6Mapping).pairs.ipv6Of(address);
  }

  /** The PTR record of an IPv6 address, found by the IPv4 address that belongs to it; or null. */
  @Nullable NameRecords pointer(Ipv6 address) {
    OptionalInt other =
        ipv6Mapping == null ? OptionalInt.empty() : ipv6Mapping.pairs.ipv4Of(address);
    DomainName name =
        other.isPresent() ? DomainName.parse(ReverseNames.name(other.getAsInt())) : null;
    return name == null ? null : names.get(name);
  }

  /**
   * Collects names, each also with the network's name appended. If a name has several sources,
   * services and aliases win over endpoints, and these over tasks.
   */
  public static final class Builder {
    private final String network;
    private final List<String> subnets;
    private final Map<String, NameRecords> chosenNames = new HashMap<>();
    private final Map<String, Set<Integer>> generatedNames = new HashMap<>();
    private final Map<DomainName, NameRecords> others = new HashMap<>();
    private @Nullable Ipv6Mapping ipv6Mapping;
    private @Nullable Builder lastResort;

    /** {@code subnet}: IPv4 CIDR. */
    public Builder(String network, String subnet) {
      this(network, List.of(subnet));
    }

    /** {@code subnets}: IPv4 CIDRs. */
    Builder(String network, List<String> subnets) {
      this.network = network;
      this.subnets = subnets;
    }

    /** Gives each address an IPv6 address too. */
    Builder ipv6(Cidr6 addresses, DualStackSubnet pairs) {
      ipv6Mapping = new Ipv6Mapping(addresses, pairs);
      return this;
    }

    /** The names of {@link Zone#lastResort}. */
    Builder lastResort() {
      Builder builder = lastResort;
      if (builder == null) {
        builder = new Builder(network, subnets);
        lastResort = builder;
      }
      return builder;
    }

    /** Adds addresses, perhaps none, to a name that a user chose. */
    public void name(String name, List<Integer> addresses) {
      names(List.of(name), addresses);
    }

    /** The same for several names, which share their records. */
    void names(Collection<String> names, List<Integer> addresses) {
      NameRecords shared = records(new HashSet<>(addresses));
      names.forEach(name -> chosenNames.merge(name, shared, ZonePart::union));
    }

    /** Adds an address to a generated name, which gives way to a chosen one. */
    void taskName(String name, int address) {
      generatedNames.computeIfAbsent(name, n -> new LinkedHashSet<>()).add(address);
    }

    /** Sets the PTR record of an address: {@code name} with the network's name appended. */
    void pointer(int address, String name) {
      DomainName target = DomainName.parse(name + "." + network);
      if (target != null) {
        put(others, ReverseNames.name(address), new NameRecords.Pointer(target));
      }
    }

    /** {@code service}: _port._proto.name. */
    void ports(String service, int port, List<NameRecords.Target> targets) {
      putBoth(others, service, new NameRecords.Ports(port, targets));
    }

    /** {@code name} with the network's name appended. */
    @Nullable DomainName full(String name) {
      return DomainName.parse(name + "." + network);
    }

    public Zone build() {
      return build(List.of(part()));
    }

    /** A zone with this builder's subnets, and only the names of these parts. */
    Zone build(List<ZonePart> parts) {
      List<ZonePart> lastResorts = new ArrayList<>();
      for (ZonePart part : parts) {
        if (part.lastResort() != null) {
          lastResorts.add(part.lastResort());
        }
      }
      return new Zone(
          subnets.stream().map(Cidr::parse).toList(),
          ZonePart.merge(parts),
          ipv6Mapping,
          lastResorts.isEmpty() ? null : build(lastResorts));
    }

    /** The collected names. Add no others afterwards. */
    ZonePart part() {
      return new ZonePart(
          others,
          parsed(Maps.transformValues(generatedNames, Builder::records)),
          parsed(chosenNames),
          lastResort == null ? null : lastResort.part());
    }

    private Map<DomainName, NameRecords> parsed(Map<String, NameRecords> byName) {
      Map<DomainName, NameRecords> names = HashMap.newHashMap(2 * byName.size());
      byName.forEach((name, records) -> putBoth(names, name, records));
      return names;
    }

    private static NameRecords records(Set<Integer> addresses) {
      int[] sorted = new int[addresses.size()];
      int count = 0;
      for (int address : addresses) {
        sorted[count++] = address;
      }
      Arrays.sort(sorted);
      return new NameRecords.Addresses(sorted);
    }

    private void putBoth(Map<DomainName, NameRecords> names, String name, NameRecords records) {
      put(names, name, records);
      put(names, name + "." + network, records);
    }

    /** Skips a name that no message can carry, since it cannot be asked for. */
    private static void put(Map<DomainName, NameRecords> names, String name, NameRecords records) {
      DomainName key = DomainName.parse(name);
      if (key != null) {
        names.put(key, records);
      }
    }
  }
}
