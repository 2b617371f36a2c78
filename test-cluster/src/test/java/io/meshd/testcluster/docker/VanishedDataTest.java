package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * A node that has lost a held slot's volume or directory does not start the slot with a new one.
 * {@code LocalSlotsTest} has the rules.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class VanishedDataTest {
  private final Cluster cluster = Cluster.up(VanishedDataTest.class, "--docker", "--nodes", "2");

  @AfterAll
  void down() {
    cluster.close();
  }

  private void create(String name, String volume) {
    cluster.sh(
        "n1",
        """
        meshctl service create -q --name %s --no-resolve-image --init --restart-delay 1s \\
          --constraint node.hostname==n2 --mount src=%s,dst=/data \\
          busybox sh -c 'echo run >>/data/runs; exec sleep 100000'
        """
            .formatted(name, volume));
  }

  private void awaitSays(String script, int exitCode, String... texts) {
    await().untilAsserted(() -> assertSays(cluster.run("n1", "sh", "-c", script), exitCode, texts));
  }

  private void awaitRuns(String service, int count) {
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    count,
                    cluster
                        .sh("n1", "meshctl exec " + service + " cat /data/runs")
                        .lines()
                        .count()));
  }

  private void removeVolume(String name) {
    String script =
        "docker ps -aq -f volume=%1$s | xargs -r docker rm; docker volume rm %1$s".formatted(name);
    await().untilAsserted(() -> cluster.sh("n2", script));
  }

  private void restartWorker(String change) {
    String root = cluster.engine("n2", "info", "-f", "{{.DockerRootDir}}").orFail().strip();
    cluster.script("stop", "--docker", "n2").orFail();
    cluster.stop("n2");
    cluster.sh("n2", "set -e; cd '%s'; %s".formatted(root, change));
    cluster.script("start", "--docker", "n2").orFail();
    cluster.start("n2");
  }

  @Test
  void databaseAndItsBackupWaitForTheDiskWithTheVolumes() {
    create("db", "rows");

    restartWorker("mv volumes disk");

    String refusal = "the volume rows with the data of db.1 no longer exists";
    awaitSays("meshctl doctor", 1, refusal, "docker volume create rows");
    cluster.sh(
        "n1",
        "meshctl service create -d --name backup --no-resolve-image --mode replicated-job --mount src=rows,dst=/data,readonly busybox true");
    awaitSays("meshctl service ps --no-trunc backup", 0, "Rejected", refusal);
    assertEquals("", cluster.sh("n2", "docker volume ls -qf name=rows").strip());

    restartWorker("rm -r volumes; mv disk volumes");
    awaitRuns("db", 2);
    cluster.sh("n1", "meshctl service rm db backup");
  }

  @Test
  void serviceStartsAfreshWithANewVolumeOrAsANewService() {
    create("fresh", "notes");
    cluster.sh("n1", "meshctl service scale fresh=0");
    removeVolume("notes");
    cluster.sh("n1", "meshctl service scale -d fresh=1");
    awaitSays("meshctl service ps --no-trunc fresh", 0, "no longer exists");

    cluster.sh("n1", "meshctl service update -d --mount-add src=other,dst=/data fresh");
    awaitRuns("fresh", 1);
    assertSays(cluster.run("n1", "meshctl", "service", "rollback", "fresh"), 1, "rollback paused");
    assertEquals("", cluster.sh("n2", "docker volume ls -qf name=notes").strip());

    cluster.sh("n2", "docker volume create notes");
    await().untilAsserted(() -> cluster.sh("n2", "docker ps -qf volume=notes | grep ."));
    awaitRuns("fresh", 1);

    cluster.sh("n1", "meshctl service rm fresh");
    removeVolume("notes");
    create("fresh", "notes");
    awaitRuns("fresh", 1);
    cluster.sh("n1", "meshctl service rm fresh");
  }

  @Test
  void keptContainerWaitsForItsDirectory() {
    ProjectDirectory project = ProjectDirectory.create(cluster, "shop");
    project.write(
        "compose.yaml",
        """
        services:
          db:
            image: busybox
            init: true
            container_name: db
            restart: always
            command: [sh, -c, 'echo run >>/data/runs; exec sleep 100000']
            volumes: [/var/lib/disk/db:/data]
        """);
    project.deploy("n1", "").orFail();

    project.sh("mv /var/lib/disk /var/lib/away; kill -9 $(docker inspect -f {{.State.Pid}} db)");
    awaitSays("meshctl doctor", 1, "the directory /var/lib/disk/db with the data of shop_db.1");
    assertSays(
        project.run("n1", "meshctl service run --compose shop_db true"), 1, "no longer exists");

    project.sh("mv -T /var/lib/away /var/lib/disk");
    awaitRuns("shop_db", 2);
    project.sh("meshctl stack rm shop");
  }
}
