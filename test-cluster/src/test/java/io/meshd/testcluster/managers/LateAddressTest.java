package io.meshd.testcluster.managers;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A node whose daemon starts while the machine lacks its address. */
class LateAddressTest {
  private static final String WAITING =
      "waiting for address 10.99.0.1 (this node's address in the swarm)";
  private static final String NETWORK =
      "network create -d meshd --ipam-driver meshd --subnet 10.7.0.0/24 net";
  private static final String REMOVE = "ip addr del 10.99.0.1/24 dev eth0";
  private static final String ADD = "ip addr add 10.99.0.1/24 dev eth0";

  @Test
  void tasksFailAtShutdownAndDockerStartsBeforeAddressAppears() throws IOException {
    try (Cluster cluster = Cluster.up(LateAddressTest.class, "--nodes", "1", "--docker")) {
      cluster.createNetwork("net", "--attachable", "--subnet", "10.7.0.0/24");
      await().until(() -> docker(cluster, NETWORK).ok());
      String run = "run -d --restart always --stop-signal KILL --network net --name ";
      docker(cluster, run + "kept --ip 10.7.0.77 busybox sleep 100000").orFail();
      String polite = "trap 'exit 0' TERM; touch /run/trapped; sleep 100001 & wait";
      new ServiceCommands(cluster).start("idle", List.of("--network", "net"), "sh", "-c", polite);
      await().until(() -> Files.exists(cluster.inside("n1", "/run/trapped")));
      await().until(() -> api(cluster, "GET", "/tasks").contains("\"State\":\"running\""));
      cluster.run("n1", "meshd", "--stop-tasks").orFail();
      await().until(() -> api(cluster, "GET", "/tasks").contains("stopped by the node's shutdown"));
      cluster.kill("n1");
      cluster.script("kill", "--docker", "n1").orFail();
      cluster.sh("n1", "kill -KILL $(pgrep -xf 'sleep 100000'); " + REMOVE);

      cluster.start("n1");
      cluster.script("start", "--docker", "n1").orFail();
      String error = docker(cluster, "inspect -f {{.State.Error}} kept").orFail();
      assertTrue(error.contains("meshd is not ready: " + WAITING), error);
      String engineLog = Files.readString(cluster.state().resolve("n1/dockerd.log"));
      assertFalse(engineLog.matches("(?s).*Unable to (locate|connect to) plugin.*"), engineLog);
      CommandResult info = cluster.meshctl("n1", "info");
      assertTrue(info.out().contains("Swarm: pending"), info.out());
      assertTrue(info.out().contains("Error: " + WAITING), info.out());
      assertTrue(info.err().contains("address 10.99.0.1 (metrics-addr)"), info.err());
      assertTrue(api(cluster, "GET", "/services").contains(WAITING));
      assertTrue(api(cluster, "GET", "/mesh/v1/local/doctor").contains(WAITING));
      assertTrue(api(cluster, "POST", "/swarm/leave").contains("--force"));

      cluster.sh("n1", ADD);
      await().until(() -> docker(cluster, "exec kept ip addr").out().contains("10.7.0.77/"));
      await().until(() -> cluster.run("client", "curl", "-f", "10.99.0.1:9323/metrics").ok());
      assertFalse(api(cluster, "GET", "/info").contains("waiting for"));
    }
  }

  @Test
  @LongTier
  void nodeWithAnotherAddressLeavesAndStartsAnew() {
    try (Cluster cluster =
        Cluster.up("changed-address", "--nodes", "1", "--docker", "--flow-cache", "n1")) {
      cluster.createNetwork("net", "--attachable", "--subnet", "10.7.0.0/24");
      await().until(() -> docker(cluster, NETWORK).ok());
      new ServiceCommands(cluster).create("idle", List.of("--network", "net"), "sleep", "7100");
      cluster.stop("n1");
      cluster.sh("n1", REMOVE + " && ip addr add 10.99.0.77/24 dev eth0");
      cluster.start("n1");

      cluster.meshctl(List.of("swarm", "leave", "--force"));
      assertFalse(cluster.run("n1", "pgrep", "-xf", "sleep 7100").ok());
      assertEquals("", cluster.sh("n1", "ip -br link | grep -e mesh -e mfc || true").strip());
      docker(cluster, "network rm net").orFail();
      assertTrue(docker(cluster, NETWORK).err().contains("not part of a swarm"));
      cluster.meshctl(List.of("swarm", "init", "--advertise-addr", "10.99.0.77"));
      cluster.createNetwork("net", "--attachable", "--subnet", "10.7.0.0/24");
      await().until(() -> docker(cluster, NETWORK).ok());
    }
  }

  @Test
  @LongTier
  void tentativeAddressIsAwaited() {
    try (Cluster cluster = Cluster.up("tentative-address", "--nodes", "1", "--ipv6")) {
      cluster.stop("n1");
      // Without a carrier, duplicate address detection does not begin.
      cluster.sh(
          "n1",
          "ip addr del fd00:99::1/64 dev eth0 && ip link add late type veth peer name wire"
              + " && ip link set late up && ip addr add fd00:99::1/64 dev late");
      cluster.start("n1");
      String info = api(cluster, "GET", "/info");
      assertTrue(info.contains("in the swarm), which is tentative or a duplicate on late"), info);

      cluster.sh("n1", "ip link set wire up");
      await().until(() -> api(cluster, "GET", "/nodes").contains("\"ready\""));
    }
  }

  private static CommandResult docker(Cluster cluster, String line) {
    return cluster.engine("n1", line.split(" ", -1));
  }

  private static String api(Cluster cluster, String method, String path) {
    return cluster.sh(
        "n1", "curl -s -X " + method + " --unix-socket /run/meshd/meshd.sock http://meshd" + path);
  }
}
