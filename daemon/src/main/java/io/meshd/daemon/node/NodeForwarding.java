package io.meshd.daemon.node;

import io.meshd.daemon.host.NodePlumbing;
import io.meshd.daemon.host.firewall.AllowListFilter;
import io.meshd.daemon.host.firewall.ClusterPortLimit;
import io.meshd.daemon.host.firewall.HostFirewall;
import io.meshd.daemon.host.firewall.VxlanGuard;
import io.meshd.daemon.host.link.NeighbourTable;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.host.socket.PortConflict;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.host.systemd.Watchdog;
import io.meshd.daemon.network.dns.NodeNames;
import io.meshd.daemon.network.floating.FloatingAddresses;
import io.meshd.daemon.network.forwarding.CutOffTasks;
import io.meshd.daemon.network.forwarding.ForwardingCompiler;
import io.meshd.daemon.network.forwarding.ForwardingLoop;
import io.meshd.daemon.network.forwarding.OwnAssignments;
import io.meshd.daemon.network.forwarding.OwnPresences;
import io.meshd.daemon.network.forwarding.ReplayMarksFile;
import io.meshd.daemon.network.forwarding.StoredView;
import io.meshd.daemon.network.forwarding.TaskFacts;
import io.meshd.daemon.network.forwarding.ViewFile;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.network.peers.PeerView;
import io.meshd.daemon.network.peers.Peers;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.observe.doctor.traffic.DropLogger;
import io.meshd.daemon.observe.overview.HealthRoutes;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ControlAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.OpenParts;
import io.meshd.dataplane.sys.thread.CarrierThreads;
import io.meshd.dataplane.sys.thread.Failures;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of a node that serve traffic: switch, published ports, DNS, floating addresses, and the
 * gossip that keeps them current. They open before the role and the tasks and close after them, and
 * need neither.
 *
 * <p>After a restart they continue with the previous daemon's {@link StoredView}; frames and
 * connections have waited in the sockets. After a boot or a long stop there is none, and nothing is
 * forwarded before the {@link StateGate} opens.
 */
