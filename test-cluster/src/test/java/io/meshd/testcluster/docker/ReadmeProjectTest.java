package io.meshd.testcluster.docker;

import io.meshd.packaging.DocPages;
import io.meshd.testcluster.docs.DocTerminal;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.SharedCluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Runs the first containers of the README and of the manual, with the commands of these pages. */
@LongTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReadmeProjectTest {
  /** Logs requests to its output, as the official image does. */
  private static final String NGINX =
      """
      mkdir -p /var/lib/nginx; \
      echo 'events {} http { access_log /dev/stdout; server { return 200 nginx; } }' >/nginx.conf; \
      exec nginx -e stderr -c /nginx.conf -g 'daemon off;'\
      """;

  private final Cluster cluster = Cluster.up(ReadmeProjectTest.class, "--docker");

  @BeforeAll
  void loadNginx() {
    load("nginx", "nginx", NGINX);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void everyNodeServesTheProjectAndNginxLogsItsClient() {
    load("redis", "redis-server", "exec redis-server --dir /run");
    ProjectDirectory project = ProjectDirectory.create(cluster, "readme");
    project.write("compose.yaml", DocPages.example("README.md", "yaml"));
    for (String line : DocPages.blockWith("README.md", "--compose")) {
      String[] nodeAndCommand = line.split("# ", 2);
      project.run(nodeAndCommand[0], "no_proxy='*' " + nodeAndCommand[1]).orFail();
    }
    SharedCluster.NODES.forEach(node -> cluster.awaitPage(node, 8081));
    CommandWait.await("the client's address in the log")
        .until(
            () -> project.sh("meshctl service logs --raw shop_web"),
            log -> log.contains("10.99.0.254 "));
  }

  @Test
  void manualsFirstServiceIsReachedByItsPortAndItsName() {
    DocTerminal terminal = new DocTerminal(cluster, cluster.state());
    terminal.type("docs/manual/INSTALLING.md", "n1# meshctl network create");
    terminal.type("docs/manual/INSTALLING.md", "n1# meshctl service create --name shell");
  }

  private void load(String image, String program, String command) {
    String archive = cluster.script("lib/docker-image", "--cmd", command, image, program).orFail();
    SharedCluster.NODES.forEach(node -> cluster.engine(node, "load", "-qi", archive).orFail());
  }
}
