package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import io.meshd.api.settings.DrainTimeout;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.network.forwarding.PortNames;
import io.meshd.daemon.network.forwarding.TaskFacts;
import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskRuns;
import io.meshd.daemon.state.view.OwnTasks;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.RestartPermit;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskSpecFiles;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.sys.thread.Failures;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The steps of a reconcile pass that concern this node's tasks, in the order in which they run. */
final class TaskPass {
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

  private final String nodeId;
  private final Dataplane dataplane;
  private final TaskRuntime tasks;
  private final TaskReports reports;
  private final ReplyPaths replyPaths;
  private final OwnTasks own;

  /** Tasks whose TAPs were attached and addressed in this run of the daemon. */
  private final Set<String> connected = ConcurrentHashMap.newKeySet();

  /** Tasks whose reply routes are installed. Only these are announced as backends. */
  private final Set<String> repliesRouted = ConcurrentHashMap.newKeySet();

  /** Containers of an earlier daemon without a process: a booting Engine reports their end late. */
  private final Set<String> vanished = ConcurrentHashMap.newKeySet();

  /** How often each task had exited at the last pass; only for those that have. */
  private final Map<String, Integer> exits = new HashMap<>();

  /** The facts that the previous daemon left, for tasks that this one has not looked at. */
  private volatile Map<String, TaskFacts> inherited;

  TaskPass(
      String nodeId,
      Dataplane dataplane,
      TaskRuntime tasks,
      TaskReports reports,
      ReplyPaths replyPaths,
      Map<String, TaskFacts> inherited) {
    this.inherited = inherited;
    // The routes are still there, and a container's namespace is known only when its Engine
    // answers.
    inherited.forEach(
        (id, facts) -> {
          if (facts.answers() != Answers.NOTHING) {
            repliesRouted.add(id);
          }
        });
    this.nodeId = nodeId;
    this.own = new OwnTasks(nodeId);
    this.dataplane = dataplane;
    this.tasks = tasks;
    this.reports = reports;
    this.replyPaths = replyPaths;
  }

  /** This node's tasks in the state; the same list while none of them changes. */
  List<TaskRecord> own(ClusterState state) {
    return own.in(state);
  }

  /**
   * Connects the tasks of an earlier daemon that still have a place here, and prepares no other.
   */
  void adopt(ClusterState state) throws IOException {
    tasks.ids().stream().filter(this::hasVanished).forEach(vanished::add);
    try {
      connect(state, /* stale= */ true, /* checkDevices= */ false);
    } finally {
      // The state may be older than the previous daemon's, and lack its youngest tasks.
      Map<String, TaskFacts> younger = new HashMap<>(inherited);
      younger.keySet().removeIf(id -> !isNewerThan(id, state));
      inherited = younger;
    }
  }

  /** 1. Begins to stop tasks that should no longer run here; does not wait for them. */
  void stop(ClusterState state, boolean stale) {
    for (String id : tasks.ids()) {
      TaskRecord record = state.tasks().get(id);
      if (record == null || !record.nodeId().equals(nodeId)) {
        if (!stale && !isNewerThan(id, state)) {
          tasks.stop(id);
        }
      } else if (!record.reachable() && !record.status().state().terminal() && forwardedFor(id)) {
        tasks.drain(id, drainTimeout(record, state));
      } else if (!record.reachable()) {
        tasks.stop(id);
      }
    }
  }

  /** Zero unless the task may have connections, while others of its service take new ones. */
  private Duration drainTimeout(TaskRecord record, ClusterState state) {
    ServiceRecord service = state.services().get(record.serviceId());
    DesiredTask task = tasks.task(record.id());
    if (service == null || task == null || !drains(record, service, state)) {
      return Duration.ZERO;
    }
    return DrainTimeout.of(service.spec(), Duration.ofNanos(task.stopGraceNanos()));
  }

  private boolean drains(TaskRecord record, ServiceRecord service, ClusterState state) {
    boolean replaced =
        record.desiredState() == TaskState.SHUTDOWN || record.desiredState() == TaskState.COMPLETE;
    return replaced
        // Its connections cannot be told from those of the node's other processes.
        && !ServiceSpecs.onHostNetwork(record.spec())
        && (!record.attachments().isEmpty() || !service.ports().isEmpty())
        && (tasks.isDraining(record.id())
            || state.tasks().values().stream().anyMatch(other -> takesOver(other, record)));
  }