final class NodeForwarding implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeForwarding.class);

  /** How long the rest of the daemon leaves the CPUs to forwarding that resumes. */
  private static final Duration HEAD_START = Duration.ofSeconds(2);

  /**
   * Lost probes in a row until a path is silent for floating addresses, which wait on after that.
   */
  private static final int SILENT_PROBES = 2;

  /**
   * The same for backends and health checks, which must not fail by chance on a path with some
   * loss.
   */
  private static final int DEAD_PROBES = 5;

  private final OpenParts opened = new OpenParts();
  private final boolean kernel;
  private final String nodeId;
  private final int gossipPortNumber;
  private final SocketKeeper keeper;
  private final ViewFile viewFile;
  private final ReplayMarksFile replayMarks;
  private final Dataplane dataplane;
  private final NodePlumbing plumbing;
  private final NodeNames names;
  private final Ingress ingress;
  private final Peers peers;
  private final ForwardingLoop loop;
  private final OwnAssignments assignments;
  private final OwnPresences presences;
  private final FloatingAddresses floating;
  private volatile @Nullable PeerView view;
  private volatile @Nullable ClusterState whole;
  private volatile StateListener tasks = _ -> {};
  private volatile boolean successorFollows;

  /**
   * @param kernel whether to use the eBPF fast path
   * @param gossipIp where gossip listens
   * @param cached the state on disk, for the restart from a version that stored no view
   * @param onFirewall run as soon as the host's firewall has the rules that protect containers
   * @throws IOException in one sentence: a port that is taken, a device that cannot be made
   */
  NodeForwarding(
      MeshdConfig config,
      boolean kernel,
      NodeIdentity identity,
      int controlPort,
      InetAddress gossipIp,
      Supplier<ClusterState> cached,
      ErrorList.Step onFirewall)
      throws IOException {
    this.kernel = kernel;
    nodeId = identity.nodeId();
    gossipPortNumber = config.gossipPort();
    keeper = SocketKeeper.open(config.runDir().resolve("sockets.json"));
    SocketKeeper connectionKeeper = SocketKeeper.openIn(config.runDir().resolve("connections"));
    boolean successor = keeper.isSuccessor(ManagerRole.NODE_GRACE);
    StoredView stored;
    try {
      viewFile = opened.add(new ViewFile(config.runDir().resolve("view"), nodeId, keeper));
      // Read in parallel: loading the classes of the view and of the data plane takes time.
      CompletableFuture<Previous> reading =
          CompletableFuture.supplyAsync(() -> previous(successor ? cached : ClusterState::empty));
      String local = NodeDataplane.localAddress(identity);
      var gossipPort = opened.add(NodeDataplane.reserve(config.gossipPort()));
      // Closed after the data plane, so that the last write covers every datagram.
      replayMarks = opened.add(new ReplayMarksFile(config.dataDir().resolve("replay-marks")));
      dataplane = opened.add(NodeDataplane.open(config, kernel, identity, local, keeper));
      replayMarks.start(dataplane.replayMarks());
      Previous previous = reading.join();
      stored = previous.view;
      if (previous.tables != null) {
        dataplane.apply(previous.tables);
        LOG.info("forwarding resumed with the previous daemon's tables");
      }
      opened.add(new DropLogger(dataplane::counters)).start();

      NeighbourTable.raiseLimits(Sysctls.NET);
      plumbing =
          NodePlumbing.ensure(
              config.runDir().resolve("netns"), null, config.dataDir(), config.ipForwardNoDrop());
      var _ = opened.add(plumbing.allowLists());
      HostFirewall firewall = opened.add(plumbing.bridges().firewall().watch());
      firewall.guard(new VxlanGuard(local, identity.dataPathPort()));
      onFirewall.run();
      // Names and ingress have threads in the node namespace that wake virtual threads, whose
      // carrier threads must exist before: a new one would be born in that namespace.
      CarrierThreads.makeAll();
      // Opened before the ingress, closed after it: the ingress calls keeper.settle(), which closes
      // sockets that are not taken yet.
      names =
          opened.add(
              NodeNames.open(
                  nodeId,
                  plumbing.namespaces(),
                  Netns.threadFactory(plumbing.node().path()),
                  plumbing.subnets(),
                  plumbing.bridges().tables(),
                  keeper));
      ingress =
          opened.add(
              Ingress.open(
                  Netns.threadFactory(plumbing.node().path()),
                  config.ingressLoops(),
                  keeper,
                  connectionKeeper,
                  InetAddress.ofLiteral(identity.advertiseAddress())));
      ingress.reportPortsTo(firewall::filter);
      gossipPort.close();
      peers = opened.add(openPeers(config, identity, gossipIp, this::onView));
      peers.roundTrips().measureBy(dataplane::roundTrip);
      var _ = opened.add(PeriodicCheck.start(this::checkPaths));
      loop =
          opened.add(
              new ForwardingLoop(nodeId, plumbing, dataplane, ingress, names, this::onTables));
      ingress.judgePathsBy(
          () -> CutOffTasks.in(loop.served().get(), dataplane.watchPaths(DEAD_PROBES)));
      ingress.useRoundTrips(id -> peers.roundTrips().toBackend(loop.served().get(), id));
      assignments = opened.add(new OwnAssignments(nodeId, loop::repeat));
      presences = new OwnPresences(nodeId, assignments);
      floating =
          opened.add(
              new FloatingAddresses(
                  nodeId,
                  peers,
                  this::appliedPorts,
                  this::silentPaths,
                  plumbing.bridges().tables(),
                  ownPorts(config, controlPort, identity.dataPathPort())));
    } catch (IOException | RuntimeException e) {
      opened.close();
      throw e;
    }
    if (stored != null) {
      resume(stored);
    }
  }

  /** What the previous daemon has left. Version 0.3 leaves enough for the switch only. */
  private record Previous(@Nullable StoredView view, @Nullable ForwardingSpec tables) {}

  private Previous previous(Supplier<ClusterState> cached) {
    try {
      StoredView stored = viewFile.read();
      if (stored != null) {
        return new Previous(stored, stored.tables(nodeId));
      }
      ClusterState state = cached.get();
      if (state.version() > 0) {
        return new Previous(null, ForwardingCompiler.compile(state, nodeId, TaskRecord::reachable));
      }
    } catch (RuntimeException e) {
      Failures.record("the previous daemon's tables", e);
    }
    return new Previous(null, null);
  }

  private static Peers openPeers(
      MeshdConfig config, NodeIdentity identity, InetAddress gossipIp, Consumer<PeerView> listener)
      throws IOException {
    try {
      return new Peers(
          identity.nodeId(),
          identity.advertiseAddress(),
          new InetSocketAddress(gossipIp, config.gossipPort()),
          identity.vtep(),
          listener);
    } catch (IOException e) {
      throw PortConflict.explain(e, config.gossipPort(), "gossip-port in meshd.yaml", "tcp", "udp");
    }
  }

  /**
   * The ports that must not respond on floating addresses. DNS listens only on the bridges, and a
   * server whose setting names a floating address is meant to respond there.
   */
  private static List<ListeningPort> ownPorts(MeshdConfig config, int controlPort, int dataPort) {
    List<ListeningPort> ports = new ArrayList<>();
    ports.add(new ListeningPort("tcp", null, controlPort));
    ports.add(new ListeningPort("tcp", null, config.gossipPort()));
    ports.add(new ListeningPort("udp", null, config.gossipPort()));
    ports.add(new ListeningPort("udp", null, dataPort));
    addIfOnAllAddresses(config.healthAddr(), ports);
    addIfOnAllAddresses(config.metricsAddr(), ports);
    addIfOnAllAddresses(config.pageAddr(), ports);
    addIfOnAllAddresses(config.apiAddr(), ports);
    return ports;
  }

  private static void addIfOnAllAddresses(
      @Nullable InetSocketAddress server, List<ListeningPort> ports) {
    if (server != null && server.getAddress().isAnyLocalAddress()) {
      ports.add(new ListeningPort("tcp", null, server.getPort()));
    }
  }

  private void resume(StoredView stored) {
    names.setContainers(stored.containers());
    names.holdTaskNames(stored.part());
    loop.follow(stored.notes()::tasks);
    peers.resume(stored.part(), stored.notes().assignments(), stored.notes().withdrawn());
    try {
      if (loop.served().await(_ -> true, HEAD_START)) {
        LOG.info(
            "published ports and DNS resumed with cluster state version {}",
            stored.part().version());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Connects the rest of the node. Call it before {@link #peers} gets a state.
   *
   * @param listener gets the node's part of each state, after forwarding; must not block
   */
  void serve(StateListener listener, OwnAssignments.Source managers) {
    tasks = listener;
    assignments.start(managers);
  }

  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  private void onView(PeerView next) {
    PeerView before = view;
    view = next;
    whole = peers.wholeState();
    loop.onState(next.part(), next.live());
    if (next.caughtUp()) {
      names.releaseTaskNames();
    }
    floating.onState(next.live());
    if (before == null || before.part().nodes() != next.part().nodes()) {
      plumbing.bridges().firewall().limit(portLimit(next.part()));
    }
    ClusterState fromManagers = next.fromManagers();
    if (fromManagers != null) {
      tasks.onState(fromManagers);
      assignments.onState(fromManagers);
    }
  }

  private ClusterPortLimit portLimit(ClusterState state) {
    Set<ClusterPortLimit.Listener> listeners = new HashSet<>();
    for (NodeRecord node : state.presentNodes()) {
      ControlAddress control = ControlAddress.parse(node.controlAddress());
      for (IpAddress address :
          List.of(IpAddress.parse(control.ip()), IpAddress.parse(node.vtep()))) {
        listeners.add(new ClusterPortLimit.Listener(address, control.port()));
        listeners.add(new ClusterPortLimit.Listener(address, gossipPortNumber));
      }
    }
    return new ClusterPortLimit(listeners);
  }

  private void onTables(ClusterState state, ForwardingSpec spec, Map<String, TaskFacts> facts) {
    peers.holdsKeysOf(state);
    peers.leaseKernel(dataplane.kernelLease());
    peers.announce(presences.of(state, spec, facts));
    keepView(facts);
  }

  private void keepView(Map<String, TaskFacts> facts) {
    viewFile.keep(StoredView.of(Objects.requireNonNull(view), facts, names.containers()));
  }

  private void checkPaths() {
    peers.setSilentPaths(
        peers.reliesOnProbes()
            ? dataplane.watchPaths(DEAD_PROBES)
            : dataplane.silentPaths(DEAD_PROBES));
  }

  private Set<IpAddress> silentPaths() {
    return dataplane.watchPaths(SILENT_PROBES);
  }

  /** Null before the first pass. */
  private @Nullable List<PortStatus> appliedPorts() {
    return loop.served().get() == null ? null : ingress.ports();
  }

  /** Whether it was opened with {@code flow-cache: kernel}. */
  boolean usesKernel() {
    return kernel;
  }

  Dataplane dataplane() {
    return dataplane;
  }

  NodePlumbing plumbing() {
    return plumbing;
  }

  NodeNames names() {
    return names;
  }

  Ingress ingress() {
    return ingress;
  }

  ForwardingLoop loop() {
    return loop;
  }

  FloatingAddresses floating() {
    return floating;
  }

  /** The other nodes, by gossip. Takes every new version of the cluster's state. */
  Peers peers() {
    return peers;
  }

  /** What this node has applied; empty before the first pass. Waits for nothing. */
  Optional<HealthRoutes.Served> served() {
    ClusterState state = loop.served().get();
    ClusterState all = whole;
    if (state == null || all == null) {
      return Optional.empty();
    }
    all = all.with(state.nodes(), all.tasks(), all.endpoints());
    return Optional.of(new HealthRoutes.Served(state, all, nodeId, ingress));
  }

  /** Threads that the watchdog checks. */
  List<Watchdog.Part> parts() {
    List<Watchdog.Part> parts = new ArrayList<>(Watchdog.partsOf("data", dataplane.loops()));
    parts.addAll(Watchdog.partsOf("ingress", ingress.loops()));
    parts.add(new Watchdog.Part("forwarding", loop.passes()::runIfAlive));
    return parts;
  }

  /** Counters of the data plane, the ingress and the name server. */
  Map<String, Long> counters() {
    Map<String, Long> all = new TreeMap<>(dataplane.counters());
    all.putAll(ingress.counters());
    all.put(AllowListFilter.DROPPED, plumbing.allowLists().dropped());
    all.putAll(names.counters());
    all.putAll(floating.counters());
    return all;
  }

  /**
   * Prepares the daemon's end. New connections are refused from now on, unless another daemon is to
   * follow: then everything works until {@link #close} hands it over.
   */
  void windDown(boolean successorFollows) {
    this.successorFollows = successorFollows;
    if (successorFollows) {
      keeper.announceSuccessor();
    } else {
      loop.close();
      ingress.stopListening();
    }
  }

  /** For a start that has failed: the next one may fail too, and must not open the ports again. */
  void abandon() {
    loop.close();
    try {
      viewFile.delete();
    } catch (IOException e) {
      LOG.warn("cannot delete the stored view: {}", e.getMessage());
    }
    opened.close();
  }

  /**
   * Leaves the cluster, and removes everything that was made for it.
   *
   * @param endTasks run while the overlays still work
   */
  void leave(ErrorList.Step endTasks) {
    ErrorList errors = new ErrorList();
    peers.leave();
    loop.close();
    loop.unpublish();
    errors.attempt(endTasks);
    errors.attempt(loop::remove);
    errors.attempt(names::remove);
    errors.attempt(viewFile::delete);
    keeper.release();
    opened.close();
    errors.attempt(replayMarks::delete);
    try {
      errors.throwIfAny();
    } catch (LinuxException e) {
      LOG.warn("left the swarm, but cleanup was incomplete: {}", e.getMessage());
    }
  }

  /** Leaves devices, addresses and the view to the next daemon. */
  @Override
  public void close() {
    loop.close();
    if (loop.served().get() != null) {
      keepView(loop.taskFacts());
    }
    viewFile.flush();
    if (successorFollows) {
      floating.stop(true);
      ingress.handOver();
    }
    opened.close();
    if (!successorFollows) {
      replayMarks.finish();
    }
  }
}
