package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import io.meshd.dataplane.sys.thread.Supervisor;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Listens to the Engine's events, again after each interruption. */
public final class EngineEvents implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EngineEvents.class);

  private final Engine engine;
  private final Map<String, List<String>> filters;
  private final Consumer<Boolean> present;
  private final Consumer<JsonNode> listener;
  private final Thread thread;

  /**
   * @param name of the thread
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
    this.thread = Thread.ofVirtual().name(name).unstarted(Supervisor.restarting(this::run));
  }

  public void start() {
    thread.start();
  }

  private void run() {
    while (!Thread.currentThread().isInterrupted()) {
      long now = Instant.now().getEpochSecond();
      try {
        var _ = engine.version();
        Engine.noteChange();
        present.accept(true);
        listen(now);
      } catch (IOException | ApiException e) {
        LOG.debug("cannot read Docker Engine events: {}", e.toString());
      }
      Engine.noteChange();
      present.accept(false);
      try {
        PeriodicCheck.awaitTrue(engine::hasSocket);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private void listen(long since) throws IOException {
    try (EngineAnswer events = engine.events(filters, since);
        MappingIterator<JsonNode> each =
            Json.MAPPER.readerFor(JsonNode.class).readValues(events.body())) {
      while (each.hasNextValue()) {
        listener.accept(each.nextValue());
      }
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
