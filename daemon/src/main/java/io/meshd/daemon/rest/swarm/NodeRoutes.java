package io.meshd.daemon.rest.swarm;

import io.meshd.api.ApiEnum;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.Managers;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.rest.request.SpecVersions;
import io.meshd.daemon.rest.volume.HeldServices;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** {@code /nodes}. */
public final class NodeRoutes {
  private static final int LOG_EXIT_POLLS = 50;
  private static final long LOG_EXIT_POLL_MILLIS = 100;

  private static final Set<String> FILTERS =
      Set.of("id", "name", "role", "membership", "node.label", "label");

  private final ClusterAccess cluster;
  private final SpecVersions versions;

  public NodeRoutes(ClusterAccess cluster, SpecVersions versions) {
    this.cluster = cluster;
    this.versions = versions;
  }

  public void addTo(Routes routes) {
    cluster.add(
        routes,
        "GET",
        Paths.NODES,
        (exchange, proposer) -> exchange.respond(200, list(exchange, proposer)));
    cluster.add(
        routes,
        "GET",
        Paths.NODES + "/{id}",
        (exchange, proposer) -> exchange.respond(200, inspect(exchange, proposer)));
    cluster.add(routes, "POST", Paths.NODES + "/{id}/update", this::update);
    cluster.add(routes, "DELETE", Paths.NODES + "/{id}", this::remove);
    new ExcludedSlots(cluster).addTo(routes);
  }

  public List<Nodes.Node> list(Exchange exchange, Proposer proposer) {
    Filters filters = Filters.of(exchange, FILTERS);
    Set<String> roles = filters.words("role", ApiEnum.words(NodeRole.values()));
    // Every node of the state is a member.
    Set<String> memberships = filters.words("membership", List.of("accepted", "pending"));
    boolean members = memberships.isEmpty() || memberships.contains("accepted");
    SwarmControl control = cluster.control();
    Managers managers = control.managers();
    String leader = control.leaderAddress();
    return versions.read(proposer.state()).nodes().values().stream()
        .filter(node -> members && (roles.isEmpty() || roles.contains(node.spec().role())))
        .filter(node -> matches(node, filters))
        .sorted(Comparator.comparing(NodeRecord::createdAt).thenComparing(NodeRecord::id))
        .map(node -> NodeView.of(node, managers, leader))
        .toList();
  }

  private static boolean matches(NodeRecord node, Filters filters) {
    return filters.any("id", node.id()::startsWith)
        && filters.any("name", node.hostname()::startsWith)
        && filters.swarmLabels("node.label", node.spec().labels())
        && filters.swarmLabels("label", node.description().engine().labels());
  }

  public Nodes.Node inspect(Exchange exchange, Proposer proposer) {
    NodeRecord node = Lookup.node(versions.read(proposer.state()), exchange.param("id"));
    return NodeView.of(node, cluster.control().managers(), cluster.control().leaderAddress());
  }

  private void update(Exchange exchange, Proposer proposer) {
    long version = ClusterAccess.version(exchange, "node");
    Nodes.NodeSpec spec = inLowerCase(RequestFields.readAndLog(exchange, Nodes.NodeSpec.class));
    NodeRecord node = Lookup.node(proposer.state(), exchange.param("id"));
    Managers managers = cluster.control().managers();
    if (node.manager()
        && spec.is(NodeRole.WORKER)
        && managers != null
        && managers.isMember(node.id())
        && hasOtherManager(proposer.state(), node)
        && !managers.canLose(node.id())) {
      // swarmkit manager/controlapi/node.go
      throw ClusterAccess.refused(
          Outcome.Reason.FAILED_PRECONDITION,
          "can't remove member from the raft: this would result in a loss of quorum");
    }
    versions.propose(
        proposer,
        node.id(),
        version,
        state -> Lookup.node(state, node.id()).version(),
        newest -> new Command.UpdateNodeSpec(cluster.now(), node.id(), newest, spec));
    exchange.respond(200, null);
  }

  /** Whether there is another manager; it may not have joined the log yet. */
  private static boolean hasOtherManager(ClusterState state, NodeRecord node) {
    return state.nodes().values().stream()
        .anyMatch(other -> other.manager() && !other.id().equals(node.id()));
  }

  /** Swarm accepts role and availability in any case (moby daemon/cluster/convert/node.go). */
  private static Nodes.NodeSpec inLowerCase(Nodes.NodeSpec spec) {
    return new Nodes.NodeSpec(
        spec.name(),
        spec.labels(),
        spec.role().toLowerCase(Locale.ROOT),
        spec.availability().toLowerCase(Locale.ROOT));
  }

  /** Waits a moment, so that {@code node rm} works directly after {@code node demote}. */
  private boolean staysInLog(NodeRecord demoted) throws InterruptedException {
    for (int i = 0; i < LOG_EXIT_POLLS; i++) {
      Managers managers = cluster.control().managers();
      if (managers == null || !managers.isMember(demoted.id())) {
        return false;
      }
      Thread.sleep(LOG_EXIT_POLL_MILLIS);
    }
    return true;
  }

  private void remove(Exchange exchange, Proposer proposer) throws InterruptedException {
    NodeRecord node = Lookup.node(proposer.state(), exchange.param("id"));
    if (!node.manager() && staysInLog(node)) {
      // The node is demoted, but not yet removed from the log.
      throw ClusterAccess.refused(
          Outcome.Reason.FAILED_PRECONDITION,
          "node "
              + node.id()
              + " is a cluster manager and is a member of the raft cluster."
              + " It must be demoted to worker before removal");
    }
    List<String> warnings =
        HeldServices.removalWarnings(proposer.state(), node, cluster.clock().instant());
    ClusterAccess.propose(
        proposer, new Command.RemoveNode(cluster.now(), node.id(), exchange.flag("force")));
    exchange.respond(200, warnings.isEmpty() ? null : Map.of("Warnings", warnings));
  }
}
