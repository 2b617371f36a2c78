package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.NodeContainer;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.SpecOutline;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import io.meshd.cli.http.VersionedChange;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the cluster has before a deploy.
 *
 * @param info the response to {@code GET /info} of the manager that meshctl calls
 * @param services the stack's, by name
 * @param nodes by ID
 */
record ExistingStack(
    ApiClient api,
    String name,
    JsonNode info,
    Map<String, JsonNode> services,
    Map<String, Nodes.Node> nodes) {
  static ExistingStack read(ApiClient api, String name) {
    JsonNode info = api.getTree(Paths.INFO);
    Map<String, JsonNode> services = servicesOf(api, name);
    Map<String, Nodes.Node> nodes = new TreeMap<>();
    api.list(Paths.NODES, List.of(), Nodes.Node[].class)
        .forEach(node -> nodes.put(node.id(), node));
    return new ExistingStack(api, name, info, services, nodes);
  }

  /** The ID of the manager that meshctl calls. */
  String calledNode() {
    return info.at("/Swarm/NodeID").asText();
  }

  /** The ID itself for a node that was removed. */
  String hostname(String nodeId) {
    Nodes.Node node = nodes.get(nodeId);
    return node == null ? nodeId : node.description().hostname();
  }

  static Map<String, String> labels(Nodes.Node node) {
    return Objects.requireNonNullElse(node.spec().labels(), Map.of());
  }

  /** Sets a label of a node, unless it has that value. */
  void labelNode(String nodeId, String key, String value) {
    var _ =
        VersionedChange.make(
            () -> {
              JsonNode node = api.getTree(Paths.NODES + "/" + nodeId);
              ObjectNode labels = node.withObject("/Spec/Labels");
              if (!labels.path(key).asText().equals(value)) {
                labels.put(key, value);
                api.call("POST", updatePath(Paths.NODES, node), node.path("Spec"));
              }
              return node;
            });
  }

  /** Whether the node had a running Engine when it last described itself. */
  boolean hasEngine(String nodeId) {
    Nodes.Node node = nodes.get(nodeId);
    Map<String, String> labels = node == null ? null : node.description().engine().labels();
    return labels != null && labels.containsKey("meshd.docker-api");
  }

  /** Whether the node is ready and has an Engine, so that tasks can start there now. */
  boolean runsContainers(String nodeId) {
    Nodes.Node node = nodes.get(nodeId);
    return node != null && TaskWaits.isReady(node) && hasEngine(nodeId);
  }

  /**
   * A node's containers.
   *
   * @throws Failure if it cannot list them, although it {@link #runsContainers}
   */
  List<NodeContainer> containers(String nodeId) {
    try {
      return runsContainers(nodeId)
          ? List.of(api.get(Paths.NODE_CONTAINERS.replace("{id}", nodeId), NodeContainer[].class))
          : List.of();
    } catch (ApiFailure e) {
      throw unchecked("the containers on " + hostname(nodeId), e);
    }
  }

  private static Failure unchecked(String subject, ApiFailure cause) {
    return new Failure("the deploy cannot check %s: %s".formatted(subject, cause.text()));
  }

  static Map<String, JsonNode> servicesOf(ApiClient api, String stack) {
    Map<String, JsonNode> services = new TreeMap<>();
    api.getTree(withLabel(Paths.SERVICES, SpecOutline.STACK_LABEL + "=" + stack))
        .forEach(service -> services.put(service.at("/Spec/Name").asText(), service));
    return services;
  }

  /** One of the stack's services as it is now; null if it does not exist. */
  @Nullable JsonNode readAgain(String service) {
    List<FilterSpec> filters =
        List.of(
            new FilterSpec("label", SpecOutline.STACK_LABEL + "=" + name),
            new FilterSpec("name", service)); // a prefix
    return api.list(Paths.SERVICES, filters, JsonNode[].class).stream()
        .filter(one -> one.at("/Spec/Name").asText().equals(service))
        .findFirst()
        .orElse(null);
  }

  /** Includes the tasks of removed services, until they have ended. */
  static List<Tasks.Task> tasksOf(ApiClient api, String stack) {
    return List.of(
        api.get(withLabel(Paths.TASKS, SpecOutline.STACK_LABEL + "=" + stack), Tasks.Task[].class));
  }

  static String withLabel(String path, String label) {
    return ApiClient.filtered(path, FilterSpec.json(List.of(new FilterSpec("label", label))));
  }

  /** Marks an object as the stack's. */
  void label(ObjectNode object) {
    object.withObject("/Labels").put(SpecOutline.STACK_LABEL, name);
  }

  List<Tasks.Task> tasks(JsonNode service) {
    return api.list(
        Paths.TASKS,
        List.of(new FilterSpec("service", service.path("ID").asText())),
        Tasks.Task[].class);
  }

  boolean hasLiveTask(JsonNode service) {
    return !liveTasks(service).isEmpty();
  }

  /** Those that have not ended, and are not to end. */
  List<Tasks.Task> liveTasks(JsonNode service) {
    return tasks(service).stream().filter(ExistingStack::isLive).toList();
  }

  static boolean isLive(Tasks.Task task) {
    return !task.status().hasEnded()
        && !task.desires(TaskState.SHUTDOWN)
        && !task.desires(TaskState.REMOVE);
  }

  /** A missing node if the manager's Engine lacks the object, or the manager has no Engine. */
  JsonNode fromEngine(String path) {
    try {
      return api.getTree(path);
    } catch (ApiFailure e) {
      if (e.notFound() || (e.status() == 503 && !hasEngine(calledNode()))) {
        return MissingNode.getInstance();
      }
      throw unchecked("the volumes and images on " + hostname(calledNode()), e);
    }
  }

  static String updatePath(String collection, JsonNode object) {
    return "%s/%s/update?version=%s"
        .formatted(collection, object.path("ID").asText(), object.at("/Version/Index"));
  }
}
