package io.meshd.daemon.tasks.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.tasks.process.TaskNode;
import io.meshd.daemon.tasks.runtime.PayloadFolders.PayloadFile;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads secrets and configs from inside a process task. */
@Tag("root")
class PayloadFoldersTest {
  private static PayloadFile file(Path target, int mode, String text) {
    return new PayloadFile(target, 33, 0, mode, () -> text.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void processReadsPayloadsFromReadOnlyMemoryFiles() throws Exception {
    try (TaskNode node = new TaskNode()) {
      Path config = node.scratch.folder().resolve("with blank/app.conf");
      String id = TaskNode.id();
      node.payloads.put(
          id,
          List.of(
              file(Path.of("/run/secrets/deep/key"), 0400, "secret\n"),
              file(Path.of("/run/secrets/other"), 0444, "other\n"),
              file(config, 0444, "config\n")));
      String script =
          """
          cat /run/secrets/deep/key /run/secrets/other "%1$s"
          stat -c '%%a %%u %%g' /run/secrets/deep/key
          stat -f -c %%T /run/secrets/other "%1$s"
          for f in /run/secrets/other "%1$s"; do (echo x >"$f") 2>/dev/null || echo refused; done
          """
              .formatted(config);
      assertEquals(
          id, node.start(TaskNode.task(id, List.of(), List.of(), null, "sh", "-c", script)));
      var _ = node.awaitPhase(id, Phase.COMPLETE);
      assertEquals(
          List.of("secret", "other", "config", "400 33 0", "tmpfs", "tmpfs", "refused", "refused"),
          node.output(id));
      assertEquals(0, Files.size(config), "the place for it, on the node");
      Path own = node.scratch.folder().resolve("payloads").resolve(id);
      assertEquals(true, Files.exists(own));
      node.tasks.release(id);
      assertFalse(Files.exists(own));
      new PayloadFolders(node.scratch.folder().resolve("payloads"), _ -> List.of()).close();
    }
  }

  /** The reconciler repeats its calls, also while a new process is about to mount its files. */
  @Test
  void repeatedLaunchWritesPayloadsOnce() throws Exception {
    try (TaskNode node = new TaskNode()) {
      String id = TaskNode.id();
      AtomicInteger written = new AtomicInteger();
      Path key = Path.of("/run/secrets/key");
      node.payloads.put(
          id,
          List.of(
              new PayloadFile(
                  key,
                  0,
                  0,
                  0444,
                  () -> ("secret " + written.incrementAndGet()).getBytes(StandardCharsets.UTF_8))));
      node.start(TaskNode.task(id, List.of(), List.of(), null, "cat", key.toString()));
      node.tasks.launch(id);
      var _ = node.awaitPhase(id, Phase.COMPLETE);
      assertEquals(List.of("secret 1"), node.output(id));
      assertEquals(1, written.get());
      node.tasks.release(id);
      new PayloadFolders(node.scratch.folder().resolve("payloads"), _ -> List.of()).close();
    }
  }

  /** The Engine cannot copy files out of a container that has a mount without a source. */
  @Test
  void endedContainerKeepsItsFilesWithoutContent(@TempDir Path folder) throws Exception {
    PayloadFolders payloads =
        new PayloadFolders(
            folder.resolve("payloads"),
            _ ->
                List.of(
                    file(Path.of("/run/secrets/deep/key"), 0400, "secret"),
                    file(Path.of("/app.conf"), 0444, "config")));
    try {
      List<Path> files =
          payloads.write("task").stream().map(PayloadFolders.Binding::source).toList();
      assertEquals("secret", Files.readString(files.getFirst()));
      String mount =
          Files.readAllLines(Path.of("/proc/self/mounts")).stream()
              .filter(line -> line.contains(folder.getFileName() + "/payloads "))
              .findFirst()
              .orElseThrow();
      String[] linux = System.getProperty("os.version").split("\\D+", -1);
      boolean canPin = Integer.parseInt(linux[0]) * 100 + Integer.parseInt(linux[1]) >= 604;
      assertTrue(mount.contains("noswap") || !canPin, mount);
      payloads.empty("task");
      for (Path file : files) {
        assertEquals(0, Files.size(file));
      }
      payloads.remove("task");
      assertFalse(Files.exists(files.getFirst()));
    } finally {
      payloads.close();
    }
  }
}
