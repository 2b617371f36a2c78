package io.meshd.api.settings;

import io.meshd.api.Containers;
import io.meshd.api.Containers.Mount;
import io.meshd.api.Services.TaskSpec;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares mounts with the default paths of the sockets that control a node. It reads no files, so
 * a task's node also checks its own configuration and links.
 */
public final class SocketPaths {
  /** The sockets with Docker's API, for which the {@link DiscoverySocket} can stand in. */
  public static final List<String> API =
      List.of(
          "/run/docker.sock",
          "/run/docker-engine.sock",
          "/run/meshd-docker.sock",
          "/run/meshd/meshd.sock",
          "/run/meshd/task-socket/docker.sock",
          "/run/meshd/task-socket/own/meshd.sock");

  /** Those, and the sockets with other protocols. */
  public static final List<String> ALL =
      Stream.concat(
              API.stream(),
              Stream.of(
                  "/run/docker/plugins/meshd.sock",
                  "/run/containerd/containerd.sock",
                  "/run/docker/containerd/containerd.sock"))
          .toList();

  private SocketPaths() {}

  public static List<Mount> mounts(TaskSpec task) {
    return Objects.requireNonNullElse(task.containerSpec().mounts(), List.of());
  }

  public static boolean isBind(Mount mount) {
    return mount.type() == null || mount.type().isEmpty() || mount.type().equals("bind");
  }

  /** The node's path behind a bind mount, or behind a volume that is one; otherwise null. */
  public static @Nullable String hostPath(Mount mount) {
    if (isBind(mount)) {
      return mount.source();
    }
    Containers.VolumeOptions volume = mount.volumeOptions();
    Containers.LogDriver driver = volume == null ? null : volume.driverConfig();
    Map<String, String> options = driver == null ? null : driver.options();
    return options != null && String.valueOf(options.get("o")).contains("bind")
        ? options.get("device")
        : null;
  }

  /** Whether the task mounts one of the sockets, or a directory with one, without the label. */
  public static boolean hasFullSocket(TaskSpec task) {
    return !DiscoverySocket.isUsedBy(task)
        && mounts(task).stream()
            .map(SocketPaths::hostPath)
            .anyMatch(path -> path != null && API.stream().anyMatch(one -> covers(path, one)));
  }

  /** Whether the path is that of the socket, or of a directory above it. */
  public static boolean covers(String path, String socket) {
    String directory = canonical(path) + "/";
    String file = canonical(socket) + "/";
    return file.startsWith(directory) || (file.startsWith("/run/") && directory.equals("/var/"));
  }

  /** The absolute path without dots and a final slash, and with /run for /var/run. */
  public static String canonical(String path) {
    Deque<String> names = new ArrayDeque<>();
    for (String name : path.split("/", -1)) {
      if (name.equals("..")) {
        names.pollLast();
      } else if (!name.isEmpty() && !name.equals(".")) {
        names.add("/" + name);
      }
    }
    return String.join("", names).replaceFirst("^/var/run(?=/|$)", "/run");
  }

  /** The error for a mount that would undo the label. */
  public static String refusal(String mount, String socket) {
    return ("the mount of %s would expose %s despite %s: bind-mount /var/run/docker.sock itself,"
            + " and only directories without such a socket")
        .formatted(mount, socket, DiscoverySocket.LABEL);
  }
}
