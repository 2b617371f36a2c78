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
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Corrects the lines for a container's own hostname in its /etc/hosts. Engines 28.0 to 29.0 write
 * an address from a plugin as {@code ::ffff:10.0.1.2}, so that the hostname resolves to IPv6. And
 * Engines join networks in a random order, which would give the replicas of a service their
 * hostnames on different networks.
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

  private record Joined(String address, Instant time, boolean hidden, List<String> order) {}

  /** Sets the Engine's {@code data-root}. Until then its default is tried. */
  synchronized void setRoot(Path root) {
    containers = root.resolve("containers");
    List.copyOf(unchecked.keySet()).forEach(this::correct);
    rootKnown = true;
  }

  /** {@code order}: the container's addresses as their lines must be sorted; empty for any. */
  synchronized void joined(BoundEndpoint endpoint, List<String> order) {
    unchecked.put(endpoint.id(), new Joined(endpoint.address(), Instant.now(), false, order));
    String taskId = endpoint.taskId();
    if (taskId != null && order.size() > 1 && order.getFirst().equals(endpoint.address())) {
      putFirst(taskId, order);
    }
  }

  /**
   * Writes the line of the first address ahead of those that the Engine has written so far. Older
   * Engines call no EndpointOperInfo for a container that has a gateway, so Join is the last
   * chance. The Engine then appends the same line, which does no harm.
   */
  private void putFirst(String taskId, List<String> order) {
    if (!Files.isDirectory(containers)) {
      return;
    }
    try (DirectoryStream<Path> all = Files.newDirectoryStream(containers)) {
      for (Path container : all) {
        var _ =
            edit(
                container.resolve("hosts"),
                text -> {
                  String changed = withFirst(text, order);
                  return changed.equals(text) || isOfTask(container, taskId) ? changed : text;
                });
      }
    } catch (IOException e) {
      LOG.warn("cannot put {} first in /etc/hosts: {}", order.getFirst(), e.toString());
    }
  }

  private static String withFirst(String text, List<String> order) {
    List<String> lines = new ArrayList<>(Arrays.asList(text.split("\n", -1)));
    for (int i = 0; i < lines.size(); i++) {
      String[] fields = lines.get(i).split("\t", 2);
      if (fields.length == 2 && order.contains(fields[0])) {
        if (!fields[0].equals(order.getFirst())) {
          lines.add(i, order.getFirst() + "\t" + fields[1]);
        }
        break;
      }
    }
    return String.join("\n", lines);
  }

  /** Another container may have one of the addresses by {@code --add-host}. */
  private static boolean isOfTask(Path container, String taskId) {
    try {
      return Files.readString(container.resolve("config.v2.json"), StandardCharsets.ISO_8859_1)
          .contains(taskId);
    } catch (IOException _) {
      return false; // it was removed meanwhile
    }
  }

  /** Has a joined endpoint's line commented out, as Swarm writes none for the ingress network. */
  synchronized void hide(BoundEndpoint endpoint) {
    unchecked.put(endpoint.id(), new Joined(endpoint.address(), Instant.now(), true, List.of()));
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
        if (joined.order().size() > 1) {
          var _ = edit(file, text -> sorted(text, joined.order()));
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

  /** Sorts the lines of these addresses among themselves, without repeats. Others stay. */
  private static String sorted(String text, List<String> addresses) {
    ToIntFunction<String> rank = line -> addresses.indexOf(line.split("\t", 2)[0]);
    List<String> lines = new ArrayList<>(Arrays.asList(text.split("\n", -1)));
    Set<String> seen = new HashSet<>();
    lines.removeIf(line -> rank.applyAsInt(line) >= 0 && !seen.add(line));
    Iterator<String> own =
        lines.stream()
            .filter(line -> rank.applyAsInt(line) >= 0)
            .sorted(Comparator.comparingInt(rank))
            .toList()
            .iterator();
    lines.replaceAll(line -> rank.applyAsInt(line) >= 0 ? own.next() : line);
    return String.join("\n", lines);
  }

  /** Replaces an address, and returns whether it was there. */
  private static boolean replace(Path file, String address, String by) throws IOException {
    return edit(file, text -> text.replace("\n" + address + "\t", "\n" + by + "\t"));
  }

  /** Writes in place, because the file is mounted. Returns whether it has changed. */
  private static boolean edit(Path file, UnaryOperator<String> change) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      String text = new String(in.readNBytes(LARGEST), StandardCharsets.ISO_8859_1);
      String changed = change.apply(text);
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
