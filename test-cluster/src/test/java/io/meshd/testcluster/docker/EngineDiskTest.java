package io.meshd.testcluster.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import org.junit.jupiter.api.Test;

/** A disk of the Docker Engine fills up. {@code DiskPlacementTest} has the scheduler's rules. */
final class EngineDiskTest {
  @Test
  void fillingDiskIsReportedAndExplainedAndItsJobRunsElsewhere() {
    try (Cluster cluster = Cluster.up(EngineDiskTest.class, "--docker", "--nodes", "2")) {
      String containers =
          cluster.engine("n2", "info", "-f", "{{.DockerRootDir}}").orFail().strip() + "/containers";
      cluster.sh(
          "n2",
          """
          set -e
          mount -t tmpfs -o size=16m tmpfs %1$s
          docker run --name noisy --network none -v rows:/rows busybox sh -c \\
            'head -c 2000000 /dev/zero | tee /rows/a /layer | tr "\\0" x' >/dev/null
          head -c 16M /dev/zero >%1$s/ballast || truncate -s -1000000 %1$s/ballast
          """
              .formatted(containers));
      String metrics = "curl -s --unix-socket /run/meshd/meshd.sock http://localhost/metrics";
      awaitOutput(
          cluster, metrics, "code=\"engine_disk_low\",result=\"warning\",subject=\"node/n2\"");
      awaitOutput(
          cluster,
          "meshctl doctor",
          "is nearly full",
          "containers' logs take 1 MiB, most of all noisy",
          "truncate -s 0 " + containers,
          "volumes take 1 MiB, most of all rows",
          "docker diff noisy");
      awaitOutput(cluster, "meshctl node inspect n2", "\"meshd.disk\": \"low\"");

      // n1 reports a full disk too, and has more tasks. So n2 is chosen, but only n1 can run the
      // job.
      cluster.sh("n2", "! head -c 2M /dev/zero >%s/rest".formatted(containers));
      String root = cluster.engine("n1", "info", "-f", "{{.DockerRootDir}}").orFail().strip();
      cluster.sh(
          "n1",
          "mount -t tmpfs -o size=4k tmpfs %1$s/volumes && fallocate -l 4k %1$s/volumes/ballast"
              .formatted(root));
      awaitOutput(cluster, "meshctl node inspect n1", "\"meshd.disk\": \"full\"");
      cluster.sh(
          "n1",
          """
          set -e
          create='meshctl service create -q --no-resolve-image'
          $create -d --name other --init --constraint node.hostname==n1 busybox sleep 100000
          $create --name job --mode replicated-job --restart-condition none busybox true
          """);
      assertEquals(
          "n1 Complete\nn2 Rejected",
          cluster
              .sh(
                  "n1",
                  "meshctl service ps job --format '{{.Node}} {{.CurrentState}}' | cut -d' ' -f1,2 | sort")
              .strip());
    }
  }

  private static void awaitOutput(Cluster cluster, String script, String... texts) {
    await()
        .untilAsserted(
            () -> {
              String out = cluster.sh("n1", script + " || true");
              for (String text : texts) {
                assertTrue(out.contains(text), text + " is missing in " + out);
              }
            });
  }
}
