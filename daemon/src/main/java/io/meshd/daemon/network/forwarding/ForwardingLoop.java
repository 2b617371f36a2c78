package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.host.NodePlumbing;
import io.meshd.daemon.host.link.DockerBridges;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the node's forwarding match the newest live state and the {@link TaskFacts} of its tasks.
 * Every step can be repeated, and waits for nothing but the kernel. In this order:
 *
 * <ol>
 *   <li>the switch's tables, with the policy
 *   <li>the node's own device on each of its networks
 *   <li>the announcement to the other nodes
 *   <li>allow-lists, then published ports
 *   <li>removal of the devices of networks that the node has left
 * </ol>
 *
 * <p>Ports that the previous daemon has handed over resume right after the first step: the kernel's
 * rules are still there, and their clients are waiting.
 *
 * <p>Closing leaves everything in place, and the next start takes it over. Thread-safe.
 */
public final class ForwardingLoop implements AutoCloseable {
  /** Time between checks of all devices, which ask the kernel several times for each. */
  private static final long DEVICE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Learns what the switch forwards for; must not block. */
  @FunctionalInterface
  public interface Observer {
    /** {@code tasks}: by task ID. */
    void onTables(ClusterState state, ForwardingSpec spec, Map<String, TaskFacts> tasks);
  }

  private final Dataplane dataplane;
  private final NodePlumbing plumbing;
  private final Ingress ingress;
  private final StateListener names;
  private final Observer observer;
  private final ControlLoop passes =
      new ControlLoop("forwarding", "apply the cluster state to forwarding", this::update)
          .every(Duration.ofSeconds(5))
          .retryWith(Backoff.slow())
          .stuckAfter(Duration.ofSeconds(60))
          .onPlatformThread();
  private final StateHolder served = new StateHolder();
  private final AtomicBoolean forced = new AtomicBoolean();

  /** Also guards the three fields below, so that no pass holds up a new state. */
  private final ServedTasks servedTasks;

  private @Nullable ClusterState newest;
  private ClusterState part = ClusterState.empty();
  private StateListener follower = _ -> {};
  private volatile @Nullable Supplier<Map<String, TaskFacts>> tasks;

  // Guarded by this.
  private final PreservedPorts preservedPorts = new PreservedPorts();
  private final RemovedServices removedServices = new RemovedServices();
  private final DockerBridges dockerBridges = new DockerBridges();
  private final CompiledNetworks networks;
  private final CompiledPorts ports;
  private final NodeTaps nodeTaps;
  private final AllowLists allowLists;
  private @Nullable ForwardingSpec applied;
  private @Nullable List<IngressPort> published;
  private Set<String> lostTasks = Set.of();
  private long devicesCheckedNanos = System.nanoTime();
  private boolean unpublished;
  private boolean closed;

  /** {@link Dataplane#lostPorts} before the last check of the devices. */
  private long lostPorts;

  /** The input of the last pass; null if that failed somewhere. */
  private @Nullable Input matched;

  private record Input(ClusterState state, Map<String, TaskFacts> tasks, long nanos) {
    /** Not for long: devices are checked, and preserved ports expire, without any change. */
    boolean covers(Input next) {
      return next.nanos - nanos < TimeUnit.SECONDS.toNanos(2) && isSame(next);
    }

    boolean isSame(Input next) {
      return state.hasSameRecords(next.state) && tasks.equals(next.tasks);
    }
  }

  /**
   * Does nothing before it has both a state and the facts of {@link #follow}.
   *
   * @param names gets each state of {@link ServedTasks} before the tables do; must not block
   */
  public ForwardingLoop(
      String nodeId,
      NodePlumbing plumbing,
      Dataplane dataplane,
      Ingress ingress,
      StateListener names,
      Observer observer) {
    this.names = names;
    servedTasks = new ServedTasks(nodeId);
    this.dataplane = dataplane;
    this.plumbing = plumbing;
    this.ingress = ingress;
    this.observer = observer;
    networks = new CompiledNetworks(nodeId);
    ports = new CompiledPorts(nodeId);
    nodeTaps = new NodeTaps(dataplane, plumbing.node().path());
    allowLists = new AllowLists(plumbing.allowLists());
    passes.start();
  }

  /** Takes the node's part of a state, and the same as gossip has corrected it. Does not block. */
  public void onState(ClusterState agreed, ClusterState live) {
    if (live.cluster() != null) {
      synchronized (servedTasks) {
        part = agreed;
        newest = live;
        follower.onState(live);
        var _ = nextInput();
      }
      passes.wake();
    }
  }

  /** Sets who else gets each live state, from the newest one on. It must not block. */
  public void reportStatesTo(StateListener listener) {
    synchronized (servedTasks) {
      follower = listener;
      if (newest != null) {
        listener.onState(newest);
      }
    }
  }

  /** Combines the newest state and facts, and passes that on to DNS. Null while one is missing. */
  private @Nullable Input nextInput() {
    synchronized (servedTasks) {
      if (newest == null) {
        return null;
      }
      if (tasks == null) {
        names.onState(newest);
        return null;
      }
      Map<String, TaskFacts> facts = taskFacts();
      ClusterState state = servedTasks.of(part, newest, facts);
      names.onState(state);
      return new Input(state, facts, System.nanoTime());
    }
  }

