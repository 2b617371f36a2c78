package io.meshd.daemon.state;

import io.meshd.api.Device;
import io.meshd.api.HostPermissions;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.Services.HostAccess;
import io.meshd.api.settings.DiscoverySocket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks a task's devices, privileged mode, shared memory size and socket, and which nodes allow
 * them.
 */
public final class HostAccessCheck {
  private HostAccessCheck() {}

  public static void check(Services.TaskSpec task) {
    checkSocket(task);
    if (!isUsedBy(task)) {
      return;
    }
    if (Services.TaskSpec.PROCESS.equals(task.runtime())) {
      throw Refusal.invalid(
          "devices, privileged and shm-size are settings of containers: remove them from this"
              + " process task, or give the service an image");
    }
    if (shmSize(task) < 0) {
      throw Refusal.invalid("shm-size cannot be negative: " + shmSize(task));
    }
    Set<String> targets = new HashSet<>();
    for (String text : devices(task)) {
      Device device;
      try {
        device = Device.parse(String.valueOf(text));
      } catch (IllegalArgumentException e) {
        throw Refusal.invalid(String.valueOf(e.getMessage()));
      }
      if (device.target() != null && !targets.add(device.target())) {
        throw Refusal.invalid("two devices have the path " + device.target() + " in the container");
      }
    }
  }

  private static void checkSocket(Services.TaskSpec task) {
    HostAccess host = host(task);
    if (host == null || host.socket() == null) {
      return;
    }
    if (!host.socket().equals(DiscoverySocket.VALUE)) {
      throw Refusal.invalid("invalid HostAccess.Socket: use discovery, or leave it out");
    }
    if (Services.TaskSpec.PROCESS.equals(task.runtime())) {
      throw Refusal.invalid(
          DiscoverySocket.LABEL
              + " cannot limit a process task, which sees its node's files: give the service an image");
    }
    if (privileged(task)) {
      throw Refusal.invalid(
          DiscoverySocket.LABEL
              + " cannot limit a privileged task, which is root on its node: remove one setting");
    }
  }

  /** Whether the task is privileged, and the node does not allow that. */
  public static boolean forbidsPrivileged(NodeRecord node, Services.TaskSpec task) {
    return privileged(task) && !permissions(node).privileged();
  }

  /** Whether the task has a device that the node does not allow. */
  public static boolean forbidsDevice(NodeRecord node, Services.TaskSpec task) {
    return devices(task).stream()
        .anyMatch(device -> !permissions(node).allows(Device.parse(device).source()));
  }

  public static boolean allows(NodeRecord node, Services.TaskSpec task) {
    return !forbidsPrivileged(node, task) && !forbidsDevice(node, task);
  }

  private static HostPermissions permissions(NodeRecord node) {
    Nodes.Engine engine = node.description().engine();
    return HostPermissions.of(engine == null ? null : engine.labels());
  }

  private static boolean isUsedBy(Services.TaskSpec task) {
    return privileged(task) || !devices(task).isEmpty() || shmSize(task) != 0;
  }

  static List<String> devices(Services.TaskSpec task) {
    HostAccess host = host(task);
    return host == null || host.devices() == null ? List.of() : host.devices();
  }

  private static boolean privileged(Services.TaskSpec task) {
    HostAccess host = host(task);
    return host != null && Boolean.TRUE.equals(host.privileged());
  }

  private static long shmSize(Services.TaskSpec task) {
    HostAccess host = host(task);
    return host == null || host.shmSize() == null ? 0 : host.shmSize();
  }

  static @Nullable HostAccess host(Services.TaskSpec task) {
    return task.containerSpec() == null ? null : task.containerSpec().host();
  }
}
