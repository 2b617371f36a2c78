package io.meshd.testcluster.faults;

import static io.meshd.testcluster.harness.CommandWait.await;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A stateful firewall restarts, and drops the packets of the connections that were open. */
final class FirewallRestartTest {
  @Test
  void followedLogsLoseAndRepeatNoLine() throws IOException {
    try (Cluster cluster =
        Cluster.up(FirewallRestartTest.class, "--nodes", "3", "--managers", "2")) {
      ServiceCommands services = new ServiceCommands(cluster);
      services.create(
          "clock",
          List.of("--constraint=node.hostname==n3"),
          "sh",
          "-c",
          "i=0; while :; do echo $i; i=$((i+1)); sleep 0.2; done");
      Task task = services.awaitTask("clock");
      Path ofService = cluster.state().resolve("service.log");
      Path ofTask = cluster.state().resolve("task.log");
      List<Process> followers =
          List.of(
              follow(cluster, "n2", "clock", ofService), follow(cluster, "n1", task.id(), ofTask));
      try {
        await().until(() -> lines(ofService).size() > 1 && lines(ofTask).size() > 1);
        forgetConnections(cluster, "n3", "0.0.0.0/0");
        long written = cluster.meshctl("n1", List.of("service", "logs", "clock")).lines().count();
        for (Path log : List.of(ofService, ofTask)) {
          await().until(() -> lines(log).size() > written + 1 || !allAlive(followers));
          List<String> lines = lines(log);
          assertEquals(IntStream.range(0, lines.size()).mapToObj("%d"::formatted).toList(), lines);
          assertTrue(allAlive(followers));
        }

        // The log that n2 follows does not depend on the leader.
        cluster.kill("n1");
        int before = lines(ofService).size();
        await().until(() -> lines(ofService).size() > before + 5);
      } finally {
        followers.forEach(Process::destroy);
      }
    }
  }

  @Test
  @LongTier
  void followerStillAnswersReads() {
    try (Cluster cluster =
        Cluster.up(FirewallRestartTest.class, "--nodes", "3", "--managers", "3")) {
      List<String> nodes = List.of("node", "ls", "-q");
      String before = cluster.meshctl("n2", nodes);
      forgetConnections(cluster, "n1", Cluster.address("n2"));
      assertEquals(before, cluster.meshctl("n2", nodes));
    }
  }

  private static Process follow(Cluster cluster, String node, String name, Path output) {
    return cluster.background(output, node, "meshctl", "service", "logs", "--raw", "-f", name);
  }

  private static boolean allAlive(List<Process> processes) {
    return processes.stream().allMatch(Process::isAlive);
  }

  /** Without a last line that is still being written. */
  private static List<String> lines(Path log) throws IOException {
    String text = Files.readString(log);
    return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
  }

  /** Drops the open connections from these addresses to the control port of a node. */
  private static void forgetConnections(Cluster cluster, String node, String clients) {
    String ports =
        cluster
            .sh(node, "ss -Htn state established sport = :2377 dst " + clients)
            .lines()
            .map(line -> line.strip().split("\\s+", -1)[3].replaceFirst(".*:", ""))
            .collect(joining(","));
    cluster.sh(
        node,
        """
        nft 'add table inet wall
          add chain inet wall received { type filter hook input priority 0; }
          add chain inet wall sent { type filter hook output priority 0; }
          add rule inet wall received tcp sport { %1$s } tcp dport 2377 drop
          add rule inet wall sent tcp sport 2377 tcp dport { %1$s } drop'
        """
            .formatted(ports));
  }
}
