package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.NodeContainer;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.SocketPaths;
import io.meshd.cli.format.HumanText;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds what the running task of a service has to keep when it gets Compose's life cycle, and
 * refuses the conversion if that is not possible. {@link ProjectImages} keeps its image.
 */
record Conversion(PlannedService service, ExistingStack stack) {
  /** Call it when the service has its image, its mounts and any hostname of the file. */
  void inspect() {
    List<Tasks.Task> tasks =
        stack.liveTasks(service.deployed).stream().filter(task -> task.nodeId() != null).toList();
    if (tasks.isEmpty()) {
      return;
    }
    if (service.isJob()) {
      refuse("its job is running: wait for its end");
    } else if (!service.isPlain()) {
      tasks.forEach(this::requireNoVolumes);
    } else if (tasks.size() > 1) {
      refuse("it has %d tasks: wait until it has one".formatted(tasks.size()));
    } else {
      container(tasks.getFirst()).ifPresent(container -> keep(tasks.getFirst(), container));
    }
  }

  /** One spec cannot name the volumes of several tasks, and start-first would share them. */
  private void requireNoVolumes(Tasks.Task task) {
    container(task)
        .map(container -> anonymousVolumes(task, container).keySet())
        .filter(targets -> !targets.isEmpty())
        .ifPresent(
            targets ->
                refuse(
                    "with several replicas, a global mode or start-first, it cannot keep its anonymous volumes at %s: make it a plain service, or run `meshctl service rm %s` if that data is disposable"
                        .formatted(String.join(", ", targets), service.name)));
  }

  private void keep(Tasks.Task task, NodeContainer container) {
    String hostname = Objects.requireNonNullElse(task.spec().containerSpec().hostname(), "");
    if (!hostname.equals(service.container.path("Hostname").asText())) {
      refuse("the file changes its hostname: convert it first, and make that change afterwards");
    }
    Map<String, String> volumes = anonymousVolumes(task, container);
    volumes.forEach(
        (target, name) -> {
          for (JsonNode mount : service.container.path("Mounts")) {
            String source = mount.path("Source").asText();
            if (ComposeLabels.target(mount.path("Target").asText()).equals(target)
                && !source.equals(name)
                && !source.equals(MountSettings.anonymousName(service, target))) {
              refuse(
                  "a new mount at %s would hide the data in its anonymous volume %s"
                      .formatted(target, name));
            }
          }
        });
    service.convertedTask = task.id();
    service.kept =
        new ComposeLabels.KeptTask(
            String.valueOf(task.nodeId()),
            hostname.isEmpty() ? HumanText.shortId(container.id()) : "",
            volumes);
  }

  private Optional<NodeContainer> container(Tasks.Task task) {
    String nodeId = String.valueOf(task.nodeId());
    Tasks.ContainerStatus status = task.status().containerStatus();
    Optional<NodeContainer> found =
        stack.containers(nodeId).stream()
            .filter(one -> status != null && one.id().equals(status.containerId()))
            .findFirst();
    if (found.isEmpty()) {
      refuse(
          "the container of its task on %s cannot be inspected: that node must be ready and run this version of meshd, and the task must have started"
              .formatted(stack.hostname(nodeId)));
    }
    return found;
  }

  private static Map<String, String> anonymousVolumes(Tasks.Task task, NodeContainer container) {
    List<String> named =
        SocketPaths.mounts(task.spec()).stream()
            .map(mount -> String.valueOf(mount.source()))
            .toList();
    Map<String, String> volumes = new TreeMap<>();
    for (NodeContainer.Mounted mount : container.mounts()) {
      if (ComposeLabels.isAnonymous(mount.source()) && !named.contains(mount.source())) {
        volumes.put(ComposeLabels.target(mount.target()), mount.source());
      }
    }
    return volumes;
  }

  private void refuse(String why) {
    service.file.refuse("cannot be converted, because " + why);
  }
}
