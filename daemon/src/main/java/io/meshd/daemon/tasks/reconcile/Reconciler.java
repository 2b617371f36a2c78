package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.host.NodePlumbing;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.network.forwarding.ForwardingLoop;
import io.meshd.daemon.network.forwarding.PreservedPorts;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.tasks.egress.TaskEgress;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes this node's tasks and attached namespaces match the state that the managers gave it. Its
 * steps may wait for a disk, so the {@link ForwardingLoop} has a thread of its own. A pass that
 * failed somewhere is repeated, so every step can be repeated. In this order:
 *
 * <ol>
 *   <li>stop tasks that should no longer run here
 *   <li>namespaces, interfaces and egress rules of tasks
 *   <li>bring forwarding up to date, and store its firewall rules for the next boot
 *   <li>TAPs of endpoints, after those of removed ones are gone
 *   <li>start new tasks' commands; tables and allow-lists are ready for their first packet
 *   <li>remove the devices of ended tasks
 *   <li>restart tasks that ended while no leader takes reports; the next pass starts them
 * </ol>
 *
 * Closing leaves everything in place, and the next start takes it over.
 */
public final class Reconciler implements StateListener, AutoCloseable {
  /** Least time between checks of the host's bridges and their ports: every idle pass has one. */
  private static final long BRIDGE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Time between checks of the host's firewall, and of all devices. */
  private static final long HOST_CHECK_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long LEAVE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Time for the other nodes to learn that the tasks of a leaving node take no connections. */
  private static final Duration LEAVE_DRAIN = Duration.ofSeconds(2);

  private final String nodeId;
  private final Dataplane dataplane;
  private final ForwardingLoop forwarding;
  private final NodePlumbing plumbing;
  private final TaskRuntime tasks;
  private final TaskPass taskPass;
  private final TaskEgress egress;
  private final TaskReports reports;
  private final ListenerReports listeners;
  private final EndpointTaps endpointTaps;
  private final SeenVersion seen;
  private final ControlLoop passes =
      new ControlLoop(
              "reconcile", "apply the cluster state to this node's tasks", this::countedPass)
          .every(Duration.ofSeconds(5))
          .retryWith(Backoff.slow())
          .onPlatformThread();

  // Used by the passes only.
  private final PreservedPorts preservedPorts = new PreservedPorts();
  private final ReplyPaths replyPaths = new ReplyPaths(preservedPorts, passes::wake);
  private long bridgesCheckedNanos = System.nanoTime();
  private long hostCheckedNanos = System.nanoTime();
  private long devicesCheckedNanos = System.nanoTime();
  private boolean adopted;

  /** {@link Dataplane#lostPorts} before the last check of the devices. */
  private long lostPorts;

  private volatile @Nullable ClusterState newest;

  /** The state of the last pass that got as far as starting tasks. */
  private volatile ClusterState applied = ClusterState.empty();

  private volatile boolean shuttingDown;
  private volatile boolean outdated;
  private volatile boolean endAwaited;
  private volatile PassStatus status = new PassStatus(0, 0, 0, 0);

  /**
   * @param dataDir for data that must survive a restart
   * @param reports the listener that {@code tasks} was made with
   * @param forwarding gets each state before this does
   */
  public Reconciler(
      String nodeId,
      Path dataDir,
      NodePlumbing plumbing,
      Dataplane dataplane,
      TaskRuntime tasks,
      TaskReports reports,
      ForwardingLoop forwarding)
      throws IOException {
    this.nodeId = nodeId;
    this.dataplane = dataplane;
    this.forwarding = forwarding;
    this.plumbing = plumbing;
    this.tasks = tasks;
    this.egress = new TaskEgress(tasks, plumbing.subnets());
    this.reports = reports;
    this.listeners = new ListenerReports(tasks, reports);
    this.taskPass =
        new TaskPass(nodeId, dataplane, tasks, reports, replyPaths, forwarding.taskFacts());
    this.endpointTaps = new EndpointTaps(dataplane, dataDir.resolve("endpoints.json"), replyPaths);
    this.seen = new SeenVersion(dataDir.resolve("seen-version"));
    reports.onChange(this::onTask);
  }

  public void start() {
    if (!forwarding.taskFacts().isEmpty()) {
      // Forwarding has resumed, and must learn of tasks that end before the first state.
      forwarding.follow(() -> taskPass.facts(shuttingDown));
    }
    forwarding.reportStatesTo(replyPaths::onLiveState);
    replyPaths.start();
    passes.start();
  }

  /** Starts no task until {@link #onCurrent}; for the first start after a boot. */
  public void awaitCurrent() {
    seen.awaitCurrent();
  }

  /** From now on starts no task, and has the nodes send no new connections to those that run. */
  public void prepareShutdown() {
    shuttingDown = true;
    passes.wake(); // withdraws the permits to restart containers
    forwarding.passes().wake();
  }

  /** Notes that a manager confirms this version of the state. */
  public void onCurrent(long version) {
    if (seen.onCurrent(version)) {
      passes.wake();
    }
  }

  /** Why this node deliberately starts no task, or empty. */
  public String hold() {
    if (shuttingDown) {
      return "this node's tasks were stopped for a shutdown; it starts none until meshd restarts";
    }
    if (seen.awaitsCurrent()) {
      return "this node has not received the cluster state from a manager since boot, and will"
          + " not start tasks until it does";
    }
    return outdated
        ? "this node's cluster state is older than one that it has applied before, and it will not"
            + " start tasks until it receives a newer one"
        : "";
  }

