package io.meshd.cli.command;

import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Failure;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Waits until tasks have stopped, so that nothing writes when a command returns. Like the leader,
 * it does not wait for a node that is down, but it warns of that.
 */
public final class TaskStops {
  private final Session session;
  private final TaskWaits waits;
  private final Set<String> warned = new HashSet<>();

  /**
   * The node of each task that was last seen unfinished. The leader deletes those of lost nodes.
   */
  private final Map<String, String> unfinished = new TreeMap<>();

  /** {@code specs}: of the tasks' services, by ID, as far as they are known. */
  public record Reading(List<Tasks.Task> tasks, Map<String, Services.ServiceSpec> specs) {}

  public TaskStops(Session session) {
    this.session = session;
    waits = new TaskWaits(session.clock());
  }

  /** Takes tasks before they are told to stop, so that none vanishes without a warning. */
  public void note(List<Tasks.Task> tasks) {
    for (Tasks.Task task : tasks) {
      String nodeId = task.nodeId();
      if (task.status().hasEnded() || nodeId == null) {
        unfinished.remove(task.id());
      } else {
        unfinished.put(task.id(), nodeId);
      }
    }
  }

  /**
   * @throws Failure as {@link #areOver}
   */
  public void await(Supplier<Reading> read) {
    record Poll(Reading reading, Map<String, Nodes.Node> nodes) {}
    var _ =
        new ClusterPoll(session.clock(), _ -> {})
            .until(
                Duration.ZERO,
                () -> new Poll(read.get(), nodes()),
                poll -> areOver(poll.reading, poll.nodes));
  }

  /**
   * One poll.
   *
   * @throws Failure if a task takes much longer than its grace period, or its node stays unready
   */
  public boolean areOver(Reading reading) {
    return areOver(reading, nodes());
  }

  private boolean areOver(Reading reading, Map<String, Nodes.Node> nodes) {
    note(reading.tasks);
    unfinished.forEach(
        (taskId, nodeId) -> {
          Nodes.Node node = nodes.get(nodeId);
          if (node != null && isDown(node) && warned.add(taskId)) {
            session
                .err()
                .printf(
                    "WARNING: %s, and may still run task %s%n",
                    TaskWaits.describe(node), HumanText.shortId(taskId));
          }
        });
    boolean over = true;
    for (Tasks.Task task : reading.tasks) {
      Nodes.Node node = task.nodeId() == null ? null : nodes.get(task.nodeId());
      if (task.status().hasEnded() || node == null || isDown(node)) {
        continue;
      }
      boolean overdue = waits.doesNotStop(task, reading.specs.get(task.serviceId()));
      if (waits.staysUnready(node) || overdue) {
        throw new Failure(
            "task %s has not stopped: %s"
                .formatted(HumanText.shortId(task.id()), TaskWaits.describe(node)));
      }
      over = false;
    }
    return over;
  }

  /** Whether the last poll has left this task unfinished, because its node is down. */
  public boolean mayStillRun(Tasks.Task task) {
    return unfinished.containsKey(task.id()) && warned.contains(task.id());
  }

  private static boolean isDown(Nodes.Node node) {
    return node.status().state().equals("down");
  }

  private Map<String, Nodes.Node> nodes() {
    return session.api().list(Paths.NODES, List.of(), Nodes.Node[].class).stream()
        .collect(Collectors.toMap(Nodes.Node::id, node -> node));
  }
}
