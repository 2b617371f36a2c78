package io.meshd.daemon.tasks.process;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("root")
class CorruptFilesTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "\0\0\0\0\0\0\0\0", "{\"local\":"})
  void corruptFilesCostOnlyTheirOwnTask(String content) throws Exception {
    try (TaskNode node = new TaskNode()) {
      DesiredTask task = TaskNode.task("sleep", "1000");
      int pid = requireNonNull(node.awaitPhase(node.start(task), Phase.RUNNING).pid());
      String other = node.start(TaskNode.task("sleep", "1000"));
      Integer otherPid = node.awaitPhase(other, Phase.RUNNING).pid();
      var subnets = node.bridges.ensure();
      node.tasks.close();
      Path data = node.scratch.folder();
      for (String file :
          List.of(
              "bridges.json", "tasks/bridge-addresses.json", "tasks/" + task.id() + "/task.json")) {
        Files.writeString(data.resolve(file), content);
      }
      assertEquals(subnets, node.bridges.ensure());
      node.restart();
      assertEquals(content, Files.readString(data.resolve("tasks/" + task.id() + ".corrupt")));
      await().until(() -> !Files.exists(Path.of("/proc/" + pid + "/ns/net")));
      assertEquals(otherPid, node.awaitPhase(other, Phase.RUNNING).pid());
      node.awaitPhase(node.start(task), Phase.RUNNING);
    }
  }
}
