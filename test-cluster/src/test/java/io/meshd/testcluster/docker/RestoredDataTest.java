package io.meshd.testcluster.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import org.junit.jupiter.api.Test;

/** A backup has no volumes, and a restore must not start a database without its own. */
final class RestoredDataTest {
  private static final String LEAVE =
      """
      set -e
      meshctl swarm leave --force
      docker -H unix:///run/docker.sock volume rm data
      rm -r /var/lib/files/*
      """;

  @Test
  void restoreWaitsForTheManagersFiles() {
    try (Cluster cluster = Cluster.up(RestoredDataTest.class, "--docker", "--nodes", "1")) {
      cluster.sh(
          "n1",
          """
          set -e
          mkdir /var/lib/files
          meshctl service create -q --name db --no-resolve-image --init --mount src=data,dst=/a \\
            --mount type=bind,src=/var/lib/files,dst=/b --mount type=bind,src=/usr,dst=/c,readonly \\
            busybox sh -c 'echo run | tee -a /a/runs /b/runs; exec sleep 100000'
          meshctl swarm backup /run/backup
          """);
      cluster.sh("n1", LEAVE);
      assertEquals(
          "Error response from daemon: services of the backup's manager would start here without their data (db.1: /var/lib/files is empty; db.1: data does not exist): restore their files first, or use --without-data",
          cluster.run("n1", "meshctl", "swarm", "restore", "/run/backup").err().strip());

      cluster
          .engine(
              "n1",
              "run",
              "--rm",
              "--network=none",
              "-v",
              "data:/a",
              "-v",
              "/var/lib/files:/b",
              "busybox",
              "sh",
              "-c",
              "echo old | tee /a/runs /b/runs")
          .orFail();
      cluster.sh("n1", "meshctl swarm restore /run/backup");
      awaitRuns(cluster, "old\nrun");

      cluster.sh("n1", LEAVE);
      cluster.sh("n1", "meshctl swarm restore --without-data /run/backup");
      awaitRuns(cluster, "run");
    }
  }

  private static void awaitRuns(Cluster cluster, String lines) {
    await()
        .untilAsserted(
            () -> assertEquals(lines, cluster.sh("n1", "meshctl exec db cat /a/runs").strip()));
  }
}
