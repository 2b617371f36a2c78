package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.NodeContainer;
import io.meshd.api.Paths;
import io.meshd.api.settings.ComposeLabels;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * Tells the containers of tasks from others. Labels are not enough: an image that a user made of a
 * task's container ({@code docker commit}) has them, and so has each container of that image.
 */
public final class TaskContainers {
  private static final String TASK_ID = "com.docker.swarm.task.id";

  private TaskContainers() {}

  /** {@code container}: as the Engine lists or inspects it. */
  public static boolean isTask(JsonNode container) {
    return isOf(container, labels(container).path(TASK_ID).asText());
  }

  /** Whether the container's name ends with the task's ID, or is the one that the task asks for. */
  public static boolean isOf(JsonNode container, String taskId) {
    return !taskId.isEmpty()
        && (names(container).anyMatch(name -> name.endsWith("." + taskId))
            || (labels(container).path(TASK_ID).asText().equals(taskId) && holdsName(container)));
  }

  /** Whether meshd has made the container, and given it its service's {@code container_name}. */
  public static boolean holdsName(JsonNode container) {
    String wanted = "/" + labels(container).path(ComposeLabels.CONTAINER_NAME).asText();
    return hasLabeledImage(container) && names(container).anyMatch(wanted::equals);
  }

  /** False for a container of a committed image, whose ID no label inside it can have. */
  public static boolean hasLabeledImage(JsonNode container) {
    return labels(container)
        .path(ComposeLabels.IMAGE_ID)
        .asText()
        .equals(container.path(isListed(container) ? "ImageID" : "Image").asText("none"));
  }

  public static JsonNode labels(JsonNode container) {
    return container.at(isListed(container) ? "/Labels" : "/Config/Labels");
  }

  private static Stream<String> names(JsonNode container) {
    return isListed(container)
        ? container.path("Names").valueStream().map(JsonNode::asText)
        : Stream.of(container.path("Name").asText());
  }

  private static boolean isListed(JsonNode container) {
    return container.has("Names");
  }

  /** All containers of the Engine, running or not. */
  public static List<NodeContainer> describeAll(Engine engine) throws IOException {
    return engine
        .document(Paths.CONTAINERS + "/json?all=true")
        .valueStream()
        .map(one -> NodeContainer.of(one, isTask(one)))
        .toList();
  }
}
