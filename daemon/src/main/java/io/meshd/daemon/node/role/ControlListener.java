package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.NodeAuthorizer;
import io.meshd.daemon.cluster.control.RemoteReports;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.PeerAuthorizer;
import io.meshd.daemon.node.config.StartupChecks;
import io.meshd.daemon.node.config.StartupException;
import io.meshd.daemon.raft.AtomixLog;
import io.meshd.daemon.raft.RaftTransport;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.raft.transport.ManagerTransport;
import io.meshd.daemon.security.CertifiedNode;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.StateMachine;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Listens on :2377, and opens the Raft log, whose members connect there too. */
public final class ControlListener {
  private final ApiServer server;
  private final WhileActive<ClusterRole> role;
  private volatile @Nullable ManagerTransport transport;

  /** {@code role}: empty while the first one is being opened. */
  public ControlListener(ApiServer server, WhileActive<ClusterRole> role) {
    this.server = server;
    this.role = role;
  }

  /**
   * @throws IOException in one sentence when the port is taken
   */
  void open(InetSocketAddress address, NodeCredentials credentials) throws IOException {
    requireFree(address);
    server.openTls(
        address,
        TlsContexts.server(credentials, List.of(ManagerTransport.PROTOCOL, ControlRoutes.BEATS)),
        new KnownNodes(),
        Map.of(ManagerTransport.PROTOCOL, this::serve, ControlRoutes.BEATS, this::serveBeats));
  }

  /**
   * Checks that a TCP port can be bound.
   *
   * @throws IOException if it cannot; the message is one sentence and names the program that has
   *     the port
   */
  public static void requireFree(InetSocketAddress address) throws IOException {
    try {
      StartupChecks.checkPort(address);
    } catch (StartupException e) {
      String text = String.valueOf(e.getMessage());
      // Docker's clients match the system's words.
      throw new IOException(
          text.contains(" is already in use") ? text + " (address already in use)" : text, e);
    }
  }

  /** Hands over a node's connection for beats; closes it while this node is no manager. */
  private void serveBeats(Channel channel) {
    ControlRoutes routes = role.find().map(ClusterRole::controlRoutes).orElse(null);
    if (routes == null) {
      var _ = channel.close();
    } else {
      routes.serveBeats(channel);
    }
  }

  /** Hands a manager's connection to the log's transport; closes it while this node has none. */
  private void serve(Channel channel) {
    ManagerTransport current = transport;
    if (current == null) {
      var _ = channel.close();
    } else {
      current.acceptor().accept(channel);
    }
  }

  /**
   * Returns a listener for every state: it reserves capacity for the nodes' addresses, and closes
   * connections of nodes that left the cluster.
   */
  public StateListener watch() {
    return NodeAuthorizer.onChange(
        () -> {
          server.recheck();
          server.setMembers(addressesIn(state()));
        });
  }

  private ClusterState state() {
    return role.find().map(ClusterRole::state).orElse(ClusterState.empty());
  }

  private static Map<String, Set<InetAddress>> addressesIn(ClusterState state) {
    Map<String, Set<InetAddress>> all = new HashMap<>();
    state
        .nodes()
        .forEach(
            (id, node) ->
                all.put(
                    id,
                    Stream.of(node.address(), node.vtep())
                        .map(InetAddress::ofLiteral)
                        .collect(Collectors.toSet())));
    return all;
  }

  /** If not, this node may not know nodes that have joined. */
  private boolean isCurrent() {
    return role.find().filter(ClusterRole::followsLeader).isPresent();
  }

  /**
   * Accepts or refuses calling nodes by the state. Until this node has seen the cluster's current
   * state once, it accepts the certificates that are newer than its own state.
   */
  private final class KnownNodes implements PeerAuthorizer {
    private final PeerAuthorizer byState =
        new NodeAuthorizer(ControlListener.this::state, ControlListener.this::isCurrent);
    private final PeerAuthorizer byCertificate =
        new NodeAuthorizer(ClusterState::empty, () -> false);
    private volatile boolean seen;

