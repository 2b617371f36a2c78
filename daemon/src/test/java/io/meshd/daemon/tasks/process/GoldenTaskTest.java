package io.meshd.daemon.tasks.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HostPort;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskNames;
import io.meshd.daemon.tasks.runtime.TaskRun;
import io.meshd.daemon.tasks.runtime.TaskSpecFiles;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.daemon.tasks.runtime.TestNetworks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tasks outlive the daemon, so the next version must read the files of the earlier one. The file of
 * an earlier version, kept here, never changes; fields added since have their defaults.
 */
class GoldenTaskTest {
  private static final Path KEPT = Path.of("src/test/resources/io/meshd/daemon/tasks/task-1");

  private static final DesiredContainer CONTAINER =
      new DesiredContainer(
          new Services.TaskSpec(
              TestCluster.container("nginx", null),
              null,
              null,
              null,
              null,
              null,
              null,
              "container"),
          Map.of("a", "b"),
          List.of(new DesiredContainer.Network("net", "mynet", "10.9.0.0/24", false, true, null)));

  private static final DesiredTask DESIRED =
      new DesiredTask(
          "task",
          "web.1.task",
          "service",
          "web",
          List.of("serve", "80"),
          List.of("A=B"),
          "/srv",
          "www-data",
          "web1",
          "INT",
          DesiredTask.DEFAULT_GRACE_NANOS,
          7,
          List.of(
              TestNetworks.network(
                  "net", "10.9.0.3", 24, "02:42:0a:09:00:03", 1450, false, "fd00:9::3/64", null)),
          List.of(new HostPort("tcp", "192.0.2.2", 0, 80)),
          List.of(80),
          new TaskNames(
              List.of("10.9.0.1"),
              List.of("example.org"),
              List.of("timeout:1"),
              List.of("192.0.2.9 db")),
          CONTAINER,
          List.of(),
          null,
          null);

  private static final StoredTask TASK =
      new StoredTask(
          DESIRED,
          "172.18.0.3",
          TaskStatus.Phase.FAILED,
          "2026-01-01T00:05:00Z",
          "finished",
          "exit code 3",
          812,
          3,
          "2026-01-01T00:00:00Z",
          "2026-01-01T00:00:02Z",
          "2026-01-01T00:04:00Z",
          true,
          true,
          List.of(new HostPort("tcp", "192.0.2.2", 8080, 80)),
          List.of(
              new TaskRun(
                  "2025-12-31T00:00:00Z", "2025-12-31T00:01:00Z", TaskStatus.Phase.COMPLETE)),
          "container",
          "sha256:1",
          null,
          null,
          null,
          null,
          null,
          null);

  @Test
  void readsTaskOfEarlierVersion() throws IOException {
    assertEquals(TASK, new TaskFolder(KEPT).read());
  }

  @Test
  void ignoresFieldsOfLaterVersion(@TempDir Path folder) throws IOException {
    TaskFolder task = new TaskFolder(folder);
    task.write(TASK);
    Path file = folder.resolve("task.json");
    Files.writeString(file, Files.readString(file).replaceFirst("\\{", "{\"later\":[1],"));
    assertEquals(TaskSpecFiles.outline(TASK), task.read());
  }
}
