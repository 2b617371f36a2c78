package io.meshd.daemon.node;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Mesh;
import io.meshd.api.Overviews;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.findings.LinkTrends;
import io.meshd.daemon.observe.traffic.ClientAttempts;
import io.meshd.dataplane.Dataplane;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Samples this node's links and its clients' failures, for findings that depend on a duration. */
final class NodeObserver {
  /** Unanswered rounds of probes that make an outage. */
  private static final int SILENT_ROUNDS = 5;

  private final LinkTrends links = new LinkTrends();
  private final ClientAttempts attempts = new ClientAttempts();

  void sample(NodeInspection node) {
    Dataplane dataplane = node.forwarding().dataplane();
    Mesh.Gossip gossip = node.gossip();
    Set<String> dead =
        Stream.ofNullable(gossip)
            .flatMap(view -> view.members().stream())
            .filter(member -> member.state().equals("dead"))
            .map(Mesh.GossipMember::id)
            .collect(Collectors.toSet());
    links.sample(
        here(node).others(),
        dataplane.paths(),
        dataplane.silentPaths(SILENT_ROUNDS),
        dead,
        System.nanoTime());
    sampleAttempts(node, false);
  }

  private void sampleAttempts(NodeInspection node, boolean asked) {
    NodeForwarding forwarding = node.forwarding();
    attempts.sample(
        forwarding.dataplane(), forwarding.names().emptyLookups(), node.role().state(), asked);
  }

  /** This node's part of the list of findings. */
  Overviews.Observed observed(NodeChecks checks) throws InterruptedException {
    NodeInspection node = checks.node();
    ExaminedNode here = here(node);
    List<Finding> findings = new ArrayList<>(checks.passive(here));
    findings.addAll(
        links.findings(here, node.role().identity().dataPathPort(), node.config().gossipPort()));
    sampleAttempts(node, true);
    return new Overviews.Observed(findings, attempts.read(), node.tasks().paused());
  }

  private static ExaminedNode here(NodeInspection node) {
    var identity = node.role().identity();
    return new ExaminedNode(identity.nodeId(), node.role().state(), false, identity.locked());
  }
}
