package io.meshd.daemon.observe.doctor;

import io.meshd.api.Checkups;
import io.meshd.daemon.cluster.history.HistoryConflict;
import io.meshd.daemon.host.firewall.HostFirewall;
import io.meshd.daemon.host.socket.ListeningSockets;
import io.meshd.daemon.network.floating.FloatingStatus;
import io.meshd.daemon.network.ingress.BindError;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.dataplane.Dataplane;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the checks need to know about this node.
 *
 * @param live the part of the state that this node forwards by, corrected by gossip
 * @param ports every published port of this node
 * @param bindErrors ports that the node cannot bind
 * @param floating every floating address of the cluster
 * @param counters of the whole daemon
 * @param certificate this node's own
 * @param dataPort UDP port of VXLAN
 * @param gossipPort UDP and TCP
 * @param tcpApi null without {@code api-addr}
 * @param dataDir where the state is kept
 * @param servers of the tasks on this node
 * @param limitedClients clients with too many pending external DNS queries
 * @param hold why the node deliberately starts no task, or empty
 * @param leaderless whether this node is an unlocked manager that knows no leader
 * @param alone whether no other node is examined now
 * @param locked whether this node is a locked manager, which cannot ask other nodes
 * @param historyConflict a second history of the cluster that this node knows of, or null
 */
public record CheckContext(
    String nodeId,
    ClusterState state,
    ClusterState live,
    Dataplane dataplane,
    List<PortStatus> ports,
    List<BindError> bindErrors,
    List<FloatingStatus> floating,
    Supplier<Map<String, Long>> counters,
    X509Certificate certificate,
    int dataPort,
    int gossipPort,
    @Nullable TcpApiStatus tcpApi,
    Members members,
    Clocks clocks,
    Path dataDir,
    Function<String, Optional<ListeningSockets>> servers,
    TaskHost tasks,
    Engine engine,
    List<LimitedClient> limitedClients,
    HostFirewall firewall,
    String hold,
    BooleanSupplier leaderless,
    boolean alone,
    boolean locked,
    @Nullable HistoryConflict historyConflict) {

  private static final int MOST_PEERS = 8;
  private static final int PEERS_IN_LARGE_CLUSTERS = 3;

  /** What to do about a node that accepts connections but does not respond. */
  static final String SLOW_FIX =
      "this is not a firewall problem: check that node's load (`top`) and its meshd log,"
          + " then run `meshctl doctor` again";

  private static final Comparator<NodeRecord> BY_NAME =
      Comparator.comparing(NodeRecord::hostname).thenComparing(NodeRecord::id);

  /**
   * A task, container or endpoint that had too many pending external DNS queries.
   *
   * @param refusedQueries number of its queries that were refused
   * @param sinceLast time since the last refusal
   */
  public record LimitedClient(String client, long refusedQueries, Duration sinceLast) {}

  @FunctionalInterface
  public interface Members {
    CompletableFuture<Reached> reach(String nodeId, Duration timeout);
  }

  public record Reached(boolean udp, boolean tcp) {}

  /** Asks another node's :2377 for the time. */
  @FunctionalInterface
  public interface Clocks {
    /**
     * @param padding extra characters in the answer, 1 Mi at most
     * @throws IOException when the node does not answer; the message says why
     */
    Checkups.Time ask(NodeRecord node, int padding) throws IOException, InterruptedException;
  }

  /** This node's record; null until it appears in this node's copy of the state. */
  @Nullable NodeRecord self() {
    return state.nodes().get(nodeId);
  }

  String hostname() {
    NodeRecord self = self();
    return self == null ? nodeId : self.hostname();
  }

  /** All other nodes that are up, as the leader sees them, sorted by name. */
  List<NodeRecord> others() {
    return state.nodes().values().stream()
        .filter(node -> !node.id().equals(nodeId) && node.up())
        .sorted(BY_NAME)
        .toList();
  }

  /** The nodes whose ports this one asks. */
  List<NodeRecord> peers() {
    List<NodeRecord> others = others();
    return next(others, self(), alone ? others.size() : peersOf(others.size()));
  }

  /**
   * The nodes that this one gets large answers from: one in a large cluster. A daemon that has just
   * started decrypts them slowly, as its ciphers are not compiled yet.
   */
  List<NodeRecord> bulkPeers() {
    boolean one = !alone && isLarge(others().size());
    return one ? peers().subList(0, 1) : peers();
  }

  /** Whether some of the data plane's last probes to the node were lost. */
  boolean lostProbesTo(NodeRecord node) {
    return dataplane.paths().stream()
        .filter(path -> path.vtep().toString().equals(node.vtep()))
        .anyMatch(path -> Objects.requireNonNullElse(path.quality().loss(), 0.0) > 0);
  }

  /** Names the {@link #peers} in findings. */
  String peersText() {
    int others = others().size();
    int peers = peers().size();
    return peers < others ? "%d of the %d other nodes".formatted(peers, others) : "all other nodes";
  }

  /**
   * The number of peers of each node when all nodes examine each other at the same time. In a
   * cluster of up to 17 nodes each pair is examined from one end at least. In a larger one three
   * nodes ask each port: more would make busy nodes slow, and find little more.
   */
  static int peersOf(int others) {
    return isLarge(others) ? PEERS_IN_LARGE_CLUSTERS : MOST_PEERS;
  }

  private static boolean isLarge(int others) {
    return others > 2 * MOST_PEERS;
  }

  /**
   * The nodes that follow one by name; the first follows the last. So all are examined by as many.
   *
   * @param others sorted by name
   */
  static List<NodeRecord> next(List<NodeRecord> others, @Nullable NodeRecord self, int most) {
    int before =
        self == null
            ? 0
            : (int) others.stream().filter(node -> BY_NAME.compare(node, self) < 0).count();
    return IntStream.range(0, Math.min(most, others.size()))
        .mapToObj(i -> others.get((before + i) % others.size()))
        .toList();
  }

  /** Hostname and address, such as n2 (10.99.0.2). */
  static String label(NodeRecord node) {
    return node.hostname() + " (" + node.address() + ")";
  }
}
