package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.control.NodeAuthorizer;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.PeerAuthorizer;
import io.meshd.daemon.node.config.ClusterPorts;
import io.meshd.daemon.raft.transport.ManagerTransport;
import io.meshd.daemon.security.CertifiedNode;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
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
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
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
    Supplier<SSLEngine> engines =
        TlsContexts.server(credentials, List.of(ManagerTransport.PROTOCOL, ControlRoutes.BEATS));
    Map<String, Consumer<Channel>> protocols =
        Map.of(ManagerTransport.PROTOCOL, this::serve, ControlRoutes.BEATS, this::serveBeats);
    ClusterPorts.bindWhenFree(
        address, () -> server.openTls(address, engines, new KnownNodes(), protocols));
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
        context, new ManagersLog.Source(folder, true, opened -> transport = opened));
  }

  /** Opens a manager with the log on its disk or, if there is none, by joining the others' log. */
  public ManagerRole openManager(NodeContext context, Path folder)
      throws IOException, InterruptedException {
    return new ManagerRole(
        context, new ManagersLog.Source(folder, false, opened -> transport = opened));
  }
}
