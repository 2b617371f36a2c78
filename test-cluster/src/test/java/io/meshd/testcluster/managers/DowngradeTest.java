package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A worker goes back to the previous release, with containers that the current one has started. */
class DowngradeTest {
  private static final int PORT = 8080;

  @Test
  void workersContainersKeepTheirNamesAndTraffic() throws Exception {
    try (ReleasedCluster nodes =
        new ReleasedCluster(getClass(), ReleasedCluster.PREVIOUS, 1, 1, true)) {
      Cluster cluster = nodes.cluster();
      ServiceCommands services = new ServiceCommands(cluster);
      String released = workersVersion(cluster);
      nodes.upgrade("n1", "n2");
      await().until(() -> !workersVersion(cluster).equals(released));
      cluster.createNetwork("net");
      createServer(cluster, "front", "n1", "");
      createServer(cluster, "back", "n2", "-p " + PORT + ":80");
      List<Task> tasks = List.of(services.awaitTask("front"), services.awaitTask("back"));
      assertAllReachEachOther(cluster, tasks);
      String process = process(cluster, tasks.getLast());

      cluster.script("stop", "--replaced", "n2").orFail();
      cluster.startReleased("n2", ReleasedCluster.PREVIOUS);
      await().until(() -> workersVersion(cluster).equals(released));

      assertAllReachEachOther(cluster, tasks);
      // Only the released daemon can know this name.
      createServer(cluster, "later", "n2", "");
      assertAllReachEachOther(cluster, List.of(tasks.getLast(), services.awaitTask("later")));
      assertEquals(List.of(tasks.getLast()), services.all("back"));
      assertEquals(process, process(cluster, tasks.getLast()));
    }
  }

  private static String workersVersion(Cluster cluster) {
    return cluster.meshctl(
        List.of("node", "inspect", "--format", "{{.Description.Engine.EngineVersion}}", "n2"));
  }

  /** Its page is its name. */
  private static void createServer(Cluster cluster, String name, String node, String options) {
    cluster.sh(
        "n1",
        """
        meshctl service create -d --no-resolve-image --name %1$s --network net \
          --constraint node.hostname==%2$s %3$s busybox \
          sh -c 'echo %1$s >/index.html; exec httpd -f -h /'
        """
            .formatted(name, node, options));
  }

  /** Checks virtual IPs and the tasks' own addresses, both by name, and the published port. */
  private static void assertAllReachEachOther(Cluster cluster, List<Task> tasks) {
    for (Task from : tasks) {
      for (Task to : tasks) {
        String service = to.name().replace(".1", "");
        for (String name : List.of(service, "tasks." + service)) {
          String[] get = {"exec", container(from), "timeout", "20", "wget", "-qO-", name};
          await(from.name() + " to " + name)
              .untilAsserted(
                  () -> assertEquals(service, cluster.engine(from.node(), get).orFail()));
        }
      }
    }
    for (String node : List.of("n1", "n2")) {
      await(node).until(() -> cluster.page(node, PORT).strip(), "back"::equals);
    }
  }

  private static String process(Cluster cluster, Task task) {
    return cluster.engine(task.node(), "inspect", "-f", "{{.State.Pid}}", container(task)).orFail();
  }

  private static String container(Task task) {
    return task.name() + "." + task.id();
  }
}
