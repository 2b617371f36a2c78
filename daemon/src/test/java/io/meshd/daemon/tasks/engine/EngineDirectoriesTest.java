package io.meshd.daemon.tasks.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineDirectoriesTest {
  @TempDir Path root;

  private Path imagesInContainerd(String address) {
    ObjectNode info = Json.MAPPER.createObjectNode().put("DockerRootDir", root.toString());
    info.putArray("DriverStatus").addArray().add("driver-type").add("io.containerd.snapshotter.v1");
    info.putObject("Containerd").put("Address", address);
    return EngineDirectories.of(info, root.resolve("config.toml")).getLast();
  }

  @Test
  void classicStoreIsInTheDataRoot() {
    ObjectNode info = Json.MAPPER.createObjectNode();
    assertEquals(List.of(), EngineDirectories.of(info));
    assertEquals(
        "[/d, /d/containers, /d/volumes, /d/overlay2]",
        EngineDirectories.of(info.put("DockerRootDir", "/d").put("Driver", "overlay2")).toString());
  }

  @Test
  void systemsContainerdHasItsRootInItsConfiguration() throws IOException {
    String address = "/run/containerd/containerd.sock";
    assertEquals(Path.of("/var/lib/containerd"), imagesInContainerd(address));
    Files.writeString(root.resolve("config.toml"), "#root = '/old'\n[plugins]\nroot = '/other'\n");
    assertEquals(Path.of("/var/lib/containerd"), imagesInContainerd(address));
    Files.writeString(root.resolve("config.toml"), "version = 2\nroot = \"/images\" # moved\n");
    assertEquals(Path.of("/images"), imagesInContainerd(address));
    assertEquals(Path.of("/images"), imagesInContainerd(""));
  }

  @Test
  void containerdOfDockerdIsInTheDataRoot() throws IOException {
    Path own = Files.createDirectory(root.resolve("containerd"));
    assertEquals(own, imagesInContainerd("/var/run/docker/containerd/containerd.sock"));
    assertEquals(own, imagesInContainerd(""));
  }
}
