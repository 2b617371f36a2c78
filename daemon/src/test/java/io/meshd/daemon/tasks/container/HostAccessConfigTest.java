package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.HostPermissions;
import io.meshd.api.Services.HostAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node gives a container of the host, whatever the scheduler has decided. */
class HostAccessConfigTest {
  @TempDir Path directory;

  private static Map<String, Object> config(String device, String... allowed) throws IOException {
    return HostAccessConfig.of(
        new HostAccess(List.of(device), null, null), new HostPermissions(List.of(allowed), false));
  }

  private static String refusal(String device, String... allowed) {
    return String.valueOf(
        assertThrows(RefusedException.class, () -> config(device, allowed)).getMessage());
  }

  private static Map<String, Object> mapping(Object host, Object container, String permissions) {
    return Map.of(
        "Devices",
        List.of(
            Map.of(
                "PathOnHost", host.toString(),
                "PathInContainer", container.toString(),
                "CgroupPermissions", permissions)));
  }

  @Test
  void devicesHaveTheSyntaxOfDockerRun() throws IOException {
    assertEquals(mapping("/dev/zero", "/dev/zero", "rwm"), config("/dev/zero", "/dev/z*"));
    assertEquals(mapping("/dev/zero", "/dev/zero", "r"), config("/dev/zero:r", "/dev/"));
    assertEquals(mapping("/dev/zero", "/z", "rwm"), config("/dev/zero:/z", "/dev/zero"));
    assertEquals(mapping("/dev/zero", "/z", "wr"), config("/dev/zero:/z:wr", "/dev/*"));
    assertEquals(
        Map.of(
            "DeviceRequests",
            List.of(Map.of("Driver", "cdi", "DeviceIDs", List.of("a.com/gpu=0:1")))),
        config("a.com/gpu=0:1", "a.com/gpu=*"));
  }

  @Test
  void refusesDevicesThatAreNotListedOrMissing() {
    assertEquals(
        "device /dev/zero is not allowed on this node: add it to allow-devices in its meshd.yaml",
        refusal("/dev/zero"));
    assertTrue(refusal("/dev/zero", "/dev/z", "/*o", "/dev/zer.").contains("not allowed"));
    assertTrue(refusal("/dev", "/dev/*").contains("not allowed"));
    assertTrue(refusal("a.com/gpu=1", "a.com/gpu=0", "/*").contains("not allowed"));
    assertEquals("device /dev/absent does not exist on this node", refusal("/dev/absent", "/dev"));
  }

  @Test
  void linkAndItsTargetMustBothBeAllowed() throws IOException {
    Path root = directory.toRealPath();
    Path allowed = Files.createDirectory(root.resolve("allowed"));
    Path other = Files.createDirectory(root.resolve("other"));
    Path target = Files.createFile(other.resolve("tty"));
    Path link = Files.createSymbolicLink(allowed.resolve("by-id"), target);
    Path below = Files.createSymbolicLink(allowed.resolve("up"), other).resolve("tty");
    for (Path path : List.of(link, below)) {
      String refusal = refusal(path.toString(), allowed.toString());
      assertTrue(
          refusal.startsWith("device %s (the target of %s) is not".formatted(target, path)),
          refusal);
      assertEquals(
          mapping(target, path, "rwm"), config(path.toString(), allowed.toString(), other + "/*"));
    }
  }

  @Test
  void privilegedModeNeedsItsKeyAndSharedMemoryNone() throws IOException {
    HostAccess privileged = new HostAccess(null, true, null);
    assertEquals(
        "privileged mode is not allowed on this node: set allow-privileged in its meshd.yaml",
        assertThrows(
                RefusedException.class, () -> HostAccessConfig.of(privileged, HostPermissions.NONE))
            .getMessage());
    assertEquals(
        Map.of("Privileged", true),
        HostAccessConfig.of(privileged, new HostPermissions(List.of(), true)));
    assertEquals(
        Map.of("ShmSize", 5L),
        HostAccessConfig.of(new HostAccess(null, false, 5L), HostPermissions.NONE));
  }
}
