package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Passes execs in containers to the Engine, and reports none as successful whose output was cut.
 * Docker's stream has no end marker, so a client cannot tell its end from a restart of meshd. It
 * then asks for the exit code, and takes that of a running command for 0.
 */
final class EngineExecs {
  private static final int MAX_KEPT = 1024;

  private final Engine engine;

  /** IDs of the latest execs whose output this daemon passes on, or has passed on completely. */
  private final SequencedSet<String> intact = new LinkedHashSet<>();

  EngineExecs(Engine engine) {
    this.engine = engine;
  }

  void start(Exchange exchange) throws IOException, InterruptedException {
    String id = exchange.param("id");
    note(id, true);
    engine.pass(exchange, exchange.path(), exchange.body(), whole -> note(id, whole));
  }

  void inspect(Exchange exchange) throws IOException, InterruptedException {
    JsonNode exec = isIntact(exchange.param("id")) ? null : engine.find(exchange.path());
    if (exec != null
        && exec.path("OpenStdout").asBoolean()
        && exec.path("Pid").asLong() > 0
        && exec.path("ExitCode").asInt() == 0) {
      throw new ApiException(
          409,
          "the command's output may be incomplete, because it was started at another socket, or meshd has restarted or was overloaded; the command "
              + (exec.path("Running").asBoolean() ? "is still running" : "has exited with 0"));
    }
    engine.pass(exchange);
  }

  private synchronized boolean isIntact(String id) {
    return intact.contains(id);
  }

  private synchronized void note(String id, boolean whole) {
    intact.remove(id);
    if (whole && intact.add(id) && intact.size() > MAX_KEPT) {
      intact.removeFirst();
    }
  }
}
