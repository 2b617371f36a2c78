package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Finds the directories in which a Docker Engine stores its data. Each may be a mount point. */
public final class EngineDirectories {
  private static final Pattern ROOT = Pattern.compile("\\s*root\\s*=\\s*[\"'](/[^\"']*)");

  private EngineDirectories() {}

  /**
   * The data root comes first, and the directory of the images' layers last. Some may not exist.
   *
   * @param info the Engine's {@code /info}; the list is empty if that has no data root
   */
  public static List<Path> of(JsonNode info) {
    return of(info, Path.of("/etc/containerd/config.toml"));
  }

  static List<Path> of(JsonNode info, Path containerdConfig) {
    Path root = Path.of(info.path("DockerRootDir").asText());
    if (!root.isAbsolute()) {
      return List.of();
    }
    List<Path> all =
        new ArrayList<>(List.of(root, root.resolve("containers"), root.resolve("volumes")));
    // The API does not tell containerd's root. A containerd that dockerd starts has it in the data
    // root. Engines before 27 do not tell its address either.
    String address = info.at("/Containerd/Address").asText();
    Path ownRoot = root.resolve("containerd");
    if (!EngineLabels.keepsImagesInContainerd(info.path("DriverStatus"))) {
      all.add(root.resolve(info.path("Driver").asText()));
    } else if (address.isEmpty()
        ? Files.isDirectory(ownRoot)
        : !address.matches("(/var)?/run/containerd/.*")) {
      all.add(ownRoot);
    } else {
      all.add(containerdRoot(containerdConfig));
    }
    return List.copyOf(all);
  }

  private static Path containerdRoot(Path config) {
    List<String> lines;
    try {
      lines = Files.readAllLines(config);
    } catch (IOException _) {
      lines = List.of(); // containerd needs no configuration file
    }
    return Path.of(
        lines.stream()
            .takeWhile(line -> !line.strip().startsWith("["))
            .map(ROOT::matcher)
            .filter(root -> root.lookingAt())
            .map(root -> root.group(1))
            .findFirst()
            .orElse("/var/lib/containerd"));
  }
}
