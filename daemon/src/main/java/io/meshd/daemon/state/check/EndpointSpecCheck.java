package io.meshd.daemon.state.check;

import io.meshd.api.Services;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SiteLabel;
import io.meshd.ipam.Ipv4;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks a service's endpoint spec: mode, published ports, balancing. */
public final class EndpointSpecCheck {
  private EndpointSpecCheck() {}

  private static final int MAX_WEIGHT = 1000;
  private static final Set<String> CLIENT_ADDRESSES =
      Set.of("snat", "overlay", "proxy-v2", "preserve", "preserve-strict");

  /**
   * @return the spec with mode, protocols and publish modes filled in
   */
  static Services.EndpointSpec checked(Services.@Nullable EndpointSpec endpoint) {
    if (endpoint == null) {
      return new Services.EndpointSpec("vip", null);
    }
    String mode = endpoint.mode() == null || endpoint.mode().isEmpty() ? "vip" : endpoint.mode();
    if (!mode.equals("vip") && !mode.equals("dnsrr")) {
      throw Refusal.invalid("invalid endpoint mode \"" + mode + "\": use vip or dnsrr");
    }
    checkBalancing(endpoint.balancing());
    boolean ingressWithDnsrr = Boolean.TRUE.equals(endpoint.ingressDnsrr());
    List<Services.PortConfig> ports = null;
    if (endpoint.ports() != null) {
      ports = ports(endpoint.ports(), mode.equals("dnsrr") && !ingressWithDnsrr);
    }
    return endpoint.with(mode, ports);
  }

