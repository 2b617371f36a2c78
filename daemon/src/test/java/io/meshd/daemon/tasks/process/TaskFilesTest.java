package io.meshd.daemon.tasks.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("root")
class TaskFilesTest {
  /** /etc/resolv.conf is often such a link, to a file of systemd-resolved. */
  @Test
  void followsAbsoluteLinkToMountOfTask(@TempDir Path folder) throws Exception {
    Path file = Files.createFile(folder.resolve("file"));
    Path link = Files.createSymbolicLink(folder.resolve("link"), file);
    Path own = Files.createFile(folder.resolve("own"));
    String script = "mount --bind \"$0\" \"$1\" && echo mounted && exec sleep 1000";
    Process task =
        new ProcessBuilder(
                "unshare", "--mount", "sh", "-c", script, own.toString(), file.toString())
            .start();
    try (BufferedReader said = task.inputReader(StandardCharsets.UTF_8)) {
      assertEquals("mounted", said.readLine());
      assertTrue(Files.isSameFile(own, TaskFiles.seenBy(task.pid(), link)));
    } finally {
      task.destroyForcibly();
    }
  }
}
