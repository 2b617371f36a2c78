package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.managers.ReleasedCluster;
import org.junit.jupiter.api.Test;

/** A project that 0.8 has deployed is upgraded, while its node has another image under its tag. */
@LongTier
class ComposeUpgradeTest {
  private static final String OLDER_TAG = "another version of store:latest";
  private static final String ADDRESS =
      "docker exec base nslookup -type=a db. | awk '/^Name/ {n = 1} n && /^Address/ {print $2}'";
  private static final String SEE =
      "docker exec base sh -c 'echo $(hostname) $VERSION $(ls /data)'";

  @Test
  void projectKeepsItsDataHostnameVersionAndAddress() throws Exception {
    ReleasedCluster nodes = new ReleasedCluster(getClass(), "0.8", 1, 1, true);
    try {
      ProjectDirectory project = ProjectDirectory.create(nodes.cluster(), "shop");
      project.write(
          "compose.yaml",
          "services: {db: {image: store, container_name: base, init: true, restart: always, command: httpd -f, ports: ['8080:80']}}");
      project.sh("docker create --name seed busybox");
      tag(project, 2);
      String released = nodes.releasedCommand() + " stack deploy --compose shop";
      await().untilAsserted(() -> project.sh(released));
      project.sh("docker exec base touch /data/row");
      String seen = project.sh(SEE);
      String address = project.sh(ADDRESS);
      String tasks = project.runningTasks();
      tag(project, 1);

      assertSays(project.deploy("n1", ""), 1, "upgrade meshd on n1");
      nodes.upgrade("n1", "n2");
      await().untilAsserted(() -> project.deploy("n1", "--dry-run").orFail());
      project.sh("meshctl stack deploy --compose shop db");
      assertEquals(tasks, project.runningTasks());
      assertEquals(seen, project.sh(SEE));

      assertSays(project.deploy("n1", ""), 0, OLDER_TAG, "replaces its container once");
      String replaced = project.runningTasks();
      assertNotEquals(tasks, replaced);
      assertEquals(seen, project.sh(SEE));
      project.sh("docker exec base ip -o address | grep -F ' %s/'".formatted(address));
      assertSays(project.deploy("n1", ""), 0, OLDER_TAG);
      assertEquals(replaced, project.runningTasks());
      assertEquals(seen, project.sh(SEE));
      tag(project, 3);
      project.deploy("n1", "").orFail();
      assertEquals(seen.replace(" 2 ", " 3 "), project.sh(SEE));
      assertEquals(address, project.sh(ADDRESS));
      await().untilAsserted(() -> project.run("n2", "curl -fsm2 127.0.0.1:8080/data/row").orFail());
    } finally {
      nodes.close();
    }
  }

  private static void tag(ProjectDirectory project, int version) {
    project.sh("docker commit -c 'VOLUME /data' -c 'ENV VERSION=%d' seed store".formatted(version));
  }
}
