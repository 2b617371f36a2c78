package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.socket.ListeningPort;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The ingress ports that are closed to IPv6 clients because DOCKER-USER restricts them for IPv4
 * only. A Docker Swarm has no ingress over IPv6, so its administrator had no reason to write rules
 * for that. An IPv6 client is treated like an IPv4 client that no rule names ({@link
 * UnlistedClient}), until DOCKER-USER of ip6tables has a rule for the port.
 *
 * @param byDevice the closed ports for each incoming interface, as iptables names them: eth0, eth+,
 *     or + for all. The first entry that matches applies
 */
record Ipv4OnlyPorts(Map<String, List<ListeningPort>> byDevice) {
  static final Ipv4OnlyPorts NONE = new Ipv4OnlyPorts(Map.of());

  private static final Comparator<String> SPECIFIC_FIRST =
      Comparator.comparing((String device) -> device.endsWith("+"))
          .thenComparingInt(device -> -device.length())
          .thenComparing(Comparator.naturalOrder());

  static Ipv4OnlyPorts of(List<DockerUserChain> chains, Collection<ListeningPort> ports) {
    List<UnlistedClient> clients =
        chains.stream()
            .filter(user -> !user.ipv6() && user.denies())
            .map(UnlistedClient::new)
            .toList();
    if (clients.isEmpty()) {
      return NONE;
    }
    Set<String> overIpv4 =
        ports.stream()
            .filter(port -> port.isIn(false))
            .map(String::valueOf)
            .collect(Collectors.toSet());
    List<ListeningPort> undecided =
        ports.stream()
            .filter(port -> port.isIn(true) && overIpv4.contains(port.toString()))
            .filter(
                port ->
                    chains.stream()
                        .noneMatch(user -> user.ipv6() && DockerUserReview.covers(user, port)))
            .toList();
    Map<String, List<ListeningPort>> byDevice = new TreeMap<>(SPECIFIC_FIRST);
    for (String device : clients.stream().flatMap(UnlistedClient::devices).distinct().toList()) {
      byDevice.put(
          device,
          undecided.stream()
              .filter(port -> clients.stream().anyMatch(client -> client.isDenied(device, port)))
              .toList());
    }
    return new Ipv4OnlyPorts(byDevice);
  }

  /** The ports that are closed on an interface. */
  List<ListeningPort> on(String device) {
    for (var entry : byDevice.entrySet()) {
      if (DockerUserView.names(entry.getKey(), device)) {
        return entry.getValue();
      }
    }
    return List.of();
  }

  /** The ports that are closed on any interface. */
  Set<ListeningPort> all() {
    return byDevice.values().stream().flatMap(List::stream).collect(Collectors.toSet());
  }
}
