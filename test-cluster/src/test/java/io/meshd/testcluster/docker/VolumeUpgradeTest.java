package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.managers.ReleasedCluster;
import org.junit.jupiter.api.Test;

/** The checks for missing data also cover a task that 0.8 has started, and a backup of 0.8. */
@LongTier
final class VolumeUpgradeTest {
  private static final String CREATE =
      " service create -q --name db --no-resolve-image --init --mount src=rows,dst=/data busybox sh -c 'touch /data/row; exec sleep 100000'";

  @Test
  void databaseOfEighthReleaseDoesNotStartWithoutItsVolume() throws Exception {
    try (ReleasedCluster nodes = new ReleasedCluster(getClass(), "0.8", 1, 0, true)) {
      Cluster cluster = nodes.cluster();
      await().untilAsserted(() -> cluster.engine("n1", "info").orFail());
      cluster.sh("n1", nodes.releasedCommand() + CREATE);
      cluster.sh("n1", nodes.releasedCommand() + " swarm backup /run/backup");
      nodes.upgrade("n1");

      await().untilAsserted(() -> cluster.sh("n1", "meshctl exec db test -e /data/row"));
      cluster.sh("n1", "meshctl service scale db=0");
      String remove = "docker ps -aq | xargs -r docker rm; docker volume rm rows";
      await().untilAsserted(() -> cluster.sh("n1", remove));
      assertSays(
          cluster.run("n1", "meshctl", "service", "scale", "db=1"),
          1,
          "the volume rows with the data of db.1 no longer exists");

      cluster.sh("n1", "meshctl swarm leave --force");
      assertSays(
          cluster.run("n1", "meshctl", "swarm", "restore", "/run/backup"),
          1,
          "db.1: rows does not exist");
    }
  }
}