  private static List<Services.PortConfig> ports(
      List<Services.PortConfig> given, boolean hostModeOnly) {
    List<Services.PortConfig> ports = new ArrayList<>();
    for (Services.PortConfig port : given) {
      Services.PortConfig filled = port(port);
      if (hostModeOnly && ServiceSpecs.ingress(filled)) {
        throw Refusal.invalid(
            "EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
      }
      if (ports.stream().anyMatch(other -> samePublishedPort(other, filled))) {
        throw Refusal.invalid("EndpointSpec: duplicate published ports provided");
      }
      ports.add(filled);
    }
    return List.copyOf(ports);
  }

  private static boolean samePublishedPort(Services.PortConfig a, Services.PortConfig b) {
    int number = ServiceSpecs.publishedPort(a);
    return number != 0
        && number == ServiceSpecs.publishedPort(b)
        && ServiceSpecs.protocol(a).equals(ServiceSpecs.protocol(b))
        && ServiceSpecs.shareAddress(a, b);
  }

  private static Services.PortConfig port(Services.PortConfig port) {
    String protocol = ServiceSpecs.protocol(port);
    if (!protocol.equals("tcp") && !protocol.equals("udp")) {
      throw Refusal.invalid(
          "EndpointSpec: protocol " + protocol + " is not supported: use tcp or udp");
    }
    String mode =
        port.publishMode() == null || port.publishMode().isEmpty() ? "ingress" : port.publishMode();
    if (!mode.equals("ingress") && !mode.equals("host")) {
      throw Refusal.invalid("EndpointSpec: invalid publish mode " + mode + ": use ingress or host");
    }
    if (port.targetPort() < 1 || port.targetPort() > 65535) {
      throw Refusal.invalid(
          "EndpointSpec: invalid target port " + port.targetPort() + ": use 1 to 65535");
    }
    int published = ServiceSpecs.publishedPort(port);
    if (published < 0 || published > 65535) {
      throw Refusal.invalid(
          "EndpointSpec: invalid published port " + published + ": use 1 to 65535");
    }
    return new Services.PortConfig(
        port.name(),
        protocol,
        port.targetPort(),
        published == 0 ? null : published,
        mode,
        hostIp(port.hostIp()),
        clientAddress(port.clientAddress(), protocol, mode),
        port.allow(),
        port.floatingIps());
  }

  /** The checked address, or null for all addresses (0.0.0.0 or nothing given). */
  private static @Nullable String hostIp(@Nullable String address) {
    if (address == null || address.isEmpty() || address.equals("0.0.0.0")) {
      return null;
    }
    try {
      return Ipv4.format(Ipv4.parse(address));
    } catch (IllegalArgumentException e) {
      throw Refusal.invalid(
          "EndpointSpec: invalid address " + address + " of a published port: use an IPv4 address");
    }
  }

  private static @Nullable String clientAddress(
      @Nullable String asked, String protocol, String mode) {
    if (asked == null || asked.isEmpty()) {
      return null;
    }
    if (!CLIENT_ADDRESSES.contains(asked)) {
      throw Refusal.invalid(
          "EndpointSpec: invalid client address mode %s: use snat, overlay, proxy-v2, preserve or preserve-strict"
              .formatted(asked));
    }
    if (mode.equals("host") && !asked.equals("snat")) {
      throw Refusal.invalid(
          "EndpointSpec: client address mode %s can't be used with a port published in host mode"
              .formatted(asked));
    }
    if (asked.equals("proxy-v2") && !protocol.equals("tcp")) {
      throw Refusal.invalid(
          "EndpointSpec: client address mode proxy-v2 requires tcp: the PROXY header is sent at"
              + " the start of a connection, and udp has no connections");
    }
    return asked;
  }

  private static void checkBalancing(Services.@Nullable Balancing balancing) {
    if (balancing == null) {
      return;
    }
    String affinity = balancing.affinity();
    if (affinity != null && !affinity.equals("none") && !affinity.equals("client-ip")) {
      throw Refusal.invalid(
          "EndpointSpec: invalid endpoint affinity \"" + affinity + "\": use none or client-ip");
    }
    Long slowStart = balancing.slowStart();
    if (slowStart != null && slowStart < 0) {
      throw Refusal.invalid("EndpointSpec: endpoint slow start cannot be negative");
    }
    SiteLabel site = SiteLabel.of(balancing);
    if (site != null && !site.isValid()) {
      throw Refusal.invalid(
          "EndpointSpec: invalid endpoint-prefer-same \"%s\": use the key of one node label, without a value, such as zone"
              .formatted(balancing.preferSame()));
    }
    weights(balancing)
        .forEach(
            (node, weight) -> {
              if (weight < 0 || weight > MAX_WEIGHT) {
                throw Refusal.invalid(
                    "EndpointSpec: invalid endpoint weight %s of node %s: use 0 to %s"
                        .formatted(weight, node, MAX_WEIGHT));
              }
            });
  }

  /**
   * Refuses invalid allow-lists and floating addresses, and weights for unknown nodes, except
   * removed ones with a weight in {@code old}.
   */
  public static void checkNodes(
      Map<String, NodeRecord> nodes,
      int format,
      Services.ServiceSpec spec,
      Services.@Nullable ServiceSpec old) {
    AllowListCheck.check(spec);
    FloatingIps.check(spec, nodes.values());
    Set<String> known = old == null ? Set.of() : weights(old).keySet();
    for (String node : weights(spec).keySet()) {
      boolean exists =
          nodes.containsKey(node)
              || nodes.values().stream().anyMatch(n -> n.hostname().equals(node))
              || (format >= CommandFormat.WEIGHTS_IN_ANY_CASE && matchesInOtherCase(nodes, node));
      if (!exists && !known.contains(node)) {
        throw Refusal.notFound("node", node);
      }
    }
  }

  /** Only if every node would apply such a weight. */
  private static boolean matchesInOtherCase(Map<String, NodeRecord> nodes, String hostname) {
    return nodes.values().stream().allMatch(n -> n.knows(CommandFormat.WEIGHTS_IN_ANY_CASE))
        && nodes.values().stream().anyMatch(n -> n.hostname().equalsIgnoreCase(hostname));
  }

  private static Map<String, Integer> weights(Services.ServiceSpec spec) {
    Services.EndpointSpec endpoint = spec.endpointSpec();
    return endpoint == null ? Map.of() : weights(endpoint.balancing());
  }

  private static Map<String, Integer> weights(Services.@Nullable Balancing balancing) {
    return balancing == null || balancing.weights() == null ? Map.of() : balancing.weights();
  }
}
