package io.meshd.daemon.state;

import io.meshd.api.FixedText;
import org.jspecify.annotations.Nullable;

/**
 * The node that a pending task of a global service waits for. A task's {@code nodeId} makes that
 * node run it, so the awaited one stands in the status message, which every version can store.
 *
 * @param holdsUpdate whether an update has stopped the node's last task, and waits for this one
 */
public record AwaitedNode(String nodeId, boolean holdsUpdate) {

  /** Null for a task that has a node, or may get any. */
  public static @Nullable AwaitedNode of(TaskRecord task) {
    String message = task.nodeId().isEmpty() ? task.status().message() : null;
    String held = FixedText.TASK_HOLDS_UPDATE.detailOf(message);
    String nodeId = held == null ? FixedText.TASK_AWAITS_NODE.detailOf(message) : held;
    return nodeId == null ? null : new AwaitedNode(nodeId, held != null);
  }

  /** The node that users see for a task, as in Swarm: its own or the awaited one; else empty. */
  public static String shownNodeId(TaskRecord task) {
    AwaitedNode awaited = of(task);
    return awaited == null ? task.nodeId() : awaited.nodeId;
  }

  /** The status message of the waiting task. */
  public String message() {
    return (holdsUpdate ? FixedText.TASK_HOLDS_UPDATE : FixedText.TASK_AWAITS_NODE).text(nodeId);
  }
}
