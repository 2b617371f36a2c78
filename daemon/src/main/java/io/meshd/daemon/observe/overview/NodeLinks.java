package io.meshd.daemon.observe.overview;

import io.meshd.api.Overviews.Edge;
import io.meshd.api.Overviews.Member;
import io.meshd.api.Overviews.Path;
import io.meshd.api.Overviews.Reading;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The links between nodes, combined from what both ends report. */
final class NodeLinks {
  /** From best to worst. */
  private static final List<String> STATES = List.of("alive", "suspect", "left", "dead");

  private final ClusterState state;
  private final Map<String, LastReading<Reading>> lastReadings;

  /** {@code lastReadings}: by node ID. */
  NodeLinks(ClusterState state, Map<String, LastReading<Reading>> lastReadings) {
    this.state = state;
    this.lastReadings = lastReadings;
  }

  /** Each pair once, the lower ID first. */
  List<Edge> edges(Verdicts verdicts) {
    // A node that left and joined again has two records, of which the old one stays down.
    Map<String, NodeRecord> vteps =
        state.nodes().values().stream()
            .collect(
                Collectors.toMap(NodeRecord::vtep, Function.identity(), (a, b) -> a.up() ? a : b));
    Map<String, Edge> edges = new TreeMap<>();
    lastReadings.forEach(
        (from, last) -> {
          // What a silent node reported earlier says nothing about its links now.
          if (last.reading() == null || last.silent() != null) {
            return;
          }
          Map<String, Path> paths = new HashMap<>();
          for (Path path : last.reading().paths()) {
            NodeRecord node = vteps.get(path.vtep());
            paths.put(node == null ? "" : node.id(), path);
          }
          for (Member member : last.reading().members()) {
            String to = member.id();
            if (!to.equals(from) && state.nodes().containsKey(to)) {
              Edge edge = edge(from, member, paths.get(to));
              edges.merge(edge.a() + edge.b(), edge, NodeLinks::worse);
            }
          }
        });
    return edges.values().stream().map(edge -> judged(edge, verdicts)).toList();
  }

  private static Edge judged(Edge edge, Verdicts verdicts) {
    boolean alive = edge.state().equals("alive") && edge.roundTripMicros() != null;
    return new Edge(
        edge.a(),
        edge.b(),
        edge.state(),
        edge.roundTripMicros(),
        edge.loss(),
        edge.mtu(),
        verdicts.ofLink(edge.a(), edge.b(), alive));
  }

  private static Edge edge(String from, Member member, @Nullable Path path) {
    boolean first = from.compareTo(member.id()) < 0;
    Long roundTrip = path == null ? null : path.roundTripMicros();
    return new Edge(
        first ? from : member.id(),
        first ? member.id() : from,
        member.state(),
        roundTrip == null ? member.roundTripMicros() : roundTrip,
        path == null ? null : path.loss(),
        path == null ? null : path.mtu(),
        null);
  }

  private static Edge worse(Edge a, Edge b) {
    return new Edge(
        a.a(),
        a.b(),
        STATES.indexOf(a.state()) < STATES.indexOf(b.state()) ? b.state() : a.state(),
        most(a.roundTripMicros(), b.roundTripMicros(), 1),
        most(a.loss(), b.loss(), 1),
        most(a.mtu(), b.mtu(), -1),
        null);
  }

  /** The larger known value, or with a sign of -1 the smaller. */
  private static <T extends Comparable<T>> @Nullable T most(
      @Nullable T a, @Nullable T b, int sign) {
    if (a == null || b == null) {
      return a == null ? b : a;
    }
    return sign * a.compareTo(b) < 0 ? b : a;
  }
}
