package io.meshd.testcluster.swarm;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A real server behind an ingress port, and its clients behind a slow link. */
@LongTier
final class SlowClientsTest {
  private static final String SITE =
      """
      mkdir -m 777 /run/site && cd /run/site && echo ok >index.html && truncate -s 4M file
      cat >conf <<END
      daemon off; master_process off; pid pid; error_log errors info; events {}
      http {
        access_log off;
        $(printf '%s_temp_path temp; ' client_body proxy fastcgi uwsgi scgi)
        server { listen 80; root /run/site; sendfile on; send_timeout 15; }
      }
      END
      """;

  /** With BBR, which this machine may have, the task's own send buffer grows to megabytes. */
  private static final String USE_CUBIC =
      """
      for space in /proc/self/ns/net /run/meshd/netns/*; do
        nsenter --net=$space sh -ec \\
          'ip route | grep -v linkdown | while read -r r; do ip route change $r congctl cubic; done'
      done
      """;

  /** Each download gets 60 kB/s, at which a megabyte of buffers outlasts nginx's time-out. */
  @Test
  void serverDoesNotTimeOutOnSteadyDownloads() {
    try (Cluster cluster = Cluster.up(SlowClientsTest.class, "--nodes", "1")) {
      cluster.sh("n1", SITE);
      new ServiceCommands(cluster)
          .create("site", List.of("-p", "8080:80"), "nginx", "-p", "/run/site", "-c", "conf");
      cluster.awaitPage("n1", 8080);
      cluster.sh("n1", USE_CUBIC);
      cluster.link("client", "rtt=80 down=2 up=1 queue=50");

      cluster.sh(
          "client",
          "curl -f --no-progress-meter --noproxy '*' --parallel --parallel-immediate 'http://%s:8080/file?[1-4]' >/dev/null"
              .formatted(Cluster.address("n1")));

      String errors = cluster.sh("n1", "cat /run/site/errors");
      assertFalse(errors.contains("timed out"), errors);
    }
  }
}
