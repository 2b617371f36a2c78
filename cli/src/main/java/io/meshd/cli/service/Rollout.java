package io.meshd.cli.service;

import io.meshd.api.Availability;
import io.meshd.api.MonitorTime;
import io.meshd.api.Nodes;
import io.meshd.api.RestartCondition;
import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.UpdateState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.DisposableData;
import io.meshd.api.settings.PeriodicWork;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.format.HumanText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Judges whether one service has converged, for the {@code service} commands and {@code stack
 * deploy}.
 *
 * @param current the tasks of its spec, or of a job's present run, oldest first
 * @param skippedNodes the number of paused nodes that keep a task of an earlier spec
 * @param nodes by ID
 */
public record Rollout(
    Services.Service service,
    List<Tasks.Task> current,
    List<Tasks.Task> outdated,
    long skippedNodes,
    Map<String, Nodes.Node> nodes) {
  /** The leader reacts to a change within this time. */
  public static final Duration STABLE = MonitorTime.DEFAULT;

  private static final Duration RECENT = Duration.ofMinutes(2);
  private static final Duration LONG_AGO = Duration.ofDays(365);

  /** A node's clock that is slower by this much lets a task that was long pending count as old. */
  private static final Duration CLOCK_ERROR = Duration.ofSeconds(30);

  public enum State {
    WAITING,
    DONE,
    FAILED
  }

  /**
   * @param proof how long the verdict must stay unchanged before it is final
   * @param taskIds the judged tasks. A restart changes them, so the {@code proof} time starts again
   */
  public record Verdict(State state, String text, Duration proof, List<String> taskIds) {}

  /** The service for which the leader holds back this one's update or tasks. */
  public Optional<String> awaitedService() {
    return Optional.ofNullable(service.awaitedService());
  }

  /** The update of a global service leaves the tasks of paused nodes as they are. */
  Rollout withoutPausedNodes() {
    if (!isGlobal()) {
      return this;
    }
    Set<String> pausedNodes =
        nodes.values().stream()
            .filter(node -> node.spec().is(Availability.PAUSE))
            .map(Nodes.Node::id)
            .collect(Collectors.toSet());
    long skipped =
        outdated.stream()
            .filter(task -> task.desires(TaskState.RUNNING))
            .map(Tasks.Task::nodeId)
            .filter(pausedNodes::contains)
            .distinct()
            .count();
    return new Rollout(
        service,
        current,
        outdated.stream().filter(task -> !pausedNodes.contains(task.nodeId())).toList(),
        skipped,
        nodes);
  }

  /** Whether every replica runs the present spec or has completed it, and no other is to run. */
  boolean hasConverged() {
    // While the leader cannot create an update's tasks, a global service does not show their lack.
    boolean blocked = isUpdating() && service.schedulingError() != null;
    return good() >= wanted() && !hasOldTasks() && !blocked;
  }

  /** Whether the new tasks run, and start-first keeps the old ones until those listen. */
  boolean awaitsTakeover() {
    return good() >= wanted() && hasOldTasks();
  }

  /** Whether a global service has converged only because no node can run it. */
  boolean lacksSuitableNode() {
    return isGlobal() && wanted() == 0 && skippedNodes == 0;
  }

  /** Why a replica will never run again, if the restart policy says so. */
  Optional<String> givenUp() {
    List<Tasks.Task> lost = replicas().stream().filter(this::hasGivenUp).toList();
    if (lost.isEmpty() || isUpdating() || good() >= wanted()) {
      return Optional.empty();
    }
    if (lost.stream().allMatch(task -> !hasFailed(task) && task.status().exits() != null)) {
      return Optional.of("it stays stopped until `docker start` or a deploy" + lastError(lost));
    }
    return Optional.of(
        lost.stream().anyMatch(this::hasFailed)
            ? "its restart policy allows no further attempt" + lastError(lost)
            : "task %s was stopped, and its restart policy replaces no task: run `meshctl service update --force %s`"
                .formatted(HumanText.shortId(lost.getFirst().id()), service.spec().name()));
  }

  /** Whether {@code stack stop} has stopped the service. */
  boolean isStopped() {
    return ComposeLabels.isStopped(service.spec());
  }

  /** Why the leader holds the service's tasks back, or null. */
  @Nullable String reason() {
    String job = ComposeLabels.stoppedFor(service.spec());
    if (job != null) {
      return "a deploy has stopped it for the job %s: deploy again, or remove its label %s"
          .formatted(job, ComposeLabels.STOPPED_FOR);
    }
    if (isStopped()) {
      return "it is stopped until " + ComposeLabels.howToStart(service.spec()) + " or a deploy";
    }
    Services.UpdateStatus update = service.updateStatus();
    return service.schedulingError() != null || update == null
        ? service.schedulingError()
        : update.waiting();
  }

  /** The verdict of a deploy, which also waits for the leader's, and fails after a rollback. */
  public Verdict judge(Instant now) {
    return isStopped() ? stopped(State.FAILED) : judge(now, service.updateStatus());
  }

  /** The verdict of a rollback that was asked for. */
  public Verdict judgeRollback(Instant now) {
    Services.UpdateStatus update = service.updateStatus();
    return isStopped()
        ? stopped(State.DONE)
        : judge(now, update != null && update.is(UpdateState.ROLLBACK_COMPLETED) ? null : update);
  }

  /** The verdict on the tasks alone, for a command that has not updated the service. */
  public Verdict judgeTasks(Instant now) {
    return isStopped() ? stopped(State.FAILED) : judge(now, null);
  }

  private Verdict stopped(State state) {
    return new Verdict(state, Objects.requireNonNull(reason()), Duration.ZERO, List.of());
  }

  /**
   * How long the present tasks have been as they are, by the leader's clock. That time counts
   * towards the proof of a converged service. Zero if the leader does not tell its time.
   */
  public Duration settledFor() {
    String time = service.time();
    if (time == null) {
      return Duration.ZERO;
    }
    Instant now = HumanText.instant(time);
    Stream<Instant> ofTasks =
        isJob() ? Stream.empty() : replicas().stream().map(task -> lastChange(task, now));
    Stream<Instant> ofSpec = hidesLeadersWork() ? Stream.of(lastChangeByUser()) : Stream.empty();
    return Stream.concat(ofTasks, ofSpec)
        .max(Instant::compareTo)
        .map(last -> Duration.between(last, now))
        .orElse(LONG_AGO);
  }

  /**
   * A task's record also changes for a new login. Its status has the node's clock, which may be
   * slow.
   */
  private static Instant lastChange(Tasks.Task task, Instant now) {
    Instant reported = HumanText.instant(task.status().timestamp());
    boolean old =
        reported.isBefore(now.minus(CLOCK_ERROR))
            && !reported.isBefore(HumanText.instant(task.createdAt()));
    return old ? reported : HumanText.instant(task.updatedAt());
  }

  /** Whether the tasks can look complete before the leader has acted on the last change. */
  private boolean hidesLeadersWork() {
    Services.ServiceSpec previous = service.previousSpec();
    return !isJob()
        && (isGlobal()
            || (previous != null
                && !Objects.equals(
                    previous.taskTemplate().placement(),
                    service.spec().taskTemplate().placement())));
  }

  private Instant lastChangeByUser() {
    Services.UpdateStatus update = service.updateStatus();
    return HumanText.instant(
        update == null || update.startedAt() == null ? service.updatedAt() : update.startedAt());
  }

  /** Whether services that wait for this one may start, although its tasks are still monitored. */
  public boolean isReady(boolean ofRollback) {
    Services.UpdateStatus update = service.updateStatus();
    return hasConverged()
        && good() > 0
        && !hidesLeadersWork()
        && (update == null || !((update.rollback() && !ofRollback) || update.paused()));
  }

  /** Whether it is a job that runs, or that waits for an attempt. */
  public boolean isUnfinishedJob(Instant now) {
    return isJob() && judge(now).state() == State.WAITING;
  }

  /**
   * Whether an attempt of this job's present run is under way. After a failure, the next attempt
   * counts only from its start, so that a job which keeps failing can be replaced.
   */
  public boolean hasRunningAttempt() {
    boolean retries = current.stream().anyMatch(this::hasFailed);
    return current.stream()
        .filter(task -> isWanted(task) && !task.status().hasEnded())
        .filter(task -> node(task).filter(node -> !TaskWaits.isLost(node)).isPresent())
        .anyMatch(task -> !retries || task.is(TaskState.STARTING) || task.is(TaskState.RUNNING));
  }

  /** Whether it is a job, or another service whose tasks have completed for good. */
  public boolean runsOnce() {
    return isJob()
        || (!PeriodicWork.is(service.spec())
            && !replicas().isEmpty()
            && replicas().stream().allMatch(this::isComplete));
  }

  private Verdict judge(Instant now, Services.@Nullable UpdateStatus status) {
    List<Tasks.Task> replicas = replicas();
    List<String> ids = runIds();
    long wanted = wanted(replicas);
    long complete = replicas.stream().filter(this::isComplete).count();
    long good = good();
    String count =
        "%d/%d %s"
            .formatted(
                good,
                wanted,
                isJob() || (good > 0 && complete == good)
                    ? "complete"
                    : hasOldTasks() ? "updated" : "running");
    Services.UpdateStatus update =
        Objects.requireNonNullElse(status, new Services.UpdateStatus(null, null, null, null));
    if (update.rollback()) {
      return new Verdict(
          update.is(UpdateState.ROLLBACK_STARTED) ? State.WAITING : State.FAILED,
          update.message() + lastError(outdated),
          Duration.ZERO,
          ids);
    }
    List<Tasks.Task> unhealthy = replicas.stream().filter(this::isUnhealthy).toList();
    if (!unhealthy.isEmpty()) {
      // The leader may yet roll the update back.
      return new Verdict(
          update.is(UpdateState.UPDATING) ? State.WAITING : State.FAILED,
          count + lastError(unhealthy),
          STABLE,
          ids);
    }
    // As in Swarm, a one-shot task that completes quickly pauses its update.
    if (update.is(UpdateState.PAUSED) && complete < wanted) {
      // The tasks were read first, and may not show that completion yet.
      boolean certain =
          complete == 0
              && current.stream().anyMatch(task -> task.status().hasEnded() && !isComplete(task));
      return new Verdict(
          State.FAILED,
          update.message() + lastError(current),
          certain ? Duration.ZERO : STABLE,
          List.of());
    }
    if (hasConverged() && !isUpdating()) {
      Duration proof = MonitorTime.ofDeploy(service).plus(recentFailure(now));
      return new Verdict(State.DONE, withWarning(count, wanted), proof, ids);
    }
    Optional<String> givenUp = givenUp();
    if (givenUp.isPresent()) {
      return new Verdict(State.FAILED, givenUp.get(), STABLE, List.of());
    }
    String reason = reason();
    if (reason == null && isGlobal() && current.isEmpty() && !hasOldTasks()) {
      reason = "waiting for a suitable node";
    }
    return new Verdict(
        State.WAITING,
        count
            + (reason != null ? "; " + reason : good < wanted ? lastError(current) : ", updating"),
        Duration.ZERO,
        ids);
  }

  private String withWarning(String count, long wanted) {
    if (skippedNodes > 0) {
      return "%s; WARNING: not updated on %d paused node%s"
          .formatted(count, skippedNodes, skippedNodes == 1 ? "" : "s");
    }
    return isGlobal() && wanted == 0 ? "WARNING: no node is suitable for it" : count;
  }

  /** Changes whenever a replica's process has exited, however briefly. */
  List<String> runIds() {
    return replicas().stream().map(Tasks.Task::runId).toList();
  }

  /** The newest task of each slot or node, except stopped ones that the leader may replace. */
  private List<Tasks.Task> replicas() {
    Map<String, Tasks.Task> newest = new TreeMap<>();
    for (Tasks.Task task : current) {
      newest.merge(slot(task), task, (old, next) -> isGood(old) && !isWanted(next) ? old : next);
    }
    return newest.values().stream()
        .filter(task -> isWanted(task) || isComplete(task) || hasGivenUp(task))
        .toList();
  }

  String slot(Tasks.Task task) {
    return isGlobal() ? "" + task.nodeId() : "" + task.slot();
  }

  /** The number of replicas that run or have completed. */
  long good() {
    return replicas().stream().filter(this::isGood).count();
  }

  Stream<Tasks.Task> tasks() {
    return Stream.concat(outdated.stream(), current.stream());
  }

  Optional<Nodes.Node> node(Tasks.Task task) {
    return Optional.ofNullable(task.nodeId()).map(nodes::get);
  }

  /** Whether the task has ended by itself, and was not meant to. */
  boolean hasFailed(Tasks.Task task) {
    return !isComplete(task)
        && Stream.of(TaskState.values()).filter(task::is).anyMatch(TaskState::endedByItself);
  }

  private static Optional<TaskExits.Run> lastFailedRun(Tasks.Task task) {
    return Optional.ofNullable(task.status().exits())
        .map(TaskExits::last)
        .filter(run -> run.is(TaskState.FAILED));
  }

  /** How long the task's last process has lived, or the task that has ended with it. */
  static Duration lifetime(Tasks.Task task, String end) {
    TaskExits exits = task.status().exits();
    return exits == null
        ? Duration.between(HumanText.instant(task.createdAt()), HumanText.instant(end))
        : Duration.between(
            HumanText.instant(exits.last().startedAt()),
            HumanText.instant(exits.last().finishedAt()));
  }

  /** The deploy's last failed task, unless it was rejected and so has no log. */
  public Optional<Tasks.Task> lastCrash() {
    boolean rollback = service.updateStatus() != null && service.updateStatus().rollback();
    return (rollback ? outdated : current)
        .reversed().stream()
            .filter(task -> hasFailed(task) || lastFailedRun(task).isPresent())
            .findFirst()
            .filter(task -> !task.is(TaskState.REJECTED));
  }

  /** The number of replicas that must run or complete. */
  long wanted() {
    return wanted(replicas());
  }

  private long wanted(List<Tasks.Task> replicas) {
    if (isGlobal()) {
      // A stack may have an agent for nodes that this cluster lacks.
      long used =
          Stream.concat(replicas.stream(), outdated.stream().filter(this::awaitsReplacement))
              .map(task -> "" + task.nodeId())
              .distinct()
              .count();
      boolean needsTask = isJob() || (service.endpoint().ports() != null && skippedNodes == 0);
      return Math.max(used, needsTask ? 1 : 0);
    }
    return mode()
        .map(Services.ServiceMode::replicated)
        .map(one -> one.replicas())
        .or(
            () ->
                mode()
                    .map(Services.ServiceMode::replicatedJob)
                    .map(Services.ReplicatedJob::totalCompletions))
        .orElse(1L);
  }

  /** Whether an outdated task of a global service shows that its node gets a new one. */
  private boolean awaitsReplacement(Tasks.Task task) {
    return task.desires(TaskState.RUNNING)
        || (isUpdating()
            && TaskWaits.isStopping(task)
            && node(task)
                .filter(node -> node.spec().is(Availability.ACTIVE) && !TaskWaits.isLost(node))
                .isPresent());
  }

  private boolean isUpdating() {
    Services.UpdateStatus update = service.updateStatus();
    return update != null
        && (update.is(UpdateState.UPDATING) || update.is(UpdateState.ROLLBACK_STARTED));
  }

  private boolean isGood(Tasks.Task task) {
    return isComplete(task)
        || (task.desires(TaskState.RUNNING)
            && task.runsWell()
            && node(task).filter(TaskWaits::isLost).isEmpty());
  }

  private boolean isUnhealthy(Tasks.Task task) {
    return !isJob() && isWanted(task) && task.is(TaskHealth.UNHEALTHY);
  }

  /** Whether a task fails its health check, and runs on. */
  public boolean hasUnhealthyTask() {
    return current.stream().anyMatch(this::isUnhealthy);
  }

  /**
   * Whether a plain service of a Compose project has started its present spec, whatever has
   * happened to the task since.
   */
  public boolean hasStarted(boolean ofRollback) {
    Services.UpdateStatus update = service.updateStatus();
    return ComposeLabels.isPlain(service.spec().taskTemplate())
        && !hasOldTasks()
        && (update == null || ofRollback || !update.rollback())
        && current.stream()
            .anyMatch(
                task ->
                    (task.is(TaskState.RUNNING) && isWanted(task))
                        || task.is(TaskState.COMPLETE)
                        || task.is(TaskState.FAILED));
  }

  private static boolean isWanted(Tasks.Task task) {
    return !task.desires(TaskState.SHUTDOWN);
  }

  private boolean isComplete(Tasks.Task task) {
    return task.is(TaskState.COMPLETE)
        && (isJob()
            || PeriodicWork.is(service.spec())
            || (!PeriodicWork.publishesPorts(service.spec())
                && (has(RestartCondition.NONE) || has(RestartCondition.ON_FAILURE))));
  }

  private boolean hasGivenUp(Tasks.Task task) {
    if (isWanted(task) || isComplete(task)) {
      return false;
    }
    if (task.status().exits() != null) {
      return true; // its container stays stopped
    }
    if (!hasFailed(task)) {
      // The leader has stopped it, as for a drain. A global service does without that node.
      return has(RestartCondition.NONE)
          && !isGlobal()
          && (isJob() || !ComposeLabels.isPlain(task.spec()));
    }
    return has(RestartCondition.NONE)
        || (has(RestartCondition.ON_FAILURE) && task.is(TaskState.COMPLETE))
        || policy().map(Services.RestartPolicy::maxAttempts).orElse(0L) > 0;
  }

  /** The lifetime of a task that has just failed, which its successor must exceed. */
  private Duration recentFailure(Instant now) {
    return current.stream()
        .filter(task -> !isJob() && !task.is(TaskState.REJECTED) && !isStartedByDeploy(task))
        .filter(task -> hasFailed(task) || lastFailedRun(task).isPresent())
        .filter(task -> HumanText.instant(task.updatedAt()).isAfter(now.minus(RECENT)))
        .map(task -> lifetime(task, task.updatedAt()))
        .filter(lifetime -> lifetime.compareTo(RECENT) < 0)
        .max(Duration::compareTo)
        .orElse(Duration.ZERO);
  }

  /** Such a run counts like a new task, whatever has ended the one before. */
  private boolean isStartedByDeploy(Tasks.Task task) {
    return ComposeLabels.starts(service.spec(), task.runId());
  }

  private String lastError(List<Tasks.Task> tasks) {
    for (Tasks.Task task : tasks.reversed()) {
      if (task.status().err() != null) {
        return "; task " + HumanText.shortId(task.id()) + ": " + task.status().err();
      }
      if (task.is(TaskState.COMPLETE) && !isComplete(task)) {
        return "; task " + HumanText.shortId(task.id()) + " has exited with 0";
      }
    }
    return "";
  }

  /** Whether a task of an earlier spec is still meant to run. */
  public boolean hasOldTasks() {
    return outdated.stream().anyMatch(task -> task.desires(TaskState.RUNNING));
  }

  boolean isJob() {
    return service.jobStatus() != null;
  }

  public boolean isGlobal() {
    return mode().filter(mode -> mode.global() != null || mode.globalJob() != null).isPresent();
  }

  private Optional<Services.ServiceMode> mode() {
    return Optional.ofNullable(service.spec().mode());
  }

  Optional<Services.RestartPolicy> policy() {
    return Optional.ofNullable(service.spec().taskTemplate().restartPolicy());
  }

  boolean has(RestartCondition condition) {
    return policy().filter(policy -> policy.is(condition)).isPresent();
  }

  /** A line if the service has become held, and one for each slot that has left its data. */
  public List<String> volumeWarnings(boolean specIsNew) {
    ServiceVolumes volumes = service.localVolumes();
    if (volumes == null) {
      return List.of();
    }
    String name = service.spec().name();
    List<String> lines = new ArrayList<>();
    if (specIsNew && volumes.onlyFiles() && volumes.movable()) {
      lines.add(volumes.fileHold(name) + ": " + ServiceVolumes.READ_ONLY_ADVICE);
    } else if (specIsNew && volumes.newlyHeld() && volumes.movable()) {
      lines.add(
          "%s is held on %s by its %s: it waits for that node instead of failing over, unless you add the label %s=true"
              .formatted(name, volumes.holders(), volumes.text(), DisposableData.KEY));
    }
    volumes.moves().forEach(move -> lines.add("WARNING: " + volumes.text(name, move)));
    return lines;
  }

  /** A line for each node of which it is not known yet whether it will run this global service. */
  List<String> unreadyNodeWarnings() {
    return nodes.values().stream()
        .filter(node -> isGlobal() && !isJob() && node.spec().is(Availability.ACTIVE))
        .filter(node -> !TaskWaits.isReady(node) && !node.status().state().equals("down"))
        .filter(node -> current.stream().noneMatch(task -> node.id().equals(task.nodeId())))
        .map(
            node ->
                "WARNING: %s, and has no task of this service".formatted(TaskWaits.describe(node)))
        .sorted()
        .toList();
  }
}
