package io.meshd.daemon.cluster.control;

import io.meshd.api.Nodes;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.history.VersionSkips;
import io.meshd.daemon.cluster.join.ClusterBootstrap;
import io.meshd.daemon.cluster.join.JoinClient;
import io.meshd.daemon.cluster.watch.StateFeed;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.ConnectionLimits;
import io.meshd.daemon.http.PatientLimits;
import io.meshd.daemon.node.role.ControlRoutes;
import io.meshd.daemon.raft.AtomixLog;
import io.meshd.daemon.raft.InProcessTransport;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** A manager made of the real parts: log on disk, state machine and :2377 on a port of loopback. */
public final class TestManager implements AutoCloseable {
  static final Duration GRACE = Duration.ofMillis(1500);

  /**
   * Bound sockets that never listen. They keep other programs off the managers' ports, also while a
   * manager is closed.
   */
  private static final Queue<Socket> PORTS = new ConcurrentLinkedQueue<>();

  final NodeIdentity identity;
  final NodeCredentials credentials;
  final Proposer proposer;
  final StateFeed feed = new StateFeed();
  final NodeLiveness liveness;
  final TaskReportHandler reports;
  final ApiServer server;
  final ControlRoutes routes;
  private final AtomixLog log;
  private @Nullable Proposer leading;

  /** All statuses that each node has had, by ID. A short one may be over before a test looks. */
  private final Map<String, Set<NodeState>> statuses = new ConcurrentHashMap<>();

  /** Creates a cluster in an empty folder. */
  static TestManager create(Path folder) throws Exception {
    ClusterBootstrap bootstrap =
        ClusterBootstrap.of(
            new ClusterBootstrap.Plan(
                "127.0.0.1",
                freePort(),
                "127.0.0.1",
                4789,
                List.of("10.0.0.0/8"),
                24,
                "active",
                description("m1")),
            Ids.random());
    IdentityStore store = new IdentityStore(folder.resolve("cluster"));
    store.save(bootstrap.identity());
    TestManager manager =
        new TestManager(folder, PatientLimits.VALUES, bootstrap.identity(), store);
    manager.must(bootstrap.init());
    manager.must(bootstrap.node());
    // The shortest heartbeat period: a node is down after the grace period.
    manager.must(
        new Command.UpdateCluster(
            bootstrap.init().at(),
            Objects.requireNonNull(manager.state().cluster()).version(),
            5,
            null,
            new SwarmSettings(Map.of(), Map.of(), 0, 1L, null, null, null, null)));
    return manager;
  }

  /** Opens the cluster that the folder holds. */
  static TestManager reopen(Path folder) throws Exception {
    return reopen(folder, PatientLimits.VALUES);
  }

  /** Opens it with other connection limits. */
  static TestManager reopen(Path folder, ConnectionLimits limits) throws Exception {
    IdentityStore store = new IdentityStore(folder.resolve("cluster"));
    return new TestManager(folder, limits, Objects.requireNonNull(store.load()), store);
  }

  private TestManager(
      Path folder, ConnectionLimits limits, NodeIdentity identity, IdentityStore store)
      throws IOException {
    this.identity = identity;
    this.credentials = new NodeCredentials(identity);
    StateMachine machine = new StateMachine();
    this.log =
        AtomixLog.open(
            AtomixLog.Settings.of(folder.resolve("raft"), store.dataKeys()),
            new InProcessTransport(identity.nodeId()),
            machine);
    this.proposer = new RaftProposer(log, machine::state);
    this.leading = proposer;
    machine.subscribe(feed);
    machine.subscribe(
        state ->
            state
                .nodes()
                .values()
                .forEach(
                    node ->
                        statuses
                            .computeIfAbsent(node.id(), _ -> ConcurrentHashMap.newKeySet())
                            .add(node.status())));
    this.liveness = new NodeLiveness(identity.nodeId(), this::leading, GRACE);
    this.reports = new TaskReportHandler(() -> proposer);
    this.server =
        new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofMinutes(1)));
    routes =
        new ControlRoutes(
            feed,
            liveness,
            reports,
            new AssignmentSigner(machine::state),
            Ids.random(),
            this::leading,
            new LeaderForwarder(List::of, () -> null, ClusterClient.ofManagers(credentials)),
            List::of,
            () -> null,
            () -> true,
            new VersionSkips(proposer),
            _ -> {});
    ControlRoutes.register(server.routes(), () -> Optional.of(routes));
    liveness.start();
    String address = identity.controlAddress();
    server.openTls(
        new InetSocketAddress(
            InetAddress.getLoopbackAddress(),
            Integer.parseInt(address.substring(address.indexOf(':') + 1))),
        TlsContexts.server(credentials, List.of(ControlRoutes.BEATS)),
        new NodeAuthorizer(machine::state, () -> leading() != null),
        Map.of(ControlRoutes.BEATS, routes::serveBeats),
        limits);
    machine.subscribe(NodeAuthorizer.onChange(server::recheck));
  }

  private synchronized @Nullable Proposer leading() {
    return leading;
  }

  ClusterCa ca() {
    return Authorities.signing(proposer.state());
  }

  /** Makes the manager act as if it had lost the leadership. */
  synchronized void stepDown() {
    leading = null;
  }

  synchronized void leadAgain() {
    leading = proposer;
  }

  Outcome.Done must(Command command) {
    Outcome outcome = proposer.propose(command);
    if (outcome instanceof Outcome.Done done) {
      return done;
    }
    throw new AssertionError(command + ": " + outcome);
  }

  ClusterState state() {
    return proposer.state();
  }

  boolean hasBeen(String nodeId, NodeState status) {
    return statuses.getOrDefault(nodeId, Set.of()).contains(status);
  }

  String workerToken() {
    ClusterRecord cluster = Objects.requireNonNull(state().cluster());
    return cluster.workerToken();
  }

  NodeIdentity join(String hostname) throws InterruptedException {
    return join(hostname, null).identity();
  }

  /** {@code advertised}: null for the address that this manager sees. */
  JoinClient.Joined join(String hostname, @Nullable String advertised) throws InterruptedException {
    return PatientClients.join(
        List.of(identity.controlAddress()),
        workerToken(),
        new JoinClient.Applicant("active", description(hostname), advertised, 2377, null));
  }

  public static Nodes.NodeDescription description(String hostname) {
    return new Nodes.NodeDescription(
        hostname,
        new Nodes.Platform("x86_64", "linux"),
        new Nodes.Resources(1, 1),
        new Nodes.Engine("0.1.0", CommandFormat.labels()));
  }

  private static int freePort() throws IOException {
    Socket socket = new Socket();
    PORTS.add(socket);
    socket.setReuseAddress(true); // lets the manager's server have the port too
    socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    return socket.getLocalPort();
  }

  @Override
  public void close() throws IOException {
    server.close();
    liveness.close();
    log.close();
  }
}