  /**
   * Whether {@code other} can take new connections instead. Without such a task, a drain would only
   * leave the service unanswered for longer. A starting task counts, since it may run already: its
   * node reports that a little later. A drain that has begun continues even if the other task ends.
   */
  private static boolean takesOver(TaskRecord other, TaskRecord record) {
    return other.serviceId().equals(record.serviceId())
        && other.reachable()
        && other.status().state().compareTo(TaskState.STARTING) >= 0;
  }

  /** Whether this run of the daemon connected the task, or an earlier one had begun to drain it. */
  private boolean forwardedFor(String id) {
    return connected.contains(id) || tasks.isDraining(id);
  }

  /**
   * 2. Makes the namespaces of new tasks and the interfaces of all tasks.
   *
   * @param checkDevices whether to look if somebody has deleted a device of a connected task
   */
  void connect(ClusterState state, boolean stale, boolean checkDevices) throws IOException {
    vanished.removeIf(id -> !hasVanished(id));
    ErrorList problems = new ErrorList();
    for (TaskRecord record : own(state)) {
      if (record.reachable() || (record.status().answers() && tasks.isDraining(record.id()))) {
        isolate(record, () -> problems.attempt(() -> connect(record, state, stale, checkDevices)));
      }
    }
    problems.throwIfAny();
  }

  private void connect(TaskRecord record, ClusterState state, boolean stale, boolean checkDevices)
      throws IOException {
    DesiredTask task = tasks.task(record.id());
    if (task == null) {
      if (stale) {
        return;
      }
      String refusal = DesiredTasks.refusal(record);
      if (refusal != null) {
        refuse(record, refusal);
        return;
      }
      try {
        task = DesiredTasks.of(record, state, dataplane.underlay());
      } catch (IOException e) {
        refuse(record, String.valueOf(e.getMessage()));
        return;
      }
      replyPaths.begin(task.id());
    }
    try {
      tasks.prepare(task);
    } catch (IOException e) {
      if (tasks.task(task.id()) == null) {
        // The task's files cannot be written, for example on a full disk: another node may run it.
        replyPaths.forget(task.id());
        refuse(record, String.valueOf(e.getMessage()));
      }
      throw e;
    }
    forgetRoutesAfterExit(task.id());
    if (ended(task.id()) || (!checkDevices && isSettled(record, state))) {
      return;
    }
    Path netns = tasks.netns(task.id());
    boolean opened =
        (checkDevices || !connected.contains(task.id()))
            && netns != null
            && !tasks.attachesInterfaces(task.id())
            && attachTaps(task, netns, state);
    boolean first = !connected.contains(task.id());
    if (first || opened) {
      tasks.connect(task.id());
      connected.add(task.id()); // not earlier: a pass that fails above must be repeated
    }
    if (opened && !first) {
      replyPaths.forget(task.id()); // somebody has deleted a device, and its routes with it
    }
    // A removed service has no ports, but its task's connections still need their routes.
    if (netns != null
        && !record.attachments().isEmpty()
        && record.desiredState() != TaskState.REMOVE) {
      replyPaths.update(record, netns, state, checkDevices);
      repliesRouted.add(task.id());
      TaskStatus status = tasks.status(task.id());
      if (record.overlayPorts() != null && status != null) {
        reports.confirmRoutes(task.id(), status);
      }
    }
  }

  /** A container that starts again has a new namespace. */
  private void forgetRoutesAfterExit(String id) {
    TaskStatus status = tasks.status(id);
    TaskExits now = status == null ? null : status.exits();
    if (now == null) {
      return;
    }
    Integer before = exits.put(id, now.count());
    // The first pass of a daemon finds the routes of a running container in place.
    if (before == null ? connected.contains(id) : before != now.count()) {
      repliesRouted.remove(id);
      replyPaths.forget(id);
    }
  }

  /** Whether a pass can do without the task's namespace, which takes system calls to find. */
  private boolean isSettled(TaskRecord record, ClusterState state) {
    return connected.contains(record.id())
        && record.overlayPorts() == null
        && (record.attachments().isEmpty()
            || (repliesRouted.contains(record.id()) && replyPaths.isCurrent(record, state)));
  }

  /** Repairs the node's bridges and the veths of process tasks, if others have changed them. */
  void restoreBridges(NodeBridges bridges) throws IOException {
    if (bridges.restoreBridges()) {
      connected.forEach(tasks::connect);
    }
    Map<String, String> wanted = new HashMap<>();
    for (String id : connected) {
      DesiredTask task = tasks.task(id);
      if (task != null && task.hasWayOut() && !ended(id) && !tasks.attachesInterfaces(id)) {
        wanted.put(id, task.networks().isEmpty() ? NodeBridges.LOCAL : NodeBridges.GATEWAY);
      }
    }
    bridges.disconnected(wanted).forEach(tasks::connect);
  }

