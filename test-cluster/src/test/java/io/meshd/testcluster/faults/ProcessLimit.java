package io.meshd.testcluster.faults;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.testcluster.harness.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A pids cgroup that denies a daemon every new thread and process.
 *
 * @param home the cgroup that its processes return to
 */
public record ProcessLimit(Path group, Path home) implements AutoCloseable {
  private static final Path V1 = Path.of("/sys/fs/cgroup/pids");

  public static ProcessLimit of(Cluster cluster, String node) throws IOException {
    String pid = Files.readString(cluster.state().resolve(node + "/meshd.pid")).split(" ", 2)[0];
    boolean v1 = Files.exists(V1.resolve("cgroup.procs"));
    Path root = v1 ? V1 : Path.of("/sys/fs/cgroup");
    String own =
        Files.readAllLines(Path.of("/proc", pid, "cgroup")).stream()
            .map(line -> line.split(":", 3))
            .filter(fields -> fields[1].equals(v1 ? "pids" : ""))
            .findFirst()
            .orElseThrow()[2];
    ProcessLimit limit =
        new ProcessLimit(Files.createTempDirectory(root, "meshd-test"), Path.of(root + own));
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