    @Override
    public Verdict authorize(X509Certificate certificate) {
      if (role.find().filter(ClusterRole::upToDate).isPresent()) {
        seen = true;
      }
      return (seen || isKnown(certificate) ? byState : byCertificate).authorize(certificate);
    }

    private boolean isKnown(X509Certificate certificate) {
      try {
        return StaleState.isNewerThan(state(), CertifiedNode.of(certificate), Instant.now());
      } catch (CertificateException _) {
        return false; // refused either way
      }
    }
  }

  public void close() {
    server.closeTls();
  }

  /** Opens the first manager of a cluster, with a new log. */
  public ManagerRole openFirstManager(NodeContext context, Path folder)
      throws IOException, InterruptedException {
    return new ManagerRole(
        context,
        (machine, states, others) ->
            open(context, folder, machine, states, Map.of(), new AtomixLog.Start.First()));
  }

  /** Opens a manager with the log on its disk or, if there is none, by joining the others' log. */
  public ManagerRole openManager(NodeContext context, Path folder)
      throws IOException, InterruptedException {
    return new ManagerRole(
        context, (machine, states, others) -> openLog(context, folder, machine, states, others));
  }

  private ManagersLog openLog(
      NodeContext context,
      Path folder,
      StateMachine machine,
      StateRelay states,
      RemoteReports others)
      throws IOException, InterruptedException {
    if (AtomixLog.holds(folder)) {
      return open(context, folder, machine, states, Map.of(), new AtomixLog.Start.Again());
    }
    AgentMessages.MembersAnswer known = others.members();
    return open(
        context,
        folder,
        machine,
        states,
        known.addresses(),
        new AtomixLog.Start.Join(known.members()));
  }

  private ManagersLog open(
      NodeContext context,
      Path folder,
      StateMachine machine,
      StateRelay states,
      Map<String, String> seeds,
      AtomixLog.Start start)
      throws IOException {
    Directory directory = new Directory(states, seeds);
    ManagerTransport newTransport =
        new ManagerTransport(
            context.identity().nodeId(),
            context.credentials(),
            directory::addressOf,
            directory::admits);
    transport = newTransport;
    try {
      AtomixLog log =
          AtomixLog.open(
              AtomixLog.Settings.of(folder, context.store().dataKeys()),
              newTransport,
              machine,
              start);
      directory.follow(log);
      log.onMembers(_ -> newTransport.recheck());
      return new ManagersLog(log, newTransport);
    } catch (IOException | RuntimeException e) {
      newTransport.close();
      throw e;
    }
  }

  /** Knows the managers' addresses, and which nodes may connect to the log. */
  private static final class Directory {
    private final StateRelay states;
    private final Map<String, String> seeds;
    private volatile @Nullable ReplicatedLog log;

    /** {@code seeds}: node ID to host:port, used until there is a state. */
    Directory(StateRelay states, Map<String, String> seeds) {
      this.states = states;
      this.seeds = seeds;
    }

    void follow(ReplicatedLog opened) {
      log = opened;
    }

    @Nullable String addressOf(String nodeId) {
      NodeRecord node = states.state().nodes().get(nodeId);
      return node == null ? seeds.get(nodeId) : node.controlAddress();
    }

    /**
     * Whether a node may connect to the log. A demoted manager may until it is out of the log: it
     * can be the leader, which has to hand over first.
     */
    boolean admits(CertifiedNode peer) {
      ReplicatedLog current = log;
      if (current == null ? seeds.containsKey(peer.nodeId()) : isMember(current, peer.nodeId())) {
        return true;
      }
      if (current == null || !states.live() || current.leader() == null) {
        return StaleState.mayBeManager(states.state(), peer, Instant.now());
      }
      NodeRecord node = states.state().nodes().get(peer.nodeId());
      return node != null && node.manager();
    }

    private static boolean isMember(ReplicatedLog log, String nodeId) {
      return log.members().stream().anyMatch(member -> RaftTransport.nodeOf(member).equals(nodeId));
    }
  }
}
