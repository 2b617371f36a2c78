package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.meshd.api.Json;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits the log of a new container whose driver is {@code json-file}, unless its service or the
 * Engine sets a limit.
 *
 * <p>The Engine shows its default options only in a created container. So the first container after
 * each start of the Engine is created as it was asked for, and again if it turns out to have no
 * limit.
 */
final class LogLimit {
  private static final String DRIVER = "json-file";
  private static final Map<String, String> OPTIONS = Map.of("max-size", "20m", "max-file", "5");

  /** How long other tasks wait for the first container's result, before they find it themselves. */
  private static final long WAIT_SECONDS = 2;

  /** Creates a container from a request's body, and returns its ID. */
  @FunctionalInterface
  interface Creation {
    String create(Object body) throws IOException;
  }

  /** {@code driver}: the one that the service names; empty for the Engine's default. */
  private record Case(long engineRun, String driver) {}

  private final EngineCalls calls;
  private final boolean enabled;
  private final Cache<Case, Boolean> unlimited = CacheBuilder.newBuilder().maximumSize(4).build();
  private final ReentrantLock asking = new ReentrantLock();

  LogLimit(EngineCalls calls, boolean enabled) {
    this.calls = calls;
    this.enabled = enabled;
  }

  /** Creates the container, with the limit if it would have none. */
  String create(Map<String, Object> body, Creation creation) throws IOException {
    ObjectNode request = Json.MAPPER.valueToTree(body);
    JsonNode asked = request.at("/HostConfig/LogConfig");
    String driver = asked.path("Type").asText();
    if (!enabled || hasLimit(asked) || !(driver.isEmpty() || driver.equals(DRIVER))) {
      return creation.create(body);
    }
    Case which = new Case(calls.engine().changes(), driver);
    boolean locked = unlimited.getIfPresent(which) == null && awaitTurn();
    Boolean needsLimit = unlimited.getIfPresent(which);
    try {
      if (needsLimit == null) {
        String id = creation.create(body);
        JsonNode given = calls.get("/containers/" + id + "/json").at("/HostConfig/LogConfig");
        needsLimit = given.path("Type").asText().equals(DRIVER) && !hasLimit(given);
        unlimited.put(which, needsLimit);
        if (!needsLimit) {
          return id;
        }
        new ExistingContainers(calls).remove(id, true);
      }
    } finally {
      if (locked) {
        asking.unlock();
      }
    }
    if (needsLimit) {
      OPTIONS.forEach(request.withObject("/HostConfig/LogConfig/Config")::put);
    }
    return creation.create(request);
  }

  private boolean awaitTurn() throws InterruptedIOException {
    try {
      return asking.tryLock(WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the task is being stopped");
    }
  }

  private static boolean hasLimit(JsonNode logConfig) {
    return OPTIONS.keySet().stream().anyMatch(logConfig.path("Config")::has);
  }
}
