package io.meshd.daemon.reconcile;

import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.daemon.host.linux.AllowListFilter;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.NodePlumbing;
import io.meshd.daemon.ingress.IngressPort;
import io.meshd.daemon.peers.Presence;
import io.meshd.daemon.peers.Presence.Answers;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.TaskRuntime;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.sys.Failures;
import io.meshd.dataplane.sys.Supervisor;
import io.meshd.ipam.Cidr;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this node match the newest state. One thread runs passes one after the other, each for the
 * newest state only. A pass that failed somewhere is repeated, so every step can be repeated. The
 * steps of a pass, in this order:
 *
 * <ol>
 *   <li>stop tasks that should no longer run here, before anything is forwarded for them
 *   <li>update the switch's tables, before the slow steps, because other nodes' tasks start
 *       meanwhile
 *   <li>the node's own TAP on each of its networks
 *   <li>namespaces and interfaces of tasks; TAPs of endpoints, after those of removed ones are gone
 *   <li>announce to the other nodes what this one has
 *   <li>allow-lists of published ports
 *   <li>start new tasks' commands; the tables are ready for their first packet
 *   <li>published ports
 *   <li>remove the devices of ended tasks
 *   <li>restart tasks that ended while no leader takes reports; the next pass starts them
 * </ol>
 *
 * Closing leaves everything in place, and the next start takes it over.
 */
