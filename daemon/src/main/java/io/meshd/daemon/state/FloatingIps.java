package io.meshd.daemon.state;

import io.meshd.api.HostAndPort;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.settings.FloatingConstraints;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Ipv6;
import java.net.InetAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The floating addresses of published ports. A port that has any is published on these only. */
public final class FloatingIps {
  private FloatingIps() {}

  /** A port's valid floating addresses in canonical form, each once; empty if it has none. */
  public static List<String> of(PortConfig port) {
    List<String> given = port.floatingIps();
    if (given == null) {
      return List.of();
    }
    return given.stream()
        .map(FloatingIps::canonical)
        .filter(Objects::nonNull)
        .map(Objects::requireNonNull)
        .distinct()
        .toList();
  }

  /** The only addresses on which a port is published; empty for all addresses of a node. */
  public static List<String> boundTo(PortConfig port) {
    String hostIp = port.hostIp();
    List<String> floating = of(port);
    return floating.isEmpty() && hostIp != null ? List.of(hostIp) : floating;
  }

  /** Whether the service closes its floating addresses for the ports that do not name them. */
  public static boolean isExclusive(ServiceSpec spec) {
    return spec.endpointSpec() != null
        && Boolean.TRUE.equals(spec.endpointSpec().floatingExclusive());
  }

  /** Names a port on one of its addresses: 192.0.2.50:443/tcp, or [2001:db8::50]:443/tcp. */
  public static String portName(String address, PortConfig port) {
    return HostAndPort.join(address, ServiceSpecs.publishedPort(port))
        + "/"
        + ServiceSpecs.protocol(port);
  }

  /** Whether both ports are published on a common address. */
  static boolean shareAddress(PortConfig a, PortConfig b) {
    List<String> first = boundTo(a);
    List<String> second = boundTo(b);
    return first.isEmpty() || second.isEmpty() || !Collections.disjoint(first, second);
  }

  /** The node that is reached at an address, or null. */
  public static @Nullable NodeRecord nodeAt(String address, Collection<NodeRecord> nodes) {
    return nodes.stream()
        .filter(node -> node.address().equals(address) || node.vtep().equals(address))
        .findFirst()
        .orElse(null);
  }

  /** Whether a node meets {@link FloatingConstraints}. No node meets an invalid one. */
  public static boolean mayHold(List<String> constraints, NodeRecord node) {
    try {
      return Constraint.allMatch(constraints, node);
    } catch (Refusal _) {
      return false;
    }
  }

  /**
   * Rejects {@link FloatingConstraints} that are invalid, and labels that have no effect, for
   * clients. The state machine accepts any label.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public static void checkConstraints(ServiceSpec spec) {
    List<String> constraints = FloatingConstraints.of(spec.labels());
    for (String text : constraints) {
      try {
        var _ = Constraint.parse(text);
        Constraint.checkAddress(text);
      } catch (Refusal | IllegalArgumentException e) {
        throw new IllegalArgumentException(
            "invalid value \"%s\" of label %s: %s"
                .formatted(text, FloatingConstraints.KEY, e.getMessage()),
            e);
      }
    }
    if ((!constraints.isEmpty() || isExclusive(spec))
        && ServiceSpecs.ports(spec).stream()
            .allMatch(port -> port == null || port.floatingIps() == null)) {
      throw new IllegalArgumentException(
          "label %s needs a port with a floating address: add one, or remove the label"
              .formatted(
                  constraints.isEmpty()
                      ? LabelKeys.PREFIX + ServiceSetting.FLOATING_EXCLUSIVE.word()
                      : FloatingConstraints.KEY));
    }
  }

  /** Refuses floating addresses that cannot work on any network. */
  public static void check(ServiceSpec spec, Collection<NodeRecord> nodes) {
    for (PortConfig port : ServiceSpecs.ports(spec)) {
      for (String text : Objects.requireNonNullElse(port.floatingIps(), List.<String>of())) {
        String problem = problem(port, text, nodes);
        if (problem != null) {
          int number = ServiceSpecs.publishedPort(port);
          throw Refusal.invalid(
              "invalid floating address \"%s\" of port %s/%s: %s"
                  .formatted(
                      text,
                      number == 0 ? port.targetPort() : number,
                      ServiceSpecs.protocol(port),
                      problem));
        }
      }
    }
  }

  private static @Nullable String problem(
      PortConfig port, @Nullable String text, Collection<NodeRecord> nodes) {
    String address = canonical(text);
    if (address == null) {
      return "use a unicast IPv4 or IPv6 address without a prefix length, such as 192.0.2.50";
    }
    if (ServiceSpecs.host(port)) {
      return "the port is published in host mode; use ingress mode, with client-address preserve"
          + " if the task needs the client's address";
    }
    String hostIp = port.hostIp();
    if (hostIp != null && !hostIp.isEmpty() && !hostIp.equals("0.0.0.0")) {
      return "the port is already limited to the address " + hostIp + "; use one of the two";
    }
    NodeRecord node = nodeAt(address, nodes);
    return node == null
        ? null
        : "it is the address of node " + node.hostname() + "; use an unused address of that subnet";
  }

  /** Null unless the text is a unicast address that can be used on a link. */
  private static @Nullable String canonical(@Nullable String text) {
    if (text == null) {
      return null;
    }
    try {
      String literal =
          text.contains(":") ? Ipv6.parse(text).toString() : Ipv4.format(Ipv4.parse(text));
      InetAddress address = InetAddress.ofLiteral(literal);
      boolean special =
          address.isAnyLocalAddress()
              || address.isLoopbackAddress()
              || address.isLinkLocalAddress()
              || address.isMulticastAddress()
              || literal.equals("255.255.255.255");
      return special ? null : Ipv6.textOf(address);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
