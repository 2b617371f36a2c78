package io.meshd.daemon.state;

import io.meshd.api.FixedText;
import io.meshd.api.Sentence;
import io.meshd.daemon.state.NodeRecord.NodeState;

/**
 * Why a node has its state. It is stored as the node's status message, so a version that lacks a
 * condition still shows it, and goes by the state alone.
 */
public enum NodeCondition implements Sentence {
  STOPPED(NodeState.DISCONNECTED, "meshd was stopped"),
  SILENT(NodeState.UNKNOWN, FixedText.NODE_SILENT.text()),
  /** The detail is the reason in the node's heartbeats. The next two are cases of this one. */
  IMPAIRED(NodeState.UNKNOWN, "%s: it keeps its tasks and gets no new ones"),
  LOCKED(NodeState.UNKNOWN, IMPAIRED.text("the manager is locked, or cannot reach the leader")),
  IMPAIRED_BY_ADDRESS(NodeState.UNKNOWN, IMPAIRED.text(FixedText.ADDRESS_GONE.template())),
  LEFT(NodeState.DOWN, "the node has left the swarm"),
  /** Swarm's message. */
  FAILED(NodeState.DOWN, "heartbeat failure"),
  NO_CONTROL(
      NodeState.DOWN,
      "heartbeat failure: the node responds to gossip, but cannot reach the leader's control port"
          + " (TCP 2377), or its certificate has expired"),
  NO_GOSSIP(
      NodeState.DOWN,
      "heartbeat failure: the node reaches the leader, but does not respond to gossip (TCP and UDP"
          + " 7946)"),
  NO_ADDRESS(NodeState.DOWN, NO_GOSSIP.template + "; " + FixedText.ADDRESS_GONE.template()),

  // Each node finds these out itself. They are never in the Raft log.
  UNREACHABLE(NodeState.READY, "no response on the data path"),
  UNATTENDED(NodeState.DOWN, "no daemon, but its kernel carries frames"),
  STALLED(NodeState.DOWN, "no response; open connections are kept"),
  UNATTENDED_AND_STALLED(NodeState.DOWN, UNATTENDED.template + "; open connections are kept");

  private final NodeState state;
  private final String template;

  NodeCondition(NodeState state, String template) {
    this.state = state;
    this.template = template;
  }

  public NodeState state() {
    return state;
  }

  @Override
  public String template() {
    return template;
  }
}
