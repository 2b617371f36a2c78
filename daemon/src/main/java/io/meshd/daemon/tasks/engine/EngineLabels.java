package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.http.ApiException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The labels of the node's Engine ({@code dockerd --label}), for placement constraints, with its
 * generic resources, its image store and its plugins as further labels.
 */
public final class EngineLabels {
  /** The file in the data directory that records that the node has had an Engine. */
  public static final String MARKER = "has-engine";

  /** Prefix of labels that only meshd itself may set. */
  private static final String RESERVED = "meshd.";

  private static final String GENERIC_RESOURCES = RESERVED + "generic-resources";

  private static final String IMAGE_STORE = RESERVED + "image-store";

  private static final String PLUGINS = RESERVED + "plugins";

  /** Swarm's types for the capabilities of managed plugins; others keep their names. */
  private static final Map<String, String> PLUGIN_TYPES =
      Map.of("volumedriver", "Volume", "networkdriver", "Network", "logdriver", "Log");

  private static final Pattern CAPABILITY = Pattern.compile("docker\\.([^/]+)/.*");

  private static final long FRESH_NANOS = Duration.ofSeconds(20).toNanos();

  private static final Logger LOG = LoggerFactory.getLogger(EngineLabels.class);

  private final Engine engine;
  private @Nullable Path marker;
  private final List<Path> pluginDirectories;
  private Map<String, String> known = Map.of();
  private long nextRead = System.nanoTime();
  private long changes;
  private volatile List<Path> directories = List.of();

  public EngineLabels(Engine engine) {
    this(engine, LegacyPlugins.DIRECTORIES);
  }

  EngineLabels(Engine engine, List<Path> pluginDirectories) {
    this.engine = engine;
    this.pluginDirectories = pluginDirectories;
  }

  /**
   * The Engine's labels, at most 20 s old and never from before its last start; the last known ones
   * while it does not answer.
   */
  public synchronized Map<String, String> read() {
    long changesNow = engine.changes();
    if (changesNow != changes || System.nanoTime() - nextRead >= 0) {
      changes = changesNow;
      nextRead = System.nanoTime() + FRESH_NANOS;
      try {
        JsonNode info = engine.document("/info");
        directories = EngineDirectories.of(info);
        storeDirectories();
        Map<String, String> labels = parsed(info.path("Labels"));
        String generic = generic(info.path("GenericResources"));
        if (!generic.isEmpty()) {
          labels.put(GENERIC_RESOURCES, generic);
        }
        if (keepsImagesInContainerd(info.path("DriverStatus"))) {
          labels.put(IMAGE_STORE, "containerd");
        }
        if (info.has("Plugins")) {
          addPlugins(info.path("Plugins"), labels);
        }
        known = labels;
      } catch (IOException | ApiException _) {
        // read again later
      }
    }
    return known;
  }

  /**
   * The {@link EngineDirectories} at the last {@link #read} that the Engine has answered, because a
   * full disk may have stopped it since. Does not wait.
   */
  public List<Path> directories() {
    return directories;
  }

  /**
   * Keeps the directories in the file that records that the node has had an Engine, for a start at
   * which a full disk has stopped the Engine. Never creates that file.
   */
  public synchronized void keepDirectoriesIn(Path file) {
    marker = file;
    try {
      directories =
          Files.readAllLines(file).stream()
              .filter(line -> line.matches("/[^\\x00]*"))
              .map(Path::of)
              .toList();
    } catch (IOException e) {
      LOG.debug("cannot read {}: {}", file, e.toString());
    }
  }

  private void storeDirectories() {
    byte[] lines =
        directories.stream()
            .map(one -> one + "\n")
            .collect(Collectors.joining())
            .getBytes(StandardCharsets.UTF_8);
    try {
      if (marker != null && !Arrays.equals(lines, Files.readAllBytes(marker))) {
        DurableFiles.write(marker, lines);
      }
    } catch (IOException e) {
      LOG.debug("cannot update {}: {}", marker, e.toString()); // the next read tries again
    }
  }

  /** {@code loaded}: built-in drivers and loaded legacy plugins, by type. */
  private void addPlugins(JsonNode loaded, Map<String, String> labels) {
    Set<String> all = new TreeSet<>();
    JsonNode managed;
    try {
      managed = engine.document("/plugins");
      for (Path directory : pluginDirectories) {
        LegacyPlugins.in(directory).forEach(name -> all.add("Legacy=" + name));
      }
    } catch (IOException | ApiException _) {
      return; // a node without a list gets all tasks, while a partial list would keep some away
    }
    loaded.forEachEntry(
        (type, names) -> names.forEach(name -> all.add(type + "=" + name.asText())));
    // The API shows meshd's driver as overlay, and the Engine lists it only after its first use.
    all.remove("Network=meshd");
    all.remove("Legacy=meshd");
    all.add("Network=overlay");
    for (JsonNode plugin : managed) {
      for (JsonNode type : plugin.at("/Config/Interface/Types")) {
        Matcher capability = CAPABILITY.matcher(type.asText());
        if (plugin.path("Enabled").asBoolean() && capability.matches()) {
          String name = capability.group(1);
          all.add(PLUGIN_TYPES.getOrDefault(name, name) + "=" + plugin.path("Name").asText());
        }
      }
    }
    labels.put(PLUGINS, String.join(",", all));
  }

  /** Reads a list of pairs (moby, daemon/containerd, LayerStoreStatus). */
  public static boolean keepsImagesInContainerd(JsonNode driverStatus) {
    return driverStatus
        .valueStream()
        .anyMatch(pair -> pair.path(1).asText().startsWith("io.containerd.snapshotter"));
  }

  /** Things and numbers of things, as dockerd's option has them: {@code gpu=UUID1,ssd=3}. */
  private static String generic(JsonNode list) {
    StringJoiner all = new StringJoiner(",");
    for (JsonNode resource : list) {
      for (JsonNode spec : resource) {
        all.add(spec.path("Kind").asText() + "=" + spec.path("Value").asText());
      }
    }
    return all.toString();
  }

  /** Parses a list of {@code name=value}. */
  private static Map<String, String> parsed(JsonNode list) {
    Map<String, String> labels = new TreeMap<>();
    for (JsonNode label : list) {
      String[] parts = label.asText().split("=", 2);
      if (!parts[0].startsWith(RESERVED)) {
        labels.put(parts[0], parts.length == 1 ? "" : parts[1]);
      }
    }
    return labels;
  }
}
