package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A service of the project, and the spec that the steps of {@link ComposePlan} fill in. */
final class PlannedService {
  /** Its name in the file. */
  final String key;

  final String name;
  final Setting file;

  /** The service as the cluster has it; a missing node if it is new. */
  final JsonNode deployed;

  final ObjectNode spec = Json.MAPPER.createObjectNode();
  final ObjectNode task = spec.putObject("TaskTemplate");
  final ObjectNode container = task.putObject("ContainerSpec");
  final List<Dependency> dependencies = new ArrayList<>();

  /** What it uses of one node, such as "volume shop_data". */
  final Set<String> localNeeds = new LinkedHashSet<>();

  /** Whether another service waits for its completion, which makes it a job. */
  boolean mustComplete;

  /** {@code restart}: whether a change of the target also replaces this service's tasks. */
  record Dependency(PlannedService target, StartCondition condition, boolean restart) {}

  PlannedService(String key, Setting file, ExistingStack stack) {
    this.key = key;
    this.file = file;
    this.name = stack.name() + "_" + key.replace('.', '-');
    this.deployed = stack.services().getOrDefault(name, MissingNode.getInstance());
    spec.put("Name", name);
    file.get("deploy").get("labels").copyTo(spec, "Labels");
    file.get("labels").copyTo(container, "Labels");
    stack.label(spec);
    stack.label(container);
  }

  ObjectNode labels() {
    return spec.withObject("/Labels");
  }

  boolean isTied() {
    Setting deploy = file.get("deploy");
    return !localNeeds.isEmpty()
        && !deploy.get("placement").isSet()
        && !deploy.get("mode").text().startsWith("global");
  }

  boolean isJob() {
    return mode(spec).endsWith("Job");
  }

  /** The only key of a spec's {@code Mode}. */
  static String mode(JsonNode spec) {
    return spec.path("Mode").fieldNames().next();
  }

  static Stream<JsonNode> mounts(JsonNode spec, String type) {
    return spec.at("/TaskTemplate/ContainerSpec/Mounts")
        .valueStream()
        .filter(mount -> mount.path("Type").asText().equals(type));
  }

  static Stream<String> sources(JsonNode spec, String type) {
    return mounts(spec, type).map(mount -> mount.path("Source").asText());
  }

  /** The volumes and bind sources to which a spec can write. */
  static Stream<String> written(JsonNode spec) {
    return Stream.of("volume", "bind")
        .flatMap(type -> mounts(spec, type))
        .filter(mount -> !mount.path("ReadOnly").asBoolean())
        .map(mount -> mount.path("Source").asText());
  }
}
