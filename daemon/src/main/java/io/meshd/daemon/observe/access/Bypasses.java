package io.meshd.daemon.observe.access;

import io.meshd.api.Access;
import io.meshd.api.Access.Admission;
import io.meshd.api.Access.Flag;
import io.meshd.api.Access.Kind;
import io.meshd.api.Access.Way;
import io.meshd.api.Services;
import io.meshd.daemon.state.BridgeLabels;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.view.PlaintextPorts;
import io.meshd.ipam.AddressSet;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the ways into a service that undo its policy, an allow-list or encryption. Pure. */
final class Bypasses {
  private static final String POLICY = "policy";
  private static final String ALLOW_LIST = "allow-list";

  private final ClusterState state;
  private final ServiceRecord service;
  private final List<Way> ways;
  private final List<String> connected;
  private final @Nullable PlaintextPorts plaintext;

  /** {@code connected}: as {@link ServiceWays#connected}. */
  Bypasses(
      ClusterState state, ServiceRecord service, List<Way> ways, List<NetworkRecord> connected) {
    this.connected = connected.stream().map(NetworkRecord::name).toList();
    this.state = state;
    this.service = service;
    this.ways = ways;
    plaintext = PlaintextPorts.of(state, service);
  }

  List<Flag> of(Way way) {
    Access.Port port = way.port();
    if (port != null) {
      if (isLoopback(port)) {
        return ofEncryption(way).stream().toList(); // only the node's own programs connect
      }
      return Stream.of(
              ofPolicy(way, port, listed -> listedTaskAddress(listed, port)),
              ofAllowList(way, port),
              ofEncryption(way))
          .flatMap(Optional::stream)
          .toList();
    }
    if (hasAllowFrom()
        && connected.containsAll(way.networks())
        && way.admitted().contains(Admission.ALL)) {
      return List.of(
          connectedByHand(
              way.describe(),
              "run `docker network disconnect NETWORK CONTAINER`, or `meshctl service update --network-add NETWORK SERVICE`"));
    }
    return way.kind() == Kind.LOCAL && hasAllowFrom()
        ? List.of(
            new Flag(
                POLICY,
                "allow-from does not apply to " + way.describe() + ", which is not an overlay",
                "detach the service from that network, or remove allow-from and use a firewall"))
        : List.of();
  }

  /** Flags a port that admits one of a node's addresses, unless {@link #of} flags it already. */
  Optional<Flag> ofAddresses(Way way, String hostname, List<String> addresses) {
    Access.Port port = way.port();
    if (port == null
        || isLoopback(port)
        || of(way).stream().anyMatch(flag -> flag.undoes().equals(POLICY))) {
      return Optional.empty();
    }
    return ofPolicy(
        way,
        port,
        listed ->
            addresses.stream()
                .filter(address -> listed.contains(InetAddress.ofLiteral(address)))
                .map(address -> "node %s (%s)".formatted(hostname, address))
                .findFirst());
  }

  /** Flags a network that one of the service's containers has on a node. */
  List<Flag> ofNetwork(NodeAccess.Network network, String hostname) {
    String name = "network %s of node %s".formatted(network.name(), hostname);
    List<Flag> flags = new ArrayList<>();
    if (hasAllowFrom()
        && ways.stream()
            .noneMatch(
                way -> way.kind() == Kind.LOCAL && way.networks().contains(network.name()))) {
      flags.add(connectedByHand(name, "run `docker network disconnect` on that node"));
    }
    if (network.uplink() && service.ports().stream().anyMatch(port -> port.allow() != null)) {
      flags.add(
          new Flag(
              ALLOW_LIST,
              "allow-lists do not apply to a task's address on %s, whose bridge has the default route"
                  .formatted(name),
              "use a network with a bridge of its own"));
    }
    return flags;
  }

  private static Flag connectedByHand(String network, String fix) {
    return new Flag(
        POLICY,
        "allow-from does not apply to %s, to which a task's container was connected by hand"
            .formatted(network),
        fix);
  }

  private static boolean isLoopback(Access.Port port) {
    String address = port.address();
    return address != null && InetAddress.ofLiteral(address).isLoopbackAddress();
  }

  private Optional<Flag> ofEncryption(Way way) {
    return plaintext == null || way.kind() == Kind.HOST
        ? Optional.empty()
        : Optional.of(new Flag("encryption", plaintext.text(), plaintext.fix()));
  }

  private boolean hasAllowFrom() {
    ServiceAccess access = ServiceAccess.of(service.spec());
    Services.Policy policy = access == null ? null : access.policy();
    return policy != null && policy.allowFrom() != null && !"audit".equals(policy.mode());
  }

