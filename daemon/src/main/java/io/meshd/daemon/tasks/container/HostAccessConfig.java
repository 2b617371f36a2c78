package io.meshd.daemon.tasks.container;

import io.meshd.api.Device;
import io.meshd.api.HostPermissions;
import io.meshd.api.Services.HostAccess;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts a task's devices, privileged mode and shared memory size to fields of the Engine's
 * HostConfig, if this node allows them. The scheduler checks that too, but knows only the names.
 *
 * <p>A symbolic link and its target must both be allowed, and the Engine gets the target. Below a
 * directory the Engine follows no links (moby, oci.DevicesFromPath).
 */
final class HostAccessConfig {
  private static final int FORBIDDEN = 403;

  private HostAccessConfig() {}

  /**
   * @throws RefusedException naming the key of meshd.yaml to set, or a missing device
   */
  static Map<String, Object> of(@Nullable HostAccess asked, HostPermissions node)
      throws RefusedException {
    Map<String, Object> host = new LinkedHashMap<>();
    if (asked == null) {
      return host;
    }
    if (Boolean.TRUE.equals(asked.privileged())) {
      if (!node.privileged()) {
        throw refused(
            "privileged mode is not allowed on this node: set %s in its meshd.yaml"
                .formatted(HostPermissions.PRIVILEGED_KEY));
      }
      host.put("Privileged", true);
    }
    if (asked.shmSize() != null) {
      host.put("ShmSize", asked.shmSize());
    }
    List<Map<String, String>> paths = new ArrayList<>();
    List<String> cdiNames = new ArrayList<>();
    for (String text : Objects.requireNonNullElse(asked.devices(), List.<String>of())) {
      Device device = Device.parse(text);
      requireAllowed(node, device.source(), device.source());
      if (device.target() == null) {
        cdiNames.add(device.source());
      } else {
        String real = realPath(device.source());
        requireAllowed(node, real, "%s (the target of %s)".formatted(real, device.source()));
        paths.add(
            Map.of(
                "PathOnHost", real,
                "PathInContainer", device.target(),
                "CgroupPermissions", device.permissions()));
      }
    }
    if (!paths.isEmpty()) {
      host.put("Devices", paths);
    }
    if (!cdiNames.isEmpty()) {
      host.put("DeviceRequests", List.of(Map.of("Driver", "cdi", "DeviceIDs", cdiNames)));
    }
    return host;
  }

  private static void requireAllowed(HostPermissions node, String source, String shown)
      throws RefusedException {
    if (!node.allows(source)) {
      throw refused(
          "device %s is not allowed on this node: add it to %s in its meshd.yaml"
              .formatted(shown, HostPermissions.DEVICES_KEY));
    }
  }

  private static String realPath(String path) throws RefusedException {
    try {
      return Path.of(path).toRealPath().toString();
    } catch (NoSuchFileException _) {
      throw refused("device " + path + " does not exist on this node");
    } catch (IOException | InvalidPathException e) {
      throw refused("cannot resolve device " + path + ": " + e.getMessage());
    }
  }

  private static RefusedException refused(String message) {
    return new RefusedException(FORBIDDEN, message);
  }
}
