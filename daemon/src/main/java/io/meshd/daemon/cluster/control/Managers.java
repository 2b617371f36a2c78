package io.meshd.daemon.cluster.control;

import java.util.Map;

/**
 * The members of the Raft log that have a vote, as the leader sees them.
 *
 * @param reachable node ID of each member to whether it answers, and can store the log
 */
public record Managers(Map<String, Boolean> reachable) {

  public Managers {
    reachable = Map.copyOf(reachable);
  }

  public boolean isMember(String nodeId) {
    return reachable.containsKey(nodeId);
  }

  public boolean answers(String nodeId) {
    return reachable.getOrDefault(nodeId, false);
  }

  /** Whether the answering managers are still a majority without this one (swarmkit's rule). */
  public boolean canLose(String nodeId) {
    long rest = reachable.keySet().stream().filter(id -> !id.equals(nodeId)).count();
    return rest > 0 && answering(nodeId) > rest / 2;
  }

  /** The number of answering managers besides this one. */
  public int answering(String besides) {
    return (int)
        reachable.entrySet().stream()
            .filter(member -> !member.getKey().equals(besides) && member.getValue())
            .count();
  }
}
