package io.meshd.daemon.network.peers;

import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * The state for one node's tables, names and ports: what the cluster agreed on, corrected by what
 * the other nodes announce. Pure.
 *
 * <ul>
 *   <li>A node is ready while gossip hears from it and down when gossip declares it dead. While
 *       gossip only suspects it, the leader's word counts, and a silent node is down. A node that
 *       announced its daemon's end is disconnected as long as the leader waits for the next daemon;
 *       without a leader until it is overdue, or has stopped for good and is dead. One that is
 *       down, but whose kernel carries frames without a daemon, is unattended: its tasks keep their
 *       connections and get no new ones.
 *   <li>A node that is down here, but not yet for the leader, is stalled: its tasks keep their
 *       addresses and TCP connections.
 *   <li>A node that is up, but does not respond on the data path, is unreachable: its tasks are the
 *       last resort.
 *   <li>Another node's endpoint counts only if the state gave that node the address and the node
 *       announces it. A task that does not run yet counts before that: its node announces it just
 *       before the start, and its first packet may arrive sooner. The task still counts if the
 *       state says "running" before the announcement has arrived ({@link Heard#AWAITED}).
 *   <li>A task that its node has withdrawn counts again only if the node announces it again, so an
 *       old state never revives it.
 *   <li>Whether an endpoint takes connections is what its node announced last. But if the state
 *       wants the task to end, that has priority. A new task is ready as soon as either says so
 *       ({@link Heard#STARTING}), because the same state may end its predecessor.
 *   <li>The state also counts for everything that a node has not announced yet: after a start,
 *       while it is disconnected, and where gossip is blocked.
 * </ul>
 *
 * <p>This node's own tasks are left to the forwarding loop, which has their facts. Unchanged
 * entries are the same objects as in the state.
 */
final class LiveState {
  private final ClusterState state;
  private final PeerFacts facts;
  private final String self;

  /** {@code self}: this node's ID. */
  LiveState(ClusterState state, PeerFacts facts, String self) {
    this.state = state;
    this.facts = facts;
    this.self = self;
  }

  PMap<String, NodeRecord> nodes() {
    var nodes = state.nodes();
    for (NodeRecord node : state.nodes().values()) {
      NodeState now = stateOf(node);
      if (now == NodeState.DOWN && facts.unattended().contains(node.id())) {
        NodeCondition condition =
            isStalled(node) ? NodeCondition.UNATTENDED_AND_STALLED : NodeCondition.UNATTENDED;
        nodes = nodes.plus(node.id(), node.with(condition));
      } else if (isStalled(node)) {
        nodes = nodes.plus(node.id(), node.with(NodeCondition.STALLED));
      } else if (now != NodeState.DOWN
          && now != NodeState.DISCONNECTED
          && facts.unreachable().contains(node.id())) {
        nodes = nodes.plus(node.id(), node.with(NodeCondition.UNREACHABLE));
      } else if (now != node.status()) {
        nodes = nodes.plus(node.id(), node.withStatus(now));
      }
    }
    return nodes;
  }

  /** What this node has heard of another node's task. */
  enum Heard {
    /** It saw the task come, or before its start, and still waits for the announcement. */
    AWAITED,
    /** It saw the task come, and the task is announced, but not yet as ready. */
    STARTING,
    /** The task is announced, or its node's announcements are not known. */
    PRESENT,
    /** The last complete list of its node lacked the task. */
    WITHDRAWN
  }

  /**
   * Corrects a task of the state.
   *
   * @param heard the result of {@link #heard}
   */
  TaskRecord task(TaskRecord task, @Nullable Heard heard) {
    return heard == null ? task : ofOtherNode(task, heard);
  }

  /**
   * Null unless the task is on another node and has not ended.
   *
   * @param before the last result for this task; null for a new one
   * @param firstState whether this is the daemon's first state, whose tasks may have ended long ago
   */
  @Nullable Heard heard(TaskRecord task, @Nullable Heard before, boolean firstState) {
    if (task.status().state().terminal() || !isOtherNode(task.nodeId())) {
      return null;
    }
    boolean awaited =
        before == null ? !(firstState && task.status().started()) : before == Heard.AWAITED;
    if (isAnnounced(task)) {
      return (awaited || before == Heard.STARTING) && isAnnouncedAs(Answers.NOTHING, task)
          ? Heard.STARTING
          : Heard.PRESENT;
    }
    if (awaited) {
      return Heard.AWAITED;
    }
    if (before == Heard.WITHDRAWN) {
      return before;
    }
    // Gossip hides the records of a dead node, which has withdrawn nothing.
    return facts.nodes().get(task.nodeId()) != Life.GONE
            && task.attachments().stream().anyMatch(at -> isMissing(task.nodeId(), task.id(), at))
        ? Heard.WITHDRAWN
        : Heard.PRESENT;
  }

  /** Whether this node has lists of the task's node, and each of them names the task. */
  private boolean isAnnounced(TaskRecord task) {
    boolean named = false;
    for (Attachment attachment : task.attachments()) {
      Map<String, Presence> onNetwork = facts.announced(task.nodeId(), attachment.networkId());
      if (onNetwork != null && !onNetwork.containsKey(task.id())) {
        return false;
      }
      named |= onNetwork != null;
    }
    return named;
  }

  /** Whether the task's node announces that it takes new connections. */
  boolean isConfirmed(TaskRecord task) {
    return isAnnouncedAs(Answers.NEW_FLOWS, task);
  }

  /** The announcements on a task's networks arrive in any order, so one of them is enough. */
  private boolean isAnnouncedAs(Answers answers, TaskRecord task) {
    for (Attachment attachment : task.attachments()) {
      Map<String, Presence> onNetwork = facts.announced(task.nodeId(), attachment.networkId());
      Presence presence = onNetwork == null ? null : onNetwork.get(task.id());
      if (presence != null && presence.answers() == answers) {
        return true;
      }
    }
    return false;
  }

  PMap<String, EndpointRecord> endpoints() {
    var endpoints = state.endpoints();
    for (EndpointRecord endpoint : state.endpoints().values()) {
      Attachment attachment = endpoint.attachment();
      // Nothing replaces an endpoint, and it still sends if only its node's gossip is blocked.
      if (isOtherNode(endpoint.nodeId())
          && facts.nodes().get(endpoint.nodeId()) != Life.GONE
          && isMissing(endpoint.nodeId(), endpoint.id(), attachment)) {
        endpoints = endpoints.minus(endpoint.id());
      }
    }
    return endpoints;
  }

  private NodeState stateOf(NodeRecord node) {
    if (isDisconnected(node)) {
      return NodeState.DISCONNECTED;
    }
    boolean overdue = node.status() == NodeState.DISCONNECTED;
    if (node.id().equals(self)) {
      // The state on its disk may be from a moment in which the leader did not hear it.
      return overdue ? NodeState.READY : node.status();
    }
    NodeState byLeader = node.silent() || overdue ? NodeState.DOWN : node.status();
    return switch (facts.nodes().get(node.id())) {
      case null -> byLeader;
      case SUSPECTED -> overdue ? NodeState.READY : byLeader;
      case ALIVE -> NodeState.READY;
      case GONE -> NodeState.DOWN;
    };
  }

  /** Whether this node still waits for the node's next daemon. */
  private boolean isDisconnected(NodeRecord node) {
    return node.status() == NodeState.DISCONNECTED
        && !facts.overdue().contains(node.id())
        && !(node.stopped() && facts.nodes().get(node.id()) == Life.GONE);
  }

  private boolean isStalled(NodeRecord node) {
    if (node.status() == NodeState.DOWN || stateOf(node) != NodeState.DOWN) {
      return false;
    }
    return facts.nodes().get(node.id()) == Life.GONE
        ? facts.recentlyDead().contains(node.id())
        : node.silent();
  }

  private boolean isOtherNode(String nodeId) {
    return !nodeId.isEmpty() && !nodeId.equals(self);
  }

  private TaskRecord ofOtherNode(TaskRecord task, Heard heard) {
    if (heard == Heard.WITHDRAWN) {
      return withAnswers(task.withAttachments(List.of()), null);
    }
    List<Attachment> there = new ArrayList<>();
    Presence announced = null;
    boolean hasAnnouncement = false;
    boolean expected = heard == Heard.AWAITED || !task.status().started();
    for (Attachment attachment : task.attachments()) {
      boolean here = !isMissing(task.nodeId(), task.id(), attachment);
      if (here || (expected && !isTaken(task.nodeId(), attachment))) {
        there.add(attachment);
      }
      Map<String, Presence> onNetwork = announced(task.nodeId(), attachment.networkId(), task.id());
      hasAnnouncement |= onNetwork != null;
      if (here && announced == null && onNetwork != null) {
        announced = onNetwork.get(task.id());
      }
    }
    TaskRecord present =
        there.size() == task.attachments().size() ? task : task.withAttachments(List.copyOf(there));
    if (!there.isEmpty() && !there.contains(task.attachments().getFirst()) && publishes(task)) {
      // Published connections would take the next network, which may not be encrypted.
      return withAnswers(
          present.with(task.desiredState(), task.status().withOpenPorts(null)), null);
    }
    // The announcement may be slower than the state, and never comes if gossip is blocked.
    boolean pending =
        announced == null
            ? heard == Heard.AWAITED
            : heard != Heard.PRESENT
                && announced.answers() == Answers.NOTHING
                && hasReportedStatus(task);
    boolean byState = pending && !preserves(task);
    return hasAnnouncement && !byState ? withAnswers(present, announced) : present;
  }

  /** False for a task from an assignment, whose status is always "running". */
  private boolean hasReportedStatus(TaskRecord task) {
    return task.version() <= state.version();
  }

  private boolean publishes(TaskRecord task) {
    ServiceRecord service = state.services().get(task.serviceId());
    return service != null && ServiceSpecs.publishesIngress(service.ports());
  }

  /** Whether the task needs reply routes, of which only its announcement tells. */
  private boolean preserves(TaskRecord task) {
    ServiceRecord service = state.services().get(task.serviceId());
    return service != null && service.ports().stream().anyMatch(ServiceSpecs::preserves);
  }

  /**
   * Whether the node announces some endpoint at this address, which must not get others' rights.
   */
  private boolean isTaken(String nodeId, Attachment at) {
    Map<String, Presence> all = facts.announced(nodeId, at.networkId());
    return all != null && all.values().stream().anyMatch(one -> one.address().equals(at.address()));
  }

  private static TaskRecord withAnswers(TaskRecord task, @Nullable Presence announced) {
    return announced == null
        ? Answers.NOTHING.applyTo(task, 0)
        : announced.answers().applyTo(task, announced.since());
  }

  /**
   * All endpoints that a node announced on a network; null if that says nothing about this
   * endpoint. While its daemon restarts, a node announces its endpoints one by one, and without a
   * daemon none, so a missing one means nothing. Gossip also hides those of a stalled node.
   */
  private @Nullable Map<String, Presence> announced(String nodeId, String networkId, String id) {
    Map<String, Presence> all = facts.announced(nodeId, networkId);
    NodeRecord node = state.nodes().get(nodeId);
    if (all == null
        || node == null
        || (!isDisconnected(node) && !facts.unattended().contains(nodeId) && !isStalled(node))) {
      return all;
    }
    Presence presence = all.get(id);
    return presence == null || presence.answers() == Answers.NOTHING ? null : all;
  }

  /** Whether the node announces that the endpoint is gone or has another address. */
  private boolean isMissing(String nodeId, String id, Attachment attachment) {
    Map<String, Presence> onNetwork = announced(nodeId, attachment.networkId(), id);
    if (onNetwork == null) {
      return false;
    }
    Presence presence = onNetwork.get(id);
    return presence == null
        || !presence.address().equals(attachment.address())
        || !presence.mac().equals(attachment.mac());
  }
}
