package io.meshd.daemon.network.dns;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a container's queries to the Engine's DNS server in that container. It has the names on
 * the Engine's own networks, and handles {@code --dns}, {@code --link} and external DNS as on any
 * network. Nothing is cached: those names change at any time, whatever their TTL.
 */
final class EngineForwarder {
  static final String ADDRESS = "127.0.0.11";
  static final int PORT = 53;

  /** Marks forwarded queries, which {@link ContainerResolver} must not redirect again. */
  static final String SOURCE = "127.0.53.53";

  /** The Engine asks up to three servers, for 4 s each. */
  private static final int LIMIT_MILLIS = 13_000;

  private static final List<InetSocketAddress> SERVER =
      List.of(new InetSocketAddress(InetAddress.ofLiteral(ADDRESS), PORT));

  private final EventLoop loop;
  private final LimitedClients limitedClients;
  private final DnsCounters counters;

  /** Used on the loop only. */
  private final QueryShares<Waiting> shares = new QueryShares<>();

  EngineForwarder(EventLoop loop, LimitedClients limitedClients, DnsCounters counters) {
    this.loop = loop;
    this.limitedClients = limitedClients;
    this.counters = counters;
  }

  /**
   * Forwards a query; any thread.
   *
   * @param sandbox the client's network namespace
   * @param callback called once on the loop; null: the Engine did not answer
   */
  void ask(
      DnsQuery query, String client, Path sandbox, Consumer<@Nullable UpstreamAnswer> callback) {
    loop.execute(() -> begin(new Waiting(query, client, sandbox, callback)));
  }

  private void begin(Waiting waiting) {
    Waiting refused = shares.take(waiting.client, waiting);
    if (refused != null) {
      counters.count(shares.isFull() ? DnsCounter.FORWARD_OVERFLOW : DnsCounter.FORWARD_OVER_SHARE);
      limitedClients.count(refused.client);
      refused.exchange.close();
      refused.callback.accept(null);
    }
    if (!waiting.equals(refused)) {
      waiting.exchange.start();
    }
  }

  private static Bootstrap socketIn(Path sandbox, boolean tcp) {
    return UpstreamExchange.Sockets.in(sandbox, tcp).localAddress(InetAddress.ofLiteral(SOURCE), 0);
  }

  private final class Waiting {
    private final String client;
    private final Consumer<@Nullable UpstreamAnswer> callback;
    private final UpstreamExchange exchange;

    Waiting(
        DnsQuery query, String client, Path sandbox, Consumer<@Nullable UpstreamAnswer> callback) {
      this.client = client;
      this.callback = callback;
      this.exchange =
          new UpstreamExchange(
              loop,
              (_, tcp) -> socketIn(sandbox, tcp),
              query,
              SERVER,
              1,
              () -> LIMIT_MILLIS,
              new DeadResolvers(0),
              counters,
              this::done);
    }

    private void done(@Nullable UpstreamAnswer answer) {
      shares.free(client, this);
      if (answer == null || answer.responseCode() == DnsResponseCode.SERVFAIL.intValue()) {
        counters.count(DnsCounter.FORWARD_FAILED);
      }
      callback.accept(answer);
    }
  }
}
