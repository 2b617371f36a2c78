package io.meshd.daemon.tasks.plugin;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Works around a bug of Engines 28.0 to 29.0: they write an address from a plugin into the
 * container's /etc/hosts as {@code ::ffff:10.0.1.2}, so that its hostname resolves to IPv6.
 *
 * <p>The Engine writes the line after Join, and calls EndpointOperInfo before the container's
 * process starts; the line is corrected then. No call names the container, and the Engine's API
 * does not answer while it starts containers at boot, so the file is found by its time and content.
 * Thread-safe.
 */
final class HostsFiles {
  private static final Logger LOG = LoggerFactory.getLogger(HostsFiles.class);
  private static final String MAPPED = "::ffff:";

  /** The container can write to its file. A larger one is left alone. */
  private static final int LARGEST = 1 << 20;

  /** Of the times of files. */
  private static final Duration RESOLUTION = Duration.ofSeconds(2);

  // Guarded by this; the maps are by Docker's ID of the endpoint.
  private Path containers = Path.of("/var/lib/docker/containers");
  private final Map<String, Joined> unchecked = new HashMap<>();
  private final Map<String, List<Path>> corrected = new HashMap<>();
  private boolean rootKnown;

  private record Joined(String address, Instant time, boolean hidden) {}

  /** Sets the Engine's {@code data-root}. Until then its default is tried. */
  synchronized void setRoot(Path root) {
    containers = root.resolve("containers");
    List.copyOf(unchecked.keySet()).forEach(this::correct);
    rootKnown = true;
  }

  synchronized void joined(BoundEndpoint endpoint) {
    unchecked.put(endpoint.id(), new Joined(endpoint.address(), Instant.now(), false));
  }

  /** Has a joined endpoint's line commented out, as Swarm writes none for the ingress network. */
  synchronized void hide(BoundEndpoint endpoint) {
    unchecked.put(endpoint.id(), new Joined(endpoint.address(), Instant.now(), true));
  }

  /** Corrects the line of an endpoint that has just joined, if it is wrong. */
  synchronized void correct(String endpointId) {
    Joined joined = rootKnown ? unchecked.remove(endpointId) : unchecked.get(endpointId);
    if (joined == null || !Files.isDirectory(containers)) {
      return;
    }
    try (DirectoryStream<Path> all = Files.newDirectoryStream(containers)) {
      for (Path container : all) {
        Path file = container.resolve("hosts");
        if (file.toFile().lastModified() <= joined.time().minus(RESOLUTION).toEpochMilli()) {
          continue;
        }
        if (replace(file, MAPPED + joined.address(), joined.address())) {
          corrected.computeIfAbsent(endpointId, _ -> new ArrayList<>()).add(file);
        }
        if (joined.hidden()) {
          var _ = replace(file, joined.address(), "#" + joined.address());
        }
      }
    } catch (IOException e) {
      LOG.warn("cannot correct {}{} in /etc/hosts: {}", MAPPED, joined.address(), e.toString());
    }
  }

  /** Restores the line: the Engine is about to remove it, and knows it only as it wrote it. */
  synchronized void left(BoundEndpoint endpoint) {
    unchecked.remove(endpoint.id());
    for (Path file : corrected.getOrDefault(endpoint.id(), List.of())) {
      try {
        var _ = replace(file, endpoint.address(), MAPPED + endpoint.address());
      } catch (IOException e) {
        LOG.warn("{} keeps a line for {}: {}", file, endpoint.address(), e.toString());
      }
    }
    corrected.remove(endpoint.id());
  }

  /** Replaces an address, in place because the file is mounted. Returns whether it was there. */
  private static boolean replace(Path file, String address, String by) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      String text = new String(in.readNBytes(LARGEST), StandardCharsets.ISO_8859_1);
      String changed = text.replace("\n" + address + "\t", "\n" + by + "\t");
      if (text.length() == LARGEST || changed.equals(text)) {
        return false;
      }
      Files.writeString(
          file, changed, StandardCharsets.ISO_8859_1, StandardOpenOption.TRUNCATE_EXISTING);
      return true;
    } catch (NoSuchFileException e) {
      return false; // its container was removed meanwhile
    }
  }
}
