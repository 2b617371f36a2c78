package io.meshd.daemon.node;

import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.socket.SmallSegments;
import io.meshd.daemon.host.systemd.Watchdog;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ControlListener;
import io.meshd.daemon.node.role.NodeContext;
import io.meshd.daemon.node.role.RoleOpener;
import io.meshd.daemon.rest.RestApi;
import io.meshd.daemon.rest.move.AbandonedMoves;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.container.LeftContainers;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.plugin.DeferredLeaveCleanup;
import io.meshd.daemon.tasks.plugin.StandbyPlugin;
import io.meshd.dataplane.sys.OpenParts;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a node's four parts in this order, and stops them in the opposite one.
 *
 * <ol>
 *   <li>{@link NodeForwarding}: switch, published ports, DNS and gossip. It needs none of the
 *       others, so traffic flows while they start, stop or fail.
 *   <li>{@link CurrentRole}: manager or worker, which supplies the cluster's state.
 *   <li>{@link NodeTasks}: runs the tasks that the state gives this node.
 *   <li>{@link NodeApi}: the API's servers.
 * </ol>
 *
 * <p>The first three exist only while the node is active; the API also runs in no cluster. Changes
 * of this state and of the role exclude one another by the lock of this object.
 *
 * <pre>
 *   inactive --init, restore--> active             identity on disk = active after a restart
 *   active --restart without its address--> pending --the address appears--> active
 *   inactive --join--> pending --a manager responds--> active
 *   active, pending --leave--> inactive
 * </pre>
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  /** Time for other nodes to hear of a stop, and for short requests to finish. */
  private static final Duration WIND_DOWN = Duration.ofSeconds(1);

  private final MeshdConfig config;
  private final FlowCacheChoice flowCache;
  private final ControlListener control;
  private final RoleOpener roles;
  private final RoleChanges roleChanges;
  private final ClusterExit exit;
  private final ClusterEntry entry;
  private final StandbyPlugin standby;
  private final DeferredLeaveCleanup leaveCleanup;
  private final NodeApi api;
  private final NodeDisks disks;
  private @Nullable PeriodicCheck shutdownWatch;
  private volatile boolean shuttingDown;

  /** Set before {@link #active}: ports work while a manager still reads its Raft log. */
  private volatile @Nullable NodeForwarding forwarding;

  private volatile @Nullable ActiveNode active;
  private volatile @Nullable AddressWait waiting;

  public Node(MeshdConfig config) {
    this.config = config;
    Engine engine = new Engine(config.dockerSocket(), config.socket());
    flowCache = new FlowCacheChoice(config);
    LocalDescription description = new LocalDescription(config, engine, flowCache);
    disks = description.disks();
    ApiServer server = new ApiServer(RestApi.serverSettings(description.host()));
    control = new ControlListener(server, active().map(ActiveNode::role));
    roles = new RoleOpener(config, new IdentityStore(config.dataDir()), control, description);
    roleChanges = new RoleChanges(this, roles);
    exit = new ClusterExit(this, roles);
    entry = new ClusterEntry(this, roles, exit, new RestoredData(engine));
    standby =
        new StandbyPlugin(
            engine, config.pluginSocket(), config.dataDir().resolve("docker-plugin.json"));
    LeftContainers left = new LeftContainers(engine, NodeTasks.containerDirectory(config));
    leaveCleanup =
        new DeferredLeaveCleanup(
            engine,
            config.dataDir().resolve(DeferredLeaveCleanup.FILE),
            this::knownState,
            () -> left.remove(this::isInNoCluster));
    LocalSwarm swarm = new LocalSwarm(config, this, entry, roleChanges, exit);
    api = new NodeApi(config, description.host(), engine, server, this, swarm);
  }

  /**
   * Returns to the cluster whose identity is on disk, if any, and then opens the API.
   *
   * @param startDocker run during the first start after a boot, as soon as dockerd can start
   *     safely; in all other cases dockerd waits until this method has returned
   * @throws IOException in one sentence
   */
  public synchronized void start(Runnable startDocker) throws IOException, InterruptedException {
    shutdownWatch = NodeShutdown.watch(config, this::prepareShutdown);
    disks.start();
    api.prepare();
    NodeIdentity identity = roles.storedIdentity();
    if (identity == null) {
      standBy();
      exit.finishInterruptedLeave();
    } else {
      resume(identity, () -> admitDocker(startDocker));
      leaveCleanup.startIfNeeded();
    }
    api.open();
  }

  /** At a boot, lets dockerd start while the node loads its state. Needs the firewall's rules. */
  private void admitDocker(Runnable startDocker) throws IOException {
    if (!roles.files().keptSinceBoot() && standby.canHold(NodeTasks.bindingsFile(config))) {
      api.createSockets();
      standby.hold();
      LOG.info("firewall rules and sockets are ready for Docker");
      startDocker.run();
    }
  }

  /** Activates the node with its stored identity, unless the machine lacks one of its addresses. */
  private void resume(NodeIdentity identity, ErrorList.Step onFirewall)
      throws IOException, InterruptedException {
    AddressWait before = waiting;
    AddressWait wait =
        AddressWait.of(identity, roles.listenAddress(identity.listenAddress()).getAddress());
    if (wait == null) {
      if (before != null) {
        LOG.info("no longer {}", before.reason());
      }
      activate(identity, roles::open, onFirewall, NodeForwarding::abandon);
    } else if (before == null || !before.reason().equals(wait.reason())) {
      LOG.warn("{}", wait.message());
      standby.open(wait.reason());
    }
    waiting = wait;
  }

  /**
   * Activates the node in a cluster that is new to it. A failure leaves nothing on the host.
   *
   * @param kernel whether the cluster has chosen the eBPF fast path
   */
  void enter(NodeIdentity identity, boolean kernel, CurrentRole.Factory factory)
      throws IOException, InterruptedException {
    flowCache.store(kernel);
    activate(identity, factory, () -> {}, failed -> failed.leave(() -> {}));
  }

  private InetAddress gossipIp(NodeIdentity identity) throws IOException {
    return GossipAddress.of(identity, roles.listenAddress(identity.listenAddress()).getAddress());
  }

  /** Moves the control port and gossip of an active node to the identity's listen address. */
  void listenAs(NodeIdentity identity) throws IOException {
    ActiveNode node = requireActive();
    control.close();
    node.forwarding().peers().listenOn(gossipIp(identity));
    limitGossipSegments();
    roles.listen(identity, node.role().credentials());
  }

  private void limitGossipSegments() {
    try {
      SmallSegments.setOnListener(config.gossipPort());
    } catch (IOException e) {
      LOG.warn("gossip may stall on paths that drop large packets: {}", e.getMessage());
    }
  }

  private void activate(
      NodeIdentity identity,
      CurrentRole.Factory factory,
      ErrorList.Step onFirewall,
      Consumer<NodeForwarding> undo)
      throws IOException, InterruptedException {
    // 1. Forwarding. After a restart, it serves traffic from here on.
    NodeForwarding traffic =
        new NodeForwarding(
            config,
            flowCache.apply(),
            identity,
            roles.listenAddress(identity.listenAddress()).getPort(),
            gossipIp(identity),
            () -> roles.cache(identity).load(),
            onFirewall);
    forwarding = traffic;
    OpenParts opened = new OpenParts();
    try {
      limitGossipSegments();

      // 2. The role, after :2377, which a manager's Raft log needs.
      NodeContext context = roleChanges.begin(identity);
      roles.listen(identity, context.credentials());
      CurrentRole role = opened.add(new CurrentRole(context, factory, traffic.peers()));

      // 3. The tasks, with those that an earlier daemon left running.
      NodeTasks tasks =
          opened.add(NodeTasks.of(config, traffic, api.mountedSockets(), role, disks));
      if (!context.files().keptSinceBoot()) {
        tasks.reconciler().awaitCurrent();
      }
      FlowCacheChoice.Follower choices = opened.add(flowCache.new Follower());
      active = new ActiveNode(traffic, role, tasks, choices);
      if (shuttingDown) {
        prepareShutdown();
      }

      // From here on each state flows from the role through forwarding to the tasks.
      traffic.serve(tasks::onState, role::askAssignments);
      role.start(
          tasks::onCurrent,
          List.of(
              roleChanges.follower(),
              control.watch(),
              api.events(),
              api.incidents(),
              tasks.startVolumeRemovals(api.cluster()),
              tasks.startPulls(role),
              tasks.neededImages(),
              choices));
      tasks.start(standby);
      tasks.startImageCleanup(api.cluster());
      opened.add(new AbandonedMoves(api.cluster()).loop()).start();
    } catch (IOException | InterruptedException | RuntimeException e) {
      active = null;
      opened.close();
      control.close();
      forwarding = null;
      undo.accept(traffic);
      throw e;
    }
  }

  /** Takes the node out of its cluster for good: stops the tasks and removes the devices. */
  void deactivate(ActiveNode node) {
    active = null;
    forwarding = null;
    roleChanges.end();
    node.forwarding().floating().stop(/* successorFollows= */ false);
    node.currentRole().stopStates(); // in the next one this node is down, with all its backends
    // The managers come first: they replace the tasks, and stop counting on this node's vote.
    node.role().announceLeave();
    // The other nodes forward to the tasks for as long as this one is in gossip.
    node.forwarding().loop().unpublish();
    node.tasks().reconciler().drainAll();
    node.forwarding().leave(node.tasks()::leave);
    closeTasksAndRole(node);

    control.close();
  }

  /** From now on starts no task, and keeps new connections away from the tasks. Does not block. */
  private void prepareShutdown() {
    shuttingDown = true;
    active().find().ifPresent(node -> node.tasks().reconciler().prepareShutdown());
  }

  /**
   * Prepares a stop that tasks and other nodes do not notice; takes a second or a few in a cluster.
   *
   * @param successorFollows whether another meshd starts immediately
   */
  public synchronized void windDown(boolean successorFollows) {
    ActiveNode node = active;
    if (node == null) {
      return;
    }
    if (!successorFollows) {
      node.forwarding().floating().stop(successorFollows);
    }
    node.role().announcePause(successorFollows);
    node.tasks().windDown();
    node.forwarding().windDown(successorFollows);
    Uninterruptibles.sleepUninterruptibly(WIND_DOWN);
  }

  /** Stops API, tasks, role and forwarding. The tasks' processes and the devices stay. */
  @Override
  public void close() {
    if (shutdownWatch != null) {
      shutdownWatch.close();
    }
    leaveCleanup.close();
    api.close(); // without the lock, for which its calls may wait
    synchronized (this) {
      var _ = entry.cancelJoin();
      exit.close();
      roleChanges.follower().close();
      waiting = null;
      standby.close();
      ActiveNode node = active;
      active = null;
      if (node != null) {
        closeTasksAndRole(node);
      }
      NodeForwarding last = forwarding;
      forwarding = null;
      if (last != null) {
        last.close();
      }
    }
    api.closeMountedSockets();
    disks.close();
  }

  private static void closeTasksAndRole(ActiveNode node) {
    node.currentRole().stopStates();
    node.tasks().close();
    node.currentRole().close();
    node.flowCache().close();
  }

  NodeDisks disks() {
    return disks;
  }

  /** Has the network plugin tell Docker that the node is in no cluster. */
  void standBy() {
    standby.open(SwarmControl.NOT_IN_SWARM);
    leaveCleanup.startIfNeeded();
  }

  private synchronized boolean isInNoCluster() {
    return active == null && waiting == null;
  }

  /** Empty in no cluster; null while the node is in one whose state it does not have. */
  private synchronized @Nullable ClusterState knownState() {
    ActiveNode node = active;
    if (node == null) {
      return waiting == null ? ClusterState.empty() : null;
    }
    ClusterState state = node.role().state();
    return state.cluster() == null ? null : state;
  }

  /** The addresses that the node waits for, each as "waiting for ..."; empty for none. */
  public List<String> awaited() {
    List<String> all = new ArrayList<>(AddressWait.ofOptionalServers(config));
    AddressWait wait = waiting;
    if (wait != null) {
      all.addFirst(wait.reason());
    }
    return all;
  }

  /**
   * Activates the node if the awaited address has appeared.
   *
   * @throws IOException as {@link #start} does
   */
  public synchronized void checkAddress() throws IOException, InterruptedException {
    AddressWait wait = waiting;
    if (wait != null) {
      resume(wait.identity(), () -> {});
    }
  }

  /** What keeps the node from returning to its cluster, or null. */
  @Nullable AddressWait waiting() {
    return waiting;
  }

  void stopWaiting() {
    waiting = null;
  }

  void refuseWhileWaiting() {
    AddressWait wait = waiting;
    if (wait != null) {
      throw new ApiException(503, SwarmControl.PENDING + wait.message());
    }
  }

  /** The handle by which all other code reaches the parts of an active node. */
  WhileActive<ActiveNode> active() {
    return () -> Optional.ofNullable(active);
  }

  ActiveNode requireActive() {
    refuseWhileWaiting();
    return active().find().orElseThrow(() -> new ApiException(503, SwarmControl.NOT_IN_SWARM));
  }

  Optional<NodeForwarding> forwarding() {
    return Optional.ofNullable(forwarding);
  }

  FlowCacheChoice flowCache() {
    return flowCache;
  }

  NodeApi api() {
    return api;
  }

  /** Threads that the watchdog checks. */
  public List<Watchdog.Part> parts() {
    List<Watchdog.Part> parts = new ArrayList<>(api.parts());
    forwarding().ifPresent(traffic -> parts.addAll(traffic.parts()));
    active().find().ifPresent(node -> parts.add(node.tasks().part()));
    return parts;
  }
}
