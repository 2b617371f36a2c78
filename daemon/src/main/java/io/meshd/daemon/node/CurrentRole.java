package io.meshd.daemon.node;

import io.meshd.daemon.cluster.certs.KeyRotator;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.NodeClient;
import io.meshd.daemon.cluster.control.NodeLiveness;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.network.peers.Peers;
import io.meshd.daemon.node.role.ClusterRole;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.node.role.NodeContext;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds an active node's role, and passes the role's states to forwarding. A promotion, demotion or
 * unlock replaces the role here, while forwarding and tasks keep running.
 */
final class CurrentRole implements AutoCloseable {
  private static final Duration PROBE_LIMIT = Duration.ofSeconds(2);

  private final Peers peers;

  private final ClusterClient nodes;
  private final NodeClient reader;
  private final PeriodicCheck leaderCheck;
  private volatile ClusterRole role;
  private volatile @Nullable StateGate gate;

  // Guarded by this.
  private NodeContext context;
  private LongConsumer onCurrent = _ -> {};
  private List<StateListener> listeners = List.of();

  /** Opens a role. */
  @FunctionalInterface
  interface Factory {
    ClusterRole open(NodeContext context) throws IOException, InterruptedException;
  }

  /**
   * Opens the first role, which passes no state on before {@link #start}.
   *
   * @throws IOException in one sentence
   */
  CurrentRole(NodeContext context, Factory factory, Peers peers)
      throws IOException, InterruptedException {
    this.context = context;
    this.peers = peers;

    role = factory.open(context);
    nodes = ClusterClient.ofNodes(role.credentials());
    nodes.useRoundTrips(peers.roundTrips()::to);
    reader = new NodeClient(nodes);
    leaderCheck = PeriodicCheck.start(() -> peers.setFollowsLeader(role.followsLeader()));
  }

  ClusterRole get() {
    return role;
  }

  /**
   * @param onCurrent told the versions that are known to be the cluster's current ones
   * @param listeners told every state of every role, current or not
   */
  synchronized void start(LongConsumer onCurrent, List<StateListener> listeners) {
    this.onCurrent = onCurrent;
    this.listeners = listeners;
    attach(role);
  }

  private void attach(ClusterRole to) {
    LongConsumer tellPeers = peers::onCurrent;
    StateGate opened = new StateGate(peers, to::upToDate, tellPeers.andThen(onCurrent));
    gate = opened;
    if (to instanceof ManagerRole manager) {
      manager.duties().setLivenessSource(this::livenessOf, this::answers);
      manager.duties().setKeyHolderSource(this::keyHoldingOf);
    }
    to.useRoundTrips(peers.roundTrips()::to);
    to.subscribe(opened);
    to.start();
    opened.openWhen(to::worksAlone);
    listeners.forEach(to::subscribe);
  }

  /**
   * Changes the role. The old one works until the new one is open.
   *
   * @throws IOException if the new one cannot be opened; the old one stays
   */
  synchronized void become(NodeIdentity identity, Factory factory)
      throws IOException, InterruptedException {
    NodeContext next = context.withIdentity(identity);
    ClusterRole opened = factory.open(next);
    ClusterRole before = role;
    stopStates();
    context = next;
    role = opened;
    attach(opened);
    before.close();
  }

  /** Closes the role and opens it again: two cannot use the same Raft log. */
  synchronized void reopen(Factory factory) throws IOException, InterruptedException {
    reopenAs(context.identity(), factory);
  }

  /** Changes the role as {@link #become} does, but closes the old one first. */
  synchronized void reopenAs(NodeIdentity identity, Factory factory)
      throws IOException, InterruptedException {
    stopStates();
    role.close();
    context = context.withIdentity(identity);
    role = factory.open(context);
    attach(role);
  }

  /** Passes no further state of the present role to forwarding and tasks. */
  void stopStates() {
    StateGate open = gate;
    if (open != null) {
      open.close();
    }
  }

  /** Has a manager sign the assignments of this node's endpoints. */
  Map<String, String> askAssignments(long version, List<String> ids)
      throws IOException, InterruptedException {
    return role.askAssignments(new AgentMessages.AssignmentsCall(version, ids)).signed();
  }

  ClusterClient nodes() {
    return nodes;
  }

  /** Reads from another node's :2377. */
  InputStream readFrom(NodeRecord node, String pathAndQuery, Duration limit) throws IOException {
    try {
      return reader.open(node.id(), node.hostname(), node.controlAddress(), pathAndQuery, limit);
    } catch (ApiException e) {
      throw new IOException(e.text(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private NodeLiveness.GossipStatus livenessOf(String nodeId) {
    return switch (peers.life(nodeId)) {
      case null -> NodeLiveness.GossipStatus.UNKNOWN;
      case ALIVE -> NodeLiveness.GossipStatus.ALIVE;
      case SUSPECTED -> NodeLiveness.GossipStatus.SUSPECT;
      case GONE -> NodeLiveness.GossipStatus.DEAD;
    };
  }

  private boolean answers(NodeRecord node, NodeLiveness.Port port) throws InterruptedException {
    return switch (port) {
      case GOSSIP ->
          peers.answersPing(node.id(), peers.roundTrips().to(node.id()).extend(PROBE_LIMIT, 1));
      case CONTROL -> reader.responds(node.id(), node.controlAddress(), PROBE_LIMIT);
    };
  }

  private KeyRotator.NodeRings keyHoldingOf(String nodeId) {
    Life life = peers.life(nodeId);
    return new KeyRotator.NodeRings(
        life == Life.ALIVE || life == Life.SUSPECTED, peers.rings(nodeId));
  }

  @Override
  public void close() {
    stopStates();
    leaderCheck.close();
    nodes.close();
    role.close();
  }
}