  /** Returns whether a device was opened, which may be new and without an address. */
  private boolean attachTaps(DesiredTask task, Path netns, ClusterState state) throws IOException {
    int index = 0;
    boolean opened = false;
    for (DesiredTask.TaskNetwork network : task.networks()) {
      NetworkRecord record = state.networks().get(network.networkId());
      try {
        opened |=
            dataplane.attachEndpoint(
                new TapAttachment(
                    PortNames.task(task.id(), network.networkId()), netns, "eth" + index++),
                record != null && record.encrypted());
      } catch (IOException e) {
        tasks.reject(task.id(), e);
        throw e;
      }
    }
    return opened;
  }

  /** Runs a step of one task. After a bug in it, that task is rejected and the others go on. */
  private void isolate(TaskRecord record, Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      Failures.record("a task of service " + record.serviceName(), e);
      String why = "internal error, see the meshd log: " + e;
      if (tasks.task(record.id()) == null) {
        refuse(record, why);
      } else {
        tasks.reject(record.id(), new IOException(why, e));
      }
    }
  }

  private void refuse(TaskRecord record, String why) {
    reports.repeat(
        record.id(),
        new TaskStatus(TaskStatus.Phase.REJECTED, Instant.now(), "preparing", why, null, null));
  }

  /** 3. Starts prepared tasks. The switch knows them by now, so their first packet passes. */
  void launch(ClusterState state, boolean stale, Predicate<String> mayStart) {
    permitRestarts(state, stale, id -> !stale && connected.contains(id) && mayStart.test(id));
    if (stale) {
      return;
    }
    for (String id : tasks.ids()) {
      TaskRecord record = state.tasks().get(id);
      if (record != null
          && record.nodeId().equals(nodeId)
          && record.reachable()
          && record.desiredState() == TaskState.RUNNING
          && connected.contains(id)
          && mayStart.test(id)) {
        String writer = EarlierWriters.find(record, tasks, state);
        if (writer == null) {
          tasks.launch(id);
        } else {
          tasks.explainWait(
              id, "waiting for " + writer + " to stop, which may write to the same mounts");
        }
      }
    }
  }

  private void permitRestarts(ClusterState state, boolean stale, Predicate<String> mayStart) {
    NodeRecord node = state.nodes().get(nodeId);
    boolean drained = node != null && node.drained();
    for (TaskRecord record : own(state)) {
      if (record.keepsContainer() && !ended(record.id())) {
        boolean wanted =
            record.reachable()
                && record.desiredState() == TaskState.RUNNING
                && !drained
                && mayStart.test(record.id());
        boolean stops = !stale && TaskRuns.isAskedToStop(record, state);
        isolate(
            record, () -> tasks.keepContainer(record.id(), permit(record, state, wanted, stops)));
      }
    }
  }

  private RestartPermit permit(
      TaskRecord record, ClusterState state, boolean wanted, boolean stops) {
    return new RestartPermit(
        wanted && !stops,
        stops,
        TaskRuns.isAskedToStart(record, state)
            ? TaskExits.runId(record.id(), record.status().exits())
            : null,
        wanted ? wholeAfterReboot(record, state) : null);
  }

  private @Nullable DesiredTask wholeAfterReboot(TaskRecord record, ClusterState state) {
    DesiredTask known = tasks.task(record.id());
    if (known == null || !TaskSpecFiles.isOutline(known)) {
      return null;
    }
    try {
      return DesiredTasks.of(record, state, dataplane.underlay());
    } catch (IOException e) {
      refuse(record, String.valueOf(e.getMessage()));
      return null;
    }
  }

  /** By task ID. Any thread may call this, and it waits for no task. */
  Map<String, TaskFacts> facts(boolean drainAll) {
    Map<String, TaskFacts> before = inherited;
    Map<String, TaskFacts> all = new HashMap<>();
    for (String id : tasks.ids()) {
      TaskStatus status = tasks.status(id);
      if (status == null) {
        continue;
      }
      Answers condition =
          status.phase() != TaskStatus.Phase.RUNNING
                  || status.pid() == null
                  || vanished.contains(id)
              ? Answers.NOTHING
              : drainAll || tasks.isDraining(id) ? Answers.OLD_FLOWS : Answers.NEW_FLOWS;
      TaskFacts old = before.get(id);
      all.put(
          id,
          new TaskFacts(
              status.phase().terminal(),
              forwardedFor(id) || (old != null && old.connected()),
              repliesRouted.contains(id) ? condition : Answers.NOTHING,
              condition == Answers.NOTHING ? 0 : status.at().toEpochMilli(),
              condition));
    }
    return all;
  }

  /** 4. Removes the devices of ended tasks, and the logs of tasks that left the state. */
  void removeEnded(ClusterState state, boolean stale) throws IOException {
    ErrorList problems = new ErrorList();
    for (String id : tasks.ids()) {
      if (!ended(id)) {
        continue;
      }
      boolean gone = !state.tasks().containsKey(id) && !stale && !isNewerThan(id, state);
      problems.attempt(() -> remove(id, gone));
    }
    problems.throwIfAny();
  }

  /** Removes the devices of an ended task, and with {@code forget} its logs too. */
  void remove(String id, boolean forget) throws IOException {
    replyPaths.forget(id);
    DesiredTask task = tasks.task(id);
    if (task != null && tasks.hasDevices(id)) {
      // Before the namespace is removed: an open TAP would keep it alive.
      task.networks().forEach(n -> dataplane.detachTap(PortNames.task(id, n.networkId())));
      connected.remove(id);
      exits.remove(id);
      repliesRouted.remove(id);
      tasks.release(id);
    }
    if (forget) {
      tasks.forget(id);
    }
  }

  /** 5. Repeats reports that the state does not show after a while, as they may be lost. */
  void repeatReports(ClusterState state, boolean stale) {
    Instant before = Instant.now().minus(REPORT_TIMEOUT);
    for (String id : tasks.ids()) {
      TaskRecord record = state.tasks().get(id);
      TaskStatus status = tasks.status(id);
      if (record != null
          && status != null
          && record.nodeId().equals(nodeId)
          && !record.status().state().terminal()
          && (record.status().state() != TaskReports.stateOf(status.phase())
              || !Objects.equals(record.status().health(), status.health())
              || !Objects.equals(record.status().exits(), status.exits())
              || lacksMounts(record, status, state))
          && status.at().isBefore(before)) {
        reports.repeat(id, status);
      }
    }
    if (!stale) {
      own(state).stream().filter(this::neverStarted).forEach(this::reportNeverStarted);
    }
  }

  /** Whether managers would now store other words for the mounts, as after their upgrade. */
  private static boolean lacksMounts(TaskRecord record, TaskStatus status, ClusterState state) {
    List<String> found = status.mountData();
    return found != null
        && found.size() <= TaskRecord.Status.MAX_MOUNTS
        && !Objects.equals(
            record.status().mountData(),
            TaskReports.withKnownMounts(record.status().withMountData(found), state).mountData());
  }

  /** Whether the task was to end before this node heard of it: no other node can report that. */
  private boolean neverStarted(TaskRecord record) {
    return !record.reachable()
        && !record.status().state().terminal()
        && tasks.task(record.id()) == null;
  }

  private void reportNeverStarted(TaskRecord record) {
    reports.repeat(
        record.id(),
        new TaskStatus(
            TaskStatus.Phase.SHUTDOWN, Instant.now(), "never started", null, null, null));
  }

  /**
   * 6. Restarts tasks that ended by themselves while there is no leader to report to. Each stays
   * the same task with the same addresses, so the next leader finds it running.
   *
   * @param again asks for another pass, which starts them
   */
  void restartUnheard(ClusterState state, boolean stale, Runnable again) throws IOException {
    if (stale) {
      return;
    }
    ErrorList problems = new ErrorList();
    for (String id : tasks.ids()) {
      TaskRecord record = state.tasks().get(id);
      DesiredTask task = tasks.task(id);
      if (ended(id)
          && task != null
          && !TaskSpecFiles.isOutline(task)
          && record != null
          && record.nodeId().equals(nodeId)
          && LocalRestart.due(record, tasks.endedRuns(id), state, Instant.now())
          && reports.withdraw(id)) {
        connected.remove(id); // it gets another namespace
        replyPaths.begin(id);
        problems.attempt(() -> tasks.reset(id));
        again.run();
      }
    }
    problems.throwIfAny();
  }

  List<String> notEnded() {
    return tasks.ids().stream().filter(id -> !ended(id)).sorted().toList();
  }

  private boolean hasVanished(String id) {
    TaskStatus status = tasks.status(id);
    return status != null && status.phase() == TaskStatus.Phase.RUNNING && tasks.netns(id) == null;
  }

  private boolean ended(String id) {
    TaskStatus status = tasks.status(id);
    return status == null || status.phase().terminal();
  }

  /** Whether the state is older than the task, and so cannot list it yet. */
  private boolean isNewerThan(String id, ClusterState state) {
    DesiredTask task = tasks.task(id);
    return task != null && task.generation() > state.version();
  }
}
