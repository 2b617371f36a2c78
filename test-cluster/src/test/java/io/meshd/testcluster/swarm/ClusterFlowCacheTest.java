package io.meshd.testcluster.swarm;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** {@code --flow-cache} of {@code swarm init} and {@code swarm update}. */
@Scenario
class ClusterFlowCacheTest {
  private final Cluster cluster =
      Cluster.up(ClusterFlowCacheTest.class, "--nodes", "2", "--init", "--flow-cache kernel");
  private final ServiceCommands services = new ServiceCommands(cluster);

  @AfterAll
  void down() {
    cluster.close();
  }

  private void awaitOutput(String node, String script, String text) {
    await()
        .untilAsserted(
            () -> {
              String output = cluster.run(node, "sh", "-c", script + " 2>&1").out();
              assertTrue(output.contains(text), output);
            });
  }

  private void awaitRunningWith(String node, String label) {
    awaitOutput("n1", "meshctl node inspect " + node, "\"meshd.flow-cache\": \"" + label + "\"");
  }

  private String choose(String value) {
    String output = cluster.sh("n1", "meshctl swarm update --flow-cache " + value);
    await()
        .until(
            () ->
                Files.exists(cluster.inside("n2", "/var/lib/meshd/flow-cache-kernel"))
                    == value.equals("kernel"));
    return output;
  }

  private void reload(String node) {
    cluster.script("stop", "--replaced", node).orFail();
    cluster.start(node);
  }

  @Test
  @Order(1)
  void newNodesUseItWithoutARestartAndDockerKeepsIt() {
    services.createPageServer("web", "--publish", "8080:80", "--constraint", "node.hostname==n2");
    for (String node : List.of("n1", "n2")) {
      awaitRunningWith(node, "kernel");
      awaitOutput(node, "tc filter show dev eth0 ingress", "meshd_underlay");
    }
    cluster.sh("n1", "docker -H unix:///run/meshd/meshd.sock swarm update --task-history-limit 7");
    awaitOutput(
        "n1",
        "curl -s --unix-socket /run/meshd/meshd.sock http://meshd/swarm",
        "\"FlowCache\":\"kernel\"");
  }

  @Test
  @Order(2)
  void changesKeepTasksAndConnections() throws IOException {
    services.create(
        "echo",
        List.of("--publish", "8081:80", "--constraint", "node.hostname==n2"),
        "busybox",
        "nc",
        "-ll",
        "-p",
        "80",
        "-e",
        "cat");
    awaitOutput("client", "echo up | busybox nc -w5 10.99.0.2 8081", "up");
    Process client =
        cluster.interactive("client", "timeout", "600", "busybox", "nc", "10.99.0.2", "8081");
    try {
      assertEchoes(client);
      assertTrue(choose("off").contains("one at a time: n1, n2"));
      awaitOutput(
          "n1",
          "meshctl doctor --all",
          "the cluster has flow-cache off, but this node runs with kernel");
      reload("n2");
      awaitRunningWith("n2", "off");
      assertEchoes(client);

      services.update("web", "--force");
      assertTrue(choose("kernel").contains("one at a time: n2"));
      cluster.stop("n1");
      reload("n2");
      assertEchoes(client);
    } finally {
      client.destroy();
    }
    cluster.start("n1");
    awaitRunningWith("n2", "kernel");
    awaitOutput("n1", "meshctl doctor --all", "still use userspace: web");
  }

  private static void assertEchoes(Process client) throws IOException {
    client.getOutputStream().write('x');
    client.getOutputStream().flush();
    assertEquals('x', client.getInputStream().read());
  }

  @Test
  @Order(3)
  void encryptedNetworksGetNoVeths() {
    String veths = "ls -d /sys/class/net/mfcv*";
    String before = cluster.sh("n1", veths);
    cluster.createNetwork("secret", "--opt", "encrypted");
    services.createPageServer(
        "hidden",
        "--network",
        "secret",
        "--publish",
        "8082:80",
        "--constraint",
        "node.hostname==n1");
    cluster.awaitPage("n2", 8082);
    assertEquals(before, cluster.sh("n1", veths));
  }

  @Test
  @Order(4)
  void ownSettingWins() {
    cluster.sh("n2", "mkdir -p /etc/meshd; echo 'flow-cache: off' >/etc/meshd/meshd.yaml");
    reload("n2");
    awaitRunningWith("n2", "off,own");
    assertTrue(choose("kernel").contains("meshd.yaml: n2"));
  }
}
