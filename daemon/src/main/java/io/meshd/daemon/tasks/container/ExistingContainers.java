package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.TaskContainers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Lists, stops and removes the containers of tasks. Every call blocks. */
final class ExistingContainers {
  private static final Duration BESIDE_GRACE = Duration.ofSeconds(30);

  private final EngineCalls calls;

  ExistingContainers(EngineCalls calls) {
    this.calls = calls;
  }

  /**
   * Stops a container: stop signal, grace period, SIGKILL. Returns when it has ended.
   *
   * @throws RefusedException also if it does not run, because it may be about to start
   */
  void stop(String id, Duration grace) throws IOException {
    long seconds = (grace.toMillis() + 999) / 1000;
    try {
      var _ =
          calls.post("/containers/" + id + "/stop?t=" + seconds, null, grace.plus(BESIDE_GRACE));
    } catch (RefusedException e) {
      if (!e.notFound()) {
        throw e;
      }
    }
  }

  /** Stops a container without a grace period, if it runs. */
  void kill(String id) throws IOException {
    try {
      stop(id, Duration.ZERO);
    } catch (RefusedException e) {
      if (!e.notModified()) {
        throw e;
      }
    }
  }

  /** Removes a container, even a running one. {@code volumes}: with its anonymous volumes. */
  void remove(String id, boolean volumes) throws IOException {
    try {
      calls.delete("/containers/" + id + "?force=true&v=" + volumes);
    } catch (RefusedException e) {
      if (!e.notFound()) {
        throw e;
      }
    }
  }

  /** The Engine's records of the tasks' containers with a label, the newest first. */
  List<JsonNode> listed(String label) throws IOException {
    List<JsonNode> found = new ArrayList<>();
    String query =
        "/containers/json?all=true&filters=" + Engine.query(Map.of("label", List.of(label)));
    for (JsonNode container : calls.get(query)) {
      // The Engine frees the name of a container first when it removes it.
      if (container.path("Names").isEmpty() || TaskContainers.isOf(container, taskOf(container))) {
        found.add(container);
      }
    }
    return found;
  }

  static String taskOf(JsonNode container) {
    return container.path("Labels").path(CreateRequest.LABEL).asText();
  }
}
