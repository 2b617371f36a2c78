package io.meshd.testcluster.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharedCluster;
import io.meshd.testcluster.harness.StockCli;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * A day of maintenance under the clients and servers of {@code resources/maintenance}. No request
 * fails in a planned step, everything recovers from an unplanned one, and the volume never has two
 * writers. The short form reboots one node, and {@code -Dmeshd.long=true} all three.
 */
@Scenario
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MaintenanceDayTest {
  private static final List<String> MAINTAINED =
      Boolean.getBoolean("meshd.long") ? SharedCluster.NODES : List.of("n2");
  private static final Path FILES = Cluster.folder().resolve("src/test/resources/maintenance");
  private static final List<String> REPLICATED = List.of("day_app", "day_haproxy", "day_nginx");
  private static final int CLIENTS = 7;

  private final Cluster cluster =
      Cluster.up(
          MaintenanceDayTest.class,
          "--managers",
          "3",
          "--docker",
          "--flags",
          "--health-addr 0.0.0.0:30001");
  private final ServiceCommands services = new ServiceCommands(cluster);
  private final Path log = cluster.state().resolve("clients.log");
  private final List<Process> programs = new ArrayList<>();
  private int writes;

  @BeforeAll
  void deploy() {
    String image =
        cluster
            .script(
                "lib/docker-image", "day", "haproxy", "nginx", "dnsmasq", "redis-server", "flock")
            .orFail()
            .strip();
    SharedCluster.NODES.forEach(node -> cluster.engine(node, "load", "-i", image).orFail());
    StockCli.all(cluster)
        .getFirst()
        .docker("stack", "deploy", "--resolve-image=never", "-c", FILES + "/stack.yml", "day");
    programs.add(
        cluster.background(
            cluster.state().resolve("balancer.log"),
            "client",
            "haproxy",
            "-f",
            FILES + "/balancer.cfg"));
    programs.add(cluster.background(log, "client", "/usr/bin/python3", FILES + "/clients.py"));
    awaitRecovery();
  }

  @AfterAll
  void down() {
    programs.forEach(Process::destroy);
    cluster.close();
  }

  @Test
  @Order(1)
  void updateLosesNoRequest() {
    planned(
        () -> {
          REPLICATED.forEach(name -> meshctl("service update -d --force " + name));
          REPLICATED.forEach(
              name ->
                  await()
                      .until(
                          () ->
                              services
                                  .inspect(name, "{{json .UpdateStatus}}")
                                  .contains("update completed")));
        });
  }

  @Test
  @Order(2)
  void drainRebootAndRebalanceLoseNoRequest() {
    for (String node : MAINTAINED) {
      planned(
          () -> {
            CommandResult drain = cluster.meshctl("n1", "node", "drain", node);
            assertTrue(drain.orFail().endsWith(node + " is drained"), drain.out());
            assertEquals("", cluster.engine(node, "ps", "-q").orFail());
            assertEquals(
                node.equals("n2"), drain.err().contains("day_redis has 0 of 1"), drain.err());
            cluster.stop(node);
            cluster.cutPower(node);
            cluster.start(node);
            cluster.awaitLeader(SharedCluster.NODES);
            meshctl("node update --availability active " + node);
            awaitRecovery();
            await()
                .until(() -> meshctl("service rebalance --dry-run day_app").contains("to " + node));
            String moves = meshctl("service rebalance");
            for (String name : REPLICATED) {
              assertTrue(moves.contains(name + ": moved 1 task"), moves);
              assertEquals(
                  SharedCluster.NODES,
                  services.running(name).stream().map(Task::node).sorted().toList());
            }
          });
    }
  }

  @Test
  @Order(3)
  void restartOfMeshdLosesNoRequest() {
    for (String node : MAINTAINED) {
      planned(
          () -> {
            cluster.script("stop", "--replaced", node).orFail();
            cluster.start(node);
          });
    }
  }

  @Test
  @Order(4)
  @LongTier
  void recoversFromRestartOfDockerd() {
    cluster.script("stop", "--docker", "n2").orFail();
    cluster.script("start", "--docker", "n2").orFail();
    awaitRecovery();
  }

  /** The node keeps its tasks, whose resolvers' sockets must find meshd again. */
  @Test
  @Order(5)
  void recoversFromMeshdBeingDown() {
    meshctl("swarm update --dispatcher-heartbeat 60s");
    Task nginx =
        services.running("day_nginx").stream()
            .filter(task -> !task.node().equals("n1"))
            .findAny()
            .orElseThrow();
    String container = nginx.name() + "." + nginx.id();
    String inside =
        "nsenter -n -t "
            + cluster.engine(nginx.node(), "inspect", "-f", "{{.State.Pid}}", container).orFail()
            + " ";
    cluster.sh(
        nginx.node(),
        inside + "tc qdisc replace dev eth0 root tbf rate 9mbit burst 64k latency 1s");
    String request = inside + "curl -fs -m 2 localhost/hostname";
    cluster.stop(nginx.node());
    await()
        .until(() -> !cluster.sh(nginx.node(), inside + "nft list tables").contains("meshd_dns"));
    cluster.sh(nginx.node(), inside + "conntrack -F; ! " + request);

    cluster.start(nginx.node());

    await().untilAsserted(() -> cluster.sh(nginx.node(), request));
    awaitRecovery();
    assertTrue(cluster.sh(nginx.node(), inside + "tc qdisc").contains("tbf"));
    meshctl("swarm update --dispatcher-heartbeat 5s");
  }

  @Test
  @Order(6)
  void recoversFromNodeThatIsCutOffAndReturns() {
    cluster.cutNetwork("n2");
    await()
        .untilAsserted(
            () -> assertEquals("down", meshctl("node inspect -f {{.Status.State}} n2").strip()));
    cluster.healNetwork("n2");
    awaitRecovery();
  }

  @Test
  @Order(7)
  void recoversFromRestoreOfBackupThatLacksTheRunningDatabase() {
    meshctl("node demote n2 n3");
    cluster.awaitLeader(List.of("n1"));
    String backup = cluster.state().resolve("backup").toString();
    cluster.meshctl(List.of("swarm", "backup", backup));
    var _ = services.update("day_redis", "--force");
    meshctl("swarm leave --force");
    cluster.meshctl(List.of("swarm", "restore", backup));
    awaitRecovery();
  }

  private void planned(Runnable step) {
    int from = requests(0).size();
    step.run();
    awaitRecovery();
    assertEquals(
        List.of(), requests(from).stream().filter(line -> line.startsWith("failed")).toList());
  }

  private void awaitRecovery() {
    await()
        .atMost(Duration.ofMinutes(3))
        .untilAsserted(
            () -> {
              assertEquals(
                  List.of("3/3", "1/1", "3/3", "3/3", "1/1"),
                  meshctl("service ls --format {{.Replicas}}").lines().toList());
              assertTrue(services.running("day_redis").stream().allMatch(Task::isWanted));
              cluster.sh(
                  "client",
                  "curl -fsS -m 10 --fail-early -H 'Connection: close' 'http://10.99.0.[1-3]:{8081,8082}/hostname?[1-6]'");
              cluster.sh("client", "timeout 10 redis-cli -h 10.99.0.1 set " + writes + " x");
              assertEquals(
                  "" + (writes + 1),
                  cluster.sh("client", "timeout 10 redis-cli -h 10.99.0.3 dbsize").strip());
            });
    writes++;
    int from = requests(0).size();
    await("all clients")
        .until(
            () ->
                requests(from).stream()
                    .filter(line -> line.startsWith("ok"))
                    .collect(Collectors.toSet()),
            clients -> clients.size() == CLIENTS);
    String volume =
        cluster.engine("n2", "volume", "inspect", "-f", "{{.Mountpoint}}", "day_data").orFail();
    cluster.sh("n2", "cd " + volume + " && test -e lock && test ! -e second-writer");
  }

  private List<String> requests(int from) {
    try {
      return Files.readAllLines(log).stream().skip(from).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String meshctl(String line) {
    return cluster.meshctl(List.of(line.split(" ", -1)));
  }
}
