package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.network.peers.Presence;
import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.OwnTasks;
import io.meshd.dataplane.ForwardingSpec;
import java.util.HashMap;
import java.util.Map;

/** Compiles what this node announces to the others. Not thread-safe. */
public final class OwnPresences {
  private final String nodeId;
  private final OwnTasks own;
  private final OwnAssignments assignments;

  public OwnPresences(String nodeId, OwnAssignments assignments) {
    this.nodeId = nodeId;
    this.assignments = assignments;
    own = new OwnTasks(nodeId);
  }

  /**
   * The node's tasks, endpoints and addresses, by network and ID; each of its networks has a map.
   */
  public Map<String, Map<String, Presence>> of(
      ClusterState state, ForwardingSpec spec, Map<String, TaskFacts> tasks) {
    Map<String, Map<String, Presence>> all = new HashMap<>();
    for (ForwardingSpec.Network network : spec.networks()) {
      all.put(network.id(), new HashMap<>());
      NodeAddress address = state.nodeAddresses().get(NodeAddress.key(network.id(), nodeId));
      if (address != null && !assignments.of(address.key()).isEmpty()) {
        add(all, address.key(), address.attachment(), Answers.NOTHING, 0);
      }
    }
    for (TaskRecord task : own.in(state)) {
      TaskFacts facts = tasks.get(task.id());
      if (facts != null && facts.connected() && !facts.ended()) {
        Answers answers =
            facts.answers() == Answers.NEW_FLOWS && !task.wanted()
                ? Answers.OLD_FLOWS
                : facts.answers();
        task.attachments().forEach(at -> add(all, task.id(), at, answers, facts.since()));
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (endpoint.nodeId().equals(nodeId)) {
        add(all, endpoint.id(), endpoint.attachment(), Answers.NOTHING, 0);
      }
    }
    return all;
  }

  private void add(
      Map<String, Map<String, Presence>> all,
      String id,
      Attachment at,
      Answers answers,
      long since) {
    all.computeIfAbsent(at.networkId(), _ -> new HashMap<>())
        .put(id, new Presence(at.address(), at.mac(), answers, since, assignments.of(id)));
  }
}
