package io.meshd.daemon.observe.traffic;

import io.meshd.api.Traffic;
import io.meshd.api.Traffic.Drop;
import io.meshd.api.Traffic.End;
import io.meshd.api.Traffic.Headers;
import io.meshd.daemon.host.socket.RefusedClient;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.observe.trace.PolicyText;
import io.meshd.daemon.tasks.egress.EgressDenials;
import io.meshd.daemon.tasks.egress.TaskEgress;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.PolicyVerdict;
import io.meshd.dataplane.SeenFrame;
import io.meshd.ipam.Ipv6;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects what the switch has dropped and the allow-lists have refused on this node.
 *
 * @param hostPorts the clients that the kernel has refused, by task ID
 */
record RecentDrops(
    Dataplane dataplane,
    Ingress ingress,
    Supplier<Map<String, List<RefusedClient>>> hostPorts,
    TaskEgress egress) {
  /** The keys identify a drop in later calls. Denials of one client and port are one drop. */
  Map<Object, Drop> read(EndpointNames names) {
    Map<Object, Drop> all = new HashMap<>();
    List<SeenFrame> frames = dataplane.drops();
    names.refresh();
    for (SeenFrame frame : frames) {
      Drop drop = dropped(names, frame);
      if (Traffic.isDenial(drop)) {
        addDenial(all, drop);
      } else {
        all.put(frame.nanos(), drop);
      }
    }
    ingress.refusedClients().forEach((service, list) -> addRefused(all, names, service, list));
    hostPorts.get().forEach((task, list) -> addRefused(all, names, names.serviceOf(task), list));
    egress.denials().forEach((task, list) -> list.forEach(to -> addEgress(all, names, task, to)));
    return all;
  }

  private static void addDenial(Map<Object, Drop> all, Drop drop) {
    Headers packet = Objects.requireNonNull(drop.packet());
    all.merge(
        Arrays.<@Nullable Object>asList(
            drop.reason(),
            drop.rule(),
            drop.network(),
            packet.protocol(),
            packet.source().address(),
            packet.destination().address(),
            packet.destination().port()),
        drop,
        (a, b) -> (a.unixMicros() > b.unixMicros() ? a : b).withCount(a.count() + b.count()));
  }

  private static void addRefused(
      Map<Object, Drop> all, EndpointNames names, String service, List<RefusedClient> clients) {
    for (RefusedClient client : clients) {
      End source = names.outside(Ipv6.textOf(client.address()), 0);
      addDenial(
          all,
          new Drop(
              names.ownHostname(),
              client.unixMillis() * 1000,
              Traffic.NOT_ALLOWED,
              "the client is not on the allow-list of this port of " + service,
              client.count(),
              null,
              source.name(),
              null,
              new Headers(client.protocol(), source, new End(service, "", client.port()), "", 0),
              "allow-list of " + service));
    }
  }

  private static void addEgress(
      Map<Object, Drop> all, EndpointNames names, String taskId, EgressDenials.Destination to) {
    String service = names.serviceOf(taskId);
    End source = new End(names.backend(taskId), "", 0);
    all.put(
        List.of(taskId, to.address(), to.protocol(), to.port(), to.audited()),
        new Drop(
            names.ownHostname(),
            to.unixMillis() * 1000,
            to.audited() ? PolicyVerdict.AUDIT_LABEL : "policy_denied",
            PolicyText.unlisted(service, to.audited()),
            to.packets(),
            null,
            source.name(),
            null,
            new Headers(
                to.protocol(), source, names.outside(Ipv6.textOf(to.address()), to.port()), "", 0),
            PolicyText.ALLOW_TO + service));
  }

  private static Drop dropped(EndpointNames names, SeenFrame frame) {
    PolicyVerdict verdict = frame.policy();
    return new Drop(
        names.ownHostname(),
        frame.unixMicros(),
        Objects.requireNonNullElse(frame.dropped(), ""),
        Objects.requireNonNullElse(PolicyText.meaning(frame), ""),
        frame.count(),
        names.network(frame.vni()),
        FrameText.sender(names, frame),
        names.node(frame.to().vtep()),
        FrameText.headers(names, frame, frame.packet()),
        verdict == null ? null : PolicyText.rule(verdict));
  }
}