  private boolean hasUninformedNode() {
    synchronized (servedTasks) {
      return newest != null && UninformedNodes.exist(part, newest);
    }
  }

  /** Sets the source of the facts, by task ID. It must not block. */
  public void follow(Supplier<Map<String, TaskFacts>> source) {
    tasks = source;
    passes.wake();
  }

  /** The facts that forwarding follows at present; after a restart, the previous daemon's. */
  public Map<String, TaskFacts> taskFacts() {
    Supplier<Map<String, TaskFacts>> source = tasks;
    return source == null ? Map.of() : source.get();
  }

  /** Runs a pass soon although nothing has changed here, for the observer. */
  public void repeat() {
    forced.set(true);
    passes.wake();
  }

  /** For waking the loop after a change of the facts, and for its supervision. */
  public ControlLoop passes() {
    return passes;
  }

  /** The state whose tables and ports are in place. */
  public StateHolder served() {
    return served;
  }

  /** Runs a pass on the calling thread, unless forwarding matches the newest state and facts. */
  public synchronized void update() throws IOException {
    Input input = closed ? null : nextInput();
    if (input == null) {
      return;
    }
    ClusterState state = input.state;
    if (!forced.getAndSet(false) && matched != null && matched.covers(input)) {
      served.onState(state);
      return;
    }
    boolean changed = matched == null || !matched.isSame(input);
    matched = null;
    pass(state, input.tasks, changed);
    matched = input;
  }

  private void pass(ClusterState state, Map<String, TaskFacts> facts, boolean changed)
      throws IOException {
    ErrorList problems = new ErrorList();
    long began = System.nanoTime();
    long lost = dataplane.lostPorts();
    boolean checkDevices = lost != lostPorts || began - devicesCheckedNanos >= DEVICE_CHECK_NANOS;

    preservedPorts.update(state, hasUninformedNode(), began);
    ClusterState forwarded = removedServices.keep(state);
    ForwardingSpec spec =
        networks.compile(forwarded, task -> TaskFacts.hasPlaceHere(task, facts), preservedPorts);
    if (!spec.equals(applied)) {
      dataplane.apply(spec);
      applied = spec;
    }
    if (!preservedPorts.all().isEmpty()) {
      problems.attempt(dockerBridges::refresh);
    }
    List<IngressPort> compiled = ports.compile(state, bridgeSubnets());
    if (published == null && ingress.resumes(compiled)) {
      problems.attempt(() -> nodeTaps.attachForPorts(spec, forwarded));
      publish(allowLists.newest(state, compiled), state);
    }
    problems.attempt(() -> plumbing.bridges().isolateContainers(PolicyCompiler.enforces(spec)));
    problems.attempt(() -> nodeTaps.attach(spec, forwarded, checkDevices));
    observer.onTables(state, spec, facts);
    problems.attempt(() -> allowLists.enforce(state, notEnded(facts), compiled));
    publish(allowLists.newest(state, compiled), state);
    if (changed && !unpublished) {
      ingress.endConnectionsTo(IngressCompiler.gone(forwarded, facts));
    }
    served.onState(state);
    problems.attempt(() -> nodeTaps.removeOthers(spec));

    problems.throwIfAny();
    if (checkDevices) {
      // Only now: a check that failed somewhere is repeated by the next pass.
      devicesCheckedNanos = began;
      lostPorts = lost;
    }
  }

  private List<String> bridgeSubnets() {
    List<String> all = new ArrayList<>(dockerBridges.subnets());
    all.add(plumbing.subnets().gateway());
    all.add(plumbing.subnets().local());
    return all;
  }

  private static List<String> notEnded(Map<String, TaskFacts> facts) {
    return facts.entrySet().stream()
        .filter(each -> !each.getValue().ended())
        .map(Map.Entry::getKey)
        .toList();
  }

  private void publish(List<IngressPort> compiled, ClusterState state) {
    Set<String> lost = IngressCompiler.lost(state);
    if (!unpublished && (!compiled.equals(published) || !lost.equals(lostTasks))) {
      ingress.apply(compiled, lost, service -> isRemoved(service, state));
      published = compiled;
      lostTasks = lost;
    }
  }

  private static boolean isRemoved(String serviceName, ClusterState state) {
    return state.services().values().stream().noneMatch(one -> one.name().equals(serviceName));
  }

  /** False for a task whose allow-lists may be missing in the kernel or on disk. */
  public synchronized boolean mayStart(String taskId) {
    return allowLists.mayStart(taskId);
  }

  /** For a node that leaves its cluster: closes the published ports. Their connections go on. */
  public synchronized void unpublish() {
    unpublished = true;
    ingress.apply(List.of(), Set.of(), _ -> true);
  }

  /** For a node that leaves its cluster, after its tasks have ended: removes devices and tables. */
  public synchronized void remove() throws LinuxException {
    ErrorList problems = new ErrorList();
    problems.attempt(() -> nodeTaps.removeOthers(ForwardingSpec.EMPTY));
    dataplane.apply(ForwardingSpec.EMPTY);
    problems.attempt(plumbing::remove);
    problems.throwIfAny();
  }

  /** Stops the passes; removes nothing. */
  @Override
  public void close() {
    passes.finish();
    synchronized (this) {
      closed = true;
    }
  }
}
