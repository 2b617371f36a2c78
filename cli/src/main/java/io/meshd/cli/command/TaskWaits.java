package io.meshd.cli.command;

import io.meshd.api.FixedText;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.settings.DrainTimeout;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Tells a waiting command when a task or a node takes longer than it can by itself. */
public final class TaskWaits {
  private static final Duration DEFAULT_GRACE = Duration.ofSeconds(10);
  private static final Duration MARGIN = Duration.ofMinutes(2);

  private final Stopwatches watches;

  public TaskWaits(WaitClock clock) {
    watches = new Stopwatches(clock);
  }

  public static boolean isStopping(Tasks.Task task) {
    return !task.status().hasEnded()
        && (task.desires(TaskState.SHUTDOWN) || task.desires(TaskState.REMOVE));
  }

  /** Whether the task's node is preparing it, or waits for it to be healthy or to listen. */
  public static boolean isStarting(Tasks.Task task) {
    return !isStopping(task)
        && (task.is(TaskState.PREPARING)
            || task.is(TaskState.STARTING)
            || task.is(TaskHealth.STARTING)
            || (task.is(TaskState.RUNNING)
                && FixedText.TASK_OPENING.matches(task.status().message())));
  }

  /** Call it at each poll. {@code service}: null if it was removed. */
  public boolean doesNotStop(Tasks.Task task, Services.@Nullable ServiceSpec service) {
    Long nanos = task.spec().containerSpec().stopGracePeriod();
    Duration grace = nanos == null ? DEFAULT_GRACE : Duration.ofNanos(nanos);
    Duration drain = service == null ? Duration.ZERO : DrainTimeout.of(service, grace);
    return watches.hasHeld(task.id(), isStopping(task), drain.plus(grace).plus(MARGIN));
  }

  /** Call it at each poll. */
  public boolean staysUnready(Nodes.Node node) {
    return watches.hasHeld(node.id(), !isReady(node), ClusterPoll.PATIENCE);
  }

  public static boolean isReady(Nodes.Node node) {
    return node.status().state().equals("ready");
  }

  /** Whether its tasks get no traffic. Those of a locked or restarting node still do. */
  public static boolean isLost(Nodes.Node node) {
    return node.status().state().equals("down")
        || FixedText.NODE_SILENT.matches(node.status().message());
  }

  /** Such as "node n2 is disconnected (meshd was stopped)". */
  public static String describe(Nodes.Node node) {
    String message = node.status().message();
    return "node %s is %s%s"
        .formatted(
            node.description().hostname(),
            node.status().state().equals("unknown") ? "not ready" : node.status().state(),
            message == null || message.isEmpty() ? "" : " (" + message + ")");
  }
}
