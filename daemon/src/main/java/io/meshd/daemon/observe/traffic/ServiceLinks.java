package io.meshd.daemon.observe.traffic;

import io.meshd.api.Overviews.Link;
import io.meshd.api.Traffic;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.VirtualFlow;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Reduces this node's flow table and denials to the arrows of the dashboard's service map. */
record ServiceLinks(EndpointNames names, Dataplane dataplane) {
  private static final Duration RECENT = Duration.ofMinutes(1);

  private record Pair(int vni, Ipv4Address sender, Ipv4Address vip) {}

  List<Link> with(List<Traffic.Drop> denials) {
    Set<Link> links = new LinkedHashSet<>();
    for (Traffic.Drop drop : denials) {
      Traffic.Headers packet = drop.packet();
      if (packet != null
          && System.currentTimeMillis() - drop.unixMicros() / 1000 < RECENT.toMillis()) {
        String from =
            drop.reason().equals(Traffic.NOT_ALLOWED)
                ? packet.destination().port() + "/" + packet.protocol()
                : owner(packet.source());
        links.add(
            new Link(
                from,
                owner(packet.destination()),
                drop.reason().equals("policy_audit") ? "audited" : "denied"));
      }
    }
    Set<Pair> pairs = new HashSet<>();
    dataplane.flows(
        flow -> {
          if (isTraffic(flow)) {
            pairs.add(new Pair(flow.vni(), flow.sender(), flow.vip()));
          }
        });
    for (Pair pair : pairs) {
      Traffic.End client = names.end(pair.vni, pair.sender.toString(), 0);
      Traffic.End service = names.end(pair.vni, pair.vip.toString(), 0);
      if (client.name() != null && service.name() != null) {
        links.add(new Link(owner(client), owner(service), "allowed"));
      }
    }
    return links.stream().limit(Link.LIMIT).toList();
  }

  /** An attempt without a response may have been denied on the server's node. */
  private static boolean isTraffic(VirtualFlow flow) {
    return !flow.state().equals("syn_sent")
        && (flow.open() || flow.idleSeconds() < RECENT.toSeconds());
  }

  /** The service of a task, or else the name itself. */
  private static String owner(Traffic.End end) {
    return end.name() == null
        ? "(unknown)"
        : end.name().replaceFirst("\\.[^.]+\\.[0-9a-z]{25}$", "");
  }
}
