package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.NodeContainers;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.daemon.tasks.process.LocalTasks;
import io.meshd.daemon.tasks.process.LocalTasks.LocalTask;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds a task of this node by ID, name, {@code service.slot}, or prefix of the ID. A container's
 * exact name comes before a slot and a prefix, and a service's name before a prefix.
 */
public final class LocalContainers {

  /** The length of IDs in tables. */
  private static final int SHORT_ID = 12;

  private final WhileActive<LocalTasks> tasks;
  private final SwarmControl control;

  private final Engine engine;

  public LocalContainers(WhileActive<LocalTasks> tasks, SwarmControl control, Engine engine) {
    this.tasks = tasks;
    this.control = control;
    this.engine = engine;
  }

  /** The process task with that reference, or null where the Engine has to answer. */
  @Nullable LocalTask findProcess(String reference) throws IOException {
    if (containerOf(reference) != null) {
      return null;
    }
    LocalTask task;
    try {
      task = find(reference);
    } catch (ApiException e) {
      if (e.status() == 404 && engine.answers()) {
        return null; // the Engine reports an unknown container in its own words
      }
      String path = Paths.CONTAINERS + "/" + Engine.encoded(reference) + "/json";
      try (EngineAnswer answer = engine.call("GET", null, path, null)) {
        if (answer.ok()) {
          return null;
        }
      } catch (NoEngineException missing) {
        if (e.status() == 404) {
          requireNoContainers(missing);
        }
      }
      throw e;
    }
    boolean exact = task.name().equals(reference) || hasId(task.id(), reference);
    JsonNode container = exact ? null : inEngine(reference);
    if (container == null) {
      return task;
    }
    if (isNamed(container, reference)) {
      return null;
    }
    throw new ApiException(400, "container %s is ambiguous (2 matches found)".formatted(reference));
  }

  /** Whether the reference is a service's name, and not also that of a container on this node. */
  boolean meansService(String reference) throws IOException {
    return isService(reference) && !isNamed(inEngine(reference), reference);
  }

  private boolean isService(String name) {
    return state().services().values().stream().anyMatch(service -> service.name().equals(name));
  }

  /** The Engine's only container with that name or ID prefix, or null. */
  private @Nullable JsonNode inEngine(String reference) throws IOException {
    try {
      return engine.find(Paths.CONTAINERS + "/" + Engine.encoded(reference) + "/json");
    } catch (NoEngineException _) {
      return null;
    } catch (ApiException e) {
      // The status for an ambiguous prefix depends on the Engine's version.
      if (e.text().contains("IDs found with provided prefix")) {
        return null;
      }
      throw e;
    }
  }

  private static boolean isNamed(@Nullable JsonNode container, String name) {
    return container != null
        && container.path("Name").asText().equals(name.startsWith("/") ? name : "/" + name);
  }

  private static boolean hasId(String id, String reference) {
    return id.equals(reference) || (reference.length() >= SHORT_ID && id.startsWith(reference));
  }

  /**
   * A node without an Engine has only process tasks. But if its Engine is merely stopped, a
   * response without the containers would be wrong, so this throws the error.
   */
  void requireNoContainers(NoEngineException missing) throws NoEngineException {
    if (NodeContainers.anyOn(control.localStatus().nodeId(), control.state())) {
      throw missing;
    }
  }

  /**
   * Finds a task like {@link #findProcess}, for a client that inspects containers first and then
   * objects of other kinds with that name or ID. So everything but a container of this node is not
   * found.
   *
   * @throws ApiException 404, also for the ID of a task whose container has another ID
   */
  @Nullable LocalTask findForInspect(String reference) throws IOException {
    boolean slot = reference.contains("."); // service.slot, not an ID
    if (!slot && containerOf(reference) != null) {
      throw new ApiException(
          404,
          "No such container: %s, which is a task: inspect it with --type task"
              .formatted(reference));
    }
    try {
      return findProcess(reference);
    } catch (ApiException e) {
      throw e.status() == 409 ? new ApiException(404, e.text()) : e;
    }
  }

