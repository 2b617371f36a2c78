package io.meshd.daemon;

import io.meshd.api.Overviews;
import io.meshd.daemon.config.MeshdConfig;
import io.meshd.daemon.dns.NodeNames;
import io.meshd.daemon.docker.containers.ContainerSupervisor;
import io.meshd.daemon.docker.containers.SwarmSocket;
import io.meshd.daemon.docker.engine.Engine;
import io.meshd.daemon.docker.plugin.ManagedPlugin;
import io.meshd.daemon.docker.plugin.NetworkPlugin;
import io.meshd.daemon.floating.FloatingAddresses;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.HostFirewall;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.ListeningSockets;
import io.meshd.daemon.host.linux.NeighbourTable;
import io.meshd.daemon.host.linux.NodeBridges;
import io.meshd.daemon.host.linux.NodePlumbing;
import io.meshd.daemon.host.linux.PortConflict;
import io.meshd.daemon.host.linux.SocketKeeper;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.linux.VxlanGuard;
import io.meshd.daemon.host.systemd.Watchdog;
import io.meshd.daemon.ingress.BindError;
import io.meshd.daemon.ingress.Ingress;
import io.meshd.daemon.ingress.PortStatus;
import io.meshd.daemon.observe.doctor.CheckContext;
import io.meshd.daemon.observe.doctor.DropLogger;
import io.meshd.daemon.observe.doctor.TaskHost;
import io.meshd.daemon.observe.overview.HealthRoutes;
import io.meshd.daemon.observe.overview.NodeReading;
import io.meshd.daemon.observe.trace.NodeTrace;
import io.meshd.daemon.observe.traffic.NodeTraffic;
import io.meshd.daemon.peers.Peers;
import io.meshd.daemon.peers.Presence;
import io.meshd.daemon.reconcile.ContainerTaps;
import io.meshd.daemon.reconcile.NamespaceEndpoints;
import io.meshd.daemon.reconcile.PassStatus;
import io.meshd.daemon.reconcile.Reconciler;
import io.meshd.daemon.reconcile.TaskReports;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.NodeTasks;
import io.meshd.daemon.tasks.PayloadFolders;
import io.meshd.daemon.tasks.TaskLogs;
import io.meshd.daemon.tasks.TaskStatus;
import io.meshd.daemon.tasks.process.LocalTasks;
import io.meshd.daemon.tasks.process.TaskSupervisor;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.sys.CarrierThreads;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The parts that every member of a cluster runs: data plane, tasks, published ports, names, and the
 * reconciler that drives them. Closing leaves tasks, devices and addresses as they are.
 */
final class NodeComponents implements AutoCloseable {
  private static final Duration WIND_DOWN = Duration.ofSeconds(1);

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final SocketKeeper keeper;
  private final Dataplane dataplane;
  private final HostFirewall firewall;
  private final Ingress ingress;
  private final NodeNames names;
  private final TaskSupervisor processes;
  private final Engine engine;
  private final ContainerSupervisor containers;
  private final NodeTasks tasks;
  private final PayloadFolders payloads;
  private final Peers peers;
  private final FloatingAddresses floating;
  private final Reconciler reconciler;
  private final StateHolder states = new StateHolder();
  private final NetworkPlugin plugin;
  private final NodeBridges.Subnets subnets;
  private final String nodeId;
  private final int dataPort;
  private final int gossipPort;
  private final Path dataDir;

