package io.meshd.daemon;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Mesh;
import io.meshd.daemon.config.MeshdConfig;
import io.meshd.daemon.control.ClusterClient;
import io.meshd.daemon.control.NodeClient;
import io.meshd.daemon.control.NodeLiveness;
import io.meshd.daemon.control.certs.CertificateRenewal;
import io.meshd.daemon.control.certs.KeyRotator;
import io.meshd.daemon.docker.containers.SwarmSocket;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.NodeBridges;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.membership.ClusterMember;
import io.meshd.daemon.membership.ManagerMember;
import io.meshd.daemon.membership.NodeContext;
import io.meshd.daemon.observe.doctor.CheckContext;
import io.meshd.daemon.observe.doctor.NodeDoctor;
import io.meshd.daemon.observe.metrics.MetricsSnapshot;
import io.meshd.daemon.observe.traffic.NodeTraffic;
import io.meshd.daemon.peers.PeerFacts.Life;
import io.meshd.daemon.rest.HostNetworks;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.Command;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.io.InputStream;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node while it is in a cluster: its membership, and the components that serve the cluster. A
 * change of role replaces the membership only; the components keep running.
 */
final class ActiveNode implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ActiveNode.class);

  private final StateListener stateListener;
  private NodeContext context;
  private volatile ClusterMember member;
  private @Nullable StateGate gate;
  private final NodeComponents components;
  private final ClusterClient nodes;
  private final NodeClient reader;

  /** Opens a membership in one role. */
  @FunctionalInterface
  interface MemberFactory {
    ClusterMember open(NodeContext context) throws IOException, InterruptedException;
  }

  /**
   * Opens the membership and creates the components, which do nothing before {@link #start}.
   *
   * @param forwarding closed by this node, also when the constructor fails
   * @param swarmSocket for tasks that mount the Docker Engine's
   * @param stateListener told every state that the membership brings, up to date or not
   * @throws IOException in one sentence when a component cannot be opened
   */
  ActiveNode(
      MeshdConfig config,
      NodeContext context,
      Forwarding forwarding,
      SwarmSocket swarmSocket,
      MemberFactory factory,
      StateListener stateListener)
      throws IOException, InterruptedException {
    this.context = context;
    this.stateListener = stateListener;
    try {
      this.member = factory.open(context);
    } catch (IOException | InterruptedException | RuntimeException e) {
      forwarding.close();
      throw e;
    }
    try {
      components =
          new NodeComponents(
              config,
              member.identity(),
              forwarding,
              swarmSocket,
              this::report,
              this::registryAuth,
              new TaskPayloads(() -> member.state()));
    } catch (IOException | RuntimeException e) {
      member.close();
      throw e;
    }
    if (!context.files().keptSinceBoot()) {
      components.reconciler().awaitCurrent();
    }
    nodes = ClusterClient.ofNodes(member.credentials());
    reader = new NodeClient(nodes);
  }

  private void report(List<Command.Report> reports) throws IOException, InterruptedException {
    member.report(reports);
  }

  private @Nullable String registryAuth(String taskId) {
    TaskRecord task = member.state().tasks().get(taskId);
    return task == null || task.registryAuth() == null ? null : task.registryAuth().header();
  }

  void start() {
    attach(member);
    components.start();
  }

  private synchronized void attach(ClusterMember to) {
    StateGate opened =
        new StateGate(components.states(), to::upToDate, components.reconciler()::onCurrent);
    gate = opened;
    if (to instanceof ManagerMember manager) {
      manager.setLivenessSource(this::livenessOf);
      manager.setKeyHolderSource(this::keyHoldingOf);
    }
    to.subscribe(opened);
    to.start();
    opened.openWhen(to::worksAlone);
    to.subscribe(stateListener);
  }

  /**
   * Changes the node's role. The old membership works until the new one is open.
   *
   * @throws IOException in words when the new one cannot be opened; the old one stays
   */
  synchronized void become(NodeIdentity identity, MemberFactory factory)
      throws IOException, InterruptedException {
    NodeContext next = context.withIdentity(identity);
    ClusterMember opened = factory.open(next);
    ClusterMember before = detach();
    context = next;
    member = opened;
    attach(opened);
    before.close();
  }

  /** Closes the membership and opens it again: two cannot use the same log at once. */
  void reopen(MemberFactory factory) throws IOException, InterruptedException {
    reopenAs(context.identity(), factory);
  }

  /** Changes the role as {@link #become} does, but closes the old membership first. */
  synchronized void reopenAs(NodeIdentity identity, MemberFactory factory)
      throws IOException, InterruptedException {
    detach().close();
    context = context.withIdentity(identity);
    member = factory.open(context);
    attach(member);
  }

  private ClusterMember detach() {
    if (gate != null) {
      gate.close();
    }
    return member;
  }

  /** Prepares an end that tasks and other nodes do not notice; takes a second or a few. */
  void windDown(boolean succeeded) {
    components.floating().stop(succeeded);
    member.announcePause(succeeded);
    components.windDown(succeeded);
  }

  private NodeLiveness.GossipStatus livenessOf(String nodeId) {
    return switch (components.peers().life(nodeId)) {
      case null -> NodeLiveness.GossipStatus.UNKNOWN;
      case ALIVE -> NodeLiveness.GossipStatus.ALIVE;
      case SUSPECTED -> NodeLiveness.GossipStatus.SUSPECT;
      case GONE -> NodeLiveness.GossipStatus.DEAD;
    };
  }

  private KeyRotator.NodeRings keyHoldingOf(String nodeId) {
    Life life = components.peers().life(nodeId);
    return new KeyRotator.NodeRings(
        life == Life.ALIVE || life == Life.SUSPECTED, components.peers().rings(nodeId));
  }

  ClusterMember member() {
    return member;
  }

  NodeComponents components() {
    return components;
  }

  Map<String, Long> counters() {
    Map<String, Long> all = new TreeMap<>(components.counters());
    all.putAll(member.counters());
    return all;
  }

  Mesh.@Nullable Gossip gossip() {
    return components.peers().view();
  }

  NodeTraffic traffic() {
    return components.traffic(() -> member.state());
  }

  /**
   * Runs the checks of {@code meshctl doctor} on this node.
   *
   * @param clocks asks another node for the time
   * @param alone whether no other node is examined now; then this one asks all others
   */
  List<Finding> examine(CheckContext.Clocks clocks, boolean alone) throws InterruptedException {
    return NodeDoctor.examine(
        components.subject(
            member.state(),
            member.credentials().certificate(),
            this::counters,
            clocks,
            alone,
            member.identity().locked()));
  }

  /** All that the metrics show except the counters. */
  MetricsSnapshot.Node readings() {
    X509Certificate certificate = member.credentials().certificate();
    return new MetricsSnapshot.Node(
        member.identity().nodeId(),
        member.state(),
        member.proposer() != null,
        components.ports(),
        components.passes(),
        gossip(),
        member.log(),
        new MetricsSnapshot.Certificate(
            CertificateRenewal.dueAt(certificate, member.state()),
            certificate.getNotAfter().toInstant()));
  }

  HostNetworks hostNetworks() {
    NodeBridges.Subnets subnets = components.subnets();
    return new HostNetworks(
        subnets.local(),
        NodeBridges.gatewayOf(subnets.local()),
        subnets.gateway(),
        NodeBridges.gatewayOf(subnets.gateway()));
  }

  InputStream readFrom(NodeRecord node, String pathAndQuery, Duration limit) throws IOException {
    try {
      return reader.open(node.id(), node.controlAddress(), pathAndQuery, limit);
    } catch (ApiException e) {
      throw new IOException(e.text());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** Leaves the cluster for good: ends the tasks and removes the devices. */
  void leave() {
    components.floating().stop(false);
    member.announceLeave();
    try {
      components.leave();
    } catch (LinuxException e) {
      LOG.warn("left the swarm, but cleanup was incomplete: {}", e.getMessage());
    }
    close();
  }

  @Override
  public void close() {
    StateGate waiting = gate;
    if (waiting != null) {
      waiting.close();
    }
    components.close();
    nodes.close();
    member.close();
  }
}
