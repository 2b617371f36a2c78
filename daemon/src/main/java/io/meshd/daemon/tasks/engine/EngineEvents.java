package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Listens to the Engine's events, again after each interruption. */
public final class EngineEvents implements AutoCloseable {

  private final Engine engine;
  private final Map<String, List<String>> filters;
  private final Consumer<Boolean> present;
  private final Consumer<JsonNode> listener;
  private final ControlLoop loop;

  /**
   * @param name of the loop
   * @param filters as {@link Engine#events} takes them
   * @param present told true when the Engine answers again, so that anything may have changed, and
   *     false after an interruption or a vain attempt
   */
  public EngineEvents(
      Engine engine,
      String name,
      Map<String, List<String>> filters,
      Consumer<Boolean> present,
      Consumer<JsonNode> listener) {
    this.engine = engine;
    this.filters = filters;
    this.present = present;
    this.listener = listener;
    loop =
        new ControlLoop(name, "read the Docker Engine's events", this::follow)
            .when(engine::hasSocket)
            .retryWith(Backoff.everySecond())
            .neverStuck()
            .quiet();
  }

  public void start() {
    loop.start();
  }

  private void follow() throws IOException {
    long now = Instant.now().getEpochSecond();
    try {
      var _ = engine.version();
      Engine.noteChange();
      present.accept(true);
      loop.succeeded();
      listen(now);
    } catch (NoEngineException _) {
      // A node needs none.
    } catch (ApiException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      Engine.noteChange();
      present.accept(false);
    }
  }

  private void listen(long since) throws IOException {
    try (EngineAnswer events = engine.events(filters, since);
        MappingIterator<JsonNode> each =
            Json.MAPPER.readerFor(JsonNode.class).readValues(events.okBody())) {
      while (each.hasNextValue()) {
        listener.accept(each.nextValue());
      }
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