  /**
   * Opens all parts, with what an earlier daemon left; nothing runs before {@link #start}.
   *
   * @param forwarding closed by this object, also when the constructor fails
   * @param swarmSocket for tasks that mount the Docker Engine's
   * @param sink where the tasks' states are reported
   * @param registryAuth finds the registry credentials for a task's image, by the task's ID, in the
   *     newest state
   * @param payloadFiles finds a task's secrets and configs in the newest state
   * @throws IOException in one sentence: a port that is taken, a device that cannot be made
   */
  NodeComponents(
      MeshdConfig config,
      NodeIdentity identity,
      Forwarding forwarding,
      SwarmSocket swarmSocket,
      TaskReports.Sink sink,
      Function<String, @Nullable String> registryAuth,
      PayloadFolders.Source payloadFiles)
      throws IOException {
    nodeId = identity.nodeId();
    dataPort = identity.dataPathPort();
    gossipPort = config.gossipPort();
    dataDir = config.dataDir();
    payloads = new PayloadFolders(config.runDir().resolve("payloads"), payloadFiles);
    keeper = forwarding.keeper();
    dataplane = closeLater(forwarding.dataplane());
    closeLater(new DropLogger(dataplane::counters));
    try {
      NeighbourTable.raiseLimits(Sysctls.NET);
      NodePlumbing plumbing =
          NodePlumbing.ensure(
              config.runDir().resolve("netns"), null, config.dataDir(), config.ipForwardNoDrop());
      firewall = closeLater(plumbing.bridges().firewall().watch());
      firewall.guard(new VxlanGuard(forwarding.localAddress(), dataPort));
      subnets = plumbing.subnets();
      TaskReports reports = closeLater(new TaskReports(sink));
      processes =
          closeLater(
              new TaskSupervisor(
                  Files.createDirectories(config.dataDir().resolve("tasks")),
                  plumbing.namespaces(),
                  plumbing.hostNetns(),
                  plumbing.bridges().tables(),
                  plumbing.subnets(),
                  payloads,
                  config.hostname(),
                  reports));
      engine = new Engine(config.dockerSocket(), config.socket());
      containers =
          closeLater(
              new ContainerSupervisor(
                  config.dataDir().resolve("containers"),
                  engine,
                  registryAuth,
                  payloads,
                  swarmSocket,
                  config.hostPermissions(),
                  reports));
      tasks = new NodeTasks(processes, containers);
      // Names and ingress have threads in the node namespace that wake virtual threads, whose
      // carrier threads must exist before: a new one would be born in that namespace.
      CarrierThreads.makeAll();
      // Opened before the ingress, closed after it: the ingress calls keeper.settle(), which closes
      // sockets that are not taken yet.
      names =
          closeLater(
              NodeNames.open(
                  identity.nodeId(),
                  Netns.threadFactory(plumbing.node().path()),
                  plumbing.subnets(),
                  plumbing.bridges().tables(),
                  keeper));
      ingress =
          closeLater(
              Ingress.open(
                  Netns.threadFactory(plumbing.node().path()),
                  config.ingressLoops(),
                  keeper,
                  InetAddress.ofLiteral(identity.advertiseAddress())));
      ingress.reportPortsTo(firewall::filter);
      try {
        peers =
            closeLater(
                new Peers(
                    identity.nodeId(),
                    identity.advertiseAddress(),
                    config.gossipPort(),
                    identity.vtep(),
                    this::onLiveState));
      } catch (IOException e) {
        throw PortConflict.explain(
            e, config.gossipPort(), "gossip-port in meshd.yaml", "tcp", "udp");
      }
      reconciler =
          new Reconciler(
              identity.nodeId(),
              config.dataDir(),
              plumbing,
              dataplane,
              tasks,
              reports,
              ingress::apply,
              this::announce,
              peers::holdsKeysOf);
      floating = closeLater(new FloatingAddresses(nodeId, peers, this::appliedPorts));
      reconciler.endpoints().detachThrough(config.socket());
      plugin =
          new NetworkPlugin(
              identity.nodeId(),
              new NetworkPlugin.Locations(
                  config.pluginSocket(),
                  config.dockerSocket(),
                  config.socket(),
                  config.dataDir().resolve("docker-networks.json"),
                  config.dataDir().resolve("docker-plugin.json")),
              states,
              reconciler.served(),
              new ContainerTaps(dataplane, plumbing.hostNetns()),
              names);
    } catch (IOException | RuntimeException e) {
      closeOpened();
      throw e;
    }
  }

  private <T extends AutoCloseable> T closeLater(T part) {
    opened.push(part);
    return part;
  }

  void start() {
    reconciler.start();
    opened.push(reconciler);
    plugin.start();
    opened.push(plugin);
  }

  Reconciler reconciler() {
    return reconciler;
  }

  /** Takes every new version of the cluster's state. */
  StateListener states() {
    return peers;
  }

  private void onLiveState(ClusterState state) {
    names.onState(state);
    states.onState(state);
    reconciler.onState(state);
    floating.onState(state);
  }

  private void announce(Map<String, Map<String, Presence>> here) {
    peers.leaseKernel(dataplane.kernelLease());
    peers.announce(here);
  }

  /** The other nodes, by gossip. */
  Peers peers() {
    return peers;
  }

  FloatingAddresses floating() {
    return floating;
  }

  /** Subnets of this node's own bridges. */
  NodeBridges.Subnets subnets() {
    return subnets;
  }

  /** The network plugin that a Docker Swarm on this node's Engine uses. */
  ManagedPlugin managedPlugin() {
    return plugin.managed();
  }

  NamespaceEndpoints endpoints() {
    return reconciler.endpoints();
  }

  LocalTasks tasks() {
    return processes;
  }

  /** Logs of process tasks and container tasks. */
  TaskLogs logs() {
    return tasks;
  }

  /** The state that this node has applied, or null before the first pass. */
  HealthRoutes.@Nullable Served served() {
    ClusterState state = reconciler.served().get();
    ClusterState whole = peers.wholeState();
    if (state == null || whole == null) {
      return null;
    }
    Map<String, List<String>> unanswered = new TreeMap<>();
    for (BindError error : ingress.bindErrors()) {
      if (!error.clients().mainAnswers()) {
        unanswered
            .computeIfAbsent(error.serviceName(), name -> new ArrayList<>())
            .add(error.message());
      }
    }
    return new HealthRoutes.Served(state, whole, nodeId, unanswered);
  }

  /** Threads that the watchdog checks. */
  List<Watchdog.Part> parts() {
    List<Watchdog.Part> parts = new ArrayList<>(Watchdog.partsOf("data", dataplane.loops()));
    parts.addAll(Watchdog.partsOf("ingress", ingress.loops()));
    parts.add(new Watchdog.Part("reconcile", reconciler::runIfAlive));
    return parts;
  }

