package io.meshd.daemon.rest.system;

import io.meshd.api.Events;
import io.meshd.api.Json;
import io.meshd.daemon.cluster.control.DocumentLines;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.rest.system.ClusterEvents.Event;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code /events}: streams the cluster's changes (on managers only, as Docker does) and the
 * Engine's events as they come, one JSON document per line.
 */
public final class EventRoutes {
  /** Filters that only the Engine's events can match. */
  private static final Set<String> ENGINE_FILTERS =
      Set.of("container", "image", "volume", "daemon", "plugin");

  private static final Set<String> FILTERS =
      Set.of(
          "container",
          "image",
          "volume",
          "daemon",
          "plugin",
          "secret",
          "config",
          "type",
          "event",
          "scope",
          "label",
          "service",
          "node",
          "network");

  /** Most events that wait for a slow client; one more ends its stream. */
  private static final int MAX_WAITING = 4096;

  /** Follows the last event of a stream that ends. */
  private static final Event END = new Event("", "", "", Map.of(), Instant.MAX);

  private final SwarmControl control;
  private final ClusterEvents events;
  private final EngineEventCopier ofEngine;
  private final Clock clock;

  public EventRoutes(SwarmControl control, ClusterEvents events, Engine engine, Clock clock) {
    this.control = control;
    this.events = events;
    this.ofEngine =
        new EngineEventCopier(engine, new NetworkEventIds(engine, control::state, events), clock);
    this.clock = clock;
  }

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "GET", "/events", this::stream);
  }

  private void stream(Exchange exchange) throws IOException, InterruptedException {
    Filters filters = Filters.of(exchange, FILTERS);
    Instant since = time(exchange, "since");
    Instant until = time(exchange, "until");
    DocumentLines lines = new DocumentLines(exchange);
    BlockingQueue<Event> waiting = new ArrayBlockingQueue<>(MAX_WAITING);
    Thread reader = Thread.currentThread();
    Consumer<Event> listener =
        event -> {
          if (!waiting.offer(event)) {
            reader.interrupt();
          }
        };
    // On its own thread, as the Engine's response begins only with its first event.
    Thread engineReader =
        Thread.ofVirtual()
            .name("engine-events")
            .unstarted(
                () -> ofEngine.copy(exchange, filters, until, lines, () -> listener.accept(END)));
    exchange.onDisconnect(
        () -> {
          reader.interrupt();
          engineReader.interrupt();
        });
    engineReader.start();
    streamCluster(filters, since, until, lines, waiting, listener);
    engineReader.join();
  }

  private void streamCluster(
      Filters filters,
      @Nullable Instant since,
      @Nullable Instant until,
      DocumentLines lines,
      BlockingQueue<Event> waiting,
      Consumer<Event> listener)
      throws IOException, InterruptedException {
    boolean manager = control.localStatus().manager();
    try {
      for (Event event : events.subscribe(listener)) {
        if (manager
            && (since != null || until != null)
            && (since == null || !event.time().isBefore(since))
            && matches(event, until, filters)) {
          lines.write(line(event));
        }
      }
      while (until == null || Instant.now(clock).isBefore(until)) {
        Event event =
            waiting.poll(
                until == null
                    ? Long.MAX_VALUE
                    : Math.max(1, Duration.between(Instant.now(clock), until).toMillis()),
                TimeUnit.MILLISECONDS);
        if (END.equals(event)) {
          return;
        }
        if (manager && event != null && matches(event, until, filters)) {
          lines.write(line(event));
        }
      }
    } finally {
      events.unsubscribe(listener);
    }
  }

  private static boolean matches(Event event, @Nullable Instant until, Filters filters) {
    return (until == null || !event.time().isAfter(until))
        && ENGINE_FILTERS.stream().allMatch(key -> filters.get(key).isEmpty())
        && filters.any("type", event.type()::equals)
        && filters.any("event", event.action()::equals)
        && filters.any("scope", "swarm"::equals)
        && filters.labels("label", event.attributes())
        && about(event, "service", filters)
        && about(event, "node", filters)
        && about(event, "network", filters)
        && about(event, "secret", filters)
        && about(event, "config", filters);
  }

  /**
   * Whether a filter is a prefix of the event's ID or name (moby events/filter.go, fuzzyMatchName).
   */
  private static boolean about(Event event, String noun, Filters filters) {
    return filters.any(
        noun,
        reference ->
            event.type().equals(noun)
                && (event.id().startsWith(reference)
                    || event.attributes().getOrDefault("name", "").startsWith(reference)));
  }

  private static byte[] line(Event event) {
    return Json.bytes(
        new Events.Message(
            null,
            null,
            null,
            event.type(),
            event.action(),
            new Events.Actor(event.id(), event.attributes()),
            "swarm",
            event.time().getEpochSecond(),
            ChronoUnit.NANOS.between(Instant.EPOCH, event.time())));
  }

  /** A time in seconds since 1970, with or without a fraction, as Docker's CLI sends it. */
  private static @Nullable Instant time(Exchange exchange, String name) {
    String text = exchange.query(name);
    if (text == null || text.isEmpty() || text.equals("0")) {
      return null;
    }
    if (!text.matches("[0-9]{1,12}(\\.[0-9]{1,9})?")) {
      throw new ApiException(
          400, "invalid %s '%s': expected a Unix timestamp in seconds".formatted(name, text));
    }
    BigDecimal seconds = new BigDecimal(text);
    return Instant.ofEpochSecond(
        seconds.longValue(), seconds.remainder(BigDecimal.ONE).movePointRight(9).longValue());
  }
}
