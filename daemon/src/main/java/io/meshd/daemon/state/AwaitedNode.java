package io.meshd.daemon.state;

import org.jspecify.annotations.Nullable;

/**
 * The node that a pending task of a global service waits for. A task's {@code nodeId} makes that
 * node run it, so the awaited one stands in the status message, which every version can store.
 *
 * @param holdsUpdate whether an update has stopped the node's last task, and waits for this one
 */
public record AwaitedNode(String nodeId, boolean holdsUpdate) {
  private static final String SCHEDULING = "pending task scheduling on node ";
  private static final String UPDATE = "pending update on node ";

  /** Null for a task that has a node, or may get any. */
  public static @Nullable AwaitedNode of(TaskRecord task) {
    String message = task.status().message();
    if (!task.nodeId().isEmpty() || message == null) {
      return null;
    }
    if (message.startsWith(UPDATE)) {
      return new AwaitedNode(message.substring(UPDATE.length()), true);
    }
    return message.startsWith(SCHEDULING)
        ? new AwaitedNode(message.substring(SCHEDULING.length()), false)
        : null;
  }

  /** The node that users see for a task, as in Swarm: its own or the awaited one; else empty. */
  public static String shownNodeId(TaskRecord task) {
    AwaitedNode awaited = of(task);
    return awaited == null ? task.nodeId() : awaited.nodeId;
  }

  /** The status message of the waiting task. */
  public String message() {
    return (holdsUpdate ? UPDATE : SCHEDULING) + nodeId;
  }
}
