package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.managers.ReleasedCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The rules for data also cover the tasks that earlier releases have started, and their backups.
 */
@LongTier
final class VolumeUpgradeTest {
  private static final String CREATE =
      " service create -q --name db --no-resolve-image --init --mount src=rows,dst=/data busybox sh -c 'touch /data/row; exec sleep 100000'";

  @Test
  void runningTasksOfThePreviousReleaseGetStoredHolds() throws Exception {
    try (ReleasedCluster nodes = new ReleasedCluster(getClass(), "0.9", 1, 1, true)) {
      Cluster cluster = nodes.cluster();
      await().untilAsserted(() -> cluster.engine("n2", "info").orFail());
      await().untilAsserted(() -> cluster.engine("n1", "info").orFail());
      cluster.sh("n1", "touch /etc/app.db");
      cluster.sh("n2", "touch /etc/app.db");
      cluster.sh(
          "n1",
          """
          %1$s node update --availability pause n1
          %1$s %2$s
          %1$s service create -q --name file --no-resolve-image --init \
            --mount type=bind,src=/etc/app.db,dst=/app.db busybox sleep 100000
          %1$s node update --availability active n1
          """
              .formatted(nodes.releasedCommand(), CREATE));

      nodes.upgrade("n2", "n1");

      await()
          .until(
              () -> cluster.meshctl("n1", "doctor", "--all").out(),
              doctor -> doctor.contains("file is held on n2 only"));
      cluster.sh("n1", "meshctl node update --availability drain n2");
      cluster.sh("n1", "meshctl service scale -d db=2");
      for (String service : List.of("db", "file")) {
        await()
            .until(
                () -> cluster.sh("n1", "meshctl service ps --no-trunc " + service),
                tasks -> tasks.contains("waiting for node n2"));
      }
    }
  }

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
