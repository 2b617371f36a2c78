package io.meshd.daemon.observe.traffic;

import io.meshd.api.Services;
import io.meshd.api.Traffic;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.network.ingress.StandInAddress;
import io.meshd.daemon.observe.trace.TraceLookup;
import io.meshd.daemon.observe.trace.TraceRoutes;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.TaskNetworks;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Selects the packets to watch: the overlay addresses of a source and a destination. For a service
 * these are its virtual IPs and its tasks' addresses, since a packet to it has first one and then
 * the other.
 */
final class WatchedPair {
  private static final int LONGEST_SECONDS = 600;
  private static final int MOST_PACKETS = 10_000;

  private final ClusterState state;
  private final TraceLookup lookup;

  private WatchedPair(ClusterState state) {
    this.state = state;
    lookup = new TraceLookup(state);
  }

  /**
   * @throws ApiException 404 if a name matches nothing, 400 if the two have no network in common
   */
  static Traffic.Packets of(Exchange exchange, ClusterState state) {
    String source = TraceRoutes.required(exchange, "src");
    String destination = TraceRoutes.required(exchange, "dst");
    int port = number(exchange, "port", 0, 65_535);
    int protocol = port == 0 ? 0 : Objects.equals(exchange.query("protocol"), "udp") ? 17 : 6;
    int seconds = number(exchange, "seconds", 30, LONGEST_SECONDS);
    int most = number(exchange, "most", MOST_PACKETS, MOST_PACKETS);
    WatchedPair pair = new WatchedPair(state);
    return switch (pair.lookup.source(source)) {
      case TraceLookup.Workload place ->
          new Traffic.Packets(
              addresses(place.attachments()),
              pair.ofDestination(place, destination),
              protocol,
              port,
              seconds,
              most);
      case TraceLookup.Client client ->
          pair.throughPort(client.address(), destination, port, protocol, seconds, most);
    };
  }

  private static int number(Exchange exchange, String name, int otherwise, int most) {
    String text = exchange.query(name);
    if (text == null || text.isEmpty()) {
      return otherwise;
    }
    int value = text.matches("[0-9]{1,6}") ? Integer.parseInt(text) : -1;
    if (value < 0 || value > most) {
      throw new ApiException(400, "%s must be 0 to %d, not %s".formatted(name, most, text));
    }
    return value;
  }

  private static List<String> addresses(List<Attachment> attachments) {
    return attachments.stream().map(Attachment::address).toList();
  }

  private List<String> ofDestination(TraceLookup.Workload source, String destination) {
    List<String> all = destinations(destination);
    List<String> reachable =
        all.stream()
            .filter(address -> lookup.onLink(source.attachments(), address) != null)
            .toList();
    if (reachable.isEmpty()) {
      throw new ApiException(
          400,
          "%s and %s share no network, so no switch sees packets between them"
              .formatted(source.label(), destination));
    }
    return reachable;
  }

  private List<String> destinations(String text) {
    String ipv4 = lookup.ipv4Of(text);
    ServiceRecord service = service(ipv4 == null ? text : ipv4);
    if (service != null) {
      return ofService(service);
    }
    if (ipv4 != null) {
      return List.of(ipv4);
    }
    return switch (lookup.source(text)) {
      case TraceLookup.Workload place -> addresses(place.attachments());
      case TraceLookup.Client _ ->
          throw new ApiException(
              400,
              text
                  + " is outside the overlay networks: it can be the destination only if the"
                  + " source is an external client");
    };
  }

  /** Finds a service by name, ID or virtual IP; null for none. */
  private @Nullable ServiceRecord service(String text) {
    return state.services().values().stream()
        .filter(
            service ->
                service.name().equals(text)
                    || service.id().equals(text)
                    || virtualIps(service).contains(text))
        .findFirst()
        .orElse(null);
  }

  private static List<String> virtualIps(ServiceRecord service) {
    return service.virtualIps().stream()
        .map(Services.VirtualIp::addr)
        .map(address -> address.replaceFirst("/.*", ""))
        .toList();
  }

  private List<String> ofService(ServiceRecord service) {
    List<String> all = new ArrayList<>(virtualIps(service));
    for (TaskRecord task : state.tasks().values()) {
      if (task.serviceId().equals(service.id()) && (task.reachable() || task.draining())) {
        all.addAll(addresses(TaskNetworks.attachments(state, task)));
      }
    }
    return all;
  }

  /**
   * Watches a client's connection through a published port. The node connects to the tasks with its
   * own address, or with the client's or a stand-in if the port preserves that.
   */
  private Traffic.Packets throughPort(
      String client, String destination, int port, int protocol, int seconds, int most) {
    NodeRecord node = lookup.node(destination);
    if (node == null || port == 0) {
      throw new ApiException(
          400, "the destination for an external client must be NODE:PORT, not " + destination);
    }
    boolean inHostMode = false;
    for (ServiceRecord service : state.services().values()) {
      for (Services.PortConfig published : service.ports()) {
        boolean udp = "udp".equals(published.protocol());
        boolean meant = Objects.equals(published.publishedPort(), port) && udp == (protocol == 17);
        inHostMode |= meant && ServiceSpecs.host(published);
        if (meant && ServiceSpecs.ingress(published)) {
          Set<String> ones = new LinkedHashSet<>(List.of(client));
          if (ServiceSpecs.preserves(published)) {
            ones.add(StandInAddress.ofClient(InetAddress.ofLiteral(client)).getHostAddress());
          }
          if (node.number() != null) {
            ones.add(StandInAddress.ofNode(node.number()).getHostAddress());
          }
          for (NetworkRecord network : state.networks().values()) {
            NodeAddress own = state.nodeAddresses().get(NodeAddress.key(network.id(), node.id()));
            if (own != null) {
              ones.add(own.attachment().address());
            }
          }
          return new Traffic.Packets(
              List.copyOf(ones),
              ofService(service),
              protocol,
              published.targetPort(),
              seconds,
              most);
        }
      }
    }
    if (inHostMode) {
      throw new ApiException(
          400,
          "port %d is published in host mode, so no switch sees its packets: use tcpdump on %s"
              .formatted(port, node.hostname()));
    }
    throw new ApiException(404, "no service publishes port " + port);
  }
}
