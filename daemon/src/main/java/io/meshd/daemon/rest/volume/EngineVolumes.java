package io.meshd.daemon.rest.volume;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.NodeContainer;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.TaskContainers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Lists and removes the volumes of this node's Engine. */
record EngineVolumes(Engine engine) {
  static final Duration REMOVAL_LIMIT = Duration.ofMinutes(9);

  private static final Pattern ANONYMOUS = Pattern.compile("[0-9a-f]{64}");
  private static final Set<String> STOPPED = Set.of("created", "exited", "dead");

  /** {@code warnings}: the Engine's, about plugins whose volumes it cannot list. */
  record Listed(List<Volume> volumes, List<String> warnings) {}

  /** {@code copy}: whether a move has created it. */
  record Volume(String name, String driver, boolean global, boolean copy, List<User> users) {}

  /** A container that refers to a volume. {@code service}: null unless it is a task's. */
  record User(String id, String name, @Nullable String service, boolean running) {}

  /** Goes by the name, because older Engines put no label on anonymous volumes. */
  static boolean isAnonymous(String name) {
    return ANONYMOUS.matcher(name).matches();
  }

  Listed list() throws IOException {
    JsonNode listed = engine.document("/volumes");
    JsonNode containers = containers();
    return new Listed(
        listed.path("Volumes").valueStream().map(one -> volume(one, containers)).toList(),
        listed.path("Warnings").valueStream().map(JsonNode::asText).toList());
  }

  private JsonNode containers() throws IOException {
    return engine.document("/containers/json?all=true");
  }

  private static Volume volume(JsonNode json, JsonNode containers) {
    String name = json.path("Name").asText();
    String directory = json.path("Mountpoint").asText() + "/";
    List<User> users = new ArrayList<>();
    for (JsonNode container : containers) {
      boolean running = !STOPPED.contains(container.path("State").asText());
      for (JsonNode mount : container.path("Mounts")) {
        // The Engine itself does not protect a volume whose directory is a bind mount's source.
        boolean bound =
            directory.length() > 1 && (mount.path("Source").asText() + "/").startsWith(directory);
        if (name.equals(mount.path("Name").asText()) || (running && bound)) {
          NodeContainer user = NodeContainer.of(container, TaskContainers.isTask(container));
          users.add(new User(user.id(), user.name(), user.serviceName(), running));
          break;
        }
      }
    }
    return new Volume(
        name,
        json.path("Driver").asText(),
        json.path("Scope").asText().equals("global"),
        json.path("Labels").has("meshd.move"),
        users);
  }

  /**
   * Removes a volume with the stopped containers of tasks that refer to it. No call is forced, so
   * the Engine refuses if a container has started meanwhile.
   */
  String remove(String name) throws IOException {
    String path = "/volumes/" + Engine.encoded(name);
    List<User> users = volume(engine.document(path), containers()).users();
    for (User user : users) {
      if (user.running() || user.service() == null) {
        throw new ApiException(
            409,
            "the %s container %s uses it"
                .formatted(user.running() ? "running" : "stopped", user.name()));
      }
    }
    for (User user : users) {
      delete("/containers/" + user.id());
    }
    delete(path);
    return name;
  }

  private void delete(String path) throws IOException {
    try (EngineAnswer answer = engine.ask("DELETE", path, null, Map.of(), REMOVAL_LIMIT)) {
      if (answer.status() != 404) {
        var _ = answer.json();
      }
    }
  }
}
