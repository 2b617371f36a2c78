package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FixedText;
import io.meshd.api.TaskHealth;
import io.meshd.daemon.tasks.container.EngineContainers.ContainerState;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.ManagedTask;
import io.meshd.daemon.tasks.runtime.RestartHistory;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import io.meshd.dataplane.sys.thread.Failures;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A task that is a container.
 *
 * <p>Each task has a thread. It prepares image, networks and container, and starts the container
 * when the task's port in the switch exists. Then it asks the Engine for the container's state,
 * after each event and from time to time. The Engine starts and stops the container, so meshd need
 * not run when that happens. While the Engine does not answer, the task keeps its state, unless its
 * process is gone. The Engine knows the exit code of such a task: where that decides whether the
 * task is replaced, the task waits for it.
 *
 * <p>Other threads only post {@link Event}s, which that thread handles in order. The exception is
 * {@link #stop}, which is on disk when it returns, and interrupts a pull.
 *
 * <p>{@link ContainerHealth} decides when the task is ready. {@link KeptContainer} takes over if
 * the task outlives its process.
 */
final class ContainerTask extends ManagedTask {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerTask.class);
  static final Duration RETRY = Duration.ofMillis(500);

  private static final String UNHEALTHY = FixedText.TASK_UNHEALTHY.text();

  /**
   * How long a task waits.
   *
   * @param prepare for an Engine that does not answer, without the time of pulls
   * @param exitCode for the exit code of a process that is gone. Docker Swarm gives up a node whose
   *     Engine is away after the same time.
   * @param poll for an event, before it looks after its process, {@link EnginePolls#MILLIS}
   */
  record Limits(Duration prepare, Duration exitCode, Duration poll) {
    static final Limits ORDINARY =
        new Limits(
            Duration.ofSeconds(20), Duration.ofSeconds(15), Duration.ofMillis(EnginePolls.MILLIS));
  }

  private enum Event {
    LAUNCH,
    /** The container may have another state. */
    CHANGE,
    STOP,
    /** The Engine has sent the container a signal. */
    SIGNAL,
    /** The Engine has gone or returned. */
    ENGINE,
    STOP_FAILED
  }

  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final ContainerFile file;
  private final EngineContainers engine;
  private final ExitCauses causes;
  private final ContainerHealth health = new ContainerHealth(this);
  private final StartedMounts startedMounts;

  private final EnginePolls polls = new EnginePolls();
  private final Thread thread;
  final Limits limits;
  final KeptContainer kept;

  private volatile boolean closed;
  private volatile boolean healthCheck;
  private volatile boolean paused;

  // The rest is for the task's thread only. Times are those of System.nanoTime.

  private boolean launched;
  private boolean hasChanged;

  /** When the process was found gone without an exit code. */
  private @Nullable Long lostNanos;

  /** When to ask the Engine to stop the container. */
  private @Nullable Long stopNanos;

  /** The end of the grace period, if the request that sent the stop signal is gone. */
  private @Nullable Long killNanos;

  /** Whether this daemon has asked the Engine to stop the container, and not failed since. */
  private boolean stopPending;

  private boolean stopSent;

  ContainerTask(
      StoredTask stored,
      ContainerFile file,
      EngineContainers engine,
      TaskStatus.Listener listener,
      Limits limits) {
    super(stored, listener);
    this.file = file;
    this.engine = engine;
    this.causes = engine.exitCauses();
    this.kept = new KeptContainer(this, file, engine, causes);
    this.startedMounts = new StartedMounts(this, engine);
    this.limits = limits;
    this.thread = Thread.ofVirtual().name("container-" + stored.task().id()).unstarted(this::run);
  }

  void begin() {
    thread.start();
  }

  /** The network namespace of the container's first process, while that runs. */
  @Nullable Path netns() {
    StoredTask now = stored();
    boolean there = now.phase() == Phase.STARTING || now.phase() == Phase.RUNNING;
    return there && now.pid() != null && now.isProcessAlive()
        ? Path.of("/proc/" + now.pid() + "/ns/net")
        : null;
  }

  boolean isPaused() {
    return paused && isActive();
  }

  /** Lets the container start: the task's port in the switch exists. */
  @Override
  public void launch() {
    post(Event.LAUNCH);
  }

  /** Asks the Engine for the container's state soon, after an event. */
  void look() {
    post(Event.CHANGE);
  }

  /** Takes the Engine's event for a signal: a request to stop responds only after the exit. */
  void onSignal(JsonNode event) {
    causes.onSignal(event);
    post(Event.SIGNAL);
  }

  void onEngineChange() {
    post(Event.ENGINE);
  }

  @Override
  protected boolean hasHealthCheck() {
    return healthCheck;
  }

  /** Wakes the task's thread if another one has rejected the task. */
  @Override
  protected void beforeEndIsReported() {
    look();
  }

  private void post(Event event) {
    if (!events.contains(event)) {
      events.add(event);
    }
  }

  private void handle(Event event) {
    switch (event) {
      case LAUNCH -> launched = true;
      case CHANGE -> hasChanged = true;
      case STOP -> {
        stopAfter(Duration.ZERO);
        hasChanged |= stored().isBetweenRuns();
      }
      case ENGINE -> {
        kept.onEngineChange();
        causes.noteEngineChange();
        hasChanged = true;
      }
      case SIGNAL -> {
        causes.noteSignal();
        if (stopSent && !closed) {
          signalled();
        }
      }
      case STOP_FAILED -> {
        stopPending = false;
        stopAfter(RETRY);
      }
    }
  }

  /** Handles events for that time; false as soon as the container may have changed. */
  boolean pause(Duration time) throws InterruptedException {
    long end = System.nanoTime() + time.toNanos();
    do {
      long wake = stopNanos != null && stopNanos - end < 0 ? stopNanos : end;
      Event event = events.poll(hasChanged ? 0 : wake - System.nanoTime(), TimeUnit.NANOSECONDS);
      for (; event != null; event = events.poll()) {
        handle(event);
      }
      if (stopNanos != null && stopNanos - System.nanoTime() <= 0) {
        requestStop();
      }
    } while (!hasChanged && end - System.nanoTime() > 0);
    return !hasChanged;
  }

  /** Handles the waiting events, before a call to the Engine that covers their changes. */
  void catchUp() throws InterruptedException {
    var _ = pause(Duration.ZERO);
    hasChanged = !isActive();
  }

  private void run() {
    try {
      if (stored().phase().compareTo(Phase.STARTING) < 0) {
        prepare();
        while (isActive() && !launched) {
          handle(events.take());
        }
        beginStart();
        startIfUntouched();
      }
      while (isActive()) {
        followDespiteBugs();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed, or stopped before it started
    } catch (RuntimeException | Error e) {
      Failures.record("task " + task().name(), e);
      end(Phase.FAILED, "internal error, see the meshd log", null);
    }
  }

  /** An internal error says nothing about a container that runs, so it does not end the task. */
  private void followDespiteBugs() throws InterruptedException {
    try {
      follow();
    } catch (RuntimeException | Error e) {
      if (stored().hasProcessExited()) {
        throw e;
      }
      Failures.record("task " + task().name(), e);
      var _ = pause(limits.poll());
    }
  }

  boolean isActive() {
    return !closed && !stored().phase().terminal();
  }

  private void prepare() throws InterruptedException {
    // A restarted daemon prepares the task again, and replaces its container.
    synchronized (this) {
      advance(stored().to(Phase.PREPARING, "preparing", stored().err()));
    }
    LongAdder pulling = new LongAdder();
    Long failing = null;
    while (isActive()) {
      catchUp();
      try {
        List<String> kinds = examineMounts();
        String id = engine.create(task(), pulling::add);
        if (FoundMounts.hasLocalVolume(kinds)) {
          var _ = examineMounts(); // a plugin's scope is known only from an existing volume
        }
        advance(stored().withContainer(id));
        return;
      } catch (RefusedException e) {
        reject(e);
        return;
      } catch (IOException e) {
        long now = System.nanoTime() - pulling.sum(); // a clock that stands still during pulls
        failing = Objects.requireNonNullElse(failing, now);
        // An interrupt by close() is no error of the Engine: the next daemon goes on.
        if (isActive() && now - failing >= limits.prepare().toNanos()) {
          reject(e);
          return;
        }
        var _ = pause(RETRY);
      }
    }
  }

  private List<String> examineMounts() throws IOException {
    List<String> kinds = engine.mounts.of(task());
    synchronized (this) {
      if (!kinds.isEmpty()) {
        advance(stored().withMountData(kinds));
      }
    }
    return kinds;
  }

  /** Takes the kinds of the mounts of a task that an earlier release has started. */
  synchronized void setMountKinds(List<String> kinds) {
    if (!closed) {
      change(stored().withMountData(kinds));
    }
  }

  private synchronized void beginStart() {
    if (isActive() && !isStopping()) {
      change(kept.withPermit(stored().to(Phase.STARTING, "starting", null)));
    }
  }

  /** Starts the new container without asking for its state, unless it has had an event. */
  private void startIfUntouched() throws InterruptedException {
    if (!pause(Duration.ZERO) || !isActive() || isStopping()) {
      return;
    }
    try {
      start(Objects.requireNonNull(stored().containerId()));
    } catch (IOException e) {
      LOG.debug("task {}: {}", task().id(), e.toString()); // follow() tries again
    }
  }

  /** Asks the Engine for the container's state once, acts on it, and waits for the next time. */
  private void follow() throws InterruptedException {
    catchUp();
    kept.applyPermit();
    String id = Objects.requireNonNull(stored().containerId());
    ContainerState container;
    try {
      container = id.equals(task().name()) ? engine.inspect(task()) : engine.inspect(id);
      if (container != null && id.equals(task().name())) {
        adopt(container);
        return;
      }
      if (container != null && container.fresh() && !isStopping()) {
        start(id);
        return;
      }
      if (kept.follow(container)) {
        return;
      }
      if (container != null && !container.fresh() && !container.runs()) {
        ended(container);
        return;
      }
    } catch (IOException e) {
      LOG.debug("task {}: {}", task().id(), e.toString());
      if (!kept.followWithoutEngine()) {
        findLost();
      }
      var _ = pause(RETRY);
      return;
    }
    if (container == null) {

      end(Phase.FAILED, "No such container: " + task().name(), null);
    } else if (container.fresh()) {
      end(Phase.SHUTDOWN, null, null);
    } else {
      followRunning(container);
    }
  }

  private void followRunning(ContainerState container) throws InterruptedException {
    causes.noteRunning();
    healthCheck = !container.health().isEmpty();
    paused = container.status().equals("paused");
    startedMounts.record();
    if (health.follow(container)) {
      while (pause(limits.poll()) && !polls.due(stored())) {
        // nothing has happened to the container
      }
    }
  }

  /** Forgets what was known of a process that has exited, in a task that keeps its container. */
  void forgetProcess() {
    health.forgetProcess();
    paused = false;
    startedMounts.reset();
  }

  /** Records the sources of a running container again, after the node has forgotten them. */
  void recordMountsAgain() {
    startedMounts.reset();
    look();
  }

  /** Continues with the container of a task whose file was corrupt. */
  private void adopt(ContainerState container) {
    update(now -> now.withContainer(container.id()));
    if (container.fresh()) { // it may lack networks
      end(Phase.FAILED, NOT_STARTED + "the task's file was corrupt", null);
    }
  }

  private void start(String id) throws IOException {
    try {
      engine.names.claim(task(), id);
      engine.start(id);
      causes.noteStart();
      startedMounts.record();
    } catch (RefusedException e) {
      end(Phase.FAILED, NOT_STARTED + EngineErrors.withFix(messageOf(e)), null);
    }
  }

  /** Ends the task if its process is gone; used while the Engine does not answer. */
  private void findLost() {
    StoredTask now = stored();

    DesiredContainer container = now.task().container();
    boolean waits = !now.stopRequested() && container != null && container.needsExitCode();
    if (lostNanos == null && now.runs() && now.hasProcessExited()) {
      lostNanos = System.nanoTime();
      if (waits) {
        update(StoredTask::withoutProcess);
      }
    }
    if (lostNanos != null
        && (!waits || System.nanoTime() - lostNanos >= limits.exitCode().toNanos())) {
      end(Phase.FAILED, "task: process no longer exists", null);
    }
  }

  private boolean wasStoppedByEngine(String id) throws IOException, InterruptedException {
    catchUp(); // a request to a socket-activated Engine outlasts its restart
    return !isStopping() && causes.wasStoppedByEngine(id);
  }

  private void ended(ContainerState container) throws IOException, InterruptedException {
    int code = container.exitCode();
    String failure = ExitCauses.failure(container);
    if (stored().isUnhealthy()) {
      FailedCheck check = container.failedCheck();
      String result = check == null ? "" : ": " + check.summary();
      end(Phase.FAILED, "task: non-zero exit (" + code + "): " + UNHEALTHY + result, code);
    } else if (failure != null) {
      end(Phase.FAILED, failure, code);
    } else if (wasStoppedByEngine(container.id())) {
      end(Phase.FAILED, ExitCauses.STOPPED_BY_ENGINE, code);
    } else {
      end(Phase.COMPLETE, null, code);
    }
    // With docker restart, the event of the next start may have come before the task had ended.
    ContainerState now = isStopping() ? null : engine.inspect(container.id());
    if (now != null && now.runs()) {
      stopRestarted();
    }
    engine.names.release(task(), container);
  }

  synchronized void end(Phase how, @Nullable String error, @Nullable Integer code) {
    if (stored().phase().terminal()) {
      return;
    }
    String message =
        switch (how) {
          case SHUTDOWN -> "shutdown";
          case COMPLETE -> "finished";
          default ->
              stored().phase() == Phase.STARTING && stored().openPorts() == null
                  ? "starting"
                  : "started";
        };
    RestartHistory history = Objects.requireNonNullElse(stored().restarts(), RestartHistory.EMPTY);
    if (stored().stopRequested()) {
      // After a rollback nothing else says why the update has failed.
      String reason =
          TaskHealth.UNHEALTHY.matches(stored().health()) ? "was unhealthy" : history.note();
      StoredTask asLastRun = KeptState.next(stored(), new KeptState.ShutDown());
      change(
          asLastRun != null ? asLastRun : stored().ended(Phase.SHUTDOWN, "shutdown", reason, code));
    } else if (file.interrupted()) {
      change(stored().ended(Phase.FAILED, "started", INTERRUPTED, code));
    } else {
      change(stored().ended(how, message, error, code));
    }
  }

  @Override
  public synchronized void stop() {
    if (closed || !beginStop()) {
      return;
    }
    if (stored().phase().compareTo(Phase.STARTING) < 0) {
      thread.interrupt();
      end(Phase.SHUTDOWN, null, null);
    } else {
      post(Event.STOP);
    }
  }

  void stopRestarted() {
    try {
      engine.existing().kill(Objects.requireNonNull(stored().containerId()));
    } catch (IOException e) {
      LOG.warn("cannot stop the restarted container of task {}: {}", task().id(), e.getMessage());
    }
  }

  void stopAfter(Duration delay) {
    if (!stopPending) {
      stopNanos = System.nanoTime() + delay.toNanos();
    }
  }

  /** A container that has had its stop signal gets no second one, only SIGKILL in due time. */
  private void requestStop() {
    stopNanos = null;
    if (killNanos == null && stored().signalledAt() != null) {
      killNanos = System.nanoTime() + stored().graceLeft(Instant.now()).toNanos();
    }
    if (killNanos != null && killNanos - System.nanoTime() > 0) {
      stopNanos = killNanos;
    } else if (isActive()) {
      stopPending = true;
      stopSent = true;
      Duration grace = Duration.ofNanos(killNanos == null ? task().stopGraceNanos() : 0);
      Thread.ofVirtual().name("container-stop").start(() -> post(stopContainer(grace)));
    }
  }

  /** Blocks until the container has exited, so it is the one call on another thread. */
  private Event stopContainer(Duration grace) {
    try {
      engine.existing().stop(Objects.requireNonNull(stored().containerId()), grace);
      return Event.CHANGE;
    } catch (IOException e) {
      LOG.debug("cannot stop task {}: {}", task().id(), e.toString());
      return Event.STOP_FAILED;
    }
  }

  /** Changes the task in one step, because a drain or a stop may change it too. */
  synchronized void update(UnaryOperator<StoredTask> step) {
    change(step.apply(stored()));
  }

  /** Notes that the task's ports in the switch are gone. */
  synchronized void release() {
    if (stored().phase().terminal() && stored().devices()) {
      keep(stored().withoutDevices());
    }
  }

  /** Stops watching the container, which runs on. */
  synchronized void close() {
    closed = true;
    thread.interrupt();
    look(); // a call to the Engine may swallow the interrupt
  }

  @Override
  protected void write(StoredTask task) throws IOException {
    file.write(task);
  }
}
