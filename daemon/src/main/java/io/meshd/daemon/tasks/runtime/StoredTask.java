package io.meshd.daemon.tasks.runtime;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.FixedText;
import io.meshd.api.TaskHealth;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A task as it is kept on disk. It is written before anything is made for the task, so that
 * everything a crash leaves behind belongs to a known task.
 *
 * @param bridgeAddress its address on one of the node's bridges, or null when it is on none
 * @param createdAt RFC 3339, as the other times
 * @param drainingSince since when it gets no new connections, or null
 * @param stopRequested whether its end is a shutdown, not a failure
 * @param devices whether a namespace or device of it may exist
 * @param hostPorts its ports on this node, all with a number; still listed after its end
 * @param earlierRuns the newest first, at most {@value #MOST_RUNS}
 * @param containerId of a container task, once its container was made
 * @param imageId of the container's image, sha256:...
 * @param openPorts see {@link TaskStatus}
 * @param process the one with the pid, or null if an earlier daemon wrote the file
 * @param signalledAt when it got its stop signal, or null
 * @param health see {@link TaskStatus}
 * @param mountData see {@link TaskStatus}
 * @param restarts of a task that keeps its container; null for any other
 */
public record StoredTask(
    DesiredTask task,
    @Nullable String bridgeAddress,
    TaskStatus.Phase phase,
    String changedAt,
    String message,
    @Nullable String err,
    @Nullable Integer pid,
    @Nullable Integer exitCode,
    String createdAt,
    @Nullable String startedAt,
    @Nullable String drainingSince,
    boolean stopRequested,
    boolean devices,
    List<HostPort> hostPorts,
    List<TaskRun> earlierRuns,
    @Nullable String containerId,
    @Nullable String imageId,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> openPorts,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable ProcessIdentity process,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String signalledAt,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String health,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> mountData,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable RestartHistory restarts) {
  private static final int MOST_RUNS = 100;
  private static final String STARTED = "started";
  private static final String ENDED_UNSEEN =
      "exited, waiting for the exit status from the Docker Engine";

  /** Fills in what files of older daemons lack: ports and earlier runs. */
  public StoredTask {
    hostPorts = hostPorts == null ? List.of() : hostPorts;
    earlierRuns = earlierRuns == null ? List.of() : earlierRuns;
  }

  public static StoredTask accepted(DesiredTask task, @Nullable String bridgeAddress) {
    String now = Instant.now().toString();
    return newRun(task, bridgeAddress, now, "accepted", now, List.of());
  }

  /** Returns an ended task to its beginning, with a record of its last run. */
  public StoredTask again(@Nullable String newBridgeAddress) {
    List<TaskRun> runs = endedRuns();
    return newRun(
        task,
        newBridgeAddress,
        Instant.now().toString(),
        "accepted again",
        createdAt,
        List.copyOf(runs.subList(0, Math.min(runs.size(), MOST_RUNS))));
  }

  private static StoredTask newRun(
      DesiredTask task,
      @Nullable String bridgeAddress,
      String now,
      String message,
      String createdAt,
      List<TaskRun> earlierRuns) {
    return new StoredTask(
        task,
        bridgeAddress,
        TaskStatus.Phase.ACCEPTED,
        now,
        message,
        null,
        null,
        null,
        createdAt,
        null,
        null,
        false,
        true,
        List.of(),
        earlierRuns,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  /** All runs that have ended, the newest first. */
  @JsonIgnore
  public List<TaskRun> endedRuns() {
    List<TaskRun> runs = new ArrayList<>();
    if (phase.terminal()) {
      runs.add(run());
    }
    runs.addAll(earlierRuns);
    return runs;
  }

  /** The present run. */
  @JsonIgnore
  public TaskRun run() {
    return new TaskRun(startedAt == null ? changedAt : startedAt, changedAt, phase);
  }

  @JsonIgnore
  public TaskStatus status() {
    return new TaskStatus(
        phase,
        Instant.parse(changedAt),
        message,
        err,
        pid,
        exitCode,
        hostPorts,
        containerId,
        imageId,
        openPorts,
        health,
        mountData,
        restarts == null ? null : restarts.exits());
  }

  public StoredTask to(TaskStatus.Phase next, String newMessage, @Nullable String error) {
    return withPhase(next, newMessage, error, pid, exitCode, startedAt).build();
  }

  /** The task runs, and listens on these of its published ports so far. */
  public StoredTask opening(int processId, List<String> ports) {
    Copy copy =
        withPhase(
            TaskStatus.Phase.STARTING,
            FixedText.TASK_OPENING.text(),
            null,
            processId,
            null,
            start());
    copy.openPorts = ports;
    return copy.build();
  }

  /** The task runs, and clients may ask all its published ports. */
  public StoredTask running(int processId) {
    return withPhase(TaskStatus.Phase.RUNNING, STARTED, null, processId, null, start()).build();
  }

  /** The task runs and gets clients whatever its health. {@code error}: why it is unhealthy. */
  public StoredTask running(int processId, TaskHealth now, @Nullable String error) {
    Copy copy = withPhase(TaskStatus.Phase.RUNNING, STARTED, error, processId, null, start());
    copy.health = now.word();
    copy.restarts = restarts == null ? null : restarts.started();
    copy.err = error == null && copy.restarts != null ? copy.restarts.note() : error;
    // Restart delays and outages are measured from a task's start, not from its last check.
    copy.changedAt = phase == TaskStatus.Phase.RUNNING ? changedAt : copy.changedAt;
    return copy.build();
  }

  private String start() {
    return startedAt == null ? Instant.now().toString() : startedAt;
  }

  /** Whether the task's process runs. */
  @JsonIgnore
  public boolean runs() {
    return phase == TaskStatus.Phase.RUNNING || (phase == TaskStatus.Phase.STARTING && pid != null);
  }

  /**
   * Whether the process is known to be still there, which had the task's pid when the task started.
   * If that cannot be told, both this and {@link #hasProcessExited} are false.
   */
  @JsonIgnore
  public boolean isProcessAlive() {
    try {
      return process != null ? process.alive() : !hasProcessExited();
    } catch (IOException _) {
      return false;
    }
  }

  /** Whether the task is known to have no process. */
  public boolean hasProcessExited() {
    return process != null ? process.hasExited() : pid == null || ProcessIdentity.isUnused(pid);
  }

  /** Whether the task runs and may have clients. */
  @JsonIgnore
  public boolean answers() {
    return phase == TaskStatus.Phase.RUNNING || (openPorts != null && !openPorts.isEmpty());
  }

  public StoredTask ended(
      TaskStatus.Phase how, String newMessage, @Nullable String error, @Nullable Integer code) {
    return withPhase(how, newMessage, error, pid, code, startedAt).build();
  }

  public StoredTask withRestarts(RestartHistory history) {
    Copy copy = new Copy();
    copy.restarts = history;
    return copy.build();
  }

  /** The task's process has exited, and the task keeps its container. */
  public StoredTask betweenRuns(RestartHistory history, @Nullable String error) {
    Integer code = Objects.requireNonNull(history.exits()).last().exitCode();
    String next = history.exits().staysStopped() ? "stopped" : "restarting";
    Copy copy = withPhase(TaskStatus.Phase.STARTING, next, error, null, code, start());
    copy.process = null;
    copy.health = null;
    copy.restarts = history;
    return copy.build();
  }

  @JsonIgnore
  public boolean isBetweenRuns() {
    return phase == TaskStatus.Phase.STARTING && restarts != null && restarts.exits() != null;
  }

  public StoredTask stopping() {
    Copy copy = new Copy();
    copy.stopRequested = true;
    return copy.build();
  }

  public StoredTask draining(Instant since) {
    Copy copy = new Copy();
    copy.drainingSince = since.toString();
    copy.stopRequested = true;
    return copy.build();
  }

  StoredTask signalled(Instant at) {
    Copy copy = new Copy();
    copy.signalledAt = at.toString();
    return copy.build();
  }

  /** What is left of the grace period, which begins with the stop signal. */
  public Duration graceLeft(Instant now) {
    long grace = task.stopGraceNanos();
    long gone =
        signalledAt == null ? 0 : Duration.between(Instant.parse(signalledAt), now).toNanos();
    return Duration.ofNanos(grace - Math.clamp(gone, 0, grace));
  }

  /** The task gets no new connections, and is ended as failed. */
  public StoredTask unhealthy() {
    Copy copy = new Copy();
    copy.drainingSince = drainingSince == null ? Instant.now().toString() : drainingSince;
    return copy.build();
  }

  /** Whether the task is being ended because it is unhealthy. */
  @JsonIgnore
  public boolean isUnhealthy() {
    return drainingSince != null && !stopRequested;
  }

  public StoredTask withoutDevices() {
    Copy copy = new Copy();
    copy.bridgeAddress = null;
    copy.devices = false;
    return copy.build();
  }

  public StoredTask withTask(DesiredTask other) {
    Copy copy = new Copy();
    copy.task = other;
    return copy.build();
  }

  public StoredTask withHostPorts(List<HostPort> ports) {
    Copy copy = new Copy();
    copy.hostPorts = ports;
    return copy.build();
  }

  public StoredTask withMountData(@Nullable List<String> found) {
    Copy copy = new Copy();
    copy.mountData = found;
    return copy.build();
  }

  public StoredTask withContainer(String id) {
    Copy copy = new Copy();
    copy.containerId = id;
    copy.imageId = null;
    return copy.build();
  }

  /** Sets the image of the task's container. */
  public StoredTask withImage(String image) {
    Copy copy = new Copy();
    copy.imageId = image;
    return copy.build();
  }

  /** Sets the pid of the task's first process. */
  public StoredTask withProcess(int processId) {
    Copy copy = withPhase(phase, message, err, processId, exitCode, start());
    copy.process = ProcessIdentity.of(processId);
    return copy.build();
  }

  /** The task's process is gone, and it is not known yet how it ended. */
  public StoredTask withoutProcess() {
    return withPhase(phase, ENDED_UNSEEN, null, null, null, startedAt).build();
  }

  private Copy withPhase(
      TaskStatus.Phase next,
      String newMessage,
      @Nullable String error,
      @Nullable Integer processId,
      @Nullable Integer code,
      @Nullable String started) {
    Copy copy = new Copy();
    copy.phase = next;
    copy.changedAt = Instant.now().toString();
    copy.message = newMessage;
    copy.err = error;
    copy.pid = processId;
    copy.exitCode = code;
    copy.startedAt = started;
    copy.openPorts = null;
    copy.health = next.terminal() ? null : health;
    return copy;
  }

  /** A copy whose fields can be changed before {@link #build}. */
  private final class Copy {
    DesiredTask task = StoredTask.this.task;
    @Nullable String bridgeAddress = StoredTask.this.bridgeAddress;
    TaskStatus.Phase phase = StoredTask.this.phase;
    String changedAt = StoredTask.this.changedAt;
    String message = StoredTask.this.message;
    @Nullable String err = StoredTask.this.err;
    @Nullable Integer pid = StoredTask.this.pid;
    @Nullable Integer exitCode = StoredTask.this.exitCode;
    @Nullable String startedAt = StoredTask.this.startedAt;
    @Nullable String drainingSince = StoredTask.this.drainingSince;
    boolean stopRequested = StoredTask.this.stopRequested;
    boolean devices = StoredTask.this.devices;
    List<HostPort> hostPorts = StoredTask.this.hostPorts;
    @Nullable String containerId = StoredTask.this.containerId;
    @Nullable String imageId = StoredTask.this.imageId;
    @Nullable List<String> openPorts = StoredTask.this.openPorts;
    @Nullable ProcessIdentity process = StoredTask.this.process;
    @Nullable String signalledAt = StoredTask.this.signalledAt;
    @Nullable String health = StoredTask.this.health;
    @Nullable List<String> mountData = StoredTask.this.mountData;
    @Nullable RestartHistory restarts = StoredTask.this.restarts;

    StoredTask build() {
      return new StoredTask(
          task,
          bridgeAddress,
          phase,
          changedAt,
          message,
          err,
          pid,
          exitCode,
          createdAt,
          startedAt,
          drainingSince,
          stopRequested,
          devices,
          hostPorts,
          earlierRuns,
          containerId,
          imageId,
          openPorts,
          process,
          signalledAt,
          health,
          mountData,
          restarts);
    }
  }
}
