package io.meshd.daemon.observe.trace;

import io.meshd.api.Traces;
import io.meshd.api.Traces.Candidate;
import io.meshd.api.Traces.End;
import io.meshd.api.Traces.Hop;
import io.meshd.api.Traces.Outcome;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The state of one trace: the hops so far, and the nodes to ask. */
final class TraceRun {
  static final int TCP = 6;
  static final int UDP = 17;

  private final ClusterState state;
  private final TraceLookup lookup;
  private final NodeCall.Document<Traces.Question, Traces.Found> nodes;
  private final List<Hop> hops = new ArrayList<>();

  /** Ends the trace: the packet ends here, or leaves the networks that meshd handles. */
  static final class Stop extends Exception {
    private static final long serialVersionUID = 1L;

    final Outcome outcome;
    final @Nullable String reason;

    Stop(Outcome outcome, @Nullable String reason, String meaning) {
      super(meaning);
      this.outcome = outcome;
      this.reason = reason;
    }
  }

  TraceRun(ClusterState state, NodeCall.Document<Traces.Question, Traces.Found> nodes) {
    this.state = state;
    this.lookup = new TraceLookup(state);
    this.nodes = nodes;
  }

  TraceLookup lookup() {
    return lookup;
  }

  /** The ID of the manager that makes the trace. */
  String self() {
    return nodes.cluster().control().localStatus().nodeId();
  }

  List<Hop> hops() {
    return hops;
  }

  /** Asks a node about its part of the path. */
  Traces.Found ask(String nodeId, Traces.Question question) throws Stop, InterruptedException {
    try {
      return nodes.ask(node(nodeId), question);
    } catch (IOException e) {
      hop(nodeId, "switch", String.valueOf(e.getMessage()));
      throw end(End.NODE_SILENT);
    }
  }

  /**
   * Ends the trace if no server of the task takes the packet. If the node cannot tell, a server is
   * assumed.
   *
   * @param protocol as in the IPv4 header
   * @param destination null for an address of the node's own bridge
   */
  void requireServer(
      String nodeId, String taskId, int protocol, int port, @Nullable String destination)
      throws Stop, InterruptedException {
    if (protocol != TCP && protocol != UDP) {
      return;
    }
    String missing = askServer(nodeId, taskId, protocol, port, destination, null).missing();
    if (missing != null) {
      hop(nodeId, "server", missing);
      throw new Stop(Outcome.ENDS, End.NOT_LISTENING.word(), missing);
    }
  }

  /**
   * Adds the conflicts between a task's own networking and the nodes' addresses.
   *
   * @param fromNode whether the packet has such a source, so that the task's firewall ends the
   *     trace
   */
  void checkConflicts(TaskRecord task, int protocol, int port, boolean fromNode)
      throws Stop, InterruptedException {
    Traces.Server server = askServer(task.nodeId(), task.id(), protocol, port, null, true);
    if (server.conflict() != null) {
      hop(task.nodeId(), "server", server.conflict());
    }
    if (server.firewall() != null) {
      hop(task.nodeId(), "firewall", server.firewall());
      if (fromNode) {
        throw end(End.TASK_FIREWALL);
      }
    }
  }

  private Traces.Server askServer(
      String nodeId,
      String taskId,
      int protocol,
      int port,
      @Nullable String destination,
      @Nullable Boolean fromNodes)
      throws Stop, InterruptedException {
    var question =
        new Traces.Listen(taskId, protocol == UDP ? "udp" : "tcp", port, destination, fromNodes);
    try {
      return Objects.requireNonNullElse(
          nodes.ask(node(nodeId), question).server(), new Traces.Server(null, null, null));
    } catch (IOException e) {
      throw silent(nodeId, "server", e);
    }
  }

  /** A task's source address towards a destination; null without a route. */
  @Nullable String egressAddress(NodeRecord node, String taskId, String destination)
      throws Stop, InterruptedException {
    try {
      return nodes.ask(node, new Traces.Egress(taskId, destination)).egress();
    } catch (IOException e) {
      throw silent(node.id(), "egress", e);
    }
  }

  private Stop silent(String nodeId, String step, IOException error) {
    hop(nodeId, step, String.valueOf(error.getMessage()));
    return end(End.NODE_SILENT);
  }

  NodeRecord node(String id) throws Stop {
    NodeRecord node = state.nodes().get(id);
    if (node == null) {
      throw end(End.NODE_SILENT);
    }
    return node;
  }

  /** VXLAN's UDP port. */
  int dataPort() {
    ClusterRecord cluster = state.cluster();
    return cluster == null ? 0 : cluster.dataPathPort();
  }

  static Stop end(End end) {
    return new Stop(Outcome.ENDS, end.word(), end.meaning());
  }

  void hop(String nodeId, String step, String text) {
    hops.add(new Hop(lookup.hostname(nodeId), step, text, null));
  }

  void hop(String nodeId, String step, String text, List<Candidate> backends) {
    hops.add(new Hop(lookup.hostname(nodeId), step, text, backends));
  }

  /** Adds the names that the state has for the backends. */
  List<Candidate> named(@Nullable List<Candidate> backends) {
    return backends == null
        ? List.of()
        : backends.stream()
            .map(
                backend ->
                    new Candidate(
                        backend.id(),
                        lookup.name(backend.id()),
                        backend.address(),
                        backend.weight(),
                        backend.weightNow(),
                        backend.open(),
                        backend.draining(),
                        backend.local(),
                        backend.ejected(),
                        backend.chosen()))
            .toList();
  }

  static String nameOf(Candidate backend) {
    return Objects.requireNonNullElse(backend.name(), backend.id());
  }

  /** Says why this node has chosen its backend. */
  String how(String nodeId, List<Candidate> backends, boolean byClient, String what) {
    return new BackendChoice(state, nodeId, byClient, what).explain(backends);
  }
}
