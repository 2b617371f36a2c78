package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.managers.ReleasedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * What real nodes find out about their storage: the manager n1 and the worker n2, which start with
 * 0.8. Both have the file system and the volume plugins of {@code storage.py}.
 */
@Scenario
class SourceKindsTest {
  private final ReleasedCluster nodes = new ReleasedCluster(getClass(), "0.8", 1, 1, true);
  private final Cluster cluster = nodes.cluster();
  private final List<Process> servers = new ArrayList<>();

  SourceKindsTest() throws Exception {}

  @AfterAll
  void down() throws IOException {
    nodes.close();
    servers.forEach(Process::destroyForcibly);
  }

  private void serveStorage(String node) throws Exception {
    Path script = Path.of(Objects.requireNonNull(getClass().getResource("storage.py")).toURI());
    Path log = cluster.state().resolve("storage-" + node + ".log");
    servers.add(cluster.background(log, node, "/usr/bin/python3", script.toString()));
    await().untilAsserted(() -> cluster.sh(node, "grep -q fuse.glusterfs /proc/mounts"));
    for (String plugin : List.of("disk", "san")) {
      cluster.engine(node, "volume", "create", "-d", plugin, "probe-" + plugin).orFail();
    }
  }

  private String meshctl(String line) {
    return cluster.sh("n1", "meshctl " + line).strip();
  }

  private void createOnWorker(String name, String... mounts) {
    meshctl("node update --availability pause n1");
    meshctl(
        "service create -d --no-resolve-image --init --name %s --mount %s busybox sleep 100000"
            .formatted(name, String.join(" --mount ", mounts)));
    await().until(() -> !container("n2", name).isEmpty());
    meshctl("node update --availability active n1");
  }

  private String container(String node, String service) {
    return cluster.engine(node, "ps", "-q", "-f", "name=^" + service + "\\.").orFail().strip();
  }

  private void awaitLocalSources(String service, String names) {
    String query =
        "service inspect %s | jq -r '.[0].LocalVolumes.Names // [] | sort | join(\" \")'"
            .formatted(service);
    await().untilAsserted(() -> assertEquals(names, meshctl(query)));
  }

  @Test
  @Order(1)
  void upgradedNodeReportsTheMountsOfARunningTaskAgain() throws Exception {
    serveStorage("n1");
    serveStorage("n2");
    createOnWorker(
        "old",
        "type=bind,src=/var/lib/gluster,dst=/a",
        "src=old-local,dst=/b,volume-driver=disk",
        "src=old-global,dst=/c,volume-driver=san");
    awaitLocalSources("old", "/var/lib/gluster");
    String container = container("n2", "old");

    nodes.upgrade("n2");
    awaitLocalSources("old", "old-local"); // in the words that 0.8 knows
    nodes.upgrade("n1");
    // Only the new words tell this manager that the global plugin is not local.
    awaitLocalSources("old", "old-local");
    assertEquals(container, container("n2", "old"));
  }

  @Test
  @Order(2)
  void onlyLocalStorageHoldsATask() {
    cluster.sh(
        "n2",
        """
        cd /var/lib
        mkdir plain /run/memory /run/above /run/above/disk
        mount --bind plain /run/above/disk
        ln -s gluster link
        """);
    cluster.sh("n2", "mount --bind /var/lib/gluster " + createVolume("mounted"));
    String bound = ",volume-opt=type=none,volume-opt=o=bind,volume-opt=device=";
    createOnWorker(
        "mixed",
        "type=bind,src=/var/lib/plain,dst=/a",
        "type=bind,src=/var/lib/link,dst=/b",
        "type=bind,src=/run/memory,dst=/c",
        "type=bind,src=/run/above,dst=/d",
        "src=bound-local,dst=/e" + bound + "/var/lib/plain",
        "src=bound-shared,dst=/f,volume-nocopy" + bound + "/var/lib/gluster",
        "src=new-global,dst=/g,volume-driver=san",
        "src=new-local,dst=/h,volume-driver=disk",
        "src=mounted,dst=/j,volume-nocopy",
        "'src=own-{{.Task.ID}},dst=/i'");
    awaitLocalSources("mixed", "/run/above /var/lib/plain bound-local new-local");
  }

  @Test
  @Order(3)
  @LongTier
  void updateKeepsATaskWithTheVolumeOfALocalPlugin() {
    cluster.sh("n2", "touch /var/lib/disk/old-local/one");
    String before = container("n2", "old");
    // The worker has more tasks, so the manager would otherwise get the new one.
    meshctl("service update -d --env-add RELEASE=2 old");
    await().until(() -> !List.of("", before).contains(container("n2", "old")));
    await().untilAsserted(() -> meshctl("exec old test -e /b/one"));
  }

  @Test
  @Order(4)
  @LongTier
  void movedLabelLetsATaskWaitUntilAPersonAcceptsTheOtherNodesData() {
    cluster.sh("n1", "mkdir /var/lib/files");
    meshctl("node update --label-add db=yes n1");
    meshctl(
        """
        service create -d --no-resolve-image --init --name db --constraint node.labels.db==yes \
          --mount src=rows,dst=/rows --mount type=bind,src=/var/lib/files,dst=/files \
          --mount src=logs,dst=/logs,volume-driver=disk busybox sleep 100000
        """);
    await().untilAsserted(() -> meshctl("exec db touch /rows/one"));

    String rows = createVolume("rows");
    cluster.engine("n2", "volume", "create", "-d", "disk", "logs").orFail();
    cluster.sh("n2", "mkdir /var/lib/files");
    cluster.sh("n2", "touch %s/copy /var/lib/disk/logs/copy /var/lib/files/copy".formatted(rows));

    meshctl("node update --label-add db=yes n2");
    String warning = cluster.meshctl("n1", "node", "update", "--label-rm", "db", "n1").err();
    assertTrue(warning.contains("db.1 will stop and wait"), warning);
    awaitReason("the constraints exclude it");

    meshctl("service move --no-copy -d db n2");
    await().untilAsserted(() -> meshctl("exec db test -e /rows/copy"));
  }

  private void awaitReason(String reason) {
    await()
        .until(
            () -> meshctl("service ps --no-trunc --format {{.Error}} db"),
            errors -> errors.contains(reason));
  }

  /** Creates a plain volume on the worker, and returns its directory. */
  private String createVolume(String name) {
    cluster.engine("n2", "volume", "create", name).orFail();
    return cluster
        .engine("n2", "volume", "inspect", "-f", "{{.Mountpoint}}", name)
        .orFail()
        .strip();
  }
}
