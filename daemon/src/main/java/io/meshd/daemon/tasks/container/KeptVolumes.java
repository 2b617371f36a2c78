package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.host.disk.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The anonymous volumes that converted Compose services go on using. They must outlast the
 * container that made them, which may stay for months, so a file keeps their names after the node
 * has left its cluster. It grows only by conversions. Thread-safe.
 */
final class KeptVolumes {
  private final Path file;
  private final Set<String> unsaved = ConcurrentHashMap.newKeySet();

  KeptVolumes(Path directory) {
    file = directory.resolve("kept-volumes");
  }

  /** Does not block. */
  void add(Set<String> volumes) {
    unsaved.addAll(volumes);
  }

  /** Call it before the task of such a container is forgotten. */
  synchronized void save() throws IOException {
    Set<String> added = Set.copyOf(unsaved);
    if (!added.isEmpty()) {
      Set<String> all = read();
      if (all.addAll(added)) {
        DurableFiles.write(file, String.join("\n", all).getBytes(StandardCharsets.UTF_8));
      }
      unsaved.removeAll(added);
    }
  }

  /** Whether the container, as the Engine lists it, has one of them. */
  synchronized boolean areIn(JsonNode container) throws IOException {
    Set<String> kept = read();
    kept.addAll(unsaved);
    return container
        .path("Mounts")
        .valueStream()
        .anyMatch(mount -> kept.contains(mount.path("Name").asText()));
  }

  private Set<String> read() throws IOException {
    try {
      return new TreeSet<>(Files.readAllLines(file, StandardCharsets.ISO_8859_1));
    } catch (NoSuchFileException _) {
      return new TreeSet<>();
    }
  }
}
