package io.meshd.daemon.observe.doctor.check;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.RoundTrip;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * This node in its cluster, and the others that its checks ask.
 *
 * @param alone whether no other node is examined now; then this one asks all others
 * @param locked whether this node is a locked manager, which cannot ask other nodes
 * @param links what time limits must allow for the links to the other nodes
 */
public record ExaminedNode(
    String nodeId, ClusterState state, boolean alone, boolean locked, RoundTrip links) {

  private static final int MOST_PEERS = 8;
  private static final int PEERS_IN_LARGE_CLUSTERS = 3;

  /** What to do about a node that accepts connections but does not respond. */
  public static final String SLOW_FIX =
      "this is not a firewall problem: check that node's load (`top`) and its meshd log,"
          + " then run `meshctl doctor` again";

  private static final Comparator<NodeRecord> BY_NAME =
      Comparator.comparing(NodeRecord::hostname).thenComparing(NodeRecord::id);

  /** On fast links. */
  public ExaminedNode(String nodeId, ClusterState state, boolean alone, boolean locked) {
    this(nodeId, state, alone, locked, RoundTrip.NONE);
  }

  public ExaminedNode over(RoundTrip measured) {
    return new ExaminedNode(nodeId, state, alone, locked, measured);
  }

  /** This node's record; null until it appears in this node's copy of the state. */
  public @Nullable NodeRecord self() {
    return state.nodes().get(nodeId);
  }

  public String hostname() {
    NodeRecord self = self();
    return self == null ? nodeId : self.hostname();
  }

  /** All other nodes that are up, as the leader sees them, sorted by name. */
  public List<NodeRecord> others() {
    return state.nodes().values().stream()
        .filter(node -> !node.id().equals(nodeId) && node.up())
        .sorted(BY_NAME)
        .toList();
  }

  /** The nodes whose ports this one asks. */
  public List<NodeRecord> peers() {
    List<NodeRecord> others = others();
    return next(others, self(), alone ? others.size() : peersOf(others.size()));
  }

  /**
   * The nodes that this one gets large answers from: one in a large cluster. A daemon that has just
   * started decrypts them slowly, as its ciphers are not compiled yet.
   */
  public List<NodeRecord> bulkPeers() {
    boolean one = !alone && isLarge(others().size());
    return one ? peers().subList(0, 1) : peers();
  }

  /** Names the {@link #peers} in findings. */
  public String peersText() {
    int others = others().size();
    int peers = peers().size();
    return peers < others ? "%d of the %d other nodes".formatted(peers, others) : "all other nodes";
  }

  /**
   * The number of peers of each node when all nodes examine each other at the same time. In a
   * cluster of up to 17 nodes each pair is examined from one end at least. In a larger one three
   * nodes ask each port: more would make busy nodes slow, and find little more.
   */
  public static int peersOf(int others) {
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
  public static List<NodeRecord> next(
      List<NodeRecord> others, @Nullable NodeRecord self, int most) {
    int before =
        self == null
            ? 0
            : (int) others.stream().filter(node -> BY_NAME.compare(node, self) < 0).count();
    return IntStream.range(0, Math.min(most, others.size()))
        .mapToObj(i -> others.get((before + i) % others.size()))
        .toList();
  }

  /** Hostname and address, such as n2 (10.99.0.2). */
  public static String label(NodeRecord node) {
    return node.hostname() + " (" + node.address() + ")";
  }
}
