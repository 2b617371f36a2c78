package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The exits of a task that outlives its process, because its node starts the same container again.
 * Only the tasks of a Compose project's plain services do. Nodes and managers store it too.
 *
 * @param count how often the process has exited, for any reason
 * @param latest the last runs that have ended, the newest first; one to {@link #KEPT_RUNS}
 * @param staysStopped whether the container is stopped until somebody starts it
 */
public record TaskExits(
    @JsonProperty("Count") int count,
    @JsonProperty("Latest") List<Run> latest,
    @JsonProperty("StaysStopped") boolean staysStopped) {

  /** Enough to recognize a crash loop. */
  public static final int KEPT_RUNS = 3;

  /**
   * @param startedAt RFC 3339 by the node's clock, as {@code finishedAt}
   * @param state the {@link TaskState} {@code complete} or {@code failed} if the process exited by
   *     itself, and {@code shutdown} if a user, the Engine or the node's shutdown stopped it
   * @param exitCode null while the Engine has not told it
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Run(
      @JsonProperty("StartedAt") String startedAt,
      @JsonProperty("FinishedAt") String finishedAt,
      @JsonProperty("State") String state,
      @JsonProperty("ExitCode") @Nullable Integer exitCode,
      @JsonProperty("OOMKilled") boolean oomKilled) {

    public boolean is(TaskState other) {
      return other.matches(state);
    }

    /** The state in which this run would have ended an ordinary task. */
    public TaskState end() {
      return is(TaskState.COMPLETE)
          ? TaskState.COMPLETE
          : is(TaskState.SHUTDOWN) ? TaskState.SHUTDOWN : TaskState.FAILED;
    }
  }

  public Run last() {
    return latest.getFirst();
  }

  /** Names the time after the task's last exit, which no other task or run shares. */
  public static String runId(String taskId, @Nullable TaskExits exits) {
    return exits == null ? taskId : taskId + ":" + exits.count;
  }
}
