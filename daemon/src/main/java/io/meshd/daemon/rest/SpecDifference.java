package io.meshd.daemon.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.DryRuns;
import io.meshd.api.Json;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Lists the fields in which two stored specs of a service differ. It names variables, labels,
 * secrets and configs, but gives no value except for the image and the number of replicas.
 */
final class SpecDifference {
  private static final Set<String> WITH_VALUES =
      Set.of("TaskTemplate.ContainerSpec.Image", "Mode.Replicated.Replicas");

  /** Lists whose items have names, by their paths. */
  private static final Map<String, Function<JsonNode, String>> NAMED_ITEMS =
      Map.of(
          "TaskTemplate.ContainerSpec.Env", item -> item.asText().split("=", 2)[0],
          "TaskTemplate.ContainerSpec.Secrets", item -> item.path("SecretName").asText(),
          "TaskTemplate.ContainerSpec.Configs", item -> item.path("ConfigName").asText());

  private final List<DryRuns.Field> fields = new ArrayList<>();

  private SpecDifference() {}

  /** What an update of the named service has changed between two states. */
  static DryRuns.Change of(String service, ClusterState before, ClusterState after) {
    ServiceRecord old = Lookup.service(before, service);
    ServiceRecord now = Lookup.service(after, old.id());
    SpecDifference difference = new SpecDifference();
    difference.compare(
        "", Json.MAPPER.valueToTree(old.spec()), Json.MAPPER.valueToTree(now.spec()));
    return new DryRuns.Change(
        difference.fields, old.specVersion() != now.specVersion() || hasOutdatedTasks(now, after));
  }

  /** Any update resumes one that is paused or held back. */
  private static boolean hasOutdatedTasks(ServiceRecord service, ClusterState state) {
    return service.mayBeUpdating()
        && state.tasks().values().stream()
            .anyMatch(
                task ->
                    task.serviceId().equals(service.id())
                        && task.running()
                        && !service.isUpToDate(task));
  }

  private void compare(String path, JsonNode old, JsonNode now) {
    if (old.equals(now)) {
      return;
    }
    int known = fields.size();
    Function<JsonNode, String> name = NAMED_ITEMS.get(path);
    JsonNode from = name == null ? old : byName(old, name);
    JsonNode to = name == null ? now : byName(now, name);
    Set<String> keys = new TreeSet<>();
    from.fieldNames().forEachRemaining(keys::add);
    to.fieldNames().forEachRemaining(keys::add);
    keys.forEach(
        key -> compare(path.isEmpty() ? key : path + "." + key, from.path(key), to.path(key)));
    if (fields.size() == known) {
      boolean shown = WITH_VALUES.contains(path);
      fields.add(new DryRuns.Field(path, shown ? old.asText() : null, shown ? now.asText() : null));
    }
  }

  private static JsonNode byName(JsonNode list, Function<JsonNode, String> name) {
    ObjectNode items = Json.MAPPER.createObjectNode();
    list.forEach(item -> items.withArrayProperty(name.apply(item)).add(item));
    return items;
  }
}
