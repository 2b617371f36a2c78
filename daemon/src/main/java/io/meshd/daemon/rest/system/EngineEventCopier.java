package io.meshd.daemon.rest.system;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.cluster.control.DocumentLines;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.dataplane.sys.thread.AlignedSleep;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Copies the Engine's events to a client. Ends the client's stream when the Engine stops, as Docker
 * does, and when an absent Engine has come: containers may have changed without an event, so
 * clients list them again when they reconnect.
 */
final class EngineEventCopier {
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** This filter is applied here, because the Engine knows other IDs. */
  private static final String NETWORK = "network";

  private final Engine engine;
  private final NetworkEventIds ids;
  private final Clock clock;

  EngineEventCopier(Engine engine, NetworkEventIds ids, Clock clock) {
    this.engine = engine;
    this.ids = ids;
    this.clock = clock;
  }

  /**
   * Blocks until the Engine's part is over.
   *
   * @param until the end of the client's stream, or null
   * @param end ends the client's stream
   */
  void copy(
      Exchange exchange,
      Filters filters,
      @Nullable Instant until,
      DocumentLines lines,
      Runnable end) {
    try {
      if (answers()) {
        copy(exchange, filters, lines);
      } else {
        await(until);
      }
      end.run();
    } catch (ApiException _) {
      // The Engine refuses the request. The cluster's events go on.
    } catch (InterruptedException _) {
      // the client has disconnected
    }
  }

  private boolean answers() {
    try {
      var _ = engine.version();
      return true;
    } catch (IOException | ApiException _) {
      return false;
    }
  }

  private void copy(Exchange exchange, Filters filters, DocumentLines lines) {
    try (EngineAnswer answer = engine.stream(exchange, target(exchange, filters));
        BufferedReader in =
            new BufferedReader(new InputStreamReader(answer.okBody(), StandardCharsets.UTF_8))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        JsonNode event = Json.MAPPER.readTree(line);
        boolean changed = ids.replace(event);
        if (filters.any(NETWORK, reference -> isAbout(event, reference))) {
          lines.write(changed ? Json.bytes(event) : line.getBytes(StandardCharsets.UTF_8));
        }
      }
    } catch (IOException _) {
      // the Engine has stopped, or the client has disconnected
    }
  }

  private static String target(Exchange exchange, Filters filters) {
    Map<String, List<String>> others = new HashMap<>(filters.values());
    others.remove(NETWORK);
    StringJoiner query = new StringJoiner("&", exchange.path() + "?", "");
    query.add("filters=" + Engine.query(others));
    for (String name : List.of("since", "until")) {
      String time = exchange.query(name);
      if (time != null) {
        query.add(name + "=" + URLEncoder.encode(time, StandardCharsets.UTF_8));
      }
    }
    return query.toString();
  }

  /** As in the Engine, whatever the event's type is (moby events/filter.go, fuzzyMatchName). */
  private static boolean isAbout(JsonNode event, String reference) {
    return event.at("/Actor/ID").asText().startsWith(reference)
        || event.at("/Actor/Attributes/name").asText().startsWith(reference);
  }

  /** Waits for an Engine, or for the end of the client's stream. */
  private void await(@Nullable Instant until) throws InterruptedException {
    do {
      Duration pause = AlignedSleep.untilTick(RETRY_INTERVAL);
      if (until != null) {
        Duration left = Duration.between(Instant.now(clock), until);
        if (!left.isPositive()) {
          return;
        }
        pause = left.compareTo(pause) < 0 ? left : pause;
      }
      Thread.sleep(pause);
    } while (!engine.hasSocket() || !answers());
  }
}
