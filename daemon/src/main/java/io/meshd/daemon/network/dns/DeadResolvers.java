package io.meshd.daemon.network.dns;

import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Remembers which upstream resolvers are dead, so that they are skipped for a while.
 *
 * <p>A resolver counts as dead when it answered no query at all while a query waited for it. If it
 * answers other queries meanwhile, the servers of that one name are dead, not the resolver. A dead
 * resolver is skipped for {@value #SKIP_MILLIS} ms, or until it answers. If all are dead, none is
 * skipped. Times are {@link System#nanoTime}. Not thread-safe.
 */
final class DeadResolvers {
  static final int SKIP_MILLIS = 2000;

  /** Limit for remembered resolvers: the node's, and those of {@code --dns}. */
  private static final int MAX_RESOLVERS = 256;

  private static final class Resolver {
    private boolean answeredOnce;
    private long answered;
    private boolean dead;
    private long deadSince;
  }

  private final Map<InetSocketAddress, Resolver> resolvers =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<InetSocketAddress, Resolver> eldest) {
          return size() > MAX_RESOLVERS;
        }
      };

  private final int skipMillis;

  /** {@code skipMillis}: how long a dead resolver is skipped, {@link #SKIP_MILLIS}. */
  DeadResolvers(int skipMillis) {
    this.skipMillis = skipMillis;
  }

  /** The resolver answered any query of any client. */
  void answered(InetSocketAddress server, long now) {
    Resolver resolver = resolvers.computeIfAbsent(server, s -> new Resolver());
    resolver.answeredOnce = true;
    resolver.answered = now;
    resolver.dead = false;
  }

  /**
   * A query to the resolver timed out.
   *
   * @param asked when the query was first sent
   */
  void timedOut(InetSocketAddress server, long asked, long now) {
    Resolver resolver = resolvers.computeIfAbsent(server, s -> new Resolver());
    if (!resolver.answeredOnce || resolver.answered - asked < 0) {
      resolver.dead = true;
      resolver.deadSince = now;
    }
  }

  boolean isDead(InetSocketAddress server, long now) {
    Resolver resolver = resolvers.get(server);
    return resolver != null
        && resolver.dead
        && now - resolver.deadSince < TimeUnit.MILLISECONDS.toNanos(skipMillis);
  }

  /** The servers in order without dead ones; if all are dead, all, the last to answer first. */
  List<InetSocketAddress> selectServers(List<InetSocketAddress> servers, long now) {
    List<InetSocketAddress> alive =
        servers.stream().filter(server -> !isDead(server, now)).toList();
    return alive.isEmpty()
        ? servers.stream()
            .sorted(Comparator.comparingLong(server -> sinceAnswer(server, now)))
            .toList()
        : alive;
  }

  private long sinceAnswer(InetSocketAddress server, long now) {
    Resolver resolver = resolvers.get(server);
    return resolver == null || !resolver.answeredOnce ? Long.MAX_VALUE : now - resolver.answered;
  }

  void clear() {
    resolvers.clear();
  }
}
