package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.tasks.runtime.ManagedTask;
import io.meshd.daemon.tasks.runtime.ProcessIdentity;
import io.meshd.daemon.tasks.runtime.Readiness;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskSockets;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.thread.Failures;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A task that is a process. A shim starts it and waits for its end. This class only reads the files
 * that the shim writes, so the daemon need not run when that happens. If a process is gone without
 * an exit code, {@link #check} notices, after a few checks.
 */
final class ProcessTask extends ManagedTask {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessTask.class);
  private static final int CHECKS_UNTIL_LOST = 3;
  private static final long START_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final Duration KILL_INTERVAL = Duration.ofSeconds(5);
  private static final Duration START_POLL = Duration.ofMillis(20);

  private final TaskFolder folder;
  private final TaskOutput output;
  private final TaskInterfaces interfaces;
  private final HostPorts hostPorts;
  private final TaskLauncher launcher;
  private final @Nullable Cgroup cgroup;
  private final OrphanProcesses orphans;

  private long launchedAt;

  /** Whether this daemon has started the shim, which writes its first file a little later. */
  private boolean launched;

  /** The shim's process ID, if this daemon is its parent. */
  private @Nullable Integer shim;

  /** The task's first process, once the shim has named it. */
  private volatile @Nullable ProcessIdentity known;

  /**
   * {@link TaskFiles#replacements} at the last look at the task's mounts; used by {@link #check}.
   */
  private int remountedAt = -1;

  private int failedChecks;
  private boolean awaitingReadiness;
  private boolean finishing;

  ProcessTask(
      StoredTask stored,
      TaskFolder folder,
      TaskOutput output,
      TaskInterfaces interfaces,
      HostPorts hostPorts,
      TaskLauncher launcher,
      TaskStatus.Listener listener)
      throws IOException {
    super(stored, listener);
    this.folder = folder;
    this.output = output;
    this.interfaces = interfaces;
    this.hostPorts = hostPorts;
    this.launcher = launcher;
    this.cgroup = Cgroup.of(stored.task().id());
    // Never the node's own namespace, in which everybody is.
    this.orphans = new OrphanProcesses(cgroup, interfaces.netns(stored.task().id()));
    this.launchedAt = System.nanoTime();
  }

  TaskFolder folder() {
    return folder;
  }

  TaskOutput output() {
    return output;
  }

  @Nullable Path cgroup() {
    return cgroup == null || !cgroup.exists() ? null : cgroup.path();
  }

  /** Makes the network namespace and reserves the ports. */
  synchronized void prepare() {
    if (stored().phase().compareTo(Phase.PREPARING) > 0) {
      return;
    }
    advance(stored().to(Phase.PREPARING, "preparing", null));
    try {
      interfaces.prepare(task());
      if (!task().hostPorts().isEmpty() && stored().hostPorts().isEmpty()) {
        keep(
            stored()
                .withHostPorts(
                    hostPorts.hold(task().id(), task().hostPorts(), stored().bridgeAddress())));
      }
    } catch (IOException e) {
      reject(e);
    }
  }

  /** Sets the interfaces' addresses; repeated after a restart, or when a bridge was made again. */
  synchronized void connect() {
    if (stored().phase().terminal()) {
      return;
    }
    try {
      interfaces.connect(stored());
      if (!stored().hostPorts().isEmpty()) {
        hostPorts.admitLoopback();
      }
    } catch (IOException e) {
      reject(e);
    }
  }

  /** Starts the command, unless it was started before. */
  @Override
  public synchronized void launch() {
    if (stored().phase().compareTo(Phase.STARTING) > 0 || isStopping()) {
      return;
    }
    if (stored().phase() != Phase.STARTING) {
      advance(stored().to(Phase.STARTING, "starting", null));
    }
    if (launched || folder.begun()) {
      return;
    }
    launched = true;
    launchedAt = System.nanoTime();
    try {
      Path group = cgroup != null && cgroup.make() ? cgroup.path() : null;
      shim = launcher.launch(stored(), folder, interfaces.netns(task()), group);
    } catch (IOException e) {
      change(stored().to(Phase.FAILED, "starting", NOT_STARTED + messageOf(e)));
    } catch (RuntimeException | Error e) {
      Failures.record("a task of service " + task().serviceName(), e);
      change(stored().to(Phase.FAILED, "starting", NOT_STARTED + e));
    }
  }

  /** Reads the files of the shim, and acts on a new pid or exit code. */
  synchronized void look() {
    if (stored().phase() != Phase.STARTING && stored().phase() != Phase.RUNNING) {
      return;
    }
    try {
      // Read the exit code first: the shim writes it last, so with it the pid is there too.
      Integer exit = folder.exit();
      ProcessIdentity process = process();
      if (stored().phase() == Phase.STARTING && process != null) {
        onProcess(process.pid());
      }
      if (exit != null && !finishing) {
        finishing = true;
        Thread.ofVirtual().name("task-end").start(() -> finish(exit, process != null));
      }
    } catch (IOException | NumberFormatException e) {
      LOG.warn("task {}: cannot read its files: {}", task().id(), e.toString());
    }
  }

  /** Reports the task as running, and until then on which of its published ports it listens. */
  private void onProcess(int pid) {
    if (task().awaitedPorts().isEmpty()) {
      change(stored().running(pid));
    } else if (!awaitingReadiness) {
      awaitingReadiness = true;
      Readiness readiness = new Readiness(task());
      keep(stored().withProcess(pid));
      Thread.ofVirtual()
          .name("task-ready")
          .start(
              () -> {
                if (awaitSockets(
                    pid, Readiness.POLL_INTERVAL, now -> isReady(pid, readiness, now))) {
                  running(pid);
                }
              });
    }
  }

  private boolean isReady(int pid, Readiness readiness, TaskSockets sockets) {
    if (readiness.over(sockets)) {
      return true;
    }
    reportPorts(pid, readiness, sockets);
    return false;
  }

  /** Whether a check cannot wait: the process is starting or gone, or the logs have grown. */
  boolean needsCheck() {
    StoredTask now = stored();
    Integer pid = now.pid();
    return now.phase() == Phase.STARTING
        || (now.phase() == Phase.RUNNING
            && (pid == null || Libc.kill(pid, 0) == -Errno.ESRCH || output.hasGrown()));
  }

  /** Notices a lost process, cuts long logs, and binds replaced files again. */
  void check() {
    look();
    try {
      if (!stored().phase().terminal()) {
        output.trim();
      }
      findLost();
      remountFiles();
    } catch (IOException e) {
      LOG.warn("task {}: {}", task().id(), messageOf(e));
    }
  }

  private @Nullable ProcessIdentity process() throws IOException {
    ProcessIdentity process = known;
    if (process == null) {
      process = folder.process();
      known = process;
    }
    return process;
  }

  private void remountFiles() throws IOException {
    int replacements = launcher.files().replacements();
    if (replacements == remountedAt) {
      return;
    }
    ProcessIdentity process = process();
    // After a power failure another process may have this PID, and its /etc may be the node's own.
    if (stored().runs() && process != null && process.alive()) {
      launcher.files().remount(folder.etc().toAbsolutePath(), process.pid());
      remountedAt = replacements;
    }
  }

  private synchronized void findLost() throws IOException {
    if (finishing || (stored().phase() != Phase.STARTING && stored().phase() != Phase.RUNNING)) {
      return;
    }
    ProcessIdentity process = process();
    boolean alive =
        process != null ? process.alive() : System.nanoTime() - launchedAt < START_NANOS;
    failedChecks = alive ? 0 : failedChecks + 1;
    // A shim that ended with an earlier boot writes no exit code.
    boolean lost = failedChecks >= CHECKS_UNTIL_LOST || (process != null && process.precedesBoot());
    if (lost && folder.exit() == null) {
      finishing = true;
      Thread.ofVirtual().name("task-end").start(() -> finish(null, process != null));
    }
  }

  @Override
  public synchronized void stop() {
    if (!beginStop()) {
      return;
    }
    if (stored().phase().compareTo(Phase.STARTING) < 0
        || (stored().phase() == Phase.STARTING && !folder.begun() && neverLaunched())) {
      change(stored().to(Phase.SHUTDOWN, "shutdown", null));
      return;
    }
    Thread.ofVirtual().name("task-stop").start(this::stopProcess);
  }

  /** Whether a launched shim would have written its first file by now. */
  private boolean neverLaunched() {
    return System.nanoTime() - launchedAt > START_NANOS;
  }

  private void stopProcess() {
    String signal = task().stopSignal();
    try {
      long end = System.nanoTime() + START_NANOS;
      boolean ended = stored().phase().terminal();
      while (!ended && folder.process() == null && end - System.nanoTime() > 0) {
        ended = endsWithin(START_POLL);
      }
      if (!ended && folder.process() != null) {
        if (stored().signalledAt() == null) {
          signal(signal == null || signal.isEmpty() ? "TERM" : signal);
          signalled();
        }
        ended = endsWithin(stored().graceLeft(Instant.now()));
      }
      while (!ended) {
        signal("KILL");
        ended = endsWithin(KILL_INTERVAL);
      }
    } catch (IOException e) {
      LOG.warn("cannot stop task {}: {}", task().id(), messageOf(e));
      stopFailed(); // the reconciler's next pass tries again
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void signal(String name) throws IOException {
    ProcessIdentity process = folder.process();
    if (process != null && process.alive()) {
      process.signal(name);
    }
  }

  /** Kills the processes that the first one left, then reports how the task ended. */
  private void finish(@Nullable Integer exit, boolean hadProcess) {
    try {
      orphans.kill();
    } catch (IOException e) {
      LOG.warn("task {}: cannot kill its remaining processes: {}", task().id(), messageOf(e));
    }
    synchronized (this) {
      if (stored().stopRequested()) {
        change(stored().ended(Phase.SHUTDOWN, "shutdown", null, exit));
      } else if (!hadProcess) {
        change(stored().ended(Phase.FAILED, "starting", NOT_STARTED + folder.shimError(), exit));
      } else if (folder.interrupted()) {
        change(stored().ended(Phase.FAILED, "started", INTERRUPTED, exit));
      } else if (exit == null) {
        change(stored().ended(Phase.FAILED, "started", "task: process no longer exists", null));
      } else if (exit == 0) {
        change(stored().ended(Phase.COMPLETE, "finished", null, exit));
      } else {
        change(stored().ended(Phase.FAILED, "started", "task: non-zero exit (" + exit + ")", exit));
      }
    }
  }

  /** Removes namespace, devices and cgroup of an ended task; the logs stay. */
  synchronized void release() throws IOException {
    if (!stored().phase().terminal() || !stored().devices()) {
      return;
    }
    ErrorList errors = new ErrorList();
    errors.attempt(orphans::kill);
    errors.attempt(() -> interfaces.remove(task().id()));
    errors.attempt(() -> launcher.payloads().remove(task().id()));
    if (cgroup != null) {
      errors.attempt(cgroup::remove);
    }
    errors.throwIfAny();
    keep(stored().withoutDevices());
  }

  @Override
  protected void beforeEndIsReported() {
    if (shim != null) {
      TaskNamespaces.reap(shim);
    }
    try {
      hostPorts.release(task().id());
    } catch (IOException e) {
      LOG.warn("task {}: cannot release its ports: {}", task().id(), messageOf(e));
    }
  }

  @Override
  protected void write(StoredTask task) throws IOException {
    folder.write(task);
  }
}
