package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Containers;
import io.meshd.api.SourceKind;
import io.meshd.cli.http.ApiClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks the bind mounts of services. Compose resolves their paths on meshctl's machine, but the
 * project's node mounts them, and would create an empty directory for a wrong one. A deploy from
 * outside the cluster must also pass {@link io.meshd.cli.stack.plan.RemoteBinds}.
 */
record BindSources(ExistingStack stack, ProjectNode node, Path directory) {
  private boolean isOnNode() {
    return node.isCalled() && !stack.api().isRemote();
  }

  private Set<String> knownSources() {
    return stack.services().values().stream()
        .flatMap(one -> PlannedService.sources(one.path("Spec"), "bind"))
        .collect(Collectors.toSet());
  }

  void check(PlannedService service) {
    Set<String> known = knownSources();
    Setting volumes = service.file.get("volumes");
    for (JsonNode mount : PlannedService.mounts(service.spec, "bind").toList()) {
      String source = mount.path("Source").asText();
      if (known.contains(source)) {
        continue;
      }
      if (!node.isCalled()) {
        volumes.refuse(
            "%s is a new or changed bind source: run this deploy on %s, which has the project's files"
                .formatted(source, node.hostname()));
      } else if (isOnNode() && !isCreated(mount) && Files.notExists(Path.of(source))) {
        volumes.refuse("the bind source %s does not exist".formatted(source));
      } else {
        PlannedService.mounts(service.deployed.path("Spec"), "bind")
            .filter(old -> old.path("Target").equals(mount.path("Target")))
            .forEach(
                old ->
                    volumes.warn(
                        "%s replaces %s, whose files stay there"
                            .formatted(source, old.path("Source").asText())));
      }
    }
  }

  /** Compose ignores a placement, and any other node would start the service in a new directory. */
  void checkOwnPlacement(PlannedService service) {
    JsonNode old = service.deployed.path("Spec");
    boolean samePlaces =
        service
            .task
            .at("/Placement/Constraints")
            .equals(old.at("/TaskTemplate/Placement/Constraints"));
    for (JsonNode mount : PlannedService.mounts(service.spec, "bind").toList()) {
      String source = mount.path("Source").asText();
      if (service.mayMove(stack)
          && service.convertedTask == null
          && isCreated(mount)
          && !mount.path("ReadOnly").asBoolean()
          && !(samePlaces && PlannedService.sources(old, "bind").anyMatch(source::equals))
          && isOnlyHere(mount)) {
        service
            .file
            .get("deploy")
            .get("placement")
            .refuse(
                "on any other node %s would be a new, empty directory: add the constraint node.hostname == %s, or write `create_host_path: false` if all nodes have it"
                    .formatted(source, node.hostname()));
      }
    }
  }

  /** From another machine the path cannot be examined, so the spec alone decides. */
  private boolean isOnlyHere(JsonNode mount) {
    if (stack.api().isRemote()) {
      return SourceKind.writesData(ApiClient.convert(mount, Containers.Mount.class));
    }
    Path source = Path.of(mount.path("Source").asText());
    return Files.exists(source) ? kindHere(source).isLocal() : isInProject(source.toString());
  }

  private boolean isInProject(String source) {
    return Path.of(resolved(source)).startsWith(resolved(directory.toString()));
  }

  /**
   * A path without the symbolic links that it has on meshctl's machine. Compose keeps those by
   * which the user has reached the project. Returns a volume's name as it is.
   */
  static String resolved(String source) {
    if (!source.startsWith("/")) {
      return source;
    }
    Path path = Path.of(source);
    for (Path above = path; above != null; above = above.getParent()) {
      try {
        return above.toRealPath().resolve(above.relativize(path)).toString();
      } catch (IOException _) {
        // The rest may not exist yet.
      }
    }
    return source;
  }

  /**
   * What a path is on meshctl's machine. A directory in memory counts as local, because the project
   * may have its files there. So does one that cannot be examined.
   */
  static SourceKind kindHere(Path source) {
    try {
      SourceKind kind = SourceKind.ofFileSystem(Files.getFileStore(source).type());
      return SourceKind.ofPath(source, kind == SourceKind.SHARED ? kind : SourceKind.DIRECTORY);
    } catch (IOException _) {
      return SourceKind.ofPath(source, SourceKind.DIRECTORY);
    }
  }

  private static boolean isCreated(JsonNode mount) {
    return mount.at("/BindOptions/CreateMountpoint").asBoolean();
  }
}
