package io.meshd.daemon.state.check;

import io.meshd.api.FixedText;
import io.meshd.api.Networks;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.Refusal;
import io.meshd.ipam.AddressPool;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Checks a request to create a network by itself, without looking at other networks. */
public final class NetworkRequestCheck {
  private NetworkRequestCheck() {}

  private static final Set<String> PREDEFINED = Set.of("bridge", "host", "none", "default");
  private static final String GATEWAY_BRIDGE = "docker_gwbridge";

  /** Minimum underlay MTU for IPv6: 1280 (RFC 8200 section 5) plus VXLAN and encryption. */
  private static final int MIN_UNDERLAY_MTU = 1360;

  /** The IPv4 addressing that the user chose; null where nothing was chosen. */
  public record Addressing(@Nullable Cidr subnet, @Nullable Cidr range, @Nullable String gateway) {
    static final Addressing NONE = new Addressing(null, null, null);
  }

  /** The IPv6 addressing that the user chose; null where nothing was chosen. */
  public record Addressing6(@Nullable Cidr6 subnet, @Nullable Cidr6 range, @Nullable Ipv6 gateway) {
    static final Addressing6 NONE = new Addressing6(null, null, null);
  }

  public static void check(Networks.CreateRequest request) {
    boolean ingress = Boolean.TRUE.equals(request.ingress());
    if (ingress && Boolean.TRUE.equals(request.attachable())) {
      throw Refusal.invalid("ingress network cannot be attachable");
    }
    checkName(request.name());
    String driver = request.driver();
    if (driver != null && !driver.isEmpty() && !driver.equals("overlay")) {
      throw Refusal.invalid(
          "network driver \"%s\" is not supported: only \"overlay\" networks can be created"
              .formatted(driver));
    }
    String scope = request.scope();
    if (scope != null && !scope.isEmpty() && !scope.equals("swarm") && !scope.equals("global")) {
      throw Refusal.invalid(
          "network scope \"%s\" is not supported: overlay networks have scope \"swarm\""
              .formatted(scope));
    }
    if (Boolean.TRUE.equals(request.configOnly()) || !request.configNetwork().isEmpty()) {
      throw Refusal.invalid(
          "config-only networks are not supported: set the options on the network itself");
    }
    if (Boolean.TRUE.equals(request.enableIpv6())) {
      checkIpv6(request);
    }
    if (Boolean.FALSE.equals(request.enableIpv4())) {
      throw Refusal.invalid("IPv4 cannot be disabled in a Swarm scoped network");
    }
  }

  public static void checkName(String name) {
    ObjectNames.check(name);
    if (PREDEFINED.contains(name)) {
      throw new Refusal(
          Outcome.Reason.FORBIDDEN, name + " is a pre-defined network and cannot be created");
    }
    if (name.equals(GATEWAY_BRIDGE)) {
      throw Refusal.alreadyExists(FixedText.NETWORK_NAME_TAKEN.text(name));
    }
  }

  private static void checkIpv6(Networks.CreateRequest request) {
    if (Boolean.TRUE.equals(request.ingress())) {
      throw Refusal.invalid("the ingress network supports only IPv4: omit --ipv6");
    }
    String mtu = request.options() == null ? null : request.options().get(NetworkRecord.MTU_OPTION);
    if (mtu != null && mtu.matches("[0-9]{2,5}") && Integer.parseInt(mtu) < MIN_UNDERLAY_MTU) {
      throw Refusal.invalid(
          "%s=%s leaves less than the 1280 bytes that IPv6 needs: use %s or more"
              .formatted(NetworkRecord.MTU_OPTION, mtu, MIN_UNDERLAY_MTU));
    }
  }

  /** Reads the request's IPv4 addressing, one for each subnet; refuses in swarmkit's words. */
  public static List<Addressing> addressing(Networks.CreateRequest request) {
    List<Networks.IpamConfig> configs = configs(request, false);
    List<Addressing> subnets = configs.stream().map(NetworkRequestCheck::addressing).toList();
    if (subnets.size() < 2) {
      return subnets.isEmpty() ? List.of(Addressing.NONE) : subnets;
    }
    if (subnets.contains(Addressing.NONE)) {
      throw Refusal.invalid(
          "ipam configuration: a network with multiple subnets must specify each subnet");
    }
    if (Boolean.TRUE.equals(request.enableIpv6())) {
      throw Refusal.invalid(
          "an overlay network with IPv6 can have only one IPv4 subnet, not "
              + subnets.size()
              + ": use one that is large enough, or omit --ipv6");
    }
    return subnets;
  }

