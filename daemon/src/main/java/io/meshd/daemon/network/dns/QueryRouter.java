package io.meshd.daemon.network.dns;

import io.meshd.daemon.host.linux.ResolvConf;
import io.netty.channel.EventLoop;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether and where a query is forwarded. Resolvers on the client's own loopback are left
 * to the client, which has them in its resolv.conf after this server. Queries that a container
 * sends to 127.0.0.11 go to {@link EngineForwarder}. Any thread.
 */
final class QueryRouter {
  /** Limit for the queries that wait for {@link #isolation}. */
  private static final int MAX_UNCONFIRMED = 256;

  private final EngineForwarder engine;
  private final EventLoop outside;
  private final DnsCounters counters;
  private final Semaphore unconfirmed = new Semaphore(MAX_UNCONFIRMED);
  private volatile Predicate<Path> isolation = _ -> true;
  private final Forwarder forwarder;
  private final Supplier<List<String>> nodeResolvers;
  private final LimitedClients limitedClients = new LimitedClients();
  private final HeldQueries held = new HeldQueries();

  /**
   * @param outside loop in the host namespace
   * @param nodeResolvers for clients that have none of their own; read for each query
   */
  QueryRouter(
      EventLoop outside,
      Supplier<List<String>> nodeResolvers,
      DnsCounters counters,
      TimeLimits limits) {
    this.forwarder = new Forwarder(outside, nodeResolvers, limitedClients, counters, limits);
    this.engine = new EngineForwarder(outside, limitedClients, counters);
    this.outside = outside;
    this.counters = counters;
    this.nodeResolvers = nodeResolvers;
  }

  HeldQueries held() {
    return held;
  }

  /** See {@link NodeNames#confirmIsolationBy}. */
  void confirmIsolationBy(Predicate<Path> test) {
    isolation = test;
  }

  /** Returns the client without doubt about its isolation; may block. */
  DnsClient confirm(DnsClient client) {
    return client.confirm(isolation);
  }

  /**
   * @param callback called once, on any thread; null: no resolver answered
   */
  void ask(DnsQuery query, DnsClient client, Consumer<@Nullable UpstreamAnswer> callback) {
    Path sandbox = client.sandbox();
    if (sandbox != null && client.viaEngine()) {
      engine.ask(query, client.name(), sandbox, callback);
    } else if (!client.mayBeIsolated()) {
      askResolvers(query, client, callback);
    } else if (unconfirmed.tryAcquire()) {
      // From the host's namespace, because starting a virtual thread may create its carrier.
      outside.execute(
          () -> Thread.startVirtualThread(() -> askUnlessIsolated(query, client, callback)));
    } else {
      counters.count(DnsCounter.FORWARD_OVERFLOW);
      callback.accept(null);
    }
  }

  private void askUnlessIsolated(
      DnsQuery query, DnsClient client, Consumer<@Nullable UpstreamAnswer> callback) {
    try {
      if (confirm(client).isolated()) {
        counters.count(DnsCounter.FORWARD_FAILED);
        callback.accept(null);
      } else {
        askResolvers(query, client, callback);
      }
    } finally {
      unconfirmed.release();
    }
  }

  private void askResolvers(
      DnsQuery query, DnsClient asking, Consumer<@Nullable UpstreamAnswer> callback) {
    List<String> own = ResolvConf.loopback(asking.resolvers());
    DnsClient client =
        asking.with(asking.resolvers().stream().filter(one -> !own.contains(one)).toList());
    if (client.resolvers().isEmpty() && !own.isEmpty()) {
      callback.accept(null);
    } else if (!client.resolvers().isEmpty() && client.taskNetns() == null) {
      counters.count(DnsCounter.FORWARD_FAILED); // from the host it would bypass the task's rules
      callback.accept(null);
    } else {
      forwarder.ask(query, client, callback);
    }
  }

  boolean hasResolver(DnsClient client) {
    return client.viaEngine() || !client.resolvers().isEmpty() || !nodeResolvers.get().isEmpty();
  }

  /** Tasks and containers whose queries were refused because too many were waiting. */
  List<LimitedClient> limitedClients() {
    return limitedClients.all();
  }
}
