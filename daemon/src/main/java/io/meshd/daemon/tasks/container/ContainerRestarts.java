package io.meshd.daemon.tasks.container;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.api.Services;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import io.meshd.daemon.tasks.container.EngineContainers.ContainerState;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.ManagedTask;
import io.meshd.daemon.tasks.runtime.RestartHistory;
import io.meshd.daemon.tasks.runtime.RestartPermit;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskSpecFiles;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the exits of a {@link ContainerTask} that keeps its container, and starts that again.
 *
 * <p>A task that has had a {@link RestartPermit} outlives its process. It records each exit with
 * its {@linkplain ExitCauses cause}, and is STARTING until the container runs again: by its {@link
 * RestartHistory}, by a deploy, or by {@code docker start}. Unless it is stopped, it ends only if
 * the container is removed, or the Engine keeps refusing to start it.
 *
 * <p>Only {@link #setPermit} may be called by other threads than the task's.
 */
final class ContainerRestarts {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerRestarts.class);
  private static final String STOPPED_BY_USER = "task: stopped by docker stop or docker kill";
  private static final String PERHAPS_STOPPED =
      "task: exited while meshd was not running, perhaps by docker stop";

  private final ContainerTask task;
  private final ContainerFile file;
  private final EngineContainers engine;
  private final ExitCauses causes;
  private final ContainerTask.Limits limits;

  private volatile @Nullable RestartPermit permit;

  /** Whether a request of {@link #stopIfAsked} is waiting for the container's exit. */
  private volatile boolean stopPending;

  /** When the policy's next start is due; null until that is worked out after an exit. */
  private @Nullable Long restartNanos;

  /** Since when the Engine refuses to start the container again. */
  private @Nullable Long refusedNanos;

  /** Whether the container has what it needs of this node, since the Engine's last start. */
  private boolean prepared;

  /** Whether the container has started again since its sources were last checked. */
  private boolean sourcesUnchecked;

  ContainerRestarts(
      ContainerTask task,
      ContainerFile file,
      EngineContainers engine,
      ExitCauses causes,
      ContainerTask.Limits limits) {
    this.task = task;
    this.file = file;
    this.engine = engine;
    this.causes = causes;
    this.limits = limits;
  }

  /** Returns whether it differs from the last one. */
  boolean setPermit(RestartPermit next) {
    RestartPermit before = permit;
    permit = next;
    return !next.equals(before);
  }

  boolean hasPermit() {
    return permit != null;
  }

  boolean keepsContainer() {
    return task.stored().restarts() != null && !task.stored().stopRequested();
  }

  private boolean mustStop() {
    RestartPermit now = permit;
    return now != null && now.mustStop();
  }

  /** Stops the running container of a stopped service. The request blocks, so it has a thread. */
  void stopIfAsked(String id) {
    if (mustStop() && !stopPending) {
      stopPending = true;
      LOG.info(
          "task {}: stopping its container, because the service is stopped", task.task().name());
      Thread.ofVirtual().name("container-stop").start(() -> stop(id));
    }
  }

  private void stop(String id) {
    try {
      engine.existing().stop(id, Duration.ofNanos(task.task().stopGraceNanos()));
    } catch (IOException e) {
      LOG.debug("cannot stop task {}: {}", task.task().id(), e.toString());
      Uninterruptibles.sleepUninterruptibly(ContainerTask.RETRY);
    } finally {
      stopPending = false;
      task.look();
    }
  }

  void onEngineChange() {
    prepared = false;
  }

  /** Whether the exit of this stopped container is recorded. */
  boolean knowsExit(ContainerState container) {
    return task.stored().isBetweenRuns() && history().knows(container.startedAt());
  }

  void recordExit(ContainerState container) throws IOException {
    boolean rebooted = file.interrupted() || TaskSpecFiles.isOutline(task.task());
    ExitCauses.Cause cause = rebooted ? ExitCauses.Cause.ENGINE : causes.of(container);
    String failure = ExitCauses.failure(container);
    TaskExits.Run stopped = run(container, TaskState.SHUTDOWN);
    RestartHistory exited =
        history()
            .exited(
                run(container, failure == null ? TaskState.COMPLETE : TaskState.FAILED),
                failure,
                policy());
    switch (cause) {
      case PROCESS -> record(exited, failure);
      case USER -> record(history().stopped(stopped), mustStop() ? null : STOPPED_BY_USER);
      case UNKNOWN -> { // somebody may be working on the files of a stopped database
        if (exited.delay(policy()) == null) {
          record(exited, failure);
        } else {
          record(history().stopped(stopped), PERHAPS_STOPPED);
        }
      }
      case ENGINE ->
          record(
              history().interrupted(stopped),
              rebooted ? ManagedTask.INTERRUPTED : ExitCauses.STOPPED_BY_ENGINE);
    }
    causes.forgetEngineChange();
    file.clearInterrupted();
  }

  private static TaskExits.Run run(ContainerState container, TaskState end) {
    return new TaskExits.Run(
        container.startedAt().toString(),
        Comparators.max(container.startedAt(), container.finishedAt()).toString(),
        end.word(),
        container.exitCode(),
        container.oomKilled() && end == TaskState.FAILED);
  }

  /** Continues with a container that {@code docker restart} has started between two looks. */
  void onRunning(ContainerState container) throws IOException {
    StoredTask now = task.stored();
    if (now.phase() == Phase.RUNNING && !Objects.equals(now.pid(), container.pid())) {
      record(history().stopped(unseenRun()), STOPPED_BY_USER);
    }
    sourcesUnchecked |= task.stored().isBetweenRuns();
    restoreSpec();
  }

  /**
   * Kills a container that {@code docker start} has started without its data, as on the mount point
   * of a missing disk. The Engine does not ask meshd before such a start. Returns whether it did.
   */
  boolean stopIfDataHasVanished(ContainerState container) throws IOException {
    if (!sourcesUnchecked || TaskSpecFiles.isOutline(task.task())) {
      return false;
    }
    try {
      engine.sources.requirePresent(task.task());
      sourcesUnchecked = false;
      return false;
    } catch (RefusedException e) {
      engine.existing().kill(container.id());
      ContainerState killed = Objects.requireNonNullElse(engine.inspect(container.id()), container);
      record(
          history().stopped(run(killed, TaskState.SHUTDOWN)),
          ManagedTask.NOT_STARTED + e.getMessage());
      return true;
    }
  }

  /** Records that a user has stopped a container that no longer exists, if one has. */
  void onRemoval() {
    if (task.stored().runs() && causes.wasRemovedByUser()) {
      record(history().stopped(unseenRun()), STOPPED_BY_USER);
    }
  }

  /** Ends the present run if its process is gone; used while the Engine does not answer. */
  void findLostRun() {
    StoredTask now = task.stored();
    if (now.runs() && now.hasProcessExited()) {
      record(history().interrupted(unseenRun()), "task: process no longer exists");
    }
  }

  /** The present run, if its end is known only from the absence of its process. */
  private TaskExits.Run unseenRun() {
    return new TaskExits.Run(
        task.stored().changedAt(),
        Instant.now().toString(),
        TaskState.SHUTDOWN.word(),
        null,
        false);
  }

  private void record(RestartHistory history, @Nullable String error) {
    restartNanos = null;
    refusedNanos = null;
    task.forgetProcess();
    task.update(now -> now.betweenRuns(history, error));
  }

  /** Starts the stopped container if that is due. Returns the time until the next look at it. */
  Duration startIfDue(String id) throws IOException, InterruptedException {
    restoreSpec();
    if (mustStop() && history().delay(policy()) != null) {
      record(history().cancelled(), task.stored().err());
    }
    Duration wait = untilRestart();
    boolean due = wait != null && !wait.isPositive();
    try {
      // Also for one that stays stopped, because docker start needs its secrets.
      if (!prepared && !TaskSpecFiles.isOutline(task.task())) {
        engine.prepareRestart(task.task());
        prepared = true;
      }
      if (due && keepsContainer()) {
        engine.prepareSources(task.task());
        engine.start(id);
        causes.noteStart();
        causes.forgetEngineChange();
      }
    } catch (IOException e) {
      if (due) {
        onFailedStart(e);
      } else {
        LOG.debug("task {}: {}", task.task().id(), e.toString()); // a start reports it
      }
    }
    return wait == null ? limits.poll() : Comparators.min(wait, limits.poll());
  }

  private void restoreSpec() throws IOException {
    RestartPermit now = permit;
    DesiredTask whole = now == null ? null : now.whole();
    if (whole != null && TaskSpecFiles.isOutline(task.task())) {
      engine.keepSpec(whole);
      task.update(stored -> stored.withTask(whole));
    }
  }

  /** Null if the container stays stopped, or the cluster's state does not allow a start. */
  private @Nullable Duration untilRestart() {
    RestartPermit now = permit;
    TaskExits exits = Objects.requireNonNull(history().exits());
    if (now == null || !now.mayStart() || TaskSpecFiles.isOutline(task.task())) {
      return null;
    }
    if (TaskExits.runId(task.task().id(), exits).equals(now.requestedRun())) {
      return Duration.ZERO;
    }
    Duration delay = history().delay(policy());
    if (delay == null) {
      return null;
    }
    if (restartNanos == null) {
      Duration gone = Duration.between(Instant.parse(exits.last().finishedAt()), Instant.now());
      restartNanos = System.nanoTime() + (gone.isNegative() ? delay : delay.minus(gone)).toNanos();
    }
    return Duration.ofNanos(restartNanos - System.nanoTime());
  }

  /**
   * Tries again, because a mount or a device may be late after a boot. Some containers never start
   * again, as after a prune of their network, so a lasting refusal ends the task.
   */
  private void onFailedStart(IOException e) throws InterruptedException {
    String error = ManagedTask.NOT_STARTED + EngineErrors.withFix(ManagedTask.messageOf(e));
    refusedNanos =
        e instanceof RefusedException
            ? Objects.requireNonNullElse(refusedNanos, System.nanoTime())
            : null;
    if (refusedNanos != null && System.nanoTime() - refusedNanos >= limits.prepare().toNanos()) {
      task.update(now -> now.withRestarts(history().started()));
      task.end(Phase.FAILED, error, null);
    } else if (task.isActive()) {
      if (!error.equals(task.stored().err())) {
        LOG.warn("task {}: {}; will retry", task.task().name(), error);
        task.update(now -> now.betweenRuns(history(), error));
      }
      Thread.sleep(ContainerTask.RETRY); // a failed start has events, which would end a pause
    }
  }

  private RestartHistory history() {
    return Objects.requireNonNull(task.stored().restarts());
  }

  private Services.@Nullable RestartPolicy policy() {
    return Objects.requireNonNull(task.task().container()).spec().restartPolicy();
  }
}