  /** Reads the request's IPv6 addressing. */
  public static Addressing6 addressing6(Networks.CreateRequest request) {
    List<Networks.IpamConfig> configs = configs(request, true);
    if (configs.isEmpty()) {
      return Addressing6.NONE;
    }
    if (configs.size() > 1) {
      throw Refusal.invalid(
          "an overlay network can have only one IPv6 subnet, not " + configs.size());
    }
    Networks.IpamConfig config = configs.getFirst();
    if (!Boolean.TRUE.equals(request.enableIpv6())) {
      throw Refusal.invalid(
          "subnet " + config.subnet() + " is an IPv6 subnet, which requires --ipv6");
    }
    return Ipv6RequestCheck.addressing(config);
  }

  /** The IPAM configurations for one address family. */
  private static List<Networks.IpamConfig> configs(Networks.CreateRequest request, boolean ipv6) {
    Networks.Ipam ipam = request.ipam();
    if (ipam == null) {
      return List.of();
    }
    String driver = ipam.driver();
    if (driver != null && !driver.isEmpty() && !driver.equals("default")) {
      throw Refusal.invalid("IPAM driver \"" + driver + "\" is not supported: only \"default\" is");
    }
    List<Networks.IpamConfig> configs = ipam.config() == null ? List.of() : ipam.config();
    return configs.stream().filter(config -> Ipv6Subnet.isAskedBy(config) == ipv6).toList();
  }

  private static Addressing addressing(Networks.IpamConfig config) {
    String subnetText = orEmpty(config.subnet());
    String rangeText = orEmpty(config.ipRange());
    String gateway = orEmpty(config.gateway());
    if (subnetText.isEmpty()) {
      if (!rangeText.isEmpty() || !gateway.isEmpty()) {
        throw Refusal.invalid("every ip-range or gateway must have a corresponding subnet");
      }
      return Addressing.NONE;
    }
    Cidr subnet = subnet(subnetText);
    Cidr range = rangeText.isEmpty() ? null : range(subnet, rangeText);
    if (!gateway.isEmpty()) {
      checkGateway(subnet, gateway);
    }
    return new Addressing(subnet, range, gateway.isEmpty() ? null : gateway);
  }

  /** Reads a part of the request, or refuses it by its name. */
  public static <T> T parse(String name, String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw Refusal.invalid("ipam configuration: invalid " + name + " " + text);
    }
  }

  static void requireInside(boolean inside, Object subnet, String what) {
    if (!inside) {
      throw Refusal.invalid("ipam configuration: subnet " + subnet + " does not contain " + what);
    }
  }

  static Cidr subnet(String text) {
    Cidr subnet = parse("subnet", text, Cidr::parse);
    if (subnet.prefix() < AddressPool.MIN_PREFIX || subnet.prefix() > AddressPool.MAX_PREFIX) {
      throw Refusal.invalid(
          "ipam configuration: invalid subnet %s: its prefix length must be between 8 and 30"
              .formatted(text));
    }
    int first = subnet.network() >>> 24;
    if (first == 0 || first == 127 || first >= 224) {
      throw Refusal.invalid(
          "ipam configuration: invalid subnet "
              + text
              + ": it is a reserved range that cannot be assigned to hosts");
    }
    return subnet;
  }

  private static Cidr range(Cidr subnet, String text) {
    Cidr range = parse("range", text, Cidr::parse);
    requireInside(subnet.contains(range), subnet, "range " + text);
    return range;
  }

  private static void checkGateway(Cidr subnet, String text) {
    int gateway = parse("gateway", text, Ipv4::parse);
    requireInside(subnet.contains(gateway), subnet, "gateway " + text);
    long offset = subnet.offset(gateway);
    if (offset == 0 || offset == subnet.size() - 1) {
      throw Refusal.invalid(
          "ipam configuration: invalid gateway %s: it is the network or broadcast address of %s"
              .formatted(text, subnet));
    }
  }

  public static String orEmpty(@Nullable String text) {
    return text == null ? "" : text;
  }
}
