package io.meshd.daemon.node;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Overviews;
import io.meshd.api.Version;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.host.log.Logging;
import io.meshd.daemon.host.socket.PortHolder;
import io.meshd.daemon.host.systemd.Watchdog;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ControlRoutes;
import io.meshd.daemon.observe.dashboard.DashboardRoutes;
import io.meshd.daemon.observe.doctor.DoctorRoutes;
import io.meshd.daemon.observe.doctor.SelfExamination;
import io.meshd.daemon.observe.findings.Incidents;
import io.meshd.daemon.observe.metrics.MetricsRoutes;
import io.meshd.daemon.observe.metrics.MetricsSnapshot;
import io.meshd.daemon.observe.overview.ClusterWatch;
import io.meshd.daemon.observe.overview.HealthRoutes;
import io.meshd.daemon.observe.overview.OverviewRoutes;
import io.meshd.daemon.observe.overview.StatsRoutes;
import io.meshd.daemon.observe.trace.TraceRoutes;
import io.meshd.daemon.observe.traffic.ClientAttempts;
import io.meshd.daemon.observe.traffic.TrafficRoutes;
import io.meshd.daemon.rest.LocalNode;
import io.meshd.daemon.rest.RestApi;
import io.meshd.daemon.rest.container.ClusterExecRoutes;
import io.meshd.daemon.rest.container.NodeContainerRoutes;
import io.meshd.daemon.rest.container.PortForwardRoutes;
import io.meshd.daemon.rest.container.TaskRelay;
import io.meshd.daemon.rest.image.ImageNeeds;
import io.meshd.daemon.rest.move.VolumeRoutes;
import io.meshd.daemon.rest.source.RecordedSources;
import io.meshd.daemon.rest.source.VanishedSources;
import io.meshd.daemon.rest.system.ClusterEvents;
import io.meshd.daemon.rest.system.HostFacts;
import io.meshd.daemon.rest.volume.HeldServices;
import io.meshd.daemon.rest.volume.VolumeRemovals;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.tasks.container.ContainerSocket;
import io.meshd.daemon.tasks.container.MountedSockets;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's routes, and the listeners that are open whether or not it is in a cluster: the unix
 * socket, the sockets that containers mount, the API over TCP, health checks, metrics and the
 * dashboard.
 */