public final class Reconciler implements StateListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);
  private static final long FIRST_RETRY_MILLIS = 500;
  private static final long LAST_RETRY_MILLIS = 30_000;

  /** Time between passes when nothing changes; repeats lost reports. */
  private static final long IDLE_MILLIS = 5_000;

  /** Least time between checks of the host's bridges and their ports: every idle pass has one. */
  private static final long BRIDGE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Time between checks of the host's firewall, and of all devices. */
  private static final long HOST_CHECK_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** How long passes may fail before doctor reports it. */
  private static final long PERSISTENT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long LEAVE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final String nodeId;
  private final Dataplane dataplane;
  private final BiConsumer<Collection<IngressPort>, Set<String>> ingress;
  private final Consumer<Map<String, Map<String, Presence>>> announce;
  private final Consumer<ClusterState> keyed;
  private final NodePlumbing plumbing;
  private final TaskRuntime tasks;
  private final TaskPass taskPass;
  private final NodeTaps nodeTaps;
  private final EndpointTaps endpointTaps;
  private final SeenVersion seen;
  private final AllowLists allowLists;
  private final Thread thread;

  // Guarded by this.
  private @Nullable ClusterState newest;
  private boolean changed;
  private boolean closed;

  /** The newest state that this node matches completely. */
  private @Nullable ClusterState matched;

  // Used on the thread only.
  private final PreservedPorts preservedPorts = new PreservedPorts();
  private final RemovedServices removedServices = new RemovedServices();
  private final CompiledNetworks networks;
  private final CompiledPorts ports;
  private @Nullable ForwardingSpec applied;
  private @Nullable List<IngressPort> published;
  private Set<String> lostTasks = Set.of();

  private final StateHolder served = new StateHolder();
  private long bridgesCheckedNanos = System.nanoTime();
  private long hostCheckedNanos = System.nanoTime();
  private long devicesCheckedNanos = System.nanoTime();

  /** {@link Dataplane#lostPorts} before the last check of the devices. */
  private long lostPorts;

  private volatile boolean shuttingDown;
  private volatile String lastProblem = "";
  private volatile long failingSince;
  private volatile PassStatus status = new PassStatus(0, 0, 0, 0);

  /**
   * @param dataDir for data that must survive a restart
   * @param ingress takes the complete list of this node's published ports, and the IDs of tasks on
   *     dead nodes; may block
   * @param announce tells the other nodes what this one has, by network and endpoint, before the
   *     commands of new tasks start
   * @param keyed told when the switch uses the keys of a state
   * @param reports the listener that {@code tasks} was made with
   */
  public Reconciler(
      String nodeId,
      Path dataDir,
      NodePlumbing plumbing,
      Dataplane dataplane,
      TaskRuntime tasks,
      TaskReports reports,
      BiConsumer<Collection<IngressPort>, Set<String>> ingress,
      Consumer<Map<String, Map<String, Presence>>> announce,
      Consumer<ClusterState> keyed)
      throws IOException {
    this.nodeId = nodeId;
    this.networks = new CompiledNetworks(nodeId);
    this.dataplane = dataplane;
    this.ingress = ingress;
    this.announce = announce;
    this.keyed = keyed;
    this.plumbing = plumbing;
    this.ports =
        new CompiledPorts(
            nodeId,
            List.of(
                Cidr.parse(plumbing.subnets().gateway()), Cidr.parse(plumbing.subnets().local())));
    this.tasks = tasks;
    ReplyPaths replyPaths = new ReplyPaths(preservedPorts);
    this.taskPass = new TaskPass(nodeId, dataplane, tasks, reports, replyPaths);
    this.nodeTaps = new NodeTaps(dataplane, plumbing.node().path());
    this.endpointTaps = new EndpointTaps(dataplane, dataDir.resolve("endpoints.json"), replyPaths);
    this.seen = new SeenVersion(dataDir.resolve("seen-version"));
    this.allowLists = new AllowLists(plumbing.allowLists());
    reports.onChange(this::onTask);
    this.thread =
        Thread.ofPlatform().daemon().name("reconcile").unstarted(Supervisor.restarting(this::run));
  }

  public void start() {
    thread.start();
  }

  /** Starts no task until {@link #onCurrent}; for the first start after a boot. */
  public void awaitCurrent() {
    seen.awaitCurrent();
  }

  /** From now on starts no task, and has the nodes send no new connections to those that run. */
  public void prepareShutdown() {
    shuttingDown = true;
    wake();
  }

  /** Notes that a manager confirms this version of the state. */
  public void onCurrent(long version) {
    if (seen.onCurrent(version)) {
      wake();
    }
  }

  /** Why this node does not match the state; empty if it does, or has failed only briefly. */
  public String problem() {
    if (shuttingDown) {
      return "this node's tasks were stopped for a shutdown; it starts none until meshd restarts";
    }
    if (seen.awaitsCurrent()) {
      return "this node has not received the cluster state from a manager since boot, and will"
          + " not start tasks until it does";
    }
    String last = lastProblem;
    return !last.isEmpty() && System.nanoTime() - failingSince > PERSISTENT_NANOS
        ? "the cluster state is not fully applied: " + last
        : "";
  }

  @Override
  public synchronized void onState(ClusterState state) {
    if (state.cluster() == null) {
      return; // not in a cluster; leave() removes everything
    }
    ClusterState last = newest;
    newest = state;
    if (last == null || !last.hasSameRecords(state)) {
      wake();
    } else if (!changed && matched != null && matched.hasSameRecords(last)) {
      serve(state);
    }
  }

  /** Notes that this node matches the state. */
  private synchronized void serve(ClusterState state) {
    matched = state;
    served.onState(state);
  }

  /** Ends a complete pass. Versions since then that changed nothing here need none of their own. */
  private synchronized void complete(ClusterState state) {
    ClusterState now = newest;
    serve(now != null && now.hasSameRecords(state) ? now : state);
  }

  /**
   * Runs {@code heartbeat}, unless the thread has died. A check on the thread itself would fail
   * during a long pass, which waits for programs and Engines.
   */
  public synchronized void runIfAlive(Runnable heartbeat) {
    if (thread.isAlive() || closed) {
      heartbeat.run();
    }
  }

  /** The endpoints in users' namespaces on this node. */
  public NamespaceEndpoints endpoints() {
    return endpointTaps.endpoints();
  }

  /** The state whose tables and ports are in place. */
  public StateHolder served() {
    return served;
  }

  /**
   * Runs another pass for a change of a task that no pass made. What a pass changes, its later
   * steps see, and the report of an end brings a new state.
   */
  private void onTask() {
    if (!Thread.currentThread().equals(thread)) {
      wake();
    }
  }

  private synchronized void wake() {
    changed = true;
    notifyAll();
  }

  private void run() {
    long retry = FIRST_RETRY_MILLIS;
    boolean failed = false;
    try {
      for (; ; ) {
        ClusterState state = next(failed ? retry : IDLE_MILLIS);
        retry = failed ? Math.min(2 * retry, LAST_RETRY_MILLIS) : FIRST_RETRY_MILLIS;
        if (state != null) {
          long began = System.nanoTime();
          failed = !pass(state);
          count(failed, System.nanoTime() - began);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  private void count(boolean failed, long nanos) {
    PassStatus before = status;
    status =
        new PassStatus(
            before.passes() + 1,
            before.failures() + (failed ? 1 : 0),
            before.seconds() + nanos / 1e9,
            0);
  }

  /** Counters of the kernel's rules for published ports. */
  public Map<String, Long> counters() {
    return Map.of(AllowListFilter.DROPPED, plumbing.allowLists().dropped());
  }

  public PassStatus status() {
    PassStatus now = status;
    ClusterState state = served.get();
    return new PassStatus(
        now.passes(), now.failures(), now.seconds(), state == null ? 0 : state.version());
  }

  /** The newest state, when something changed or after {@code millis}. */
  private synchronized @Nullable ClusterState next(long millis) throws InterruptedException {
    long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    while (!changed) {
      long left = until - System.nanoTime();
      if (left <= 0) {
        break;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    if (closed) {
      throw new InterruptedException("closed");
    }
    changed = false;
    return newest;
  }

  /** Runs a pass; returns true when the node matches the state. */
  private boolean pass(ClusterState state) {
    ErrorList problems = new ErrorList();
    try {
      boolean stale = seen.isStale(state, taskPass.own(state)) || shuttingDown;
      long began = System.nanoTime();
      // A check asks the kernel several times for each device, so most passes make none.
      long lost = dataplane.lostPorts();
      boolean checkDevices = lost != lostPorts || began - devicesCheckedNanos >= HOST_CHECK_NANOS;
      if (!shuttingDown) { // or the draining tasks would end as shut down, not as failed
        taskPass.stop(state, stale);
      }
      preservedPorts.update(state, System.nanoTime());
      ClusterState forwarded = removedServices.keep(state);
      ForwardingSpec spec = networks.compile(forwarded, taskPass::hasPlaceHere, preservedPorts);
      if (!spec.equals(applied)) {
        dataplane.apply(spec);
        applied = spec;
      }
      keyed.accept(state);
      problems.attempt(() -> plumbing.bridges().isolateContainers(PolicyCompiler.enforces(spec)));
      problems.attempt(() -> nodeTaps.attach(spec, forwarded, checkDevices));
      problems.attempt(() -> taskPass.connect(state, stale, checkDevices));
      problems.attempt(() -> endpointTaps.attach(state, nodeId));
      announce.accept(presences(spec, state));
      problems.attempt(() -> allowLists.enforce(state, taskPass.notEnded(), ports.compile(state)));
      taskPass.launch(state, stale, id -> allowLists.mayStart(state, id));
      publish(state);
      served.onState(state);
      problems.attempt(() -> taskPass.removeEnded(state, stale));
      problems.attempt(() -> nodeTaps.removeOthers(spec));
      problems.attempt(this::restoreHost);
      taskPass.repeatReports(state, stale);
      problems.attempt(() -> taskPass.restartUnheard(state, stale, this::wake));
      problems.throwIfAny();
      if (checkDevices) {
        // Only now: a check that failed somewhere is repeated by the next pass.
        devicesCheckedNanos = began;
        lostPorts = lost;
      }
      complete(state);
      lastProblem = "";
      return true;
    } catch (IOException | RuntimeException e) {
      failed(state, e);
      return false;
    }
  }

  /** Logs a repeated problem once. */
  private void failed(ClusterState state, Exception e) {
    String problem = e instanceof IOException ? String.valueOf(e.getMessage()) : e.toString();
    if (lastProblem.isEmpty()) {
      failingSince = System.nanoTime();
    }
    if (e instanceof RuntimeException) {
      Failures.record("thread reconcile", e);
    } else if (!problem.equals(lastProblem)) {
      LOG.warn("state version {} is not fully applied, will retry: {}", state.version(), problem);
    }
    lastProblem = problem;
  }

  /** This node's tasks and endpoints on each of its networks. */
  private Map<String, Map<String, Presence>> presences(ForwardingSpec spec, ClusterState state) {
    Map<String, Map<String, Presence>> all = new HashMap<>();
    spec.networks().forEach(network -> all.put(network.id(), new HashMap<>()));
    taskPass.presences(state, shuttingDown, all);
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (endpoint.nodeId().equals(nodeId)) {
        Attachment at = endpoint.attachment();
        all.computeIfAbsent(at.networkId(), id -> new HashMap<>())
            .put(endpoint.id(), new Presence(at.address(), at.mac(), Answers.NOTHING, 0));
      }
    }
    return all;
  }

  /** Restores what others have changed on the host. */
  private void restoreHost() throws IOException {
    long now = System.nanoTime();
    ErrorList problems = new ErrorList();
    if (now - bridgesCheckedNanos >= BRIDGE_CHECK_NANOS) {
      bridgesCheckedNanos = now;
      problems.attempt(() -> taskPass.restoreBridges(plumbing.bridges()));
    }
    if (now - hostCheckedNanos >= HOST_CHECK_NANOS) {
      hostCheckedNanos = now;
      problems.attempt(plumbing.bridges()::restoreRules);
    }
    problems.throwIfAny();
  }

  private void publish(ClusterState state) {
    List<IngressPort> compiled = allowLists.newest(state, ports.compile(state));
    Set<String> lost = IngressCompiler.lost(state);
    if (!compiled.equals(published) || !lost.equals(lostTasks)) {
      ingress.accept(compiled, lost);
      published = compiled;
      lostTasks = lost;
    }
  }

  /** Stops the passes; removes nothing. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      wake();
    }
    Uninterruptibles.joinUninterruptibly(thread);
  }

  /**
   * For a node that left its cluster: ends its tasks and removes everything that this daemon made,
   * including its files. Blocks until that is done. The supervisor cannot be used afterwards.
   *
   * @throws LinuxException with everything that could not be removed
   */
  public void leave() throws LinuxException {
    close();
    ErrorList problems = new ErrorList();
    ingress.accept(List.of(), Set.of());
    tasks.ids().forEach(tasks::stop);
    problems.attempt(this::awaitEnd);
    for (String id : tasks.ids()) {
      problems.attempt(() -> taskPass.remove(id, true));
    }
    problems.attempt(endpointTaps::removeAll);
    problems.attempt(() -> nodeTaps.removeOthers(ForwardingSpec.EMPTY));
    dataplane.apply(ForwardingSpec.EMPTY);
    problems.attempt(plumbing::remove);
    problems.attempt(seen::forget);
    problems.throwIfAny();
  }

  private void awaitEnd() throws IOException {
    long until = System.nanoTime() + tasks.longestGraceNanos() + LEAVE_NANOS;
    while (!taskPass.notEnded().isEmpty()) {
      if (System.nanoTime() > until) {
        throw new IOException("tasks that did not stop: " + String.join(", ", taskPass.notEnded()));
      }
      try {
        Thread.sleep(20);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted while stopping tasks", e);
      }
    }
  }
}
