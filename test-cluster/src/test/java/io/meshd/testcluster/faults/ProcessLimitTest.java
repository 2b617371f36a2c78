package io.meshd.testcluster.faults;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A pids cgroup denies a worker's daemon every new thread and process for a while. */
@LongTier
final class ProcessLimitTest {
  private static final Path V1 = Path.of("/sys/fs/cgroup/pids");

  @Test
  void nodeKeepsForwardingAndHeals() throws IOException {
    try (Cluster cluster = Cluster.up(ProcessLimitTest.class, "--nodes", "2")) {
      ServiceCommands services = new ServiceCommands(cluster);
      cluster.createNetwork("net");
      services.startIdle("near", "--network=net", "--constraint=node.hostname==n1");
      services.startIdle("old", "--network=net", "--constraint=node.hostname==n2");
      Task near = services.awaitTask("near");
      Task old = services.awaitTask("old");
      String address = services.address(old, "eth0");
      String daemon = Files.readString(cluster.state().resolve("n2/meshd.pid")).split(" ", 2)[0];

      try (Limit limit = Limit.of(daemon)) {
        services.startIdle("new", "--network=net", "--constraint=node.hostname==n2");
        await().until(() -> limit.refusals() >= 5);
        services.sh(near, "ping -c1 -w60 " + address);
      }

      Task created = services.awaitTask("new");
      services.sh(near, "ping -c1 -w60 " + services.address(created, "eth0"));
      assertEquals(old.id(), services.awaitTask("old").id());
    }
  }

  /** A cgroup of this test, and the one that its processes return to. */
  private record Limit(Path group, Path home) implements AutoCloseable {
    static Limit of(String pid) throws IOException {
      boolean v1 = Files.exists(V1.resolve("cgroup.procs"));
      Path root = v1 ? V1 : Path.of("/sys/fs/cgroup");
      String own =
          Files.readAllLines(Path.of("/proc", pid, "cgroup")).stream()
              .map(line -> line.split(":", 3))
              .filter(fields -> fields[1].equals(v1 ? "pids" : ""))
              .findFirst()
              .orElseThrow()[2];
      Limit limit = new Limit(Files.createTempDirectory(root, "meshd-test"), Path.of(root + own));
      try {
        assumeTrue(Files.exists(limit.group.resolve("pids.max")), "needs the pids controller");
        Files.writeString(limit.group.resolve("pids.max"), "1");
        Files.writeString(limit.group.resolve("cgroup.procs"), pid);
      } catch (IOException | RuntimeException e) {
        limit.close();
        throw e;
      }
      return limit;
    }

    long refusals() throws IOException {
      List<String> events = Files.readAllLines(group.resolve("pids.events"));
      return Long.parseLong(events.getFirst().substring("max ".length()));
    }

    @Override
    public void close() throws IOException {
      for (String pid : Files.readAllLines(group.resolve("cgroup.procs"))) {
        Files.writeString(home.resolve("cgroup.procs"), pid);
      }
      Files.delete(group);
    }
  }
}
