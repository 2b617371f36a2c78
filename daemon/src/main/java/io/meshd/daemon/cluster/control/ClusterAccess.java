package io.meshd.daemon.cluster.control;

import io.meshd.api.FixedText;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.cluster.command.AuditLog;
import io.meshd.daemon.cluster.command.AuditedProposer;
import io.meshd.daemon.cluster.command.Change;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.command.Requester;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Handler;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.SpecGate;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.template.TemplateFailure;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Routes API calls that concern the whole cluster: handled here on the leader, forwarded to it from
 * other nodes, refused in Docker's words without a cluster or a leader.
 *
 * @param toLeader forwards a call to the leader, and responds with its response
 * @param nodes for {@link NodeCall}s
 */
public record ClusterAccess(SwarmControl control, Handler toLeader, NodeReader nodes, Clock clock) {

  public static final String NO_SWARM =
      FixedText.NOT_A_MANAGER.text()
          + ". Use \"docker swarm init\" or \"docker swarm join\" to"
          + " connect this node to swarm and try again.";

  // moby daemon/cluster/errors.go
  public static final String WORKER =
      FixedText.NOT_A_MANAGER.text()
          + ". Worker nodes can't be used to view or modify cluster"
          + " state. Please run this command on a manager node or promote the current node to a"
          + " manager.";

  /** A handler on the leader. */
  @FunctionalInterface
  public interface OnLeader {
    void handle(Exchange exchange, Proposer proposer) throws Exception;
  }

  /** The current time as commands carry it (RFC 3339). */
  public String now() {
    return Instant.now(clock).toString();
  }

  /** Adds a call for users on managers. */
  public void add(Routes routes, String method, String pattern, OnLeader handler) {
    add(routes, method, pattern, handler, WORKER);
  }

  /** {@code toWorkers}: the error for users on a worker. */
  public void add(
      Routes routes, String method, String pattern, OnLeader handler, String toWorkers) {
    routes.add(
        Routes.Access.LOCAL_AND_NODES,
        method,
        pattern,
        exchange -> onManager(exchange, handler, toWorkers));
  }

  public void onManager(Exchange exchange, OnLeader handler, String toWorkers) throws Exception {
    requireManager(exchange, toWorkers);
    dispatch(exchange, handler);
  }

  /** Adds a call for users on any node. The handler must limit workers to their own objects. */
  public void addForNodes(Routes routes, String method, String pattern, OnLeader handler) {
    routes.add(
        Routes.Access.LOCAL_AND_NODES, method, pattern, exchange -> dispatch(exchange, handler));
  }

  /** Checks the state, not only the certificate, which stays valid when a node is demoted. */
  public void requireManager(Exchange exchange, String toWorkers) {
    requireActive();
    switch (exchange.peer()) {
      case Caller.Local _ -> {
        if (!control.localStatus().manager()) {
          throw new ApiException(503, toWorkers);
        }
      }
      case Caller.Remote remote -> {
        if (!isManager(remote.nodeId())) {
          throw new ApiException(
              403,
              "node "
                  + control.state().hostname(String.valueOf(remote.nodeId()))
                  + " is not a manager of this swarm");
        }
      }
    }
  }

  /** Whether the node is a manager in the state. */
  public boolean isManager(@Nullable String nodeId) {
    NodeRecord node = nodeId == null ? null : control.state().nodes().get(nodeId);
    return node != null && node.manager();
  }

  public void dispatch(Exchange exchange, OnLeader handler) throws Exception {
    requireActive();
    if (exchange.peer() instanceof Caller.Remote remote
        && (remote.nodeId() == null || !control.state().nodes().containsKey(remote.nodeId()))) {
      throw new ApiException(403, "node " + remote.nodeId() + " is not part of this swarm");
    }
    Proposer proposer = control.proposer();
    if (proposer != null) {
      onLeader(exchange, proposer, handler);
      return;
    }
    // A forwarded call is not forwarded again: its sender tries the next manager.
    if (exchange.peer() instanceof Caller.Remote) {
      throw new ApiException(LeaderForwarder.NOT_LEADER, RaftProposer.NO_LEADER);
    }
    // The client's certificate is known first-hand only here.
    if (exchange.peer() instanceof Caller.Certified && !onlyReads(exchange)) {
      AuditLog.forwarded(requester(exchange), Change.of(exchange), control.state().version());
    }
    toLeader.handle(exchange);
  }

  private static boolean onlyReads(Exchange exchange) {
    return exchange.method().equals("GET") || exchange.method().equals("HEAD");
  }