  /** Does not block. One thread at a time. */
  @Override
  public void onState(ClusterState state) {
    if (state.cluster() == null) {
      return; // not in a cluster; leave() removes everything
    }
    ClusterState last = newest;
    newest = state;
    reports.onState(state);
    if (last == null || !last.hasSameRecords(state)) {
      passes.wake();
    }
  }

  /** Runs {@code heartbeat}, unless the thread has died. */
  public void runIfAlive(Runnable heartbeat) {
    passes.runIfAlive(heartbeat);
  }

  /** The endpoints in users' namespaces on this node. */
  public NamespaceEndpoints endpoints() {
    return endpointTaps.endpoints();
  }

  /**
   * Runs another pass for a change of a task that no pass made. What a pass changes, its later
   * steps see, and the report of an end brings a new state.
   */
  private void onTask() {
    if (!passes.isCaller()) {
      forwarding.passes().wake();
      passes.wake();
    }
  }

  public TaskEgress egress() {
    return egress;
  }

  public PassStatus status() {
    PassStatus now = status;
    ClusterState done = applied;
    ClusterState state = newest;
    // Versions that changed nothing here need no pass.
    long version = (state != null && state.hasSameRecords(done) ? state : done).version();
    return new PassStatus(now.passes(), now.failures(), now.seconds(), version);
  }

  private void countedPass() throws IOException {
    ClusterState state = newest;
    if (state == null) {
      return;
    }
    long began = System.nanoTime();
    int failures = 1;
    try {
      pass(state, began);
      failures = 0;
    } finally {
      PassStatus before = status;
      status =
          new PassStatus(
              before.passes() + 1,
              before.failures() + failures,
              before.seconds() + (System.nanoTime() - began) / 1e9,
              0);
    }
  }

  private void pass(ClusterState state, long began) throws IOException {
    ErrorList problems = new ErrorList();
    preservedPorts.update(state, replyPaths.hasUninformedNode(state), began);
    if (!adopted) {
      adopted = true;
      problems.attempt(() -> taskPass.adopt(state));
      forwarding.follow(() -> taskPass.facts(shuttingDown));
    }
    outdated = seen.isStale(state, taskPass.own(state));
    boolean stale = outdated || shuttingDown;
    // A check asks the kernel several times for each device, so most passes make none.
    long lost = dataplane.lostPorts();
    boolean checkDevices = lost != lostPorts || began - devicesCheckedNanos >= HOST_CHECK_NANOS;

    if (listeners.report(taskPass.own(state), state)) {
      passes.repeatIn(ListenerReports.POLL_INTERVAL);
    }
    if (!shuttingDown) { // or the draining tasks would end as shut down, not as failed
      taskPass.stop(state, stale);
    }
    problems.attempt(() -> taskPass.connect(state, stale, checkDevices));
    problems.attempt(() -> egress.update(state, checkDevices));
    problems.attempt(forwarding::update);
    problems.attempt(plumbing::saveRules);
    problems.attempt(() -> endpointTaps.attach(state, nodeId, checkDevices));
    taskPass.launch(state, stale, id -> forwarding.mayStart(id) && egress.mayStart(id));
    applied = state;
    problems.attempt(() -> taskPass.removeEnded(state, stale));
    problems.attempt(this::restoreHost);
    taskPass.repeatReports(state, stale);

    problems.attempt(() -> taskPass.restartUnheard(state, stale, passes::wake));

    problems.throwIfAny();
    if (checkDevices) {
      // Only now: a check that failed somewhere is repeated by the next pass.
      devicesCheckedNanos = began;
      lostPorts = lost;
    }
  }

  /** Restores what others have changed on the host. */
  private void restoreHost() throws IOException {
    long now = System.nanoTime();
    ErrorList problems = new ErrorList();
    if (now - bridgesCheckedNanos >= BRIDGE_CHECK_NANOS) {
      bridgesCheckedNanos = now;
      problems.attempt(() -> taskPass.restoreBridges(plumbing.bridges().devices()));
    }
    if (now - hostCheckedNanos >= HOST_CHECK_NANOS) {
      hostCheckedNanos = now;
      problems.attempt(plumbing::restoreRules);
    }
    problems.throwIfAny();
  }

  /** Stops the passes; removes nothing. */
  @Override
  public void close() {
    passes.finish();
    replyPaths.close();
  }

  /**
   * Before {@link #leave}, while forwarding still runs: withdraws the tasks as backends, and stops
   * them. Blocks until they have ended, or are overdue.
   */
  public void drainAll() {
    close();
    tasks.ids().forEach(id -> tasks.drain(id, LEAVE_DRAIN));
    forwarding.passes().wake();
    awaitEnd();
  }

  /**
   * For a node that left its cluster: ends its tasks and removes their devices and files. Blocks
   * until that is done. The supervisor cannot be used afterwards.
   *
   * @throws LinuxException with everything that could not be removed
   */
  public void leave() throws LinuxException {
    close();
    ErrorList problems = new ErrorList();
    tasks.ids().forEach(tasks::stop);
    if (!endAwaited) {
      awaitEnd();
    }
    problems.attempt(this::requireEnded);
    for (String id : tasks.ids()) {
      problems.attempt(() -> taskPass.remove(id, true));
    }
    problems.attempt(endpointTaps::removeAll);
    problems.attempt(seen::forget);
    problems.throwIfAny();
  }

  private void awaitEnd() {
    endAwaited = true;
    long until = System.nanoTime() + tasks.longestGraceNanos() + LEAVE_NANOS;
    try {
      while (!taskPass.notEnded().isEmpty() && System.nanoTime() - until < 0) {
        Thread.sleep(20);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void requireEnded() throws IOException {
    List<String> running = taskPass.notEnded();
    if (!running.isEmpty()) {
      throw new IOException("tasks that did not stop: " + String.join(", ", running));
    }
  }
}
