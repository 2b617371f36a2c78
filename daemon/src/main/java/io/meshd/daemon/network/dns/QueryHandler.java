package io.meshd.daemon.network.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns a received message into its answer, from the zones or through the {@link QueryRouter}. The
 * UDP and TCP sides of a listening address share one instance, on one event loop.
 */
final class QueryHandler {
  /** Finds the client of an address; null for an unknown one. */
  interface Clients {
    @Nullable DnsClient find(InetAddress address);
  }

  private final Clients clients;
  private final Responder responder;
  private final QueryRouter router;
  private final DnsCounters counters;

  QueryHandler(Clients clients, QueryRouter router, DnsCounters counters) {
    this.clients = clients;
    this.responder = new Responder(counters);
    this.router = router;
    this.counters = counters;
  }

  DnsCounters counters() {
    return counters;
  }

  /**
   * Answers a message, unless it is no query.
   *
   * @param message stays the caller's
   * @param largest limit for the answer in bytes on this transport; 0: the client's own limit
   * @param answers takes each answer with its ownership, on the channel's loop, perhaps later
   */
  void handle(
      ByteBuf message,
      InetSocketAddress from,
      int largest,
      Channel channel,
      Consumer<ByteBuf> answers) {
    DnsQuery query = QueryReader.read(message);
    if (query == null) {
      counters.count(DnsCounter.DROPPED_NO_QUERY);
      return;
    }
    int limit = largest == 0 ? query.udpSize() : largest;
    if (router.held().covers(query.name())) {
      Runnable later = () -> respond(query, from, limit, channel, answers);
      router.held().hold(() -> channel.eventLoop().execute(later));
    } else {
      respond(query, from, limit, channel, answers);
    }
  }

  private void respond(
      DnsQuery query,
      InetSocketAddress from,
      int limit,
      Channel channel,
      Consumer<ByteBuf> answers) {
    DnsClient client = clients.find(from.getAddress());
    ByteBuf out = buffer(channel.alloc());
    boolean answered = responder.answer(query, client, limit, out);
    if (answered) {
      answers.accept(out);
      return;
    }
    if (client != null && SingleLabelName.matches(query) && !router.hasResolver(client)) {
      counters.count(DnsCounter.NO_SUCH_NAME);
      responder.write(query, DnsResponseCode.NXDOMAIN, true, out);
      answers.accept(out);
      return;
    }
    out.release();
    if (client != null) {
      router.ask(
          query,
          client,
          answer ->
              channel
                  .eventLoop()
                  .execute(() -> writeForwarded(query, answer, limit, channel, answers)));
    }
  }

  private static ByteBuf buffer(ByteBufAllocator allocator) {
    return allocator.ioBuffer(DnsQuery.PLAIN_UDP_SIZE);
  }

  private void writeForwarded(
      DnsQuery query,
      @Nullable UpstreamAnswer answer,
      int limit,
      Channel channel,
      Consumer<ByteBuf> answers) {
    if (!channel.isActive()) {
      counters.count(DnsCounter.DROPPED_GONE);
      return;
    }
    ByteBuf out = buffer(channel.alloc());
    if (answer == null) {
      responder.write(query, DnsResponseCode.SERVFAIL, false, out);
    } else {
      counters.count(DnsCounter.ANSWERED_OUTSIDE);
      DnsResponseCode absent =
          SingleLabelName.matches(query) ? SingleLabelName.codeForAbsent(query, answer) : null;
      if (absent != null) {
        responder.write(query, absent, false, out);
      } else if (answer.length() > limit) {
        responder.writeTruncated(query, DnsResponseCode.valueOf(answer.responseCode()), out);
      } else {
        answer.write(query, System.nanoTime(), out);
      }
    }
    answers.accept(out);
  }

  /** Finds a network's clients by their addresses. */
  static Clients clientsOf(NetworkNames names) {
    return address -> names.clients().get(bits(address));
  }

  /** Big-endian, as {@link Inet4Address#hashCode} specifies; 0 unless it is an IPv4 address. */
  static int bits(InetAddress address) {
    return address instanceof Inet4Address four ? four.hashCode() : 0;
  }
}
