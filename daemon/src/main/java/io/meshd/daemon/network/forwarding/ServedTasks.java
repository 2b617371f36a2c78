package io.meshd.daemon.network.forwarding;

import io.meshd.api.TaskState;
import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RecordGroups;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.OwnTasks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * Completes the live state, in which gossip has corrected the other nodes' tasks. Ports, virtual
 * IPs, DNS and health checks all follow the result.
 *
 * <ol>
 *   <li>This node's tasks count as their {@link TaskFacts} say. The state is wrong about them after
 *       a boot, and while no leader takes reports.
 *   <li>A task that a start-first update replaces takes new connections until this node can use a
 *       successor: the news of both come from different nodes, in any order. It drains for as long
 *       as connections keep coming, up to some seconds.
 * </ol>
 *
 * <p>Unchanged records and maps stay the same objects. Not thread-safe.
 */
final class ServedTasks {
  private static final String DRAINING = "draining";

  private final String nodeId;
  private final OwnTasks own;
  private final RecordGroups<TaskRecord> byService =
      new RecordGroups<>(task -> List.of(task.serviceId()));
  private final RecordGroups<TaskRecord> draining =
      new RecordGroups<>(task -> task.draining() ? List.of(DRAINING) : List.of());
  private final Corrections ofOwn = new Corrections();
  private final Corrections ofReplaced = new Corrections();

  ServedTasks(String nodeId) {
    this.nodeId = nodeId;
    own = new OwnTasks(nodeId);
  }

  /**
   * @param part the state as the managers have it
   * @param live the same, corrected by gossip
   * @param facts by task ID
   */
  ClusterState of(ClusterState part, ClusterState live, Map<String, TaskFacts> facts) {
    Map<String, TaskRecord> corrected = new HashMap<>();
    for (TaskRecord task : own.in(live)) {
      TaskRecord actual = ownTask(task, facts.get(task.id()), live);
      if (!actual.equals(task)) {
        corrected.put(task.id(), actual);
      }
    }
    ClusterState state = ofOwn.applyTo(live, corrected);
    return ofReplaced.applyTo(state, stillNeeded(part, state, facts));
  }

  private static TaskRecord ownTask(TaskRecord task, @Nullable TaskFacts facts, ClusterState live) {
    if (task.status().state().terminal()) {
      return task;
    }
    if (facts == null || facts.ended()) {
      return Answers.NOTHING.applyTo(
          task.with(task.desiredState(), task.status().withOpenPorts(null)), 0);
    }
    Answers answers = needsReplyRoutes(task, live) ? facts.answers() : facts.condition();
    return answers == null ? task : answers.applyTo(task, facts.since());
  }

  private static boolean needsReplyRoutes(TaskRecord task, ClusterState state) {
    ServiceRecord service = state.services().get(task.serviceId());
    return service != null
        && !task.attachments().isEmpty()
        && service.ports().stream()
            .anyMatch(
                port ->
                    ServiceSpecs.preserves(port)
                        || (IngressSource.isWanted(service, port)
                            && IngressSource.isOnOverlay(task, state.networks())));
  }

  /** The replaced tasks of services without another ready one, as tasks that are to run. */
  private Map<String, TaskRecord> stillNeeded(
      ClusterState part, ClusterState state, Map<String, TaskFacts> facts) {
    Map<String, List<TaskRecord>> waiting = new HashMap<>();
    Map<String, TaskRecord> needed = new HashMap<>();
    for (TaskRecord old : draining.of(state.tasks(), DRAINING)) {
      boolean forwarded = !old.nodeId().equals(nodeId) || TaskFacts.hasPlaceHere(old, facts);
      List<TaskRecord> candidates =
          waiting.computeIfAbsent(old.serviceId(), id -> successors(state, id));
      if (forwarded && candidates.stream().anyMatch(next -> startsFirst(part, old, next))) {
        needed.put(old.id(), old.with(TaskState.RUNNING, old.status()));
      }
    }
    return needed;
  }

  /** The service's tasks that are to run; none if one of them is ready. */
  private List<TaskRecord> successors(ClusterState state, String serviceId) {
    List<TaskRecord> all =
        byService.of(state.tasks(), serviceId).stream()
            .filter(task -> task.desiredState() == TaskState.RUNNING)
            .filter(task -> !task.attachments().isEmpty() && !task.status().state().terminal())
            .filter(task -> !isDown(state.nodes().get(task.nodeId())))
            .toList();
    return all.stream().anyMatch(task -> task.status().state() == TaskState.RUNNING)
        ? List.of()
        : all;
  }

  private static boolean isDown(@Nullable NodeRecord node) {
    return node == null || node.status() == NodeRecord.NodeState.DOWN;
  }

  /**
   * Whether the managers have seen the successor run, or want both to run. In any other replacement
   * the old task may be stopping already, and connections rather wait for the new one.
   */
  private static boolean startsFirst(ClusterState part, TaskRecord old, TaskRecord next) {
    TaskRecord reportedOld = part.tasks().get(old.id());
    TaskRecord reportedNext = part.tasks().get(next.id());
    return next.sharesSlotWith(old)
        && (reportedOld == null
            || reportedOld.desiredState() == TaskState.RUNNING
            || (reportedNext != null && reportedNext.status().state() == TaskState.RUNNING));
  }

  /** Replaces tasks of a state. The same input gives the same map, so nothing is compiled again. */
  private static final class Corrections {
    private PMap<String, TaskRecord> input = ClusterState.empty().tasks();
    private PMap<String, TaskRecord> result = input;
    private Map<String, TaskRecord> last = Map.of();

    @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
    ClusterState applyTo(ClusterState state, Map<String, TaskRecord> tasks) {
      if (state.tasks() != input || !tasks.equals(last)) {
        tasks.replaceAll(
            (id, task) -> task.equals(last.get(id)) ? last.getOrDefault(id, task) : task);
        input = state.tasks();
        result = input.plusAll(tasks);
        last = tasks;
      }
      return tasks.isEmpty() ? state : state.with(state.nodes(), result, state.endpoints());
    }
  }
}
