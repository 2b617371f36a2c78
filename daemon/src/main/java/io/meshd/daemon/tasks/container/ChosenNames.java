package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.TaskContainers;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes a Compose service's {@code container_name} from task to task. A container is created with
 * its task's name, since its predecessor may still run. It has the chosen name from its start to
 * its end. Every call blocks.
 */
final class ChosenNames {
  private static final Logger LOG = LoggerFactory.getLogger(ChosenNames.class);
  private static final String TASK_NAME = "com.docker.swarm.task.name";

  private final EngineCalls calls;

  ChosenNames(EngineCalls calls) {
    this.calls = calls;
  }

  /**
   * Gives the task's container the chosen name, if it has one.
   *
   * @throws RefusedException if another container has that name, and is not an ended task's
   * @throws IOException also while an earlier task of the service is still stopping
   */
  void claim(DesiredTask task, String id) throws IOException {
    String name = nameOf(task);
    if (name == null) {
      return;
    }
    JsonNode holder = holder(name);
    if (holder != null && holder.path("Id").asText().equals(id)) {
      return;
    }
    if (holder != null) {
      String service = TaskContainers.labels(holder).path("com.docker.swarm.service.name").asText();
      boolean runs = holder.at("/State/Running").asBoolean();
      if (!TaskContainers.holdsName(holder) || (runs && !service.equals(task.serviceName()))) {
        throw new RefusedException(
            409, "another container has the name %s: remove or rename it".formatted(name));
      }
      if (runs) {
        throw new IOException("an earlier task still has the name " + name);
      }
      release(holder);
    }
    if (!TaskContainers.hasLabeledImage(calls.get("/containers/" + id + "/json"))) {
      throw new RefusedException(409, "the image's tag has moved while the container was created");
    }
    rename(id, name);
  }

  /** Frees the name of a task that has ended. After an error, the next task frees it. */
  void release(DesiredTask task, EngineContainers.ContainerState container) {
    String name = nameOf(task);
    try {
      JsonNode holder = name == null ? null : holder(name);
      if (holder != null && holder.path("Id").asText().equals(container.id())) {
        release(holder);
      }
    } catch (IOException e) {
      LOG.debug("task {} keeps the name {}: {}", task.id(), name, e.toString());
    }
  }

  /** Gives a stopped container its task's name again, if it holds a chosen one. */
  void release(JsonNode container) throws IOException {
    if (!TaskContainers.holdsName(container)) {
      return;
    }
    String id = container.path("Id").asText();
    String name = TaskContainers.labels(container).path(TASK_NAME).asText();
    try {
      // Without a leader a task runs again, in a container that may have that name by now.
      rename(id, holder(name) == null ? name : EngineContainers.nameOfEarlierRun(id, name));
    } catch (RefusedException e) {
      // Not final: another thread may just have renamed or removed it.
      throw new IOException(e.getMessage(), e);
    }
  }

  private static @Nullable String nameOf(DesiredTask task) {
    DesiredContainer container = task.container();
    return container == null ? null : ComposeLabels.containerName(container.spec());
  }

  /** The container with exactly this name, or null. */
  private @Nullable JsonNode holder(String name) throws IOException {
    JsonNode found = calls.find("/containers/" + Engine.encoded(name) + "/json");
    return found != null && found.path("Name").asText().equals("/" + name) ? found : null;
  }

  private void rename(String id, String name) throws IOException {
    var _ = calls.post("/containers/" + id + "/rename?name=" + Engine.encoded(name), null);
  }
}
