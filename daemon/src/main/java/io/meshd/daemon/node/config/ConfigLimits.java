package io.meshd.daemon.node.config;

import io.meshd.daemon.node.config.ConfigFile.Value;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The limits of values that are well-formed, but too large to work. Earlier versions started with
 * them, so they are lowered or reported, and not refused.
 */
final class ConfigLimits {
  /** The longest path of a unix socket that the JDK connects to; sun_path of unix(7) has 108. */
  static final int SOCKET_BYTES = 106;

  /**
   * Loops of each kind whose buffers fit into MaxDirectMemorySize (meshd.options): a data loop has
   * up to 2 MiB and a proxy loop 1 MiB, beside 32 MiB of the proxy's and 48 MiB of Netty's.
   */
  private static final int MAX_LOOPS = 24;

  /** A loop of each kind has about 16 descriptors; connections leave an eighth of all free. */
  private static final int DESCRIPTORS_PER_LOOP = 128;

  /** The node announces the list in its request to join, which may have 64 KiB. */
  private static final int DEVICES_BYTES = 16 << 10;

  /** PATH_MAX, less the names of a task's files. */
  static final int DATA_DIR_BYTES = 3800;

  /** Leaves space for the longest name of a socket in that directory. */
  static final int RUN_DIR_BYTES = SOCKET_BYTES - "/task-socket/own/meshd.sock".length();

  private final long descriptors;
  private final Consumer<String> warnings;

  /** {@code descriptors}: how many this process may open. */
  ConfigLimits(long descriptors, Consumer<String> warnings) {
    this.descriptors = descriptors;
    this.warnings = warnings;
  }

  /** {@code value}: where {@code wanted} was set; null for a default, which needs no warning. */
  int loops(@Nullable Value value, int wanted) {
    int most = Math.clamp(descriptors / DESCRIPTORS_PER_LOOP, 1, MAX_LOOPS);
    if (value == null || wanted <= most) {
      return wanted;
    }
    warnings.accept(
        "%s is lowered from %d to %d: %s"
            .formatted(
                value.origin(),
                wanted,
                most,
                most < MAX_LOOPS
                    ? "meshd may open only " + descriptors + " files (LimitNOFILE)"
                    : "the buffers of more threads would not fit into meshd's direct memory"));
    return most;
  }

  List<String> devices(Value value, List<String> patterns) {
    int bytes = 0;
    for (int i = 0; i < patterns.size(); i++) {
      bytes += bytes(patterns.get(i)) + 1;
      if (bytes > DEVICES_BYTES) {
        warnings.accept(
            "%s is lowered to its first %d items, because it may have %d bytes: use directories or *"
                .formatted(value.origin(), i, DEVICES_BYTES));
        return patterns.subList(0, i);
      }
    }
    return patterns;
  }

  void checkPaths(MeshdConfig config) {
    checkLength(ConfigKey.DATA_DIR, config.dataDir(), DATA_DIR_BYTES, "tasks may fail to start");
    checkLength(
        ConfigKey.RUN_DIR,
        config.runDir(),
        RUN_DIR_BYTES,
        "containers may fail to mount the API socket");
    checkLength(
        ConfigKey.DOCKER_SOCKET,
        config.dockerSocket(),
        SOCKET_BYTES,
        "meshd cannot connect to the Docker Engine");
    checkLength(
        ConfigKey.PLUGIN_SOCKET,
        config.pluginSocket(),
        SOCKET_BYTES,
        "containers cannot join overlay networks");
    if (config.dataDir().normalize().equals(config.runDir().normalize())) {
      warnings.accept(
          "data-dir and run-dir are the same directory, so their files overwrite each other and"
              + " keys are stored in plaintext: choose a run-dir below /run");
    }
  }

  private void checkLength(ConfigKey key, Path path, int most, String effect) {
    if (bytes(path.toString()) > most) {
      warnings.accept(
          "%s is longer than %d bytes, so %s: choose a shorter path"
              .formatted(key.key(), most, effect));
    }
  }

  static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }
}
