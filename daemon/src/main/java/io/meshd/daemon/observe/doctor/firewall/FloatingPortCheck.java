package io.meshd.daemon.observe.doctor.firewall;

import io.meshd.api.FindingCode;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.settings.FloatingConstraints;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.host.firewall.PacketFilterReview;
import io.meshd.daemon.network.floating.FloatingStatus;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Checks the next node's firewall for the TCP ports of floating addresses. The holder is probed at
 * the floating address, and a standby at its own, where its kernel refuses what its firewall
 * admits. A rule that rejects looks the same from outside, and one for the floating address does
 * not apply, so each node also reads its own rules.
 */
public record FloatingPortCheck(
    ExaminedNode here, List<FloatingStatus> addresses, List<PortStatus> ports, TaskHost host)
    implements Check {
  private static final Duration LIMIT = Duration.ofSeconds(6);

  private record Target(String address, int port) {
    @Override
    public String toString() {
      return "port %d/tcp of floating address %s".formatted(port, address);
    }
  }

  @Override
  public void run(Notes notes) throws IOException, InterruptedException {
    NodeRecord self = here.self();
    if (self == null) {
      return;
    }
    readRules(self, notes);
    if (!here.peers().isEmpty()) {
      NodeRecord next = here.peers().getFirst();
      probe(next, targets(next, port -> FirewallCheck.admits(port, self)), notes);
    }
  }

  /** The ports that the node would serve as the holder. */
  private List<Target> targets(NodeRecord node, Predicate<PortConfig> which) {
    List<Target> targets = new ArrayList<>();
    for (ServiceRecord service : here.state().services().values()) {
      for (PortConfig port : service.ports()) {
        if (port.floatingIps() != null
            && ServiceSpecs.protocol(port).equals("tcp")
            && which.test(port)
            && Constraint.allMatch(FloatingConstraints.of(service.spec().labels()), node)) {
          port.floatingIps()
              .forEach(ip -> targets.add(new Target(ip, ServiceSpecs.publishedPort(port))));
        }
      }
    }
    return targets.stream()
        .sorted(Comparator.comparingInt(Target::port))
        .limit(FirewallCheck.MOST_PORTS)
        .toList();
  }

  private void readRules(NodeRecord self, Notes notes) throws IOException {
    List<Target> targets = targets(self, _ -> true);
    if (targets.isEmpty()) {
      return;
    }
    PacketFilterReview rules = new PacketFilterReview(host.hostNetns());
    for (Target target : targets) {
      PacketFilterReview.Cause cause =
          target.address.contains(":")
              ? null
              : rules.causeOf(PacketFilterReview.Packet.toIngressPort("", target.port));
      if (!holds(self, target) && rules.names(target.address)) { // replaces the prober's warning
        notes
            .port(target.port, "tcp")
            .note(
                FindingCode.PORT_RESTRICTED,
                target
                    + " can be tested only on its holder, because the firewall has rules for that address",
                null);
      } else if (cause != null && cause.certain() && cause.text().matches("(?i).*reject.*")) {
        notes
            .port(target.port, "tcp")
            .note(
                FindingCode.PORT_MAYBE_RESTRICTED,
                "%s may be closed on this node: %s".formatted(target, cause.text()),
                cause.fix());
      }
    }
  }

  private void probe(NodeRecord node, List<Target> targets, Notes notes)
      throws InterruptedException {

    var failed =
        NodeRequests.ask(
                targets,
                here.links().extend(LIMIT, 2),
                target ->
                    FirewallCheck.connect(
                        holds(node, target) ? target.address : node.address(),
                        target.port,
                        here.links()))
            .stream()
            .filter(
                answer ->
                    answer.answer() == null
                        || (!answer.answer()
                            && holds(node, answer.target())
                            && hasServer(answer.target())))
            .toList();
    for (var answer : failed) {
      Target target = answer.target();
      String fix =
          "allow TCP port %d in the INPUT chain of %s, and in any firewall before it"
              .formatted(target.port, node.hostname());
      Notes about = notes.on(node).port(target.port, "tcp");
      if (holds(node, target)) {
        about.error(
            FindingCode.PORT_UNREACHABLE,
            "%s is not reachable from %s (%s)"
                .formatted(
                    target,
                    here.hostname(),
                    Objects.requireNonNullElse(answer.failure(), NamespaceClient.REFUSED)),
            fix);
      } else {
        about.warning(
            FindingCode.PORT_UNREACHABLE,
            "%s may fail when it moves here: on this node's own address, %s cannot reach that port (%s)"
                .formatted(target, here.hostname(), answer.failure()),
            fix);
      }
    }
  }

  /** Without one the holder refuses by itself, which the checks of the port's tasks report. */
  private boolean hasServer(Target target) {
    return ports.stream()
        .anyMatch(
            port ->
                port.port().contains(target.address)
                    && port.port().endsWith(":" + target.port + "/tcp")
                    && port.problem() == null);
  }

  private boolean holds(NodeRecord node, Target target) {
    return addresses.stream()
        .anyMatch(
            status ->
                status.address().equals(target.address) && status.holders().contains(node.id()));
  }
}
