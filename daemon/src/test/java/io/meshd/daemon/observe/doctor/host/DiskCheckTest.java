package io.meshd.daemon.observe.doctor.host;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.io.IOException;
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
    assertError("the file system of " + folder + " is full: 100 % are used, and 0 MiB are free");
  }

  @Test
  void reportsExhaustedInodes() throws Exception {
    mount("size=300m,nr_inodes=2");
    Files.createFile(folder.resolve("file"));
    assertError(
        "the file system of "
            + folder
            + " is full: 100 % of its inodes are used, and 0 are free (`df -i`)");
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
    "35, 0, ok",
    "37, 0, engine_disk_low",
    "40, 0, engine_disk_full",
    "0, 2, engine_disk_full"
  })
  void checksEachFileSystemOfEngineOnce(int usedMebibytes, int inodes, String code)
      throws Exception {
    mount("size=40m,nr_inodes=" + inodes);
    Files.write(folder.resolve("ballast"), new byte[usedMebibytes << 20]);
    Path missing = folder.resolve("missing");
    assertEquals(
        List.of(code), codes(measure(missing, folder, missing, folder.resolve("ballast"))));
  }

  @Test
  void reportsFewInodesOnceIfMeshdAndEngineShareTheDisk() throws Exception {
    mount("size=300m,nr_inodes=100");
    for (int i = 0; i < 92; i++) {
      Files.createFile(folder.resolve("file" + i));
    }
    assertEquals(List.of("disk_low"), codes(measure(folder)));
    assertEquals(List.of("engine_disk_low"), codes(measure(folder, folder)));
  }

  private static List<String> codes(Notes notes) {
    return notes.findings().stream().map(Finding::code).toList();
  }

  private static Notes measure(Path dataDir, Path... ofEngine) {
    Notes notes = new Notes("n1", "disk");
    try (NodeDisks disks = new NodeDisks(dataDir, () -> List.of(ofEngine))) {
      disks.start();
      await().until(() -> !disks.refresh().equals(NodeDisks.Reading.NONE));
      new DiskSpaceCheck(disks.last()).run(notes);
    }
    return notes;
  }

  private void assertError(String text) throws IOException {
    Finding finding = examine();
    assertEquals(text, finding.text());
    assertEquals(Result.ERROR, finding.result());
  }

  private Finding examine() throws IOException {
    Notes notes = measure(folder);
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
