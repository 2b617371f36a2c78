package io.meshd.daemon.observe.traffic;

import io.meshd.api.Overviews.Link;
import io.meshd.api.Traffic;
import io.meshd.daemon.observe.trace.PolicyText;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.RefusedFlows;
import io.meshd.dataplane.VirtualFlow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reduces this node's flows, refusals and denials to the arrows of the dashboard's service map. */
record ServiceLinks(EndpointNames names, Dataplane dataplane) {
  private static final Duration RECENT = Duration.ofMinutes(1);

  /** The flow table keeps every flow for this long. */
  private static final Duration RATE_WINDOW = Duration.ofSeconds(10);

  /** A connection that is not accepted in this time counts as failing. */
  private static final Duration UNANSWERED = Duration.ofSeconds(3);

  private record Target(int vni, Ipv4Address sender, Ipv4Address vip, int protocol, int port) {}

  private static final class Tally {
    long open;
    long begun;

    void add(VirtualFlow flow) {
      open += flow.open() ? 1 : 0;
      begun += flow.ageMillis() < RATE_WINDOW.toMillis() ? 1 : 0;
    }

    double perSecond() {
      return (double) begun / RATE_WINDOW.toSeconds();
    }
  }

  /** Denials and failures come first, so that the limit hides them last. */
  List<Link> with(List<Traffic.Drop> denials) {
    List<Link> links = new ArrayList<>();
    denials.forEach(drop -> addDenial(links, drop));
    Set<Target> refused = new HashSet<>();
    for (RefusedFlows each : dataplane.refusals()) {
      if (each.idleSeconds() < RECENT.toSeconds()) {
        Target target =
            new Target(each.vni(), each.sender(), each.vip(), each.protocol(), each.port());
        refused.add(target);
        add(links, target, "failing", null, each.perSecond());
      }
    }
    addFlows(links, refused);
    return Link.merge(links).stream().limit(Link.LIMIT).toList();
  }

  private static void addDenial(List<Link> links, Traffic.Drop drop) {
    Traffic.Headers packet = drop.packet();
    if (packet != null
        && System.currentTimeMillis() - drop.unixMicros() / 1000 < RECENT.toMillis()) {
      int number = packet.destination().port();
      String port = number > 0 ? number + "/" + packet.protocol() : packet.protocol();
      String from = drop.reason().equals(Traffic.NOT_ALLOWED) ? port : owner(packet.source());
      String verdict = drop.reason().equals("policy_audit") ? "audited" : "denied";
      boolean egress = drop.rule() != null && drop.rule().startsWith(PolicyText.ALLOW_TO);
      String to = egress ? "(egress)" : owner(packet.destination());
      links.add(new Link(from, to, verdict, List.of(port), null, null));
    }
  }

  /** Datagrams need no reply, so they are traffic unless their target has refused some. */
  private void addFlows(List<Link> links, Set<Target> refused) {
    Set<Target> silent = new HashSet<>();
    Map<Target, Tally> working = new HashMap<>();
    dataplane.flows(
        flow -> {
          Target target =
              new Target(flow.vni(), flow.sender(), flow.vip(), flow.protocol(), flow.port());
          boolean recent = flow.idleSeconds() < RECENT.toSeconds();
          if (flow.answered()
              ? recent || flow.open()
              : recent && !isTcp(target) && !refused.contains(target)) {
            working.computeIfAbsent(target, _ -> new Tally()).add(flow);
          } else if (recent && flow.open() && flow.ageMillis() >= UNANSWERED.toMillis()) {
            silent.add(target);
          }
        });
    silent.removeAll(refused);
    silent.forEach(target -> add(links, target, "failing", null, null));
    working.forEach(
        (target, tally) -> add(links, target, "allowed", tally.open, tally.perSecond()));
  }

  private void add(
      List<Link> links,
      Target target,
      String verdict,
      @Nullable Long open,
      @Nullable Double perSecond) {
    Traffic.End client = names.end(target.vni, target.sender.toString(), 0);
    Traffic.End service = names.end(target.vni, target.vip.toString(), 0);
    if (client.name() != null && service.name() != null) {
      String port = target.port + (isTcp(target) ? "/tcp" : "/udp");
      links.add(new Link(owner(client), owner(service), verdict, List.of(port), open, perSecond));
    }
  }

  private static boolean isTcp(Target target) {
    return ClientAttempts.isTcp(target.protocol);
  }

  /** The service of a task, or else the name itself. */
  private static String owner(Traffic.End end) {
    return end.name() == null
        ? "(unknown)"
        : end.name().replaceFirst("\\.[^.]+\\.[0-9a-z]{25}$", "");
  }
}
