package io.meshd.daemon.observe.service;

import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An update that does not proceed, although its status says that it is running. Its old tasks may
 * all serve, so nothing else shows it.
 *
 * @param fix what the operator can do
 */
public record BlockedUpdate(String reason, String fix) {
  private static final Duration NO_NODE = Duration.ofSeconds(30);

  /**
   * @param tasks the service's
   * @param describe names a task with its state and error
   */
  static @Nullable BlockedUpdate of(
      ServiceRecord service,
      List<TaskRecord> tasks,
      Instant now,
      Function<TaskRecord, String> describe) {
    Services.UpdateStatus update = service.updateStatus();
    if (update == null || !service.mayBeUpdating()) {
      return null;
    }
    String noImage = ImagePull.failureIn(update);
    if (noImage != null && !service.rolledBack()) {
      return new BlockedUpdate(noImage, "push the image, or roll the service back");
    }
    if (FixedText.UPDATE_PULLS.matches(update.message())
        && isOlder(service.updatedAt(), Gap.SLOW_START, now)) {
      return new BlockedUpdate(
          String.valueOf(update.message()), "check that node's connection to the registry");
    }
    for (TaskRecord task : tasks) {
      if (!task.wanted()
          || !service.isUpToDate(task)
          || FixedText.TASK_AWAITS_SERVICE.matches(task.status().err())) {
        continue;
      }
      if (task.nodeId().isEmpty() && isOlder(task.createdAt(), NO_NODE, now)) {
        return new BlockedUpdate(describe.apply(task), placementFix(service));
      }
      if ((task.status().state().compareTo(TaskState.RUNNING) < 0
              || task.status().reports(TaskHealth.STARTING))
          && isOlder(task.createdAt(), Gap.SLOW_START, now)) {
        return new BlockedUpdate(describe.apply(task), "check the task's log and its health check");
      }
    }
    String node = FixedText.UPDATE_AWAITS_NODE.detailOf(update.message());
    return node != null && isOlder(service.updatedAt(), NO_NODE, now)
        ? new BlockedUpdate("node " + node + " is not ready", "repair or drain that node")
        : null;
  }

  private static String placementFix(ServiceRecord service) {
    Services.UpdateConfig config = service.updateConfig();
    return config != null && config.startsFirst()
        ? ("with start-first, the old task keeps its host ports, its reservations and its place under"
                + " max_replicas_per_node: add a node, or run `meshctl service update --update-order"
                + " stop-first %s`")
            .formatted(service.name())
        : "add a suitable node, or correct the service's constraints and reservations";
  }

  private static boolean isOlder(String time, Duration age, Instant now) {
    return Duration.between(Times.parse(time, now), now).abs().compareTo(age) >= 0;
  }
}
