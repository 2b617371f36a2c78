package io.meshd.daemon.network.dns;

import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards queries to upstream resolvers.
 *
 * <p>Theory of operation. Everything runs on one event loop, in the host's namespace. A query is
 * answered from the cache, or joins the same query of another client that is in flight, or starts
 * an {@link UpstreamExchange}: up to {@value #MAX_SERVERS} servers in order, two rounds, {@value
 * UpstreamExchange#ATTEMPT_MILLIS} ms each. Dead servers are skipped ({@link DeadResolvers}). If
 * all are dead, each is asked once, so that the query fails before the client's own time-out. The
 * number of waiting queries is limited for each client ({@link QueryShares}); further ones get
 * SERVFAIL at once.
 *
 * <p>A task's own resolvers are asked by {@link TaskUpstreams}. Policy and the resolver may treat
 * each task differently, so tasks share nothing of such queries. They are not cached, so that a
 * changed rule applies immediately.
 */
final class Forwarder {
  private static final int MAX_SERVERS = 3; // resolv.conf(5), MAXNS
  private static final int ROUNDS = 2;
  private static final int PORT = 53;

  /** Limit for the tasks whose dead resolvers are remembered. */
  private static final int MAX_TASKS = 1024;

  private final EventLoop loop;
  private final Supplier<List<String>> nodeResolvers;
  private final DnsCounters counters;
  private final LimitedClients limitedClients;
  private final TimeLimits limits;

  // Used on the loop only.
  private final UpstreamCache cache = new UpstreamCache();
  private final Map<UpstreamKey, InFlight> inFlight = new HashMap<>();
  private final QueryShares<WaitingQuery> shares = new QueryShares<>();
  private final DeadResolvers deadResolvers;
  private final SequencedMap<Path, DeadResolvers> deadByTask = new LinkedHashMap<>(16, 0.75f, true);
  private List<String> lastResolvers = List.of();

  private static final class WaitingQuery {
    private final UpstreamKey key;
    private final String client;
    private final Consumer<@Nullable UpstreamAnswer> callback;

    WaitingQuery(UpstreamKey key, String client, Consumer<@Nullable UpstreamAnswer> callback) {
      this.key = key;
      this.client = client;
      this.callback = callback;
    }
  }

  /** A query in flight, and all waiting queries that it will answer. */
  private record InFlight(UpstreamExchange exchange, Set<WaitingQuery> waiting) {}

  /**
   * @param loop in the host's namespace
   * @param nodeResolvers the node's resolvers, addresses with or without {@code #port}; read for
   *     each query
   * @param limitedClients records clients that exceed their limit
   */
  Forwarder(
      EventLoop loop,
      Supplier<List<String>> nodeResolvers,
      LimitedClients limitedClients,
      DnsCounters counters,
      TimeLimits limits) {
    this.loop = loop;
    this.nodeResolvers = nodeResolvers;
    this.limitedClients = limitedClients;
    this.counters = counters;
    this.limits = limits;
    this.deadResolvers = new DeadResolvers(limits.skipMillis());
  }

  /**
   * Forwards a query; any thread.
   *
   * @param client its own resolvers are asked instead of the node's, if it has any
   * @param callback called once on the forwarder's loop; null: no resolver answered
   */
  void ask(DnsQuery query, DnsClient client, Consumer<@Nullable UpstreamAnswer> callback) {
    loop.execute(() -> begin(query, client, callback));
  }

  private void begin(
      DnsQuery query, DnsClient client, Consumer<@Nullable UpstreamAnswer> callback) {
    List<String> node = nodeResolvers.get();
    if (!node.equals(lastResolvers)) {
      // Other resolvers may give other answers.
      lastResolvers = node;
      cache.clear();
      deadResolvers.clear();
    }
    long now = System.nanoTime();
    UpstreamKey key = UpstreamKey.of(query, client);
    UpstreamAnswer kept = cache.get(key, now);
    if (kept != null) {
      counters.count(DnsCounter.FORWARD_CACHED);
      callback.accept(kept);
      return;
    }
    WaitingQuery waiting = new WaitingQuery(key, client.name(), callback);
    WaitingQuery refused = shares.take(waiting.client, waiting);
    if (refused != null) {
      refuse(refused);
    }
    if (!waiting.equals(refused)) {
      joinOrStart(query, waiting, client, now);
    }
  }

  private void refuse(WaitingQuery waiting) {
    counters.count(shares.isFull() ? DnsCounter.FORWARD_OVERFLOW : DnsCounter.FORWARD_OVER_SHARE);
    limitedClients.count(waiting.client);
    InFlight same = inFlight.get(waiting.key);
    if (same != null && same.waiting.remove(waiting) && same.waiting.isEmpty()) {
      inFlight.remove(waiting.key);
      same.exchange.close();
    }
    waiting.callback.accept(null);
  }

  private void joinOrStart(DnsQuery query, WaitingQuery waiting, DnsClient client, long now) {
    InFlight same = inFlight.get(waiting.key);
    if (same != null) {
      counters.count(DnsCounter.FORWARD_JOINED);
      same.waiting.add(waiting);
      return;
    }
    List<String> resolvers = client.resolvers().isEmpty() ? lastResolvers : client.resolvers();
    Path netns = waiting.key.netns();
    DeadResolvers dead = netns == null ? deadResolvers : deadFor(netns);
    List<InetSocketAddress> servers = servers(resolvers, dead, now);
    Set<WaitingQuery> all = new LinkedHashSet<>(Set.of(waiting));
    int rounds = servers.isEmpty() || dead.isDead(servers.getFirst(), now) ? 1 : ROUNDS;
    UpstreamExchange exchange =
        new UpstreamExchange(
            loop,
            netns == null ? UpstreamExchange.Sockets.OF_LOOP : new TaskUpstreams(client, netns),
            query,
            servers,
            rounds,
            limits.attemptMillis(),
            dead,
            counters,
            answer -> end(waiting.key, answer));
    inFlight.put(waiting.key, new InFlight(exchange, all));
    exchange.start();
  }

  private DeadResolvers deadFor(Path netns) {
    DeadResolvers dead =
        deadByTask.computeIfAbsent(netns, _ -> new DeadResolvers(limits.skipMillis()));
    if (deadByTask.size() > MAX_TASKS) {
      deadByTask.pollFirstEntry();
    }
    return dead;
  }

  private void end(UpstreamKey key, @Nullable UpstreamAnswer answer) {
    if (answer == null) {
      counters.count(DnsCounter.FORWARD_FAILED);
    } else if (key.netns() == null) {
      cache.put(key, answer, System.nanoTime());
    }
    InFlight ended = inFlight.remove(key);
    if (ended != null) {
      ended.waiting.forEach(waiting -> shares.free(waiting.client, waiting));
      ended.waiting.forEach(waiting -> waiting.callback.accept(answer));
    }
  }

  /** Servers to ask, in order, without dead ones. */
  private static List<InetSocketAddress> servers(
      List<String> resolvers, DeadResolvers dead, long now) {
    List<InetSocketAddress> servers =
        resolvers.stream().map(Forwarder::server).filter(Objects::nonNull).toList();
    return dead.selectServers(servers, now).stream().limit(MAX_SERVERS).toList();
  }

  /** Null if the text is no address. */
  static @Nullable InetSocketAddress server(String resolver) {
    int hash = resolver.indexOf('#');
    try {
      int port = hash < 0 ? PORT : Integer.parseInt(resolver.substring(hash + 1));
      String address = hash < 0 ? resolver : resolver.substring(0, hash);
      return new InetSocketAddress(InetAddress.ofLiteral(address), port);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