  /**
   * A task reaches a published port like any other client. A port without a list on a default-deny
   * network is not flagged, because that is how a public proxy is meant to be set up.
   *
   * @param taskAddress describes an address of an allow-list that tasks connect from
   */
  private Optional<Flag> ofPolicy(
      Way way, Access.Port port, Function<AddressSet, Optional<String>> taskAddress) {
    List<Way> overlays = ways.stream().filter(other -> other.kind() == Kind.OVERLAY).toList();
    if (overlays.isEmpty() && hasAllowFrom() && isOpen(way, port)) {
      return Optional.of(
          new Flag(
              POLICY,
              way.describe() + " admits everybody, because allow-from applies only to overlays",
              "give the port an allow-list instead (" + listLabel(port) + ")"));
    }
    if (overlays.stream().allMatch(overlay -> isOpen(overlay, port))) {
      return Optional.empty();
    }
    String text = "tasks that the policy denies can connect through " + way.describe();
    String intended =
        "; if this is intended, add *:%d/%s to allow-from"
            .formatted(port.target(), port.protocol());
    if (isOpen(way, port)) {
      String fix = "give the port an allow-list (" + listLabel(port) + ")" + intended;
      return hasAllowFrom()
          ? Optional.of(new Flag(POLICY, text + ", which admits everybody", fix))
          : Optional.empty();
    }
    return taskAddress
        .apply(AddressSet.parse(way.admitted().stream().map(Admission::client).toList()))
        .map(
            address ->
                new Flag(
                    POLICY,
                    text + ", whose allow-list includes " + address,
                    "limit the list to the clients' addresses" + intended));
  }

  /** A task has its egress address on its own node, and an address of its node elsewhere. */
  private Optional<String> listedTaskAddress(AddressSet listed, Access.Port port) {
    Optional<String> node =
        state.nodes().values().stream()
            .flatMap(
                each ->
                    Stream.of(each.address(), each.vtep())
                        .filter(address -> listed.contains(InetAddress.ofLiteral(address)))
                        .map(address -> "node %s (%s)".formatted(each.hostname(), address)))
            .min(String::compareTo);
    if (node.isPresent()) {
      return node;
    }
    String own = port.address();
    if (own != null && listed.contains(InetAddress.ofLiteral(own))) {
      return Optional.of("the subnet of " + own + ", in which nodes have addresses");
    }
    Optional<String> egress =
        state.nodes().values().stream()
            .flatMap(
                each ->
                    BridgeLabels.egressAmong(listed, each).stream()
                        .map(
                            subnet ->
                                "the tasks of node %s (%s)".formatted(each.hostname(), subnet)))
            .min(String::compareTo);
    if (egress.isPresent()) {
      return egress;
    }
    boolean ipv6 = state.nodes().values().stream().anyMatch(BridgeLabels::hasIpv6Egress);
    return Stream.concat(
            listed.ipv4().stream()
                .filter(block -> block.prefix() <= BridgeLabels.USUAL_PREFIX)
                .filter(BridgeLabels.USUAL_EGRESS::overlaps)
                .map(Cidr::toString),
            listed.ipv6().stream()
                .filter(block -> ipv6 && block.prefix() <= BridgeLabels.USUAL_PREFIX_IPV6)
                .filter(BridgeLabels.USUAL_EGRESS_IPV6::overlaps)
                .map(Cidr6::toString))
        .findFirst()
        .map(block -> block + ", in which tasks usually have their egress addresses");
  }

  private Optional<Flag> ofAllowList(Way way, Access.Port port) {
    if (!isOpen(way, port)) {
      return Optional.empty();
    }
    return ways.stream()
        .filter(
            other -> other.closed() == null && hasSameTarget(other, port) && !isOpen(other, port))
        .findFirst()
        .map(
            listed ->
                new Flag(
                    ALLOW_LIST,
                    "%s admits everybody to the target of %s, which has an allow-list"
                        .formatted(way.describe(), listed.describe()),
                    "give this port an allow-list too (" + listLabel(port) + ")"));
  }

  private static boolean hasSameTarget(Way way, Access.Port port) {
    Access.Port other = way.port();
    return other != null
        && other.target() == port.target()
        && other.protocol().equals(port.protocol());
  }

  /** Whether the way admits everybody to the port's target. */
  private static boolean isOpen(Way way, Access.Port port) {
    return way.admitted().stream()
        .filter(one -> one.client().equals(Access.EVERYBODY))
        .filter(one -> one.equals(Admission.ALL) || one.protocol().equals(port.protocol()))
        .anyMatch(one -> one.firstPort() <= port.target() && port.target() <= one.lastPort());
  }

  private static String listLabel(Access.Port port) {
    return "io.meshd.port." + port.published() + ".allow";
  }
}
