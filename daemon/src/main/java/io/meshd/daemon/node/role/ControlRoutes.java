package io.meshd.daemon.node.role;

import io.meshd.api.FixedText;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.daemon.cluster.command.AuditLog;
import io.meshd.daemon.cluster.command.Change;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.command.Requester;
import io.meshd.daemon.cluster.command.WhileLeading;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.AssignmentSigner;
import io.meshd.daemon.cluster.control.Authorities;
import io.meshd.daemon.cluster.control.HeartbeatConnection;
import io.meshd.daemon.cluster.control.HeartbeatReceiver;
import io.meshd.daemon.cluster.control.LeaderForwarder;
import io.meshd.daemon.cluster.control.Managers;
import io.meshd.daemon.cluster.control.NodeInput;
import io.meshd.daemon.cluster.control.NodeLiveness;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.cluster.control.TaskReportHandler;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.cluster.history.RivalSearch;
import io.meshd.daemon.cluster.history.VersionSkips;
import io.meshd.daemon.cluster.join.JoinHandler;
import io.meshd.daemon.cluster.watch.StateFeed;
import io.meshd.daemon.cluster.watch.WatchStreams;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.security.Pem;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import io.netty.channel.Channel;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Serves {@code /mesh/v1/agent} on a manager's :2377. */
public final class ControlRoutes {

  /** The ALPN name of the protocol that {@link #serveBeats} speaks. */
  public static final String BEATS = HeartbeatConnection.PROTOCOL;

  private static final String NO_LEADER_CONTACT =
      "the manager cannot reach the leader's control port (TCP 2377)";

  private static final Duration CONTACT_LIMIT = Duration.ofSeconds(1);
  private static final Duration CONTACT_POLL = Duration.ofMillis(20);

  private final StateFeed feed;
  private final NodeLiveness liveness;
  private final TaskReportHandler reports;
  private final AssignmentSigner signer;
  private final WatchStreams watches;
  private final JoinHandler joins;
  private final WhileLeading proposer;
  private final BooleanSupplier hasLeader;
  private final LeaderForwarder forwarder;
  private final Supplier<List<String>> members;
  private final Supplier<@Nullable Managers> managers;
  private final Consumer<String> askedByManager;

  /**
   * @param feed subscribed to the state machine
   * @param liveness started
   * @param forwarder passes calls to the leader that only the leader can answer
   * @param members of the Raft log
   * @param managers null while this node does not lead
   * @param hasLeader whether this manager applies a leader's log, so that its state is the newest
   * @param askedByManager told the ID of a node that asks for the history as a manager
   */
  public ControlRoutes(
      StateFeed feed,
      NodeLiveness liveness,
      TaskReportHandler reports,
      AssignmentSigner signer,
      Ids ids,
      WhileLeading proposer,
      LeaderForwarder forwarder,
      Supplier<List<String>> members,
      Supplier<@Nullable Managers> managers,
      BooleanSupplier hasLeader,
      VersionSkips skips,
      Consumer<String> askedByManager) {
    this.askedByManager = askedByManager;
    this.feed = feed;
    this.proposer = proposer;
    this.liveness = liveness;
    this.reports = reports;
    this.signer = signer;
    this.hasLeader = hasLeader;
    this.watches = new WatchStreams(feed, liveness, skips, hasLeader);
    this.forwarder = forwarder;
    this.members = members;
    this.managers = managers;
    this.joins = new JoinHandler(ids, proposer);
  }

  /**
   * Registers the calls. {@code parts} is read on every call; while this node is no manager, it is
   * empty and the call is refused.
   */
  public static void register(Routes routes, WhileActive<ControlRoutes> parts) {
    routes.add(Access.ANYONE, "POST", AgentMessages.JOIN, call -> of(parts).join(call));
    routes.add(Access.NODES, "GET", AgentMessages.WATCH, call -> of(parts).watch(call));
    routes.add(Access.NODES, "POST", AgentMessages.REPORT, call -> of(parts).report(call));
    routes.add(Access.NODES, "POST", AgentMessages.PULLED, call -> of(parts).pulled(call));
    routes.add(Access.NODES, "POST", AgentMessages.RENEW, call -> of(parts).renew(call));
    routes.add(Access.NODES, "POST", AgentMessages.ASSIGNMENTS, call -> of(parts).sign(call));
    routes.add(Access.NODES, "POST", AgentMessages.DESCRIBE, call -> of(parts).describe(call));
    routes.add(Access.NODES, "POST", AgentMessages.LEAVE, call -> of(parts).leave(call));
    routes.add(Access.NODES, "POST", AgentMessages.PAUSE, call -> of(parts).pause(call));
    routes.add(Access.NODES, "GET", AgentMessages.LEADER, call -> of(parts).leader(call));
    routes.add(Access.NODES, "GET", AgentMessages.HISTORY, call -> of(parts).history(call));
    routes.add(Access.MANAGERS, "GET", AgentMessages.MEMBERS, call -> of(parts).members(call));
  }

