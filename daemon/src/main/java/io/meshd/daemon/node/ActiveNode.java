package io.meshd.daemon.node;

import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.daemon.cluster.certs.KeyRotator;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.NodeClient;
import io.meshd.daemon.cluster.control.NodeLiveness;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ClusterRole;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.node.role.NodeContext;
import io.meshd.daemon.observe.traffic.NodeTraffic;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.Command;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.container.MountedSockets;
import io.meshd.daemon.tasks.reconcile.TaskPayloads;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * This node while it is in a cluster: its membership, and the components that run its tasks. A
 * change of role replaces the membership only; the components keep running.
 */
final class ActiveNode implements AutoCloseable {
  private static final Duration WIND_DOWN = Duration.ofSeconds(1);

  private final MeshdConfig config;
  private final NodeForwarding forwarding;
  private final StateListener stateListener;
  private NodeContext context;
  private volatile ClusterRole member;
  private @Nullable StateGate gate;
  private final NodeTasks components;
  private final ClusterClient nodes;
  private final NodeClient reader;
  private final PeriodicCheck leaderCheck;

  /** Opens a membership in one role. */
  @FunctionalInterface
  interface MemberFactory {
    ClusterRole open(NodeContext context) throws IOException, InterruptedException;
  }

  /**
   * Opens the membership and creates the components, which do nothing before {@link #start}.
   *
   * @param forwarding stays open when this node closes, unless it has left
   * @param mountedSockets for tasks that mount the Docker Engine's
   * @param stateListener told every state that the membership brings, up to date or not
   * @throws IOException in one sentence when a component cannot be opened
   */
  ActiveNode(
      MeshdConfig config,
      NodeContext context,
      NodeForwarding forwarding,
      MountedSockets mountedSockets,
      MemberFactory factory,
      StateListener stateListener)
      throws IOException, InterruptedException {
    this.context = context;
    this.stateListener = stateListener;
    this.config = config;
    this.forwarding = forwarding;
    this.member = factory.open(context);
    try {
      components =
          new NodeTasks(
              config,
              member.identity().nodeId(),
              forwarding,
              mountedSockets,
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
    leaderCheck = PeriodicCheck.start(() -> forwarding.peers().setFollowsLeader(followsLeader()));
  }

  private boolean followsLeader() {
    ClusterRole now = member;
    return now.upToDate() && (!(now instanceof ManagerRole manager) || manager.hasLeader());
  }

  private void report(List<Command.Report> reports) throws IOException, InterruptedException {
    member.report(reports);
  }

  private @Nullable String registryAuth(String taskId) {
    TaskRecord task = member.state().tasks().get(taskId);
    return task == null || task.registryAuth() == null ? null : task.registryAuth().header();
  }

  void start() {
    forwarding.serve(
        components::onState,
        (version, ids) ->
            member.askAssignments(new AgentMessages.AssignmentsCall(version, ids)).signed());
    attach(member);
    components.start();
  }

  private void onCurrent(long version) {
    forwarding.peers().onCurrent(version);
    components.reconciler().onCurrent(version);
  }

  private synchronized void attach(ClusterRole to) {
    StateGate opened = new StateGate(forwarding.peers(), to::upToDate, this::onCurrent);
    gate = opened;
    if (to instanceof ManagerRole manager) {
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
    ClusterRole opened = factory.open(next);
    ClusterRole before = detach();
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

  private ClusterRole detach() {
    if (gate != null) {
      gate.close();
    }
    return member;
  }

  /**
   * Prepares an end that tasks and other nodes do not notice; takes a second or a few. Frames are
   * still delivered until the other nodes have heard of the pause, and short requests are answered.
   */
  void windDown(boolean succeeded) {
    if (!succeeded) {
      forwarding.floating().stop(false);
    }
    member.announcePause(succeeded);
    components.windDown();
    forwarding.windDown(succeeded);
    Uninterruptibles.sleepUninterruptibly(WIND_DOWN);
  }

  private NodeLiveness.GossipStatus livenessOf(String nodeId) {
    return switch (forwarding.peers().life(nodeId)) {
      case null -> NodeLiveness.GossipStatus.UNKNOWN;
      case ALIVE -> NodeLiveness.GossipStatus.ALIVE;
      case SUSPECTED -> NodeLiveness.GossipStatus.SUSPECT;
      case GONE -> NodeLiveness.GossipStatus.DEAD;
    };
  }

  private KeyRotator.NodeRings keyHoldingOf(String nodeId) {
    Life life = forwarding.peers().life(nodeId);
    return new KeyRotator.NodeRings(
        life == Life.ALIVE || life == Life.SUSPECTED, forwarding.peers().rings(nodeId));
  }

  ClusterRole member() {
    return member;
  }

  NodeTasks components() {
    return components;
  }

  NodeInspection inspection() {
    return new NodeInspection(config, forwarding, components, member);
  }

  NodeTraffic traffic() {
    return inspection().traffic();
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
    forwarding.floating().stop(false);
    member.announceLeave();
    forwarding.leave(components::leave);
    close();
  }

  @Override
  public void close() {
    StateGate waiting = gate;
    if (waiting != null) {
      waiting.close();
    }
    leaderCheck.close();
    components.close();
    nodes.close();
    member.close();
  }
}
