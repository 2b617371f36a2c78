package io.meshd.daemon.tasks.container;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.api.TaskExits;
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
 * Drives the {@link KeptState} of a task that has had a {@link RestartPermit}: turns what the
 * Engine reports into events, and starts and stops the container. Unless the task is stopped, it
 * ends only if the container is removed, or the Engine keeps refusing to start it while no disk is
 * full.
 *
 * <p>Only {@link #setPermit} may be called by other threads than the task's.
 */
final class KeptContainer {
  private static final Logger LOG = LoggerFactory.getLogger(KeptContainer.class);

  /** Replaces the Engine's error, which can name another temporary file at each attempt. */
  private static final String DISK_FULL =
      "a disk of this node is full; free some space, and the container starts by itself";

  private static final Duration DISK_FULL_RETRY = Duration.ofSeconds(2);

  private final ContainerTask task;
  private final ContainerFile file;
  private final EngineContainers engine;
  private final ExitCauses causes;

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

  KeptContainer(
      ContainerTask task, ContainerFile file, EngineContainers engine, ExitCauses causes) {
    this.task = task;
    this.file = file;
    this.engine = engine;
    this.causes = causes;
  }

  void setPermit(RestartPermit next) {
    RestartPermit before = permit;
    permit = next;
    if (!next.equals(before) && task.stored().phase().compareTo(Phase.STARTING) >= 0) {
      task.look();
    }
  }

  /** Returns the task as one that keeps its container, if it has a permit. */
  StoredTask withPermit(StoredTask starting) {
    StoredTask kept = permit == null ? null : KeptState.next(starting, new KeptState.Permitted());
    return Objects.requireNonNullElse(kept, starting);
  }

  /** Begins to keep a container that has started without a permit, as under an earlier release. */
  void applyPermit() {
    if (permit != null) {
      apply(new KeptState.Permitted());
    }
  }

  void onEngineChange() {
    prepared = false;
  }

  /**
   * Acts on an inspection of the container, which is null if it was removed. Returns false if the
   * task must go on to handle the inspection as any other task does.
   */
  boolean follow(@Nullable ContainerState container) throws IOException, InterruptedException {
    if (!isKept()) {
      return false;
    }
    if (container == null) {
      if (causes.wasRemovedByUser()) {
        apply(new KeptState.RemovedByUser());
      }
      return false;
    }
    if (container.runs()) {
      apply(new KeptState.Runs(container.pid()));
      sourcesUnchecked |= task.stored().isBetweenRuns();
      restoreSpec();
      if (stopIfDataHasVanished(container)) {
        return true;
      }
      stopIfAsked(container.id());
      return false;
    }
    if (!task.stored().isBetweenRuns() || !history().knows(container.startedAt())) {
      recordExit(container);
    }
    var _ = task.pause(startIfDue(container.id()));
    return true;
  }

  /** Like {@link #follow}, while the Engine does not respond. */
  boolean followWithoutEngine() {
    StoredTask now = task.stored();
    if (now.isBetweenRuns() && task.isStopping()) {
      task.end(Phase.SHUTDOWN, null, now.exitCode());
      return true;
    }
    boolean kept = isKept();
    if (kept && now.hasProcessExited()) {
      apply(new KeptState.ProcessLost());
    }
    return kept;
  }

  /** Holds the task's lock, because a drain or a stop may change the task too. */
  private void apply(KeptState.Event event) {
    synchronized (task) {
      StoredTask next = KeptState.next(task.stored(), event);
      if (next == null) {
        return;
      }
      if (next.isBetweenRuns() && !(event instanceof KeptState.StartFailed)) {
        restartNanos = null;
        refusedNanos = null;
        task.forgetProcess();
      }
      task.update(_ -> next);
    }
  }

  private boolean isKept() {
    return KeptState.of(task.stored()) != KeptState.NOT_KEPT && !task.stored().stopRequested();
  }

  private boolean mustStop() {
    RestartPermit now = permit;
    return now != null && now.mustStop();
  }

  /** Stops the running container of a stopped service. The request blocks, so it has a thread. */
  private void stopIfAsked(String id) {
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

  private void recordExit(ContainerState container) throws IOException, InterruptedException {
    task.catchUp(); // a request to a socket-activated Engine outlasts its restart
    task.look(); // the events may be of a later start
    boolean rebooted = file.interrupted() || TaskSpecFiles.isOutline(task.task());
    ExitCauses.Cause cause = rebooted ? ExitCauses.Cause.REBOOT : causes.of(container);
    apply(new KeptState.Exited(container, cause, mustStop()));
    causes.forgetEngineChange();
    file.clearInterrupted();
  }

  /**
   * Kills a container that {@code docker start} has started without its data, as on the mount point
   * of a missing disk. The Engine does not ask meshd before such a start. Returns whether it did.
   */
  private boolean stopIfDataHasVanished(ContainerState container) throws IOException {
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
      apply(new KeptState.KilledWithoutData(killed, ManagedTask.NOT_STARTED + e.getMessage()));
      return true;
    }
  }

  /** Starts the stopped container if that is due. Returns the time until the next look at it. */
  private Duration startIfDue(String id) throws IOException, InterruptedException {
    restoreSpec();
    if (mustStop()) {
      apply(new KeptState.ServiceStopped());
    }
    Duration wait = untilRestart();
    boolean due = wait != null && !wait.isPositive();
    try {
      // Also for one that stays stopped, because docker start needs its secrets.
      if (!prepared && !TaskSpecFiles.isOutline(task.task())) {
        engine.prepareRestart(task.task());
        prepared = true;
      }
      if (due && isKept()) {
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
    return wait == null ? task.limits.poll() : Comparators.min(wait, task.limits.poll());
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
    TaskExits exits = KeptState.exits(task.stored());
    if (now == null || !now.mayStart() || TaskSpecFiles.isOutline(task.task())) {
      return null;
    }
    if (TaskExits.runId(task.task().id(), exits).equals(now.requestedRun())) {
      return Duration.ZERO;
    }
    Duration delay = history().delay(KeptState.policy(task.stored()));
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
   * again, as after a prune of their network, so a lasting refusal ends the task. A refusal on a
   * full disk does not count, because a successor would fail too, and lack the container's files.
   */
  private void onFailedStart(IOException e) throws InterruptedException {
    boolean lacksSpace = e instanceof RefusedException && engine.diskFull.getAsBoolean();
    String cause = EngineErrors.withFix(ManagedTask.messageOf(e));
    String error = ManagedTask.NOT_STARTED + (lacksSpace ? DISK_FULL : cause);
    refusedNanos =
        e instanceof RefusedException && !lacksSpace
            ? Objects.requireNonNullElse(refusedNanos, System.nanoTime())
            : null;
    if (refusedNanos != null
        && System.nanoTime() - refusedNanos >= task.limits.prepare().toNanos()) {
      apply(new KeptState.Abandoned());
      task.end(Phase.FAILED, error, null);
    } else if (task.isActive()) {
      if (!error.equals(task.stored().err()) || KeptState.of(task.stored()) == KeptState.STOPPED) {
        LOG.warn("task {}: {}; will retry", task.task().name(), ManagedTask.NOT_STARTED + cause);
        apply(new KeptState.StartFailed(error));
      }
      // A failed start has events, which would end a pause.
      Thread.sleep(lacksSpace ? DISK_FULL_RETRY : ContainerTask.RETRY);
    }
  }

  private RestartHistory history() {
    return Objects.requireNonNull(task.stored().restarts());
  }
}
