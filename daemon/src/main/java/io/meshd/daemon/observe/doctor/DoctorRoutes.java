package io.meshd.daemon.observe.doctor;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Checkups;
import io.meshd.api.Checkups.Checkup;
import io.meshd.api.FindingGroups;
import io.meshd.api.FixedText;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.observe.doctor.check.SharedClocks;
import io.meshd.daemon.observe.doctor.check.TcpProbe;
import io.meshd.daemon.observe.doctor.firewall.FirewallRulesCheck;
import io.meshd.daemon.observe.doctor.peers.ControlCheck;
import io.meshd.daemon.observe.doctor.peers.LinkFindings;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.io.InputStream;
import java.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Routes of the doctor:
 *
 * <ul>
 *   <li>{@code GET /mesh/v1/doctor}, answered by the leader, which makes every node examine itself
 *   <li>{@code GET /mesh/v1/local/doctor}, answered by any node for itself, also without a leader
 *   <li>{@code GET /mesh/v1/local/time}, with which nodes check each other
 * </ul>
 */
public final class DoctorRoutes {

  private static final NodeCall<Integer> TIME =
      NodeCall.of(Access.NODES, "time")
          .with((path, padding) -> path + "?padding=" + padding, DoctorRoutes::padding);

  /** With planned ports, a node examines only its firewall for these, also outside a cluster. */
  private static final NodeCall<Optional<String>> CALL =
      NodeCall.of(Access.MANAGERS, "doctor")
          .with(
              (path, ports) -> ports.map(list -> path + "?ingress-ports=" + list).orElse(path),
              DoctorRoutes::plannedPorts);

  private static final int MOST_PADDING = 1 << 20;

  /** Several times as long as a node's checks may take: on a busy node all of them are late. */
  private static final Duration EXAMINATION = Duration.ofSeconds(40);

  private static final String TO_WORKERS =
      FixedText.NOT_A_MANAGER.text()
          + ". Run this command on a manager, or check only this"
          + " node with \"meshctl doctor --local\".";

  private final ClusterAccess cluster;
  private final NodeCall.Document<Optional<String>, Checkup> nodes;
  private final WhileActive<SelfExamination> here;
  private final Supplier<String> hostname;
  private final KnownFindings known;
  private final Clock clock;

  /** Makes the list of findings that need no probes. */
  @FunctionalInterface
  public interface KnownFindings {
    List<Checkups.Finding> read() throws InterruptedException;
  }

  public DoctorRoutes(
      ClusterAccess cluster,
      WhileActive<SelfExamination> here,
      KnownFindings known,
      Supplier<String> hostname,
      Clock clock) {
    this.known = known;
    this.cluster = cluster;
    nodes =
        new NodeCall.Document<>(
            cluster, CALL, new TypeReference<>() {}, ports -> own(ports, false));
    this.here = here;
    this.hostname = hostname;
    this.clock = clock;
  }

  public void addTo(Routes routes) {
    cluster.add(routes, "GET", Paths.DOCTOR, this::all, TO_WORKERS);
    routes.add(
        Access.LOCAL, "GET", Paths.LOCAL_DOCTOR, e -> e.respond(200, own(plannedPorts(e), true)));
    nodes.addTo(routes);
    TIME.serve(routes, this::time);
  }

  private static Optional<String> plannedPorts(Exchange exchange) {
    return Optional.ofNullable(exchange.query("ingress-ports"));
  }

  private void time(Exchange exchange, int padding) {
    String seen = exchange.peer() instanceof Caller.Remote remote ? remote.address() : "";
    exchange.respond(
        200,
        new Checkups.Time(
            clock.millis(), seen, "x".repeat(padding), cluster.control().leaderAddress() == null));
  }

  private static int padding(Exchange exchange) {
    String text = Objects.requireNonNullElse(exchange.query("padding"), "0");
    int length = text.matches("[0-9]{1,7}") ? Integer.parseInt(text) : -1;
    if (length < 0 || length > MOST_PADDING) {
      throw new ApiException(400, "padding must be 0 to " + MOST_PADDING);
    }
    return length;
  }

  private Checkup own(Optional<String> ports, boolean alone) throws InterruptedException {
    if (ports.isPresent()) {
      return FirewallRulesCheck.ofPlannedPorts(hostname.get(), ports.get());
    }
    SelfExamination node = here.find().orElseThrow(this::inactive);
    List<Checkups.Finding> findings = node.examine(new SharedClocks(this::timeOf), alone);
    // The leader merges them later, after it has compared those of different nodes.
    return new Checkup(
        List.of(hostname.get()),
        alone ? FindingGroups.merge(LinkFindings.merge(findings, hostname.get())) : findings);
  }

  private ApiException inactive() {
    SwarmControl.LocalStatus status = cluster.control().localStatus();
    return new ApiException(
        503,
        status.localNodeState().equals("pending")
            ? SwarmControl.PENDING + status.error()
            : SwarmControl.NOT_IN_SWARM
                + ", so there is nothing to check. Use \"meshctl swarm init\" or \"meshctl swarm"
                + " join\" first.");
  }

  private Checkups.Time timeOf(NodeRecord node, int padding)
      throws IOException, InterruptedException {
    try (InputStream answer = TIME.open(cluster.nodes(), node, padding, NodeReader.LIMIT)) {
      return Json.MAPPER.readValue(answer, Checkups.Time.class);
    }
  }

  private void all(Exchange exchange, Proposer proposer) throws InterruptedException {
    ClusterState state = proposer.state();
    Optional<String> ports = plannedPorts(exchange);
    if (ports.isPresent()) {
      List<NodeRecord> members =
          state.nodes().values().stream()
              .sorted(Comparator.comparing(NodeRecord::hostname))
              .toList();
      exchange.respond(
          200, FirewallRulesCheck.ofNodes(members, ports.get(), node -> nodes.ask(node, ports)));
      return;
    }
    String self = cluster.control().localStatus().nodeId();
    RoundTrip links = cluster.nodes().slowest(state.nodes().values());
    Checkup examined =
        new ClusterCheckup(
                state,
                self,
                this::timeOf,
                node -> nodes.ask(node, Optional.empty(), EXAMINATION),
                silent -> TcpProbe.accepting(silent, ControlCheck::portOf, links),
                links,
                clock)
            .run();
    List<Checkups.Finding> findings = ProbedFindings.combine(examined.findings(), known.read());
    findings.sort(Comparator.comparing(Checkups.Finding::node));
    exchange.respond(200, new Checkup(examined.nodes(), FindingGroups.merge(findings)));
  }
}
