package io.meshd.daemon.cluster.control;

import io.meshd.dataplane.RoundTrip;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * HTTP clients by their time limit for TCP and TLS together, which the JDK fixes for each. The one
 * with the usual limit always exists. Each has a thread, so those for slow links are shut down once
 * no call has asked for them for a minute; their running calls finish. Not thread-safe.
 */
final class ClientsByLimit {
  private static final Duration IDLE = Duration.ofMinutes(1);

  private record Used(HttpClient client, long nanos) {}

  private final Duration usualLimit;
  private final Function<Duration, HttpClient> open;
  private final LongSupplier nanoTime;
  private final HttpClient usual;
  private final Map<Duration, Used> slow = new HashMap<>();

  ClientsByLimit(Duration usualLimit, Function<Duration, HttpClient> open, LongSupplier nanoTime) {
    this.usualLimit = usualLimit;
    this.open = open;
    this.nanoTime = nanoTime;
    this.usual = open.apply(usualLimit);
  }

  HttpClient over(RoundTrip link) {
    // The limit doubles, so that there are few clients. The usual one has half of it to spare.
    Duration limit = usualLimit;
    Duration needed = link.extend(limit.dividedBy(2), 2);
    while (limit.compareTo(needed) < 0) {
      limit = limit.multipliedBy(2);
    }
    long now = nanoTime.getAsLong();
    HttpClient client = limit.equals(usualLimit) ? usual : useSlow(limit, now);
    for (var all = slow.values().iterator(); all.hasNext(); ) {
      Used next = all.next();
      if (now - next.nanos > IDLE.toNanos()) {
        all.remove();
        next.client.shutdown();
      }
    }
    return client;
  }

  private HttpClient useSlow(Duration limit, long now) {
    Used before = slow.get(limit);
    HttpClient client = before == null ? open.apply(limit) : before.client;
    slow.put(limit, new Used(client, now));
    return client;
  }

  List<HttpClient> all() {
    return Stream.concat(Stream.of(usual), slow.values().stream().map(Used::client)).toList();
  }
}
