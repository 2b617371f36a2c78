package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.firewall.HostTables;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.tasks.runtime.AbstractTaskRuntime;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import io.meshd.daemon.tasks.runtime.ProcessIdentity;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskSpecFiles;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import io.meshd.dataplane.sys.thread.ControlLoop;
import io.meshd.dataplane.sys.thread.Failures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The runtime for process tasks. */
public final class TaskSupervisor extends AbstractTaskRuntime<ProcessTask> implements LocalTasks {
  private static final Logger LOG = LoggerFactory.getLogger(TaskSupervisor.class);

  /** Ticks, one a second, between two whole checks of a task whose process runs. */
  private static final int WHOLE_CHECK = 15;

  private final Path folder;
  private final TaskInterfaces interfaces;
  private final BridgeAddresses bridgeAddresses;
  private final HostPorts hostPorts;
  private final TaskLauncher launcher;
  private final TaskSpecFiles specs;
  private final TaskExec exec;
  private final TaskStatus.Listener listener;
  private final FolderWatch watch;
  private final LogClock logClock = new LogClock();
  private final ControlLoop ticker =
      new ControlLoop("task-ticker", "check the tasks' processes", this::tick)
          .when(this::isCheckDue);

  /** Seconds in which there were tasks. */
  private int ticks;

  /** Whether all tasks are due for a check, not only those that need one. */
  private boolean whole;

  /**
   * Continues the tasks of an earlier daemon.
   *
   * @param folder holds a folder for each task, below the data folder
   * @param hostNetns the bridges' namespace, null for the daemon's own
   * @param payloads writes the tasks' secrets and configs
   * @param nodeName for error messages
   * @param listener told only later changes; {@link #status} gives the present state
   */
  public TaskSupervisor(
      Path folder,
      NetworkNamespaces namespaces,
      @Nullable Path hostNetns,
      HostTables tables,
      NodeBridges.Subnets subnets,
      PayloadFolders payloads,
      Supplier<String> nodeName,
      TaskStatus.Listener listener)
      throws IOException {
    this.folder = folder;
    this.interfaces = new TaskInterfaces(namespaces, hostNetns, subnets);
    this.bridgeAddresses = new BridgeAddresses(folder.resolve("bridge-addresses.json"), subnets);
    this.hostPorts = new HostPorts(hostNetns, tables, subnets, nodeName);
    this.launcher = new TaskLauncher(folder, subnets, payloads);
    this.specs = payloads.specs();
    this.exec = new TaskExec(launcher.shim());
    this.listener = listener;
    this.watch = new FolderWatch(this::look, this::followOutput);
    load();
    ticker.start();
  }

  private void load() throws IOException {
    List<Path> folders;
    try (Stream<Path> all = Files.list(folder)) {
      folders = all.filter(Files::isDirectory).toList();
    }
    for (Path path : folders) {
      TaskFolder task = new TaskFolder(path);
      StoredTask stored;
      try {
        stored = task.read();
      } catch (DurableFiles.CorruptFileException _) {
        discard(task);
        continue;
      }
      if (stored == null) {
        task.delete(); // the daemon was killed before it accepted the task
        continue;
      }
      if (stored.phase().compareTo(Phase.STARTING) < 0 && task.begun()) {
        stored = stored.to(Phase.STARTING, "starting", null); // that step is not on disk
      }
      stored = specs.restore(stored, task::write);
      ProcessTask managed = manage(stored, task);
      String address = stored.bridgeAddress();
      if (!stored.phase().terminal() && !stored.hostPorts().isEmpty() && address != null) {
        hostPorts.adopt(stored.task().id(), stored.hostPorts(), address);
      }
      managed.look();
      if (!stored.phase().terminal()) {
        noteTimes(managed);
      }
    }
    hostPorts.apply();
  }

  /**
   * Kills and forgets a task whose file is corrupt: its addresses and ports are unknown, so no rule
   * could protect it. It starts again if the state still wants it here.
   */
  private void discard(TaskFolder task) throws IOException {
    String id = String.valueOf(task.path().getFileName());
    Cgroup cgroup = Cgroup.of(id);
    new OrphanProcesses(cgroup, interfaces.netns(id)).kill();
    ProcessIdentity process = task.process();
    if (process != null && process.alive()) { // on the host's network, without a cgroup
      ProcessHandle.of(process.pid()).ifPresent(ProcessHandle::destroyForcibly);
    }
    if (cgroup != null) {
      cgroup.remove();
    }
    interfaces.remove(id);
    launcher.payloads().remove(id);
    specs.remove(id);
    task.setAside();
    task.delete();
  }

  /** Notes the times of what a task wrote while no daemon ran; the disk may be full. */
  private static void noteTimes(ProcessTask task) {
    try {
      task.output().noteTimes();
    } catch (IOException e) {
      LOG.warn("task {}: cannot record log timestamps: {}", task.task().id(), e.toString());
    }
  }

  private ProcessTask manage(StoredTask stored, TaskFolder path) throws IOException {
    ProcessTask managed =
        new ProcessTask(
            stored, path, new TaskOutput(path), interfaces, hostPorts, launcher, listener);
    put(managed);
    watch.add(stored.task().id(), path.path());
    return managed;
  }

