package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.daemon.tasks.engine.TaskContainers;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts the users' containers that join a namespace of a task's container, as with {@code
 * --network container:NAME}. dockerd tries them once at its own start, when meshd has not started
 * the task's kept container yet.
 */
final class TaskSidecars implements AutoCloseable {
  private final Engine engine;
  private final Instant daemonStart = Instant.now();
  private final ControlLoop loop =
      new ControlLoop(
              "task-sidecars", "start the containers that were waiting for a task", this::startDue)
          .neverStuck()
          .quiet();

  /**
   * Whether a sidecar may be waiting. Otherwise a container's start needs no call to the Engine.
   */
  private volatile boolean waiting;

  TaskSidecars(Engine engine) {
    this.engine = engine;
  }

  /** To be called when the Engine responds: then it has tried to start all its containers. */
  void onEngineStart() {
    loop.wake();
    loop.start();
  }

  void onContainerStart() {
    if (waiting) {
      loop.wake();
    }
  }

  private void startDue() throws IOException {
    waiting = true; // an owner may start during this pass
    boolean anyLeft = false;
    try {
      for (JsonNode sidecar : MissedStarts.exited(engine, MissedStarts::lacksOwner)) {
        List<JsonNode> owners = owners(sidecar);
        if (owners.stream().anyMatch(TaskContainers::isTask)) {
          if (!owners.stream().allMatch(owner -> owner.at("/State/Running").asBoolean())) {
            anyLeft = true;
          } else if (owners.stream().anyMatch(this::hasJustStarted)) {
            anyLeft |= !MissedStarts.start(engine, sidecar);
          }
        }
      }
      waiting = anyLeft;
    } catch (NoEngineException _) {
      // Its return repeats this.
    } catch (ApiException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** A restart of meshd alone must not start a sidecar that has long been stopped. */
  private boolean hasJustStarted(JsonNode owner) {
    return Instant.parse(owner.at("/State/StartedAt").asText()).isAfter(daemonStart);
  }

  private List<JsonNode> owners(JsonNode sidecar) throws IOException {
    List<JsonNode> owners = new ArrayList<>();
    for (String reference : MissedStarts.ownerReferences(sidecar)) {
      JsonNode owner = engine.find("/containers/" + Engine.encoded(reference) + "/json");
      if (owner != null) {
        owners.add(owner);
      }
    }
    return owners;
  }

  @Override
  public void close() {
    loop.close();
  }
}
