package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What real nodes report of their mounts. {@code LocalVolumesTest} has the rules. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NodeDataTest {
  private final Cluster cluster = Cluster.up(NodeDataTest.class, "--docker", "--nodes", "2");

  @AfterAll
  void down() {
    cluster.close();
  }

  private String meshctl(String line) {
    return cluster.meshctl("n1", line.split(" ", -1)).orFail().strip();
  }

  private void createOnWorker(String name, String mounts) {
    String image =
        cluster.engine("n1", "image", "inspect", "-f", "{{.Id}}", "busybox").orFail().strip();
    meshctl("node update --availability pause n1");
    meshctl(
        "service create -d --no-resolve-image --init --name %s %s %s sleep 100000"
            .formatted(name, mounts, image));
    await().untilAsserted(() -> cluster.sh("n1", "meshctl exec " + name + " true"));
    meshctl("node update --availability active n1");
  }

  private String volumeWait() {
    String swarm = "curl -fsS --unix-socket /run/meshd/meshd.sock http://meshd/swarm";
    return cluster.sh("n1", swarm + " | jq .Spec.VolumeWait").strip();
  }

  @Test
  void volumeWaitHasNoLimitUnlessOneIsSet() {
    assertEquals("null", volumeWait());
    meshctl("swarm update --volume-wait 0");
    cluster.sh("n1", "docker swarm update --task-history-limit 4");
    assertEquals("0", volumeWait());
    meshctl("swarm update --volume-wait unlimited");
    assertEquals("null", volumeWait());
  }

  @Test
  void engineAndFileSystemOverruleTheSpec() {
    cluster
        .engine("n2", "volume", "create", "-o", "type=tmpfs", "-o", "device=tmpfs", "memory")
        .orFail();
    cluster.sh("n2", "mkdir /var/lib/files; touch /run/file");
    createOnWorker(
        "mixed",
        "--mount src=memory,dst=/a --mount type=bind,src=/run/file,dst=/b --mount type=bind,src=/var/lib/files,dst=/c --mount src=plain,dst=/d");
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    "[\"/var/lib/files\",\"plain\"]",
                    cluster
                        .sh("n1", "meshctl service inspect mixed | jq -c '.[0].LocalVolumes.Names'")
                        .strip()));
  }
}
