package io.meshd.daemon.tasks.process;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A task that ended because its machine lost power. */
@Tag("root")
class EarlierBootTest {
  @Test
  void processWithNumberOfLostTaskKeepsItsFiles() throws Exception {
    // The process has mounts of its own: if this test fails, the machine's /etc stays as it is.
    Process other = new ProcessBuilder("unshare", "--mount", "sleep", "1000").start();
    try (TaskNode node = new TaskNode()) {
      Path mounts = Path.of("/proc/" + other.pid() + "/ns/mnt");
      Path own = Files.readSymbolicLink(Path.of("/proc/self/ns/mnt"));
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> !Files.readSymbolicLink(mounts).equals(own));
      String id = node.start(TaskNode.task("sleep", "1000"));
      Integer pid = node.awaitPhase(id, Phase.RUNNING).pid();
      assertNotNull(pid);
      node.tasks.close();
      ProcessHandle process = ProcessHandle.of(pid).orElseThrow();
      process.parent().orElseThrow().destroyForcibly();
      process.destroyForcibly();

      Path task = node.scratch.folder().resolve("tasks").resolve(id);
      Files.writeString(task.resolve("pid"), other.pid() + " 1 earlier-boot\n");
      String stored = Files.readString(task.resolve("task.json"));
      String number = "\"pid\":";
      assertTrue(stored.contains(number + pid), stored);
      Files.writeString(
          task.resolve("task.json"), stored.replace(number + pid, number + other.pid()));

      node.restart();
      assertEquals("task: process no longer exists", node.awaitPhase(id, Phase.FAILED).err());
      assertTrue(other.isAlive());
      Path hosts = Path.of("/proc/" + other.pid() + "/root/etc/hosts");
      assertTrue(Files.isSameFile(Path.of("/etc/hosts"), hosts));
    } finally {
      other.destroyForcibly();
    }
  }
}