  /** Explains the way of a packet through this node. */
  NodeTrace trace() {
    return new NodeTrace(dataplane, names, ingress, this::missingServer);
  }

  /** Says why no process of the task accepts packets to that port, or null if one does. */
  private @Nullable String missingServer(
      String taskId, String protocol, int port, @Nullable InetAddress destination) {
    Path netns = tasks.netns(taskId);
    try {
      return netns == null ? null : ListeningSockets.of(netns).missing(protocol, port, destination);
    } catch (IOException e) {
      return null; // the task has just ended
    }
  }

  /** Traffic of this node; {@code state} gives the newest one. */
  NodeTraffic traffic(Supplier<ClusterState> state) {
    return new NodeTraffic(nodeId, dataplane, ingress, state);
  }

  /**
   * Collects what the doctor's checks examine on this node.
   *
   * @param counters those of the whole daemon
   * @param clocks asks other nodes for the time
   * @param alone whether no other node is examined now
   * @param locked whether this node is a locked manager
   */
  CheckContext subject(
      ClusterState state,
      X509Certificate certificate,
      Supplier<Map<String, Long>> counters,
      CheckContext.Clocks clocks,
      boolean alone,
      boolean locked) {
    return new CheckContext(
        nodeId,
        state,
        dataplane,
        ingress.ports(),
        ingress.bindErrors(),
        floating.statuses(),
        counters,
        certificate,
        dataPort,
        gossipPort,
        (id, timeout) ->
            peers
                .reach(id, timeout)
                .thenApply(reach -> new CheckContext.Reached(reach.packets(), reach.streams())),
        clocks,
        dataDir,
        this::missingServer,
        new TaskHost(
            null,
            Path.of("/run"),
            subnets,
            processes.list().stream().flatMap(task -> task.addresses().stream()).toList(),
            this::runningNetns),
        engine.isDown(),
        names.limitedClients().stream()
            .map(
                held ->
                    new CheckContext.LimitedClient(
                        named(held.client()), held.refusedQueries(), held.sinceLast()))
            .toList(),
        firewall,
        reconciler.problem(),
        alone,
        locked);
  }

  /** Null unless the task runs, in a network namespace of its own. */
  private @Nullable Path runningNetns(String taskId) {
    var task = tasks.task(taskId);
    TaskStatus status = tasks.status(taskId);
    boolean runs = status != null && status.phase() == TaskStatus.Phase.RUNNING;
    return runs && task != null && !task.onHostNetwork() ? tasks.netns(taskId) : null;
  }

  /** Names a DNS client: an address on a node's bridge becomes its task's name. */
  private String named(String client) {
    return processes.list().stream()
        .filter(task -> task.addresses().stream().anyMatch(a -> a.startsWith(client + "/")))
        .findFirst()
        .map(LocalTasks.LocalTask::name)
        .orElse(client);
  }

  /** {@code counters}: those of the whole daemon. */
  Overviews.Reading reading(Map<String, Long> counters) {
    return NodeReading.of(dataplane, ingress.ports(), peers.view(), counters);
  }

  /** Every published port of this node. */
  List<PortStatus> ports() {
    return ingress.ports();
  }

  /** Null before the reconciler's first pass. */
  private @Nullable List<PortStatus> appliedPorts() {
    return reconciler.served().get() == null ? null : ports();
  }

  PassStatus passes() {
    return reconciler.status();
  }

  /** Counters of the data plane, the ingress and the name server. */
  Map<String, Long> counters() {
    Map<String, Long> all = new TreeMap<>(dataplane.counters());
    all.putAll(ingress.counters());
    all.putAll(reconciler.counters());
    all.putAll(names.counters());
    all.putAll(floating.counters());
    return all;
  }

  /**
   * Pauses the node. Frames on their way here are still delivered until the other nodes have heard
   * of the pause, and short requests are answered. New connections are refused at once or, if
   * another daemon follows ({@code succeeded}), accepted and kept for it.
   */
  void windDown(boolean succeeded) {
    if (succeeded) {
      keeper.announceSuccessor();
    }
    plugin.close();
    reconciler.close();
    try {
      if (succeeded) {
        Thread.sleep(WIND_DOWN);
        ingress.handOver();
      } else {
        ingress.stopListening();
        Thread.sleep(WIND_DOWN);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends the tasks and removes everything that was made for them. */
  void leave() throws LinuxException {
    ErrorList errors = new ErrorList();
    peers.leave();
    // In this order: the Engine tells the plugin which endpoints the tasks' containers release.
    errors.attempt(reconciler::leave);
    containers.close();
    errors.attempt(plugin::leave);
    errors.attempt(names::remove);
    errors.attempt(payloads::close);
    keeper.release();
    errors.throwIfAny();
  }

  @Override
  public void close() {
    closeOpened();
  }

  private void closeOpened() {
    ErrorList errors = new ErrorList();
    while (!opened.isEmpty()) {
      AutoCloseable part = opened.pop();
      errors.attempt(
          () -> {
            try {
              part.close();
            } catch (IOException | RuntimeException e) {
              throw e;
            } catch (Exception e) {
              throw new IOException(e);
            }
          });
    }
  }
}
