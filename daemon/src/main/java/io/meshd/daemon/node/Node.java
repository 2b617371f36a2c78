package io.meshd.daemon.node;

import io.meshd.api.Nodes;
import io.meshd.api.Version;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.SelfDescription;
import io.meshd.daemon.host.log.Logging;
import io.meshd.daemon.host.socket.PortHolder;
import io.meshd.daemon.host.systemd.Watchdog;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ControlListener;
import io.meshd.daemon.node.role.ControlRoutes;
import io.meshd.daemon.observe.dashboard.DashboardRoutes;
import io.meshd.daemon.observe.dashboard.DashboardToken;
import io.meshd.daemon.observe.doctor.DoctorRoutes;
import io.meshd.daemon.observe.doctor.SelfExamination;
import io.meshd.daemon.observe.metrics.MetricsRoutes;
import io.meshd.daemon.observe.metrics.MetricsSnapshot;
import io.meshd.daemon.observe.overview.HealthRoutes;
import io.meshd.daemon.observe.overview.OverviewRoutes;
import io.meshd.daemon.observe.trace.NodeQuestions;
import io.meshd.daemon.observe.trace.TraceRoutes;
import io.meshd.daemon.observe.traffic.TrafficRoutes;
import io.meshd.daemon.rest.AccessRoutes;
import io.meshd.daemon.rest.ClusterEvents;
import io.meshd.daemon.rest.HostFacts;
import io.meshd.daemon.rest.HostNetworks;
import io.meshd.daemon.rest.RestApi;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateLimit;
import io.meshd.daemon.tasks.container.ContainerSocket;
import io.meshd.daemon.tasks.container.MountedSockets;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineLabels;
import io.meshd.daemon.tasks.plugin.ManagedPluginRoutes;
import io.meshd.daemon.tasks.plugin.StandbyPlugin;
import io.meshd.daemon.tasks.reconcile.Reconciler;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node: its API servers and its membership ({@link NodeMembership}). The API's unix socket is
 * open from start to end, :2377 only while the node is in a cluster.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final String NOT_IN_SWARM = "This node is not part of a swarm";

  private final MeshdConfig config;
  private final HostFacts host;
  private final ApiServer server;
  private final Engine engine;
  private final EngineLabels engineLabels;
  private final ClusterEvents events = new ClusterEvents(Clock.systemUTC());
  private final MountedSockets mountedSockets;
  private final ContainerSocket containerSocket;
  private final NodeMembership membership;
  private final LocalSwarm swarm;
  private final OverviewRoutes overview;
  private final PlainServers plainServers;
  private @Nullable PeriodicCheck shutdownWatch;

  public Node(MeshdConfig config) {
    this.config = config;
    this.host = named(HostFacts.read(Version.TEXT), config.hostname());
    this.engine = new Engine(config.dockerSocket(), config.socket());
    this.engineLabels = new EngineLabels(engine);
    this.server = new ApiServer(RestApi.serverSettings(host));
    this.plainServers = new PlainServers(RestApi.serverSettings(host));
    this.mountedSockets =
        new MountedSockets(
            server,
            config.runDir().resolve("task-socket"),
            config.dockerSocket(),
            config.socket(),
            config.taskSocket() == MeshdConfig.TaskSocket.SWARM);
    this.containerSocket =
        new ContainerSocket(
            mountedSockets, config.dockerSocket(), config.dataDir().resolve("container-socket"));
    this.membership =
        new NodeMembership(
            config,
            new ControlListener(server),
            mountedSockets,
            new StandbyPlugin(
                engine, config.pluginSocket(), config.dataDir().resolve("docker-plugin.json")),
            new Description(),
            events);
    this.swarm = new LocalSwarm(config, membership);
    this.overview =
        new OverviewRoutes(
            swarm,
            this::readFrom,
            () -> inspect(parts -> parts.reading(counters())),
            events::recent,
            Clock.systemUTC());
  }

  /** Registers the routes of the unix socket and of :2377; each route says who may call it. */
  void addRoutes(Routes routes) {
    Clock clock = Clock.systemUTC();
    ClusterAccess cluster = new ClusterAccess(swarm, swarm::forward, clock);
    new RestApi(
            cluster,
            () -> ofComponents(NodeTasks::tasks),
            () -> ofComponents(NodeTasks::allTasks),
            this::readFrom,
            Node::portHolder,
            () ->
                or(inspect(NodeInspection::hostNetworks), new HostNetworks(null, null, null, null)),
            this::counters,
            () -> inspect(NodeInspection::gossip),
            host,
            engine,
            events,
            clock)
        .addTo(routes, () -> ofComponents(NodeTasks::endpoints), containerSocket::mountSource);
    new TraceRoutes(
            cluster,
            new NodeQuestions(
                cluster, this::readFrom, () -> inspect(parts -> parts.trace()::answer)))
        .addTo(routes);
    AccessRoutes.register(routes, cluster);
    new DoctorRoutes(cluster, this::readFrom, this::examination, host.hostname(), clock)
        .addTo(routes);
    new TrafficRoutes(cluster, this::readFrom, () -> ofActive(ActiveNode::traffic)).addTo(routes);
    new ManagedPluginRoutes(() -> ofComponents(NodeTasks::managedPlugin)).addTo(routes);
    ControlRoutes.register(routes, () -> ofActive(node -> node.member().controlRoutes()));
    overview.addTo(routes);
  }

  /**
   * Continues the membership that is on disk, then opens the API.
   *
   * @throws IOException in one sentence
   */
  public synchronized void start() throws IOException, InterruptedException {
    addRoutes(server.routes());
    MetricsRoutes metrics =
        new MetricsRoutes(
            () ->
                new MetricsSnapshot(
                    Version.TEXT, host.hostname(), counters(), inspect(NodeInspection::readings)));
    metrics.addToSocket(server.routes());
    shutdownWatch = NodeShutdown.watch(config, membership::prepareShutdown);
    // A load balancer must not miss the ports that work while a manager reads its Raft log.
    open(config.healthAddr(), new HealthRoutes(() -> ofForwarding(NodeForwarding::served))::addTo);
    membership.start();
    server.openUnix(config.socket());
    mountedSockets.start();
    containerSocket.start();
    open(config.metricsAddr(), metrics::addToPlain);
    servePage(config.pageAddr());
  }

  /** The addresses that the node waits for, each as "waiting for ..."; empty for none. */
  public List<String> awaited() {
    List<String> all = new ArrayList<>(swarm.warnings());
    AddressWait wait = membership.waiting();
    if (wait != null) {
      all.addFirst(wait.reason());
    }
    return all;
  }

  /**
   * Continues the membership if the awaited address has appeared.
   *
   * @throws IOException as {@link #start} does
   */
  public void checkAddress() throws IOException, InterruptedException {
    membership.checkAddress();
  }

  private @Nullable SelfExamination examination() {
    AddressWait wait = membership.waiting();
    return wait == null
        ? inspect(node -> node::examine)
        : (_, _) -> List.of(wait.finding(host.hostname()));
  }

  /** Opens a server without TLS, if an address is configured for it. */
  private void open(@Nullable InetSocketAddress address, Consumer<Routes> content) {
    if (address != null) {
      plainServers.open(address, content);
    }
  }

  private void servePage(@Nullable InetSocketAddress address) throws IOException {
    if (address == null) {
      DashboardRoutes.addNoneToSocket(server.routes());
      return;
    }
    boolean loopback = address.getAddress().isLoopbackAddress();
    DashboardToken token =
        loopback ? null : DashboardToken.in(config.dataDir().resolve("page-token"));
    DashboardRoutes page = new DashboardRoutes(address, token, overview::respond);
    page.addToSocket(server.routes(), () -> swarm.localStatus().nodeAddress());
    open(address, page::addToPlain);
  }

  private <T> @Nullable T ofActive(Function<ActiveNode, @Nullable T> part) {
    return membership.ofActive(part);
  }

  private <T> @Nullable T ofComponents(Function<NodeTasks, @Nullable T> part) {
    return ofActive(node -> part.apply(node.components()));
  }

  private <T> @Nullable T inspect(Function<NodeInspection, @Nullable T> part) {
    return ofActive(node -> part.apply(node.inspection()));
  }

  private <T> @Nullable T ofForwarding(Function<NodeForwarding, @Nullable T> part) {
    NodeForwarding now = membership.forwarding();
    return now == null ? null : part.apply(now);
  }

  private Map<String, Long> counters() {
    Map<String, Long> all = new TreeMap<>(or(inspect(NodeInspection::counters), Map.of()));
    all.putAll(server.counters());
    all.putAll(Logging.counters());
    ControlRoutes control = ofActive(node -> node.member().controlRoutes());
    all.putAll(control == null ? Map.of() : control.counters());
    return all;
  }

  /** Threads that the watchdog checks. */
  public List<Watchdog.Part> parts() {
    List<Watchdog.Part> parts = new ArrayList<>(Watchdog.partsOf("http", server.loops()));
    parts.addAll(or(ofForwarding(NodeForwarding::parts), List.of()));
    Reconciler reconciler = ofComponents(NodeTasks::reconciler);
    if (reconciler != null) {
      parts.add(new Watchdog.Part("reconcile", reconciler::runIfAlive));
    }
    return parts;
  }

  private static <T> T or(@Nullable T value, T otherwise) {
    return value == null ? otherwise : value;
  }

  private static HostFacts named(HostFacts machine, String hostname) {
    return new HostFacts(
        machine.engineVersion(),
        hostname,
        machine.operatingSystem(),
        machine.architecture(),
        machine.kernelVersion(),
        machine.cpus(),
        machine.memoryBytes());
  }

  private final class Description implements SelfDescription.Source {
    @Override
    public Nodes.NodeDescription read() {
      return new Nodes.NodeDescription(
          host.hostname(),
          new Nodes.Platform(host.architecture(), "linux"),
          new Nodes.Resources(host.cpus() * 1_000_000_000L, host.memoryBytes()),
          new Nodes.Engine(host.engineVersion(), labels()));
    }

    @Override
    public long changes() {
      return engine.changes();
    }
  }

  private Map<String, String> labels() {
    Map<String, String> labels = new TreeMap<>(CommandFormat.labels());
    labels.putAll(StateLimit.labels());
    labels.putAll(config.hostPermissions().labels());
    InetSocketAddress page = config.pageAddr();
    if (page != null && !page.getAddress().isLoopbackAddress()) {
      labels.put(NodeRecord.PAGE, page.getAddress().getHostAddress() + ":" + page.getPort());
    }
    if (!engine.hasSocket()) {
      return labels;
    }
    try {
      labels.put(NodeRecord.DOCKER, engine.version().newest());
      labels.putAll(engineLabels.read());
    } catch (IOException | ApiException _) {
      // no Docker Engine at the moment
    }
    return labels;
  }

  private static Optional<String> portHolder(String protocol, @Nullable String address, int port) {
    return PortHolder.serving(protocol, address, port)
        .filter(holder -> holder.pid() != ProcessHandle.current().pid())
        .map(PortHolder::toString);
  }

  private InputStream readFrom(NodeRecord node, String pathAndQuery, Duration limit)
      throws IOException {
    ActiveNode now = ofActive(active -> active);
    if (now == null) {
      throw new IOException(NOT_IN_SWARM);
    }
    return now.readFrom(node, pathAndQuery, limit);
  }

  /**
   * Starts nothing new and lets connections and calls finish; takes a second in a cluster.
   *
   * @param succeeded whether another meshd follows at once
   */
  public void windDown(boolean succeeded) {
    membership.windDown(succeeded);
  }

  /** Closes the API, then the membership; tasks and devices stay. */
  @Override
  public synchronized void close() {
    if (shutdownWatch != null) {
      shutdownWatch.close();
    }
    containerSocket.close();
    try {
      plainServers.close();
      server.close();
    } catch (IOException e) {
      LOG.warn("cannot close the API socket: {}", e.getMessage());
    }
    membership.close();
    try {
      mountedSockets.close();
    } catch (IOException e) {
      LOG.warn("cannot close the API socket that tasks mount: {}", e.getMessage());
    }
  }
}