  private static ControlRoutes of(WhileActive<ControlRoutes> parts) {
    // moby daemon/cluster/errors.go
    return parts
        .find()
        .orElseThrow(() -> new ApiException(503, FixedText.NOT_A_MANAGER.text() + "."));
  }

  /** The refused joins: {@code control.refused.token} and {@code control.refused.join}. */
  public Map<String, Long> counters() {
    return Map.of(
        "control.refused.token", joins.refused().tokens(),
        "control.refused.join", joins.refused().others());
  }

  private void join(Exchange exchange) throws InterruptedException {
    if (proposer.find() == null) {
      forwarder.forward(exchange);
      return;
    }
    String joiningAddress = joiningAddress(exchange);
    AgentMessages.JoinAnswer answer =
        joins.join(exchange.json(AgentMessages.JoinCall.class), joiningAddress);
    liveness.joined(answer.nodeId());
    exchange.respond(200, answer);
  }

  /** The joining node's address; of a forwarded call the one that the forwarding manager saw. */
  private String joiningAddress(Exchange exchange) {
    if (!(exchange.peer() instanceof Caller.Remote remote)) {
      return "";
    }
    String seen = exchange.header(LeaderForwarder.SEEN);
    NodeRecord node = remote.nodeId() == null ? null : feed.current().nodes().get(remote.nodeId());
    return seen != null && node != null && node.manager() ? seen : remote.address();
  }

  private void leader(Exchange exchange) {
    if (proposer.find() == null) {
      throw new ApiException(LeaderForwarder.NOT_LEADER, RaftProposer.NO_LEADER);
    }
    exchange.respond(200, null);
  }

  private void members(Exchange exchange) {
    ClusterState state = feed.current();
    NodeRecord caller = state.nodes().get(member(exchange));
    if (caller == null || !caller.manager()) {
      throw new ApiException(403, "this node is no longer a manager of the swarm");
    }
    Map<String, String> addresses = new TreeMap<>();
    for (NodeRecord node : state.nodes().values()) {
      if (node.manager()) {
        addresses.put(node.id(), node.controlAddress());
      }
    }
    exchange.respond(200, new AgentMessages.MembersAnswer(members.get(), addresses));
  }

  private void watch(Exchange exchange) {
    watches.serve(exchange, member(exchange));
  }

  private void history(Exchange exchange) {
    String nodeId = member(exchange);
    if (!hasLeader.getAsBoolean()) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    if ("true".equals(exchange.query(RivalSearch.MANAGER))) {
      askedByManager.accept(nodeId);
    }
    exchange.respond(200, RivalSearch.Answer.of(feed.current()));
  }

  private void report(Exchange exchange) {
    String nodeId = member(exchange);
    AgentMessages.ReportCall call = exchange.json(AgentMessages.ReportCall.class);
    if (call.reports().isEmpty()) {
      heartbeat(nodeId, call);
    } else {
      liveness.heard(nodeId);
    }
    reports.accept(nodeId, call.reports());
    exchange.respond(200, null);
  }

  private void pulled(Exchange exchange) {
    reports.acceptPull(member(exchange), exchange.json(ImagePull.Result.class));
    exchange.respond(200, null);
  }

  private void heartbeat(String nodeId, AgentMessages.ReportCall call) {
    Map<String, NodeRecord> nodes = feed.current().nodes();
    NodeRecord caller = nodes.get(nodeId);
    boolean manager = caller != null && caller.manager();
    String impairment = Objects.requireNonNullElse(call.impairment(), "");
    liveness.setImpairment(nodeId, impairment);
    liveness.returned(nodeId);
    if (proposer.find() == null) {
      keepForLeader(nodeId, manager, impairment);
    }
    var _ = proposer.require(); // a follower refuses heartbeats, so that the node finds the leader
    if (manager) {
      Map<String, String> relayed =
          new HashMap<>(Objects.requireNonNullElse(call.relayedImpairments(), Map.of()));
      Objects.requireNonNullElse(call.relayed(), List.<String>of())
          .forEach(worker -> relayed.putIfAbsent(worker, ""));
      relayed.keySet().retainAll(nodes.keySet());
      relayed.forEach(liveness::setImpairment);
      // They may be a second old, so they do not end a pause that the node announced since.
      relayed.keySet().forEach(liveness::heard);
    }
  }

  /**
   * A worker can work through a follower. A manager needs the leader, so it is impaired, although
   * its Raft member may take some more seconds to notice.
   */
  private void keepForLeader(String nodeId, boolean manager, String impairment) {
    String reason = manager && impairment.isEmpty() ? NO_LEADER_CONTACT : impairment;
    if (hasLeader.getAsBoolean() && !reason.isEmpty()) {
      liveness.relayImpairment(nodeId, reason);
    }
    if (!manager) {
      liveness.relay(nodeId);
    }
  }

