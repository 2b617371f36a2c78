package io.meshd.daemon.http;

import io.meshd.api.Access;
import io.meshd.api.NodeRole;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All routes of all listeners. {@link #find} picks the most specific pattern that matches: from the
 * left, a literal segment wins over a parameter, and a parameter over the rest of the path. HEAD
 * falls back to GET. Routes may be added at any time. Each is logged at level debug, from which
 * {@code CallersTest} learns the routes of all servers.
 */
final class RouteTable implements Routes {
  private static final Logger LOG = LoggerFactory.getLogger(RouteTable.class);

  private final List<Route> routes = new CopyOnWriteArrayList<>();
  private volatile @Nullable Handler fallback;

  /** A handler with the values of its pattern's parameters. */
  record Match(Handler handler, Map<String, String> params) {}

  private record Route(Access access, String method, List<String> segments, Handler handler) {

    /** A sort key, the most specific first: 0 literal, 1 parameter, 2 rest, per segment. */
    String rank() {
      StringBuilder rank = new StringBuilder();
      for (String segment : segments) {
        rank.append(!segment.startsWith("{") ? '0' : segment.endsWith("...}") ? '2' : '1');
      }
      return rank.toString();
    }
  }

  @Override
  public void add(Access access, String method, String pattern, Handler handler) {
    LOG.debug("adding route {} {}", method, pattern);
    routes.add(new Route(access, method, segments(pattern), handler));
  }

  @Override
  public void addFallback(Handler handler) {
    LOG.debug("adding route ANY OTHER");
    fallback = handler;
  }

  /** The fallback handler, or null when there is none or a route of the unix socket matches. */
  @Nullable Handler fallback(String method, String path) {
    if (fallback == null) {
      return null;
    }
    List<String> segments = segments(path);
    return routes.stream()
            .filter(route -> route.access().local())
            .anyMatch(r -> serves(r, method) && match(r.segments(), segments) != null)
        ? null
        : fallback;
  }

  /**
   * @param path as sent, without version and query
   * @throws ApiException 404, 405, 403 (wrong listener or role), 400 (bad escapes)
   */
  Match find(String method, String path, Caller peer) {
    List<String> segments = segments(path);
    Match best = null;
    String bestRank = "";
    String refusal = null;
    TreeSet<String> methods = new TreeSet<>();
    for (Route route : routes) {
      Map<String, String> params = match(route.segments(), segments);
      if (params == null) {
        continue;
      }
      if (!serves(route, method)) {
        methods.add(route.method());
        continue;
      }
      String forbidden = refusal(route.access(), peer);
      if (forbidden != null) {
        refusal = forbidden;
        continue;
      }
      // The suffix ranks GET's route behind an exact HEAD route.
      String rank = route.rank() + (route.method().equals(method) ? "" : "~");
      if (best == null || Comparator.<String>naturalOrder().compare(rank, bestRank) < 0) {
        best = new Match(route.handler(), params);
        bestRank = rank;
      }
    }
    if (best != null) {
      return best;
    }
    if (refusal != null) {
      throw new ApiException(403, refusal);
    }
    if (!methods.isEmpty()) {
      throw new ApiException(
          405,
          "method %s is not allowed on %s, allowed: %s"
              .formatted(method, path, String.join(", ", methods)));
    }
    throw new ApiException(404, "page not found");
  }

  private static boolean serves(Route route, String method) {
    return route.method().equals(method) || (method.equals("HEAD") && route.method().equals("GET"));
  }

  /** Why the peer may not call the route, or null when it may. */
  private static @Nullable String refusal(Routes.Access access, Caller peer) {
    return switch (peer) {
      case Caller.Local _ ->
          access.local()
              ? null
              : "this endpoint is available only to cluster nodes, not on the local socket";
      case Caller.Remote remote ->
          switch (access) {
            case ANYONE -> null;
            case LOCAL -> "this endpoint is available only on the node's local socket";
            case LOCAL_AND_NODES, NODES ->
                remote.nodeId() == null
                    ? "this endpoint requires a node certificate of this cluster"
                    : null;
            case MANAGERS ->
                NodeRole.MANAGER.matches(remote.role())
                    ? null
                    : "this endpoint is available only to managers";
          };
    };
  }

  private static @Nullable Map<String, String> match(List<String> pattern, List<String> path) {
    String first = pattern.getFirst();
    if (!first.startsWith("{") && !first.equals(path.getFirst())) {
      return null; // nearly all routes, on every request
    }
    Map<String, String> params = new HashMap<>();
    for (int i = 0; i < pattern.size(); i++) {
      String segment = pattern.get(i);
      if (segment.endsWith("...}")) {
        params.put(
            segment.substring(1, segment.length() - 4),
            decode(String.join("/", path.subList(Math.min(i, path.size()), path.size()))));
        return params;
      }
      if (i >= path.size()) {
        return null;
      }
      if (!segment.startsWith("{")) {
        if (!segment.equals(path.get(i))) {
          return null;
        }
      } else if (path.get(i).isEmpty()) {
        return null;
      } else {
        params.put(segment.substring(1, segment.length() - 1), decode(path.get(i)));
      }
    }
    return pattern.size() == path.size() ? params : null;
  }

  private static List<String> segments(String path) {
    String relative = path.startsWith("/") ? path.substring(1) : path;
    return List.of(relative.split("/", -1));
  }

  static String decode(String text) {
    try {
      return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw new ApiException(400, "invalid percent-encoding in the path: " + text);
    }
  }
}