  /**
   * The request's path with the container ID that the Engine knows, where it names a task of this
   * node by ID, at least twelve characters of it, or {@code service.slot}.
   */
  String enginesPath(String path) throws IOException {
    String[] parts = path.split("/", 4);
    if (parts.length < 3 || !parts[1].equals("containers")) {
      return path;
    }
    String reference = URLDecoder.decode(parts[2].replace("+", "%2B"), StandardCharsets.UTF_8);
    String container = containerOf(reference);
    return container == null
        ? path
        : "/containers/" + container + (parts.length > 3 ? "/" + parts[3] : "");
  }

  /** The container of a task on this node, a running one first, or null. */
  private @Nullable String containerOf(String reference) throws IOException {
    String here = control.localStatus().nodeId();
    String container =
        control.state().tasks().values().stream()
            .filter(task -> task.nodeId().equals(here) && task.status().containerId() != null)
            .filter(task -> hasId(task.id(), reference) || isSlot(task, reference))
            .max(
                Comparator.comparing((TaskRecord task) -> task.reachable())
                    .thenComparing(TaskRecord::createdAt))
            .map(task -> task.status().containerId())
            .orElse(null);
    boolean bySlot = container != null && reference.contains(".");
    return bySlot && isNamed(inEngine(reference), reference) ? null : container;
  }

  /** The newest state on this node. */
  ClusterState state() {
    return control.state();
  }

  /** This node's process tasks, newest first as in {@code docker ps}. */
  public List<LocalTask> list() {
    return tasks.find().map(LocalTasks::list).orElse(List.of()).stream()
        .sorted(Comparator.comparing(LocalTask::created).reversed())
        .toList();
  }

  LocalTasks runtime() {
    return tasks.require();
  }

  /** Finds a task, or throws 409 with the name of its node when it runs elsewhere, else 404. */
  LocalTask find(String reference) {
    String name = reference.startsWith("/") ? reference.substring(1) : reference;
    if (isService(name)) {
      throw new ApiException(404, "No such container: " + name);
    }
    List<LocalTask> all = list();
    List<Predicate<LocalTask>> criteria =
        List.of(
            task -> task.id().equals(name),
            task -> task.name().equals(name),
            task -> task.name().startsWith(name + ".") && name.contains(".") && running(task),
            task -> !name.isEmpty() && task.id().startsWith(name));
    for (Predicate<LocalTask> criterion : criteria) {
      List<LocalTask> matches = all.stream().filter(criterion).toList();
      if (matches.size() == 1) {
        return matches.getFirst();
      }
      if (matches.size() > 1) {
        throw new ApiException(
            400, "container %s is ambiguous (%d matches found)".formatted(name, matches.size()));
      }
    }
    throw notOnThisNode(name);
  }

  private static boolean running(LocalTask task) {
    return task.state().equals("running");
  }

  private ApiException notOnThisNode(String reference) {
    ClusterState state = control.state();
    String here = control.localStatus().nodeId();
    return state.tasks().values().stream()
        .filter(task -> !task.nodeId().equals(here) && matches(task, reference))
        .max(
            Comparator.comparing((TaskRecord task) -> task.reachable())
                .thenComparing(TaskRecord::createdAt))
        .map(task -> runsOn(task, state.nodes().get(task.nodeId()), reference))
        .orElseGet(() -> new ApiException(404, "No such container: " + reference));
  }

  private static boolean matches(TaskRecord task, String reference) {
    return !task.nodeId().isEmpty()
        && !reference.isEmpty()
        && (task.id().startsWith(reference)
            || task.name().equals(reference)
            || isSlot(task, reference));
  }

  private static boolean isSlot(TaskRecord task, String reference) {
    return !task.oneOff() && (task.serviceName() + "." + task.slot()).equals(reference);
  }

  private static ApiException runsOn(TaskRecord task, @Nullable NodeRecord node, String reference) {
    return new ApiException(
        409,
        "task %s runs on node %s: run the command on that node"
            .formatted(reference, node == null ? task.nodeId() : node.hostname()));
  }
}
