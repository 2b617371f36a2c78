package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.daemon.state.TaskRecord;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What forwarding needs to know of a task that this node has accepted.
 *
 * @param connected whether it has its interfaces, or will get them when it starts
 * @param answers what other nodes are told: its {@code condition}, once its replies are routed
 * @param since when it began to answer, in milliseconds since 1970; 0 if it does not
 * @param condition which connections its process takes; the state may want it to end all the same.
 *     Null in the view that 0.4 has stored
 */
public record TaskFacts(
    boolean ended, boolean connected, Answers answers, long since, @Nullable Answers condition) {
  /**
   * Whether the node forwards for one of its tasks: while it should run here, and while it drains
   * or shuts down. A task that was replaced while no daemon ran is not connected again.
   *
   * @param all by task ID
   */
  static boolean hasPlaceHere(TaskRecord task, Map<String, TaskFacts> all) {
    TaskFacts facts = all.get(task.id());
    return facts == null ? task.reachable() : !facts.ended && (task.reachable() || facts.connected);
  }
}
