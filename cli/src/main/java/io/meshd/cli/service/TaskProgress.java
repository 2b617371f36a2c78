package io.meshd.cli.service;

import io.meshd.api.Tasks;
import io.meshd.cli.format.HumanText;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Shows the tasks of a replicated or global service, in the words of Docker's CLI. */
final class TaskProgress {
  private final Progress progress;
  private final Map<Long, Integer> slotNumbers = new HashMap<>();
  private boolean drawn;

  /** Whether all tasks ran at the last reading; their lines then stay as they are. */
  private boolean done;

  TaskProgress(Progress progress) {
    this.progress = progress;
  }

  /** Whether the service has had tasks to show. */
  boolean isDrawn() {
    return drawn;
  }

  void show(Rollout rollout, boolean rollback) {
    long wanted = rollout.wanted();
    boolean bars = wanted <= Progress.MAX_BARS;
    Collection<Tasks.Task> tasks = shown(rollout);
    if (!drawn) {
      if (rollout.isGlobal() && tasks.isEmpty()) {
        // The orchestrator has made no tasks yet, or no node fits.
        progress.show("overall progress", "waiting for new tasks");
        return;
      }
      overall(0, wanted, rollback);
      for (int i = 1; i <= wanted && bars && !rollout.isGlobal(); i++) {
        progress.show(i + "/" + wanted, " ");
      }
      drawn = true;
    }
    boolean complete = rollout.good() >= wanted;
    if (done && complete) {
      return;
    }
    for (Tasks.Task task : tasks) {
      int number = slotNumbers.computeIfAbsent(TaskStates.slot(task), _ -> slotNumbers.size() + 1);
      if (bars && rollout.isGlobal()) {
        showTask(HumanText.shortId(node(task)), task);
      } else if (bars && number <= wanted) {
        showTask(number + "/" + wanted, task);
      }
    }
    overall(rollout.good(), wanted, rollback);
    done = complete;
  }

  /** One task for each slot or node, in their order, and none of a node that is down. */
  private static Collection<Tasks.Task> shown(Rollout rollout) {
    Map<Long, Tasks.Task> bySlot = new TreeMap<>();
    Map<String, Tasks.Task> byNode = new TreeMap<>();
    for (Tasks.Task task : rollout.current()) {
      if (TaskStates.number(task.desiredState()) > 0
          && TaskStates.number(task.status().state()) > 0
          && rollout.node(task).filter(node -> node.status().state().equals("down")).isEmpty()) {
        bySlot.merge(TaskStates.slot(task), task, TaskStates::shown);
        byNode.merge(node(task), task, TaskStates::shown);
      }
    }
    return rollout.isGlobal() ? byNode.values() : bySlot.values();
  }

  private static String node(Tasks.Task task) {
    return Objects.requireNonNullElse(task.nodeId(), "");
  }

  private void overall(long running, long wanted, boolean rollback) {
    progress.show(
        "overall progress",
        "%s%d out of %d tasks".formatted(rollback ? "rolling back update: " : "", running, wanted));
  }

  private void showTask(String name, Tasks.Task task) {
    String error = task.status().err();
    boolean ended =
        TaskStates.ended(task.desiredState()) || TaskStates.ended(task.status().state());
    if (!ended || (error != null && !error.isEmpty())) {
      progress.show(name, task, TaskStates.RUNNING);
    }
  }
}
