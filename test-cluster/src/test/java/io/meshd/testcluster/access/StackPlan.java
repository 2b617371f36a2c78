package io.meshd.testcluster.access;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The networks and services of a stack, without the rules that change while it runs.
 *
 * @param restricted the services with {@code allow-to}
 * @param processes those of them that are not containers
 */
record StackPlan(
    Overlay ingress,
    List<Overlay> networks,
    List<Service> services,
    Set<Service> restricted,
    Set<Service> processes) {
  /** Stands for the servers on the host {@code client}. */
  static final Service OUTSIDE =
      new Service(
          "outside", List.of(), List.of(), false, null, List.of(), null, List.of(), null, "");

  static final String NAME = "random";
  static final List<String> PROTOCOLS = List.of("tcp", "udp");

  /** Every task serves these. The second one looks like a client's port. */
  static final List<Integer> TARGETS = List.of(80, 51_820);

  static final int DNS_PORT = 53;

  /** {@code defaultPolicy}: allow, deny or audit. */
  record Overlay(String name, int number, boolean encrypted, boolean ipv6, String defaultPolicy) {
    String fullName() {
      return name.equals("ingress") ? name : NAME + "_" + name;
    }

    String address(int host) {
      return "10.0.%d.%d".formatted(number, host);
    }

    String subnet() {
      return address(0) + "/24";
    }

    String ipv6Of(String ipv4) {
      return "fd00:%d::%x".formatted(number, InetAddress.ofLiteral(ipv4).getAddress()[3]);
    }
  }

  /**
   * @param networks in alphabetical order, as Docker's client sends them
   * @param nodes each has one task
   * @param vip a chosen virtual IP on the first network
   * @param slotAddresses chosen addresses on the first network, or none
   * @param resolver the service that {@code dns:} names by its {@link #fixedAddress}
   * @param publishNetwork the network that a label chooses for ingress ports
   * @param holder the node that holds the service's floating addresses
   */
  record Service(
      String name,
      List<Overlay> networks,
      List<String> nodes,
      boolean dnsrr,
      @Nullable String vip,
      List<String> slotAddresses,
      @Nullable Service resolver,
      List<Published> ports,
      @Nullable Overlay publishNetwork,
      String holder) {
    String fullName() {
      return NAME + "_" + name;
    }

    Optional<String> fixedAddress() {
      return Optional.ofNullable(vip).or(() -> slotAddresses.stream().findFirst());
    }
  }

  /**
   * A port that is published for both TCP and UDP.
   *
   * @param clientAddress snat, overlay, preserve or preserve-strict
   */
  record Published(
      int number, int target, boolean hostMode, List<String> floating, String clientAddress) {
    boolean preserves() {
      return clientAddress.startsWith("preserve");
    }

    boolean usesOverlay() {
      return clientAddress.equals("overlay");
    }
  }
}
