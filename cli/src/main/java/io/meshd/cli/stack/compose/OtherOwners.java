package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.NodeContainer;
import io.meshd.api.Paths;
import io.meshd.api.SourceKind;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.grammar.UserEnvironment;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Refuses the container names and the data that a service would take from somebody else. */
final class OtherOwners {
  private final ExistingStack stack;
  private final Path directory;

  /** The services of all other Compose projects. */
  private final List<JsonNode> others;

  OtherOwners(ExistingStack stack, Path directory) {
    this.stack = stack;
    this.directory = Path.of(BindSources.resolved(directory.toString()));
    others =
        stack
            .api()
            .getTree(ExistingStack.withLabel(Paths.SERVICES, ComposeLabels.NODE))
            .valueStream()
            .map(one -> one.path("Spec"))
            .filter(spec -> !stackOf(spec).equals(stack.name()))
            .toList();
  }

  private static String stackOf(JsonNode spec) {
    return spec.path("Labels").path(SpecOutline.STACK_LABEL).asText();
  }

  void check(PlannedService service) {
    List<JsonNode> neighbours =
        others.stream()
            .filter(spec -> ComposeLabels.of(spec).node.equals(service.newLabels.node))
            .toList();
    checkName(service, neighbours);
    if (!stack.name().equals(UserEnvironment.get().get("COMPOSE_PROJECT_NAME"))) {
      neighbours.stream()
          .filter(
              spec ->
                  spec.path("Name")
                      .asText()
                      .equals(stackOf(spec) + service.name.substring(stack.name().length())))
          .forEach(spec -> checkTwin(service, spec));
    }
  }

  private void checkName(PlannedService service, List<JsonNode> neighbours) {
    String name = ComposeLabels.of(service.spec).containerName;
    if (name.isEmpty()) {
      return;
    }
    Setting setting = service.file.get("container_name");
    Set<String> owners = new TreeSet<>();
    neighbours.stream()
        .filter(
            spec -> ComposeLabels.of(spec).containerName.equals(name) && !service.hasOwnPlacement())
        .forEach(spec -> owners.add(spec.path("Name").asText()));
    for (String nodeId :
        stack.nodes().keySet().stream().filter(id -> service.mayRunOn(id, stack)).toList()) {
      for (NodeContainer container : stack.containers(nodeId)) {
        if (!container.name().equals(name) || service.name.equals(container.serviceName())) {
          continue;
        }
        if (container.serviceName() != null) {
          owners.add(container.serviceName());
        } else if (!stack.name().equals(container.project())) { // ExistingData refuses those
          setting.refuse(
              "another container on %s has the name %s: remove or rename it"
                  .formatted(stack.hostname(nodeId), name));
        }
      }
    }
    owners.forEach(
        owner ->
            setting.refuse(
                "service %s has the name %s: remove that service, or choose another name"
                    .formatted(owner, name)));
  }

  /**
   * {@code twin}: has the same name in another stack. It is the same service if it came from this
   * directory, as after a mistyped stack name. Other projects may share data, such as media.
   */
  private void checkTwin(PlannedService service, JsonNode twin) {
    String origin = ComposeLabels.of(twin).directory;
    List<String> known = PlannedService.written(service.deployed.path("Spec")).toList();
    List<String> used = PlannedService.written(twin).toList();
    PlannedService.written(service.spec)
        .filter(source -> used.contains(source) && !known.contains(source) && hasData(source))
        // 0.7 did not record the directory, and 0.8 sometimes recorded its parent.
        .filter(
            source ->
                origin == null
                    ? source.startsWith(directory + "/")
                    : directory.startsWith(BindSources.resolved(origin)))
        .forEach(
            source ->
                service.file.refuse(
                    "this project is deployed as stack %s already, whose service writes to %s: use that name, or set COMPOSE_PROJECT_NAME=%s if both may write there"
                        .formatted(stackOf(twin), source, stack.name())));
  }

  /** Sockets and the system's files are often mounted without {@code :ro}. */
  private boolean hasData(String source) {
    return !source.startsWith("/")
        || stack.api().isRemote()
        || BindSources.kindHere(Path.of(source)) != SourceKind.NO_DATA;
  }
}