  @Override
  public Path netns(String taskId) {
    ProcessTask managed = find(taskId);
    return managed == null ? interfaces.netns(taskId) : interfaces.netns(managed.task());
  }

  @Override
  public boolean attachesInterfaces(String taskId) {
    return false;
  }

  @Override
  public void prepare(DesiredTask task) throws IOException {
    ProcessTask managed = find(task.id());
    if (managed == null) {
      TaskFolder path = new TaskFolder(folder.resolve(task.id()));
      StoredTask stored = StoredTask.accepted(task, bridgeAddress(task));
      specs.keep(task);
      path.write(stored);
      managed = manage(stored, path);
      listener.onStatus(task.id(), stored.status());
    }
    managed.prepare();
  }

  private @Nullable String bridgeAddress(DesiredTask task) throws IOException {
    if (!task.hasWayOut()) {
      return null;
    }
    List<String> inUse =
        allStored().stream().map(StoredTask::bridgeAddress).filter(Objects::nonNull).toList();
    return bridgeAddresses.allocate(!task.networks().isEmpty(), inUse);
  }

  @Override
  public void reset(String taskId) throws IOException {
    ProcessTask ended = findEnded(taskId);
    if (ended == null) {
      return;
    }
    ended.release();
    // Clear first: a shim starts only in a folder without old files, and the old exit code must not
    // count again.
    ended.folder().clear();
    StoredTask stored = ended.stored().again(bridgeAddress(ended.task()));
    ended.folder().write(stored);
    put(
        new ProcessTask(
            stored, ended.folder(), ended.output(), interfaces, hostPorts, launcher, listener));
    listener.onStatus(taskId, stored.status());
  }

  @Override
  public void connect(String taskId) {
    with(taskId, ProcessTask::connect);
  }

  @Override
  public void release(String taskId) throws IOException {
    ProcessTask managed = find(taskId);
    if (managed != null) {
      managed.release();
    }
  }

  @Override
  public void forget(String taskId) throws IOException {
    ProcessTask managed = findEnded(taskId);
    if (managed == null) {
      return;
    }
    managed.release();
    managed.folder().delete();
    specs.remove(taskId);
    remove(taskId);
  }

  private void look(String taskId) {
    with(taskId, ProcessTask::look);
  }

  private void followOutput(String taskId) {
    with(
        taskId,
        task ->
            logClock.follow(taskId, task.output(), () -> watch.add(taskId, task.folder().path())));
  }

  private void tick() {
    for (ProcessTask task : all()) {
      if (whole || task.needsCheck()) {
        Failures.isolate("task " + task.task().name(), task::check);
      }
    }
  }

  /** Runs each second on the thread of all periodic checks, so it must not wait for a task. */
  private boolean isCheckDue() {
    if (all().isEmpty()) {
      return false;
    }
    whole = ticks++ % WHOLE_CHECK == 0 || launcher.files().nodeFilesReplaced();
    return whole || all().stream().anyMatch(ProcessTask::needsCheck);
  }

  @Override
  public List<LocalTask> list() {
    return allStored().stream()
        .sorted(Comparator.comparing(StoredTask::createdAt).reversed())
        .map(this::shown)
        .toList();
  }

  private LocalTask shown(StoredTask stored) {
    DesiredTask task = stored.task();
    Phase phase = stored.phase();
    boolean running = stored.runs();
    return new LocalTask(
        task.id(),
        task.name(),
        task.serviceId(),
        task.serviceName(),
        String.join(" ", task.command()),
        running ? "running" : phase.terminal() ? "exited" : "created",
        running && stored.pid() != null ? stored.pid() : 0,
        stored.exitCode(),
        Instant.parse(stored.createdAt()),
        stored.startedAt() == null ? null : Instant.parse(stored.startedAt()),
        phase.terminal() ? Instant.parse(stored.changedAt()) : null,
        interfaces.addresses(stored),
        phase.terminal() ? List.of() : stored.hostPorts());
  }

  @Override
  public ExecProcess exec(
      String taskId,
      List<String> command,
      List<String> env,
      @Nullable String workingDir,
      boolean tty,
      int columns,
      int rows)
      throws IOException {
    ProcessTask managed = require(taskId);
    StoredTask stored = managed.stored();
    Integer pid = stored.pid();
    if (!stored.runs() || pid == null) {
      throw new IOException("container " + taskId + " is not running");
    }
    return exec.start(
        stored.task(),
        netns(taskId),
        pid,
        managed.cgroup(),
        command,
        env,
        workingDir,
        tty ? new TaskExec.TerminalSize(columns, rows) : null);
  }

  @Override
  public void logs(String taskId, Selection selection, LogSink sink)
      throws IOException, InterruptedException {
    ProcessTask managed = require(taskId);
    managed
        .output()
        .read(selection, sink, () -> managed.stored().phase().terminal() || !knows(taskId));
  }

  /** Stops watching the tasks, which run on. */
  @Override
  public void close() {
    ticker.close();
    logClock.close();
    try {
      watch.close();
    } catch (IOException e) {
      LOG.warn("cannot close the watch on the task directories: {}", e.toString());
    }
    try {
      hostPorts.close();
    } catch (IOException e) {
      LOG.warn("cannot release the tasks' host ports: {}", e.toString());
    }
  }
}
