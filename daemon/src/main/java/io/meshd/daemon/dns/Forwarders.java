package io.meshd.daemon.dns;

import io.meshd.daemon.host.linux.ResolvConf;
import io.netty.channel.EventLoop;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Forwards each query from the namespace that reaches its resolvers. Resolvers of {@code --dns} on
 * a network of the client are asked from the node namespace, which is on all networks of the node;
 * all others from the host's. If a client has both kinds, the kind of its first resolver is asked
 * first, and the other one if none answers. Resolvers on the client's own loopback are left to the
 * client, which has them in its resolv.conf after this server. Queries that a container sends to
 * 127.0.0.11 go to {@link EngineForwarder}. Any thread.
 */
final class Forwarders {
  /** Limit for the queries that wait for {@link #isolation}. */
  private static final int MAX_UNCONFIRMED = 256;

  private final Forwarder networks;
  private final EngineForwarder engine;
  private final EventLoop outside;
  private final DnsCounters counters;
  private final Semaphore unconfirmed = new Semaphore(MAX_UNCONFIRMED);
  private volatile Predicate<Path> isolation = _ -> true;
  private final Forwarder host;
  private final Supplier<List<String>> nodeResolvers;
  private final LimitedClients limitedClients = new LimitedClients();

  /**
   * @param inside loop in the node namespace
   * @param outside loop in the host namespace
   * @param nodeResolvers for clients that have none of their own; read for each query
   */
  Forwarders(
      EventLoop inside,
      EventLoop outside,
      Supplier<List<String>> nodeResolvers,
      DnsCounters counters,
      TimeLimits limits) {
    this.networks = new Forwarder(inside, List::of, limitedClients, counters, limits);
    this.host = new Forwarder(outside, nodeResolvers, limitedClients, counters, limits);
    this.engine = new EngineForwarder(outside, limitedClients, counters);
    this.outside = outside;
    this.counters = counters;
    this.nodeResolvers = nodeResolvers;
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
    } else if (sandbox == null || !client.isolated()) {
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
      return;
    }
    Map<Boolean, List<String>> byPlace =
        client.resolvers().stream().collect(Collectors.partitioningBy(client::reachesOnNetwork));
    List<String> onNetworks = byPlace.getOrDefault(true, List.of());
    List<String> others = byPlace.getOrDefault(false, List.of());
    if (onNetworks.isEmpty()) {
      host.ask(query, client, callback);
    } else if (others.isEmpty()) {
      networks.ask(query, client, callback);
    } else if (client.reachesOnNetwork(client.resolvers().getFirst())) {
      DnsClient next = client.with(others);
      networks.ask(query, client.with(onNetworks), orElse(host, query, next, callback));
    } else {
      DnsClient next = client.with(onNetworks);
      host.ask(query, client.with(others), orElse(networks, query, next, callback));
    }
  }

  private static Consumer<@Nullable UpstreamAnswer> orElse(
      Forwarder second,
      DnsQuery query,
      DnsClient client,
      Consumer<@Nullable UpstreamAnswer> callback) {
    return answer -> {
      if (answer == null) {
        second.ask(query, client, callback);
      } else {
        callback.accept(answer);
      }
    };
  }

  boolean hasResolver(DnsClient client) {
    return client.viaEngine() || !client.resolvers().isEmpty() || !nodeResolvers.get().isEmpty();
  }

  /** Tasks and containers whose queries were refused because too many were waiting. */
  List<LimitedClient> limitedClients() {
    return limitedClients.all();
  }
}
