package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.DisposableData;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.stack.plan.StartCondition;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

  /** The Compose labels of {@link #deployed}. */
  final ComposeLabels.Values oldLabels;

  /** The Compose labels that the spec gets after the last step. */
  final ComposeLabels.Values newLabels = ComposeLabels.of(MissingNode.getInstance());

  final List<Dependency> dependencies = new ArrayList<>();

  /** What it uses of one node, such as "volume shop_data". */
  final Set<String> localNeeds = new LinkedHashSet<>();

  /** Those of {@link #localNeeds} that are anonymous volumes, which any node can make. */
  final Set<String> anonymousNeeds = new LinkedHashSet<>();

  /** The names of the volumes among {@link #localNeeds} that the file declares. */
  final Set<String> localVolumes = new LinkedHashSet<>();

  /**
   * The VOLUMEs of its image for which the deploy has added a mount, unless they are disposable.
   */
  final Set<String> imageVolumes = new TreeSet<>();

  /** What it keeps of the task that ran when it was converted; null if there was none. */
  ComposeLabels.@Nullable KeptTask kept;

  /** The ID of that task, if this deploy converts it. */
  @Nullable String convertedTask;

  /** The ID of the only node on which it may run; null if it has none, or its own placement. */
  @Nullable String tiedTo;

  /** Whether another service waits for its completion, which makes it a job. */
  boolean mustComplete;

  /** Whether it restarts because this or an earlier command changes one of its dependencies. */
  boolean restartDue;

  /** {@code restart}: whether a change of the target also replaces this service's tasks. */
  record Dependency(PlannedService target, StartCondition condition, boolean restart) {}

  PlannedService(String key, Setting file, ExistingStack stack) {
    this.key = key;
    this.file = file;
    this.name = name(stack.name(), key);
    this.deployed = stack.services().getOrDefault(name, MissingNode.getInstance());
    this.oldLabels = ComposeLabels.of(deployed.path("Spec"));
    spec.put("Name", name);
    file.get("deploy").get("labels").copyTo(spec, "Labels");
    file.get("labels").copyTo(container, "Labels");
    stack.label(spec);
    stack.label(container);
  }

  static String name(String stack, String key) {
    return stack + "_" + key.replace('.', '-');
  }

  ObjectNode labels() {
    return spec.withObject("/Labels");
  }

  boolean isTied() {
    return tiedTo != null;
  }

  boolean hasOwnPlacement() {
    return file.get("deploy").get("placement").isSet() || isGlobal();
  }

  /** Whether its own placement names no node, and the cluster has several. */
  boolean mayMove(ExistingStack stack) {
    return hasOwnPlacement()
        && !isGlobal()
        && stack.nodes().size() > 1
        && file.get("deploy").get("placement").get("constraints").texts().stream()
            .noneMatch(one -> one.matches("\\s*node\\.(hostname|id|labels\\.[^=!]+)\\s*==.*"));
  }

  /** Whether each constraint that names a node names this one. It understands no others. */
  boolean mayRunOn(String nodeId, ExistingStack stack) {
    return nodeConstraints()
        .allMatch(
            one ->
                one.equals("node.id==" + nodeId)
                    || one.equalsIgnoreCase("node.hostname==" + stack.hostname(nodeId)));
  }

  boolean runsOnlyOn(String nodeId, ExistingStack stack) {
    return nodeConstraints().findAny().isPresent() && mayRunOn(nodeId, stack);
  }

  private Stream<String> nodeConstraints() {
    return task.at("/Placement/Constraints")
        .valueStream()
        .map(one -> one.asText().replace(" ", ""))
        .filter(one -> one.matches("node\\.(id|hostname)==.*"));
  }

  /** Whether this deploy gives Compose's life cycle to a service that had Swarm's. */
  boolean isConverted() {
    return !deployed.isMissingNode() && !oldLabels.lifeCycle;
  }

  boolean hasDisposableData() {
    return DisposableData.isSet(
        labels()
            .propertyStream()
            .collect(Collectors.toMap(Map.Entry::getKey, label -> label.getValue().asText())));
  }

  boolean isGlobal() {
    return mode(spec).startsWith("Global");
  }

  /** Whether it never has more than one task at a time. */
  boolean isPlain() {
    return !isGlobal() && replicas() <= 1 && !startsFirst();
  }

  long replicas() {
    return spec.path("Mode").findPath(isJob() ? "TotalCompletions" : "Replicas").asLong(1);
  }

  boolean startsFirst() {
    return Stream.of("/UpdateConfig/Order", "/RollbackConfig/Order")
        .anyMatch(field -> spec.at(field).asText().equals("start-first"));
  }

  /** The volumes and paths that it uses of one node, for messages. */
  List<String> needs() {
    return Stream.concat(
            localNeeds.stream(), imageVolumes.stream().map(path -> "its image's volume at " + path))
        .toList();
  }

  /** It and all services that it depends on, directly or not, each after its dependencies. */
  Set<PlannedService> withDependencies() {
    Set<PlannedService> ordered = new LinkedHashSet<>();
    addAfterDependencies(ordered);
    return ordered;
  }

  /** Compose has refused cycles. */
  private void addAfterDependencies(Set<PlannedService> ordered) {
    if (!ordered.contains(this)) {
      dependencies.forEach(one -> one.target().addAfterDependencies(ordered));
      ordered.add(this);
    }
  }

  /** The dependencies whose change restarts it. */
  Stream<PlannedService> restartsWith() {
    return dependencies.stream().filter(Dependency::restart).map(Dependency::target);
  }

  boolean uses(PlannedService other) {
    return !equals(other) && withDependencies().contains(other);
  }

  /** The jobs that must complete before it starts, also for one of its dependencies. */
  List<PlannedService> awaitedJobs() {
    return withDependencies().stream()
        .flatMap(one -> one.dependencies.stream())
        .filter(one -> one.target().mustComplete && !one.condition().onlyStart())
        .map(Dependency::target)
        .distinct()
        .toList();
  }

  /** Whether the deployed service has another mode. */
  boolean changesMode() {
    return !deployed.isMissingNode() && !mode(deployed.path("Spec")).equals(mode(spec));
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

  static SourceKind kind(JsonNode mount) {
    return SourceKind.of(ApiClient.convert(mount, Containers.Mount.class));
  }

  /**
   * The volumes and bind sources, local or shared, to which a spec can write data, without symbolic
   * links.
   */
  static Stream<String> written(JsonNode spec) {
    return Stream.of("volume", "bind").flatMap(type -> written(spec, type));
  }

  static Stream<String> written(JsonNode spec, String type) {
    return mounts(spec, type)
        .filter(mount -> SourceKind.writesData(ApiClient.convert(mount, Containers.Mount.class)))
        .map(mount -> BindSources.resolved(mount.path("Source").asText()));
  }
}
