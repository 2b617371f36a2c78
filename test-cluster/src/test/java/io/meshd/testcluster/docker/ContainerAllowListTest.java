package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Allow-lists of a container whose host port a real Engine publishes. */
@SharesCluster(SharesCluster.Shape.DOCKER)
class ContainerAllowListTest {
  private static final String NODE = Cluster.address("n2");

  private static List<String> words(String line) {
    return List.of(line.split(" ", -1));
  }

  private static String labels(String flag, String allow) {
    return "%1$s io.meshd.port.8085.allow=%2$s %1$s io.meshd.port.8086.allow=%2$s"
        .formatted(flag, allow);
  }

  /** How many of the addresses answer. */
  private static long answers(Cluster cluster, String from, String... addresses) {
    String ask =
        "for a in %s; do curl -gsfm 1 -o /dev/null http://$a/hostname && echo ok & done; wait"
            .formatted(String.join(" ", addresses));
    return cluster.sh(from, ask).lines().count();
  }

  @Test
  void changedListOpensEveryPathWithoutReplacingTheTask() {
    try (Cluster cluster = Cluster.shared(ContainerAllowListTest.class)) {
      cluster.meshctl(
          words(
              "service create -d --no-resolve-image --name listed --stop-signal KILL"
                  + " --constraint node.hostname==n2 -p 8086:80"
                  + " -p mode=host,published=8085,target=80 "
                  + labels("--label", "198.18.0.0/24")
                  + " busybox httpd -f -p 80 -h /etc"));
      ServiceCommands services = new ServiceCommands(cluster);
      String task = services.awaitTask("listed").id();
      String container = cluster.engine("n2", "ps", "-qf", "name=" + task).orFail().strip();
      String egress =
          cluster
              .engine("n2", "exec", container, "ip", "-4", "-o", "addr", "show", "dev", "eth1")
              .orFail()
              .replaceFirst("(?s).*inet ([0-9.]+)/.*", "$1");
      String[] outside = {NODE + ":8085", egress + ":80", Cluster.address("n1") + ":8086"};
      String[] local = {"127.0.0.1:8085", NODE + ":8085"};
      cluster.sh("client", "ip route add " + egress + " via " + NODE);
      try {
        assertEquals(0, answers(cluster, "client", outside));
        assertEquals(0, answers(cluster, "n2", local));
        assertTrue(cluster.counter("n2", "host_ports.dropped.not_allowed") > 0);
        String flows = "flows --dropped --service listed --format {{.From}}>{{.To}}";
        await("both refusals are listed")
            .until(
                () -> {
                  // n1 may not have listened yet. An answer fails the test immediately.
                  assertEquals(0, answers(cluster, "client", outside));
                  return cluster.meshctl(words(flows));
                },
                drops ->
                    drops.contains("10.99.0.254>listed *:8085")
                        && drops.contains("10.99.0.254>listed *:8086"));
        String trace = cluster.meshctl("n1", "trace", "client", "n2:8085").out();
        assertTrue(trace.contains("is not on the allow-list of 8085/tcp of service listed"), trace);

        String allow = String.join(",", "10.99.0.254", NODE, "127.0.0.1");
        cluster.meshctl(words("service update -d " + labels("--label-add", allow) + " listed"));
        // Since version 28, the Engine itself drops packets that are routed to a container.
        boolean routed =
            !cluster.sh("n2", "iptables -t raw -S").contains(" -d " + egress + "/32 ")
                && !cluster.sh("n2", "nft list tables").contains("docker-bridges");
        String[] open = routed ? outside : new String[] {outside[0], outside[2]};
        await("the client is let in").until(() -> answers(cluster, "client", open) == open.length);
        await("the node is let in").until(() -> answers(cluster, "n2", local) == 2);
        assertEquals(task, services.awaitTask("listed").id());
      } finally {
        cluster.sh("client", "ip route del " + egress);
      }
    }
  }
}
