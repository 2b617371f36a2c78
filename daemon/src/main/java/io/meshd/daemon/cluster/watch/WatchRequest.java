package io.meshd.daemon.cluster.watch;

import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.History;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * What a node says of its state when it begins to watch.
 *
 * @param since the version that a delta may be based on; 0 for the whole state
 * @param position of the node's state
 * @param check the {@link #checksum} of that state; null if the node names none
 */
record WatchRequest(long since, History.Position position, @Nullable String check) {
  static WatchRequest of(ClusterState state, long since) {
    return new WatchRequest(since, History.of(state).end(), since == 0 ? null : checksum(state));
  }

  /** Reads a request, or refuses it with 400. */
  static WatchRequest of(Exchange exchange) {
    long since = number(exchange.query("since"), 0);
    return new WatchRequest(
        since,
        new History.Position(
            Objects.requireNonNullElse(exchange.query("term"), ""),
            number(exchange.query("version"), since)),
        exchange.query("check"));
  }

  private static long number(@Nullable String text, long absent) {
    try {
      return text == null ? absent : Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new ApiException(400, "invalid version: " + text);
    }
  }

  /** Path and query. */
  String target() {
    return "%s?since=%s&version=%s&term=%s%s"
        .formatted(
            AgentMessages.WATCH,
            since,
            position.version(),
            position.term(),
            check == null ? "" : "&check=" + check);
  }

  /**
   * Whether the node has this state, which has the version {@code since}. The term cannot tell: a
   * leader whose memory is reverted with its disk goes on in the same one.
   */
  boolean isAt(ClusterState base) {
    return checksum(base).equals(check);
  }

  /** Covers the IDs and the times of change, which all nodes' parts of a state have alike. */
  private static String checksum(ClusterState state) {
    ClusterRecord cluster = state.cluster();
    return Integer.toHexString(
        Objects.hash(
            History.of(state).end().term(),
            cluster == null ? "" : cluster.updatedAt() + cluster.ringsDigest(),
            sum(state.nodes(), node -> Objects.hash(node.version(), node.updatedAt())),
            sum(state.networks(), network -> Long.hashCode(network.version())),
            sum(state.nodeLocalNetworks(), _ -> 0),
            sum(state.services(), service -> Objects.hash(service.version(), service.updatedAt())),
            sum(state.tasks(), task -> Objects.hash(task.version(), task.updatedAt())),
            sum(state.endpoints(), endpoint -> Long.hashCode(endpoint.version()))));
  }

  private static <V> int sum(Map<String, V> records, ToIntFunction<V> stamp) {
    int sum = 0;
    for (Map.Entry<String, V> each : records.entrySet()) {
      sum += each.getKey().hashCode() ^ stamp.applyAsInt(each.getValue());
    }
    return sum;
  }
}
