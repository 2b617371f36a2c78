package io.meshd.cli.grammar;

import io.meshd.api.Containers;
import io.meshd.api.settings.ByteSize;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One {@code --mount}: {@code type=volume,source=data,target=/data,readonly}. The daemon and the
 * Engine check the source and what the type requires.
 *
 * @param resolved whether its source was a path relative to meshctl's working directory
 */
public record MountSpec(Containers.Mount mount, boolean resolved) {
  /** Refuses paths of this machine if the daemon is on another one. */
  public static void requireNodePaths(List<MountSpec> mounts, BooleanSupplier isRemote) {
    for (MountSpec one : mounts) {
      if (one.resolved && isRemote.getAsBoolean()) {
        throw new Failure(
            "the mount's source %s was resolved on this machine: write the node's absolute path"
                .formatted(one.mount.source()));
      }
    }
  }

  /**
   * @throws IllegalArgumentException in Docker's words
   */
  public static MountSpec parse(String text) {
    Reader reader = new Reader();
    for (String field : CsvFields.of(text)) {
      reader.read(field);
    }
    return new MountSpec(reader.mount(), reader.resolved);
  }

  /**
   * Collects the fields of one mount. {@code bind}, {@code volume} and {@code tmpfs} say whether an
   * option of that type was given.
   */
  private static final class Reader {
    private String type = "volume";
    private boolean resolved;
    private @Nullable String source;
    private String target = "";
    private @Nullable Boolean readOnly;
    private @Nullable String consistency;

    private boolean bind;
    private @Nullable String propagation;
    private String recursive = "";
    private boolean createSource;

    private boolean volume;
    private @Nullable Boolean noCopy;
    private @Nullable String subpath;
    private @Nullable String driver;
    private final Map<String, String> labels = new LinkedHashMap<>();
    private final Map<String, String> options = new LinkedHashMap<>();

    private @Nullable String imageSubpath;
    private boolean tmpfs;
    private @Nullable Long size;
    private @Nullable Long mode;

    void read(String field) {
      int equals = field.indexOf('=');
      String key = (equals < 0 ? field : field.substring(0, equals)).toLowerCase(Locale.ROOT);
      if (equals < 0) {
        readSwitch(key, field);
        return;
      }
      String value = field.substring(equals + 1);
      switch (key) {
        case "type" -> type = value.toLowerCase(Locale.ROOT);
        case "source", "src" -> {
          source = absolute(value);
          resolved = !value.equals(source);
        }
        case "target", "dst", "destination" -> target = value;
        case "readonly", "ro" -> readOnly = parseBool(key, value);
        case "consistency" -> consistency = value.toLowerCase(Locale.ROOT);
        case "bind-propagation", "bind-recursive", "bind-nonrecursive", "bind-create-src" ->
            bind(key, value);
        case "volume-subpath", "volume-nocopy", "volume-label", "volume-driver", "volume-opt" ->
            volume(key, value);
        case "image-subpath" -> imageSubpath = value;
        case "tmpfs-size", "tmpfs-mode" -> tmpfs(key, value);
        default -> throw invalid("unexpected key '%s' in '%s'".formatted(key, field));
      }
    }

    private void readSwitch(String key, String field) {
      switch (key) {
        case "readonly", "ro" -> readOnly = true;
        case "volume-nocopy" -> volume(key, "true");
        case "bind-nonrecursive", "bind-create-src" -> bind(key, "true");
        default -> throw invalid("invalid field '%s' must be a key=value pair".formatted(field));
      }
    }

    private void bind(String key, String value) {
      switch (key) {
        case "bind-propagation" -> propagation = value.toLowerCase(Locale.ROOT);
        case "bind-nonrecursive" -> recursive = parseBool(key, value) ? "disabled" : recursive;
        case "bind-create-src" -> createSource = parseBool(key, value);
        default -> {
          switch (value) {
            case "enabled" -> {
              return;
            }
            case "disabled", "writable", "readonly" -> recursive = value;
            default ->
                throw invalid(
                    ("invalid value for %s: %s (must be \"enabled\", \"disabled\", \"writable\", or"
                            + " \"readonly\")")
                        .formatted(key, value));
          }
        }
      }
      bind = true;
    }

    private void volume(String key, String value) {
      volume = true;
      switch (key) {
        case "volume-subpath" -> subpath = value;
        case "volume-nocopy" -> noCopy = parseBool(key, value);
        case "volume-label" -> labels.putAll(KeyValue.split(List.of(value)));
        case "volume-driver" -> driver = value;
        default -> options.putAll(KeyValue.split(List.of(value)));
      }
    }

    private void tmpfs(String key, String value) {
      tmpfs = true;
      try {
        if (key.equals("tmpfs-size")) {
          size = ByteSize.parse(value);
        } else {
          mode = Integer.toUnsignedLong(Integer.parseUnsignedInt(value, 8));
        }
      } catch (IllegalArgumentException _) {
        throw invalid("invalid value for %s: %s".formatted(key, value));
      }
    }

    Containers.Mount mount() {
      if (type.isEmpty()) {
        throw invalid("type is required");
      }
      if (target.isEmpty()) {
        throw invalid("target is required");
      }
      requireType(volume, "volume");
      requireType(bind, "bind");
      requireType(tmpfs, "tmpfs");
      requireType(imageSubpath != null, "image");
      checkRecursion();
      return new Containers.Mount(
          type,
          source,
          target,
          readOnly,
          consistency,
          bind
              ? new Containers.BindOptions(
                  propagation,
                  trueOrNull(recursive.equals("disabled")),
                  trueOrNull(createSource),
                  trueOrNull(recursive.equals("writable")),
                  trueOrNull(recursive.equals("readonly")))
              : null,
          volume ? volumeOptions() : null,
          tmpfs ? new Containers.TmpfsOptions(size, mode, null) : null,
          imageSubpath == null ? null : new Containers.ImageOptions(imageSubpath));
    }

    private void requireType(boolean given, String kind) {
      if (given && !type.equals(kind)) {
        throw invalid("cannot mix '%s-*' options with mount type '%s'".formatted(kind, type));
      }
    }

    private void checkRecursion() {
      boolean readable = recursive.equals("readonly");
      if ((readable || recursive.equals("writable")) && !Boolean.TRUE.equals(readOnly)) {
        throw invalid(
            "option 'bind-recursive=%s' requires 'readonly' to be specified in conjunction"
                .formatted(recursive));
      }
      if (readable && !"rprivate".equals(propagation)) {
        throw invalid(
            "option 'bind-recursive=readonly' requires 'bind-propagation=rprivate' to be specified"
                + " in conjunction");
      }
    }

    private Containers.VolumeOptions volumeOptions() {
      return new Containers.VolumeOptions(
          noCopy,
          labels.isEmpty() ? null : labels,
          subpath,
          driver == null && options.isEmpty()
              ? null
              : new Containers.LogDriver(driver, options.isEmpty() ? null : options));
    }

    private static @Nullable Boolean trueOrNull(boolean given) {
      return given ? Boolean.TRUE : null;
    }

    /** Resolves a path that begins with a dot: the daemon has another working directory. */
    private static String absolute(String path) {
      return path.startsWith(".") ? Path.of(path).toAbsolutePath().normalize().toString() : path;
    }

    private static boolean parseBool(String key, String value) {
      try {
        return ValueParser.parseBool(value);
      } catch (IllegalArgumentException _) {
        throw invalid("invalid value for %s: %s".formatted(key, value));
      }
    }

    private static IllegalArgumentException invalid(String words) {
      return new IllegalArgumentException(words);
    }
  }
}
