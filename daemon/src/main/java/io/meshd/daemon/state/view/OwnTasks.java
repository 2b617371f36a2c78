package io.meshd.daemon.state.view;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * The tasks of one node. Follows the versions of the state, each time at the cost of what differs.
 * Not thread-safe.
 */
public final class OwnTasks {
  private final String nodeId;
  private final TreeMap<String, TaskRecord> byId = new TreeMap<>();
  private PMap<String, TaskRecord> followed = RecordMap.empty();

  /** The values of {@link #byId}; null after a change. */
  private @Nullable List<TaskRecord> listed;

  public OwnTasks(String nodeId) {
    this.nodeId = nodeId;
  }

  /** The node's tasks in the order of their IDs; the same list while none of them changes. */
  public List<TaskRecord> in(ClusterState state) {
    RecordMap.changes(followed, state.tasks(), (id, _, now) -> follow(id, now));
    followed = state.tasks();
    if (listed == null) {
      listed = List.copyOf(byId.values());
    }
    return listed;
  }

  private void follow(String id, @Nullable TaskRecord task) {
    if (task != null && task.nodeId().equals(nodeId)) {
      byId.put(id, task);
      listed = null;
    } else if (byId.remove(id) != null) {
      listed = null;
    }
  }
}