  /**
   * Takes over a connection of :2377, after the handshake, whose node has chosen {@link #BEATS}.
   */
  public void serveBeats(Channel channel) {
    HeartbeatReceiver.open(
        channel,
        node -> proposer.find() != null && feed.current().nodes().containsKey(node),
        node -> {
          liveness.setImpairment(node, "");
          liveness.returned(node);
        });
  }

  private void renew(Exchange exchange) {
    String nodeId = member(exchange);
    ClusterState state = proposer.state();
    NodeRecord node = state.nodes().get(nodeId);
    ClusterRecord cluster = state.cluster();
    if (node == null || cluster == null) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    NodeRole role = node.manager() ? NodeRole.MANAGER : NodeRole.WORKER;
    try {
      X509Certificate certificate =
          Authorities.signing(state)
              .sign(
                  exchange.json(AgentMessages.RenewCall.class).csr(),
                  nodeId,
                  role,
                  cluster.id(),
                  cluster.certificateLife());
      exchange.respond(200, new AgentMessages.RenewAnswer(Pem.of(certificate)));
    } catch (IOException e) {
      throw new ApiException(400, String.valueOf(e.getMessage()));
    }
  }

  private void sign(Exchange exchange) {
    exchange.respond(
        200, signer.sign(member(exchange), exchange.json(AgentMessages.AssignmentsCall.class)));
  }

  private void describe(Exchange exchange) {
    describe(member(exchange), exchange.json(AgentMessages.DescribeCall.class).description());
    exchange.respond(200, null);
  }

  /**
   * Stores a node's description of itself in the state.
   *
   * @throws ApiException 503 when this manager has no leader; 400 for a manager with an older
   *     command format than the others
   */
  public void describe(String nodeId, Nodes.NodeDescription own) {
    Proposer writer = reports.writer();
    Nodes.NodeDescription clean = NodeInput.description(own);

    Outcome outcome =
        writer.propose(new Command.DescribeNode(Instant.now().toString(), nodeId, clean));
    if (outcome instanceof Outcome.Refused refused) {
      throw new ApiException(refused.reason().httpStatus(), refused.message());
    }
  }

  private void leave(Exchange exchange) throws InterruptedException {
    String nodeId = member(exchange);
    Proposer leading = proposer.require();
    ClusterState state = leading.state();
    NodeRecord node = state.nodes().get(nodeId);
    AuditLog.accepted(
        Requester.of(exchange, ""),
        new Change("leave", "node", node == null ? "" : node.hostname(), nodeId),
        state.version());
    if (node != null && node.manager() && canLose(nodeId)) {
      // Demoted first, so that the Raft log does not count it as an unreachable member.
      demote(leading, nodeId);
    }
    liveness.left(nodeId);
    exchange.respond(200, null);
  }

  private static void demote(Proposer leading, String nodeId) {
    NodeRecord node = leading.state().nodes().get(nodeId);
    if (node != null) {
      Nodes.NodeSpec spec = node.spec();
      var _ =
          leading.propose(
              new Command.UpdateNodeSpec(
                  Instant.now().toString(),
                  nodeId,
                  node.version(),
                  new Nodes.NodeSpec(
                      spec.name(), spec.labels(), NodeRole.WORKER.word(), spec.availability())));
    }
  }

  /** Waits up to a second for answers: a new leader has not heard from all managers yet. */
  private boolean canLose(String nodeId) throws InterruptedException {
    long end = System.nanoTime() + CONTACT_LIMIT.toNanos();
    while (true) {
      Managers now = managers.get();
      if (now == null || now.canLose(nodeId)) {
        return now != null;
      }
      if (System.nanoTime() - end >= 0) {
        return false;
      }
      Thread.sleep(CONTACT_POLL);
    }
  }

  private void pause(Exchange exchange) {
    String nodeId = member(exchange);
    var _ = proposer.require();
    liveness.paused(nodeId, "true".equals(exchange.query(AgentMessages.FOLLOWED)));
    exchange.respond(200, null);
  }

  /** The calling node's ID, checked against the state: a removed node's certificate stays valid. */
  private String member(Exchange exchange) {
    String nodeId = exchange.peer() instanceof Caller.Remote remote ? remote.nodeId() : null;
    if (nodeId == null || !feed.current().nodes().containsKey(nodeId)) {
      if (!hasLeader.getAsBoolean()) {
        // The node may have joined while this manager was cut off.
        throw new ApiException(503, RaftProposer.NO_LEADER);
      }
      throw new ApiException(403, RemovedNodeException.refusalOf(nodeId));
    }
    return nodeId;
  }
}