  /**
   * Handles a call on the leader. Calls that may change something leave an audit line, even when
   * they are refused before they become a command.
   */
  private void onLeader(Exchange exchange, Proposer proposer, OnLeader handler) throws Exception {
    // So that neither the answer nor a lookup of names is older than what other managers have
    // answered.
    if (!proposer.confirm()) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    DeployTicket ticket = DeployTicket.of(exchange);
    if (ticket != null) {
      ticket.requireNewest(proposer.state(), clock.instant());
    }
    if (onlyReads(exchange)) {
      handler.handle(exchange, proposer);
      return;
    }
    AuditedProposer audited = new AuditedProposer(proposer, requester(exchange));
    try {
      handler.handle(exchange, audited);
    } catch (ApiException e) {
      audited.refused(Change.of(exchange), e.logged());
      throw e;
    }
  }

  public Requester requester(Exchange exchange) {
    return Requester.of(exchange, control.localStatus().nodeId());
  }

  public boolean active() {
    return control.localStatus().localNodeState().equals("active");
  }

  public void requireActive() {
    if (control.localStatus().localNodeState().equals("locked")) {
      throw new ApiException(503, SwarmControl.LOCKED);
    }
    if (control.localStatus().localNodeState().equals("pending")) {
      throw new ApiException(503, SwarmControl.PENDING + control.localStatus().error());
    }
    if (!active()) {
      throw new ApiException(503, NO_SWARM);
    }
  }

  /** The ID of the node whose user made the call: the forwarding node, or this one. */
  public String requestingNode(Exchange exchange) {
    return exchange.peer() instanceof Caller.Remote remote && remote.nodeId() != null
        ? remote.nodeId()
        : control.localStatus().nodeId();
  }

  /**
   * Proposes a command and turns a refusal into an API error.
   *
   * @return the ID of the created or changed object
   */
  public static String propose(Proposer proposer, Command command) {
    return switch (proposer.propose(command)) {
      case Outcome.Done done -> done.id();
      case Outcome.Refused refused -> throw error(refused, true);
    };
  }

  /**
   * The API error of a refusal. {@code prefixed} adds gRPC's prefix, which Swarm's control API puts
   * before its messages; unknown names have none, as Docker's daemon finds those itself.
   */
  public static ApiException error(Outcome.Refused refused, boolean prefixed) {
    boolean plain =
        switch (refused.reason()) {
          case NOT_FOUND, UNAVAILABLE, UNKNOWN -> true;
          case INVALID_ARGUMENT,
              ALREADY_EXISTS,
              FAILED_PRECONDITION,
              FORBIDDEN,
              CONFLICT,
              OUT_OF_SEQUENCE,
              NO_SPACE,
              UNIMPLEMENTED ->
              !prefixed;
        };
    String message =
        plain
            ? refused.message()
            : "rpc error: code = %s desc = %s"
                .formatted(refused.reason().rpcCode(), refused.message());
    return new ApiException(refused.reason().httpStatus(), message);
  }

  /** The API error of a refusal that a route makes itself, with Swarm's prefix. */
  public static ApiException refused(Outcome.Reason reason, String message) {
    return error(new Outcome.Refused(reason, message), true);
  }

  /** Refuses a label that some managers would ignore, and names them. */
  public static void requireManagersKnow(ClusterState state, SpecGate.Label<?> label) {
    List<String> older =
        state.nodes().values().stream()
            .filter(node -> node.manager() && !node.knows(label.format()))
            .map(NodeRecord::hostname)
            .sorted()
            .toList();
    if (!older.isEmpty()) {
      throw new ApiException(
          400,
          "meshd on %s is too old for %s: upgrade all managers first"
              .formatted(String.join(", ", older), label.key()));
    }
    if (CommandFormat.agreed(state) < label.format()) {
      throw error(CommandFormat.tooNew(label.format(), state), true);
    }
  }

  /**
   * Refuses a spec while a manager is below the {@link VersionFloor}. As the leader it would ignore
   * the settings that it does not know, so each manager checks this before it forwards a call.
   */
  public static void requireSupportedManagers(ClusterState state) {
    if (CommandFormat.hasTooOldManager(state)) {
      throw refused(
          Outcome.Reason.FAILED_PRECONDITION,
          "meshd on %s is older than %s: upgrade it there, or remove the node"
              .formatted(CommandFormat.tooOldNodes(state), VersionFloor.RELEASE));
    }
  }

  /** The API error of a template in a request. Only the client gets quotations from it. */
  public static ApiException error(TemplateFailure failure) {
    ApiException answer = refused(Outcome.Reason.INVALID_ARGUMENT, failure.quoting());
    return new ApiException(answer.status(), String.valueOf(failure.getMessage()), answer.text());
  }

  /** The required query parameter {@code version}, with Docker's error when it is no number. */
  public static long version(Exchange exchange, String noun) {
    @Nullable String text = exchange.query("version");
    try {
      return Long.parseLong(text == null ? "" : text);
    } catch (NumberFormatException _) {
      throw new ApiException(
          400, "invalid %s version '%s'".formatted(noun, text == null ? "" : text));
    }
  }
}
