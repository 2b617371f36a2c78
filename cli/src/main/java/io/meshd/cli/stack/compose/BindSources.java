package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks the bind mounts of tied services. Compose resolves their paths on meshctl's machine, but
 * the project's node mounts them, and would create an empty directory for a wrong one.
 */
record BindSources(ExistingStack stack, ProjectNode node, Path directory) {
  private boolean isOnNode() {
    return node.isCalled() && stack.api().host().startsWith("unix://");
  }

  void check(PlannedService service) {
    Set<String> known =
        stack.services().values().stream()
            .flatMap(one -> PlannedService.sources(one.path("Spec"), "bind"))
            .collect(Collectors.toSet());
    Setting volumes = service.file.get("volumes");
    for (JsonNode mount : PlannedService.mounts(service.spec, "bind").toList()) {
      String source = mount.path("Source").asText();
      if (known.contains(source)) {
        continue;
      }
      if (!isOnNode() && (!node.isCalled() || Path.of(source).startsWith(directory))) {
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

  private static boolean isCreated(JsonNode mount) {
    return mount.at("/BindOptions/CreateMountpoint").asBoolean();
  }

  /** Does what Engines before 23 omit. */
  void createMissing(PlannedService service) {
    if (!isOnNode() || !stack.info().path("ServerVersion").asText().matches("(1\\d|20)\\..*")) {
      return;
    }
    for (JsonNode mount :
        PlannedService.mounts(service.spec, "bind").filter(BindSources::isCreated).toList()) {
      Path source = Path.of(mount.path("Source").asText());
      try {
        if (Files.notExists(source)) {
          Files.createDirectories(source);
        }
      } catch (IOException e) {
        throw new Failure(
            "cannot create a bind source of "
                + service.name
                + ": "
                + FileErrors.text(source.toString(), e));
      }
    }
  }
}
