package io.meshd.daemon.observe.doctor.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.Json;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mounts a small file system for each test, which needs root. */
@Timeout(300)
@Tag("root")
class DiskCheckTest {
  @TempDir Path folder;

  @AfterEach
  void unmount() throws Exception {
    run("umount", "-l", folder.toString());
  }

  @Test
  void reportsFullDisk() throws Exception {
    mount("size=1m");
    Files.write(folder.resolve("ballast"), new byte[1 << 20]);
    assertError("the file system of " + folder + " is full");
  }

  @Test
  void reportsExhaustedInodes() throws Exception {
    mount("size=300m,nr_inodes=2");
    Files.createFile(folder.resolve("file"));
    assertError("the file system of " + folder + " has free space, but no free inodes");
  }

  @Test
  void reportsReadOnlyDisk() throws Exception {
    mount("ro");
    assertError("cannot write to " + folder + ": Read-only file system");
  }

  @Test
  void warnsOfLittleSpace() throws Exception {
    mount("size=8m");
    Finding finding = examine();
    assertEquals(Result.WARNING, finding.result());
    assertEquals("only 8 MiB are free in " + folder, finding.text());
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0, ok",
    "39, 0, engine_disk_low",
    "40, 0, engine_disk_full",
    "0, 2, engine_disk_full"
  })
  void checksDataRootOfEngine(int usedMebibytes, int inodes, String code) throws Exception {
    mount("size=40m,nr_inodes=" + inodes);
    Files.write(folder.resolve("ballast"), new byte[usedMebibytes << 20]);
    Notes notes = new Notes("n1", "disk");

    new EngineDiskCheck(Json.MAPPER.createObjectNode().put("DockerRootDir", folder.toString()))
        .run(notes);

    assertEquals(List.of(code), notes.findings().stream().map(Finding::code).toList());
  }

  @Test
  void findsImageStoreOfContainerd() throws Exception {
    mount("size=1m");
    Path config = folder.resolve("config.toml");
    var check =
        new EngineDiskCheck(
            Json.MAPPER.readTree(
                """
                {"DockerRootDir":"/d","DriverStatus":[["driver-type","io.containerd.snapshotter.v1"]],
                "Containerd":{"Address":"/run/containerd/containerd.sock"}}"""));

    Files.writeString(config, "#root = '/old'\n[plugins]\nroot = '/other'\n");
    assertEquals(List.of("/d", "/var/lib/containerd"), check.directories(config));
    Files.writeString(config, "version = 2\nroot = \"/images\" # moved\n");
    assertEquals(List.of("/d", "/images"), check.directories(config));
  }

  private void assertError(String text) {
    Finding finding = examine();
    assertEquals(text, finding.text());
    assertEquals(Result.ERROR, finding.result());
  }

  private Finding examine() {
    Notes notes = new Notes("n1", "disk");
    DiskCheck.judge(folder, false, notes);
    assertEquals(1, notes.findings().size(), notes.findings().toString());
    return notes.findings().getFirst();
  }

  private void mount(String options) throws Exception {
    run("mount", "-t", "tmpfs", "-o", options, "tmpfs", folder.toString());
  }

  private static void run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).inheritIO().start();
    assertTrue(process.waitFor(90, TimeUnit.SECONDS) && process.exitValue() == 0, command[0]);
  }
}