final class NodeApi implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeApi.class);

  private final Clock clock = Clock.systemUTC();
  private final ClusterEvents events = new ClusterEvents(clock);
  private final MeshdConfig config;
  private final HostFacts host;
  private final Engine engine;
  private final ApiServer server;
  private final Node node;
  private final ClusterAccess cluster;
  private final SourceCheckCall sourceCheck;
  private final WhileActive<NodeInspection> inspection;
  private final WhileActive<ControlRoutes> controlRoutes;
  private final MountedSockets mountedSockets;
  private final ContainerSocket containerSocket;
  private final Incidents incidents = new Incidents();
  private final NodeObserver observer = new NodeObserver();
  private final ControlLoop sampler;
  private final HeldServices heldServices;
  private final ClusterWatch watch;
  private final OverviewRoutes overview;
  private final MetricsRoutes metrics;
  private final PlainServers plainServers;
  private final @Nullable TcpApi tcpApi;
  private boolean hasSockets;

  NodeApi(
      MeshdConfig config,
      HostFacts host,
      Engine engine,
      ApiServer server,
      Node node,
      LocalSwarm swarm) {
    this.config = config;
    this.host = host;
    this.engine = engine;
    this.server = server;
    this.node = node;
    cluster = new ClusterAccess(swarm, swarm::forward, new OtherNodes(), clock);
    sourceCheck = new SourceCheckCall(cluster, engine);
    heldServices = new HeldServices(cluster);
    InetSocketAddress apiAddr = config.apiAddr();
    tcpApi = apiAddr == null ? null : new TcpApi(server, apiAddr, config.tlsFiles());
    inspection =
        node.active()
            .map(
                now ->
                    new NodeInspection(
                        config, now.forwarding(), now.tasks(), now.role(), node.disks()));
    controlRoutes = node.active().map(now -> now.role().controlRoutes());
    plainServers = new PlainServers(RestApi.serverSettings(host));
    mountedSockets =
        new MountedSockets(
            server,
            config.runDir().resolve("task-socket"),
            config.dockerSocket(),
            config.socket(),
            config.taskSocket() == MeshdConfig.TaskSocket.SWARM);
    containerSocket =
        new ContainerSocket(
            mountedSockets, config.dockerSocket(), config.dataDir().resolve("container-socket"));
    watch =
        new ClusterWatch(cluster, _ -> reading(), inspection.map(NodeInspection::live), incidents);
    overview = new OverviewRoutes(swarm, watch, events::recent, clock);
    sampler =
        new ControlLoop("findings", "sample links and failing connections", this::sample)
            .every(ClientAttempts.INTERVAL);
    metrics = new MetricsRoutes(this::metricsSnapshot);
  }

  /** Registers the routes of the unix socket and of :2377; each route says who may call it. */
  void addRoutes(Routes routes) {

    WhileActive<NodeTasks> tasks = node.active().map(ActiveNode::tasks);
    LocalNode local =
        new LocalNode(
            tasks.map(NodeTasks::processes),
            tasks.map(NodeTasks::all),
            tasks.map(NodeTasks::endpoints),
            tasks.map(NodeTasks::managedPlugin),
            inspection.map(NodeInspection::hostNetworks),
            inspection.map(NodeInspection::gossip),
            this::counters,
            this::portHolder,
            containerSocket::mountSource);
    new RestApi(cluster, local, host, engine, events, clock).addTo(routes);
    new TraceRoutes(cluster, inspection.map(NodeInspection::trace)).addTo(routes);
    new DoctorRoutes(cluster, this::examination, watch::examine, host::hostname, clock)
        .addTo(routes);
    new TrafficRoutes(cluster, inspection.map(NodeInspection::traffic)).addTo(routes);
    new NodeContainerRoutes(cluster, engine).addTo(routes);
    heldServices.addTo(routes);
    VolumeRemovals.addTo(routes, cluster);
    ImageNeeds.addTo(routes, cluster);
    WhileActive<TaskRelay.Parts> relayParts = node.active().map(NodeApi::relayParts);
    new ClusterExecRoutes(cluster, relayParts, config.socket()).addTo(routes);
    new PortForwardRoutes(cluster, relayParts).addTo(routes);
    new VolumeRoutes(cluster, relayParts, engine, tasks.map(NodeTasks::images), config.runDir())
        .addTo(routes);
    new StatsRoutes(cluster, tasks.map(NodeTasks::all), engine).addTo(routes);
    sourceCheck.addTo(routes);
    VanishedSources.addTo(routes, tasks.map(NodeTasks::containers)::require);
    RecordedSources.addTo(routes, tasks.map(NodeTasks::containers)::require);
    ControlRoutes.register(routes, controlRoutes);
    overview.addTo(routes);
    watch.addTo(routes);
  }

  /**
   * Registers the routes, which :2377 needs, and opens the health checks. A load balancer must not
   * miss the ports that work while a manager reads its Raft log.
   */
  void prepare() {
    addRoutes(server.routes());
    metrics.addToSocket(server.routes());
    HealthRoutes health = new HealthRoutes(this::served);
    plainServers.open(config.healthAddr(), health::addTo);
  }

  private static TaskRelay.Parts relayParts(ActiveNode now) {
    return new TaskRelay.Parts(
        now.tasks().all(), now.currentRole().nodes(), now.role().followsLeader());
  }

  private Optional<HealthRoutes.Served> served() {
    boolean expelled = node.active().find().filter(now -> now.role().isExpelled()).isPresent();
    return expelled ? Optional.empty() : node.forwarding().flatMap(NodeForwarding::served);
  }

  /**
   * Creates the unix sockets, whose clients wait until {@link #open}. dockerd must not start
   * earlier: it creates a directory in place of a missing socket that a container mounts.
   */
  void createSockets() throws IOException {
    if (!hasSockets) {
      hasSockets = true;
      server.holdUnix();
      server.openUnix(config.socket());
      mountedSockets.start();
      containerSocket.start();
    }
  }

  /** Opens the other listeners. */
  void open() throws IOException {
    createSockets();
    server.acceptUnix();
    if (tcpApi != null) {
      tcpApi.start();
    }
    plainServers.open(config.metricsAddr(), metrics::addToPlain);
    openDashboard(config.pageAddr());
    sampler.start();
  }

  private void openDashboard(@Nullable InetSocketAddress address) throws IOException {
    if (address == null) {
      DashboardRoutes.addNoneToSocket(server.routes());
      return;
    }
    DashboardRoutes dashboard =
        new DashboardRoutes(address, config.dataDir().resolve("page-token"), overview::respond);
    dashboard.addToSocket(server.routes(), () -> cluster.control().localStatus().nodeAddress());
    plainServers.open(address, dashboard::addToPlain);
  }

  MountedSockets mountedSockets() {
    return mountedSockets;
  }

  /** Turns each state into the events of {@code /events}. */
  StateListener events() {
    return events;
  }

  ClusterAccess cluster() {
    return cluster;
  }

  HeldServices heldServices() {
    return heldServices;
  }

  StateListener incidents() {
    return incidents;
  }

  /** Threads that the watchdog checks. */
  List<Watchdog.Part> parts() {
    return Watchdog.partsOf("http", server.loops());
  }

  private Optional<SelfExamination> examination() {
    AddressWait wait = node.waiting();
    return wait == null
        ? inspection.find().map(this::checks)
        : Optional.of((_, _) -> List.of(wait.finding(host.hostname())));
  }

  private NodeChecks checks(NodeInspection parts) {
    return new NodeChecks(
        parts,
        tcpApi == null ? null : tcpApi.status(),
        (id, names) -> ImageNeeds.ask(cluster, id, names));
  }

  private void sample() {
    watch.noteLeader();
    inspection.find().ifPresent(observer::sample);
  }

  private Overviews.Reading reading() throws InterruptedException {
    NodeInspection parts =
        inspection.find().orElseThrow(() -> new ApiException(503, SwarmControl.NOT_IN_SWARM));
    return parts.reading(counters(), observer.observed(checks(parts)));
  }

  private List<Finding> leadersFindings() {
    try {
      return cluster.control().proposer() == null ? List.of() : watch.findings();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new ApiException(503, "the request was interrupted");
    }
  }

  private MetricsSnapshot metricsSnapshot() {
    return new MetricsSnapshot(
        Version.TEXT,
        host.hostname(),
        counters(),
        inspection.find().map(parts -> parts.readings(leadersFindings())).orElse(null));
  }

  private Map<String, Long> counters() {
    Map<String, Long> all = new TreeMap<>();
    inspection.find().ifPresent(parts -> all.putAll(parts.counters()));
    all.putAll(server.counters());
    all.putAll(Logging.counters());
    controlRoutes.find().ifPresent(routes -> all.putAll(routes.counters()));
    return all;
  }

  private Optional<String> portHolder(String protocol, @Nullable String address, int port) {
    if (protocol.equals("tcp") && isApiAddr(address, port)) {
      return Optional.of("meshd (api-addr)");
    }
    return PortHolder.serving(protocol, address, port)
        .filter(holder -> holder.pid() != ProcessHandle.current().pid())
        .map(PortHolder::toString);
  }

  /** A published port there would take the API's place at the next start, as it opens earlier. */
  private boolean isApiAddr(@Nullable String address, int port) {
    InetSocketAddress api = config.apiAddr();
    return api != null
        && api.getPort() == port
        && (address == null
            || api.getAddress().isAnyLocalAddress()
            || api.getAddress().equals(InetAddress.ofLiteral(address)));
  }

  private final class OtherNodes implements NodeReader {
    @Override
    public InputStream get(NodeRecord other, String pathAndQuery, Duration limit)
        throws IOException {
      return node.active()
          .find()
          .orElseThrow(() -> new IOException(SwarmControl.NOT_IN_SWARM))
          .currentRole()
          .readFrom(other, pathAndQuery, limit);
    }

    @Override
    public RoundTrip slowest(Collection<NodeRecord> others) {
      return node.active().find().stream()
          .map(now -> now.currentRole().nodes())
          .flatMap(client -> others.stream().map(other -> client.roundTrip(other.controlAddress())))
          .reduce(RoundTrip.NONE, RoundTrip::max);
    }
  }

  @Override
  public void close() {
    sampler.close();
    containerSocket.close();
    if (tcpApi != null) {
      tcpApi.close();
    }
    try {
      plainServers.close();
      server.close();
    } catch (IOException e) {
      LOG.warn("cannot close the API socket: {}", e.getMessage());
    }
  }

  /** To be called when no task can start any more. */
  void closeMountedSockets() {
    try {
      mountedSockets.close();
    } catch (IOException e) {
      LOG.warn("cannot close the API socket that tasks mount: {}", e.getMessage());
    }
  }
}
