package io.meshd.testcluster.swarm;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.node.config.ConfigKey;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Runs a service on nodes that have the smallest or the largest value of every key of meshd.yaml,
 * the heap of a machine with 1 GiB, and 4,096 descriptors. The long form has two nodes.
 */
class ConfigExtremesTest {
  private static final List<String> NODES =
      Boolean.getBoolean("meshd.long") ? List.of("n1", "n2") : List.of("n1");

  private record Range(String smallest, String largest) {
    String end(boolean large) {
      return large ? largest : smallest;
    }
  }

  /** Only /run and /var/lib/meshd are the node's own. Ports differ, as they must. */
  private static Range range(ConfigKey key, String node) {
    return switch (key) {
      case DATA_DIR -> new Range("/run/d", path("/var/lib/meshd/", 3800));
      case RUN_DIR -> new Range("/run/r", path("/var/run/linked, with blanks ", 79));
      case SOCKET -> new Range("/run/s", path("/run/api", 106));
      case DOCKER_SOCKET -> new Range("/run/e", path("/run/engine", 106));
      case PLUGIN_SOCKET -> new Range("/run/p", path("/run/plugin", 106));
      case GOSSIP_PORT -> new Range("1", "65535");
      case LISTEN_ADDR -> new Range("0.0.0.0:2", "[::]:65534");
      case HEALTH_ADDR -> new Range("0.0.0.0:3", "[::]:65533");
      case METRICS_ADDR -> new Range("0.0.0.0:4", "[::]:65532");
      case PAGE_ADDR -> new Range("0.0.0.0:5", "[::]:65531");
      case API_ADDR -> new Range("0.0.0.0:6", "[::]:65530");
      case TLSCACERT, TLSCERT, TLSKEY -> new Range("/run/t", path("/run/missing/", 3800));
      case DATA_LOOPS, INGRESS_LOOPS -> new Range("1", "64");
      case LOG_LEVEL -> new Range("error", "trace");
      case HOSTNAME -> new Range(node.substring(1), "h".repeat(61) + node);
      case TASK_SOCKET -> new Range("engine", "swarm");
      case FLOW_CACHE -> new Range("off", "kernel");
      case UDP_OFFLOAD -> new Range("off", "auto");
      case IMAGE_CLEANUP -> new Range("1", "99%");
      case IMAGE_MIN_AGE -> new Range("1s", "2562047h");
      case IP_FORWARD_NO_DROP, ALLOW_PRIVILEGED, LIMIT_CONTAINER_LOGS -> new Range("false", "true");
      case ALLOW_DEVICES -> new Range("/d", "/dev/ttyUSB0,".repeat(30_000));
    };
  }

  private static String path(String start, int length) {
    return (start + ("x".repeat(200) + "/").repeat(20)).substring(0, length - 1) + "x";
  }

  @Test
  void smallestValuesWork() throws IOException {
    assertEquals(List.of(), run(false));
  }

  @Test
  void largestValuesWorkOrAreLoweredWithAWarning() throws IOException {
    assertEquals(List.of("data-loops", "ingress-loops", "allow-devices"), run(true));
  }

  /** Returns the keys that were lowered, and the errors in the log. */
  private static List<String> run(boolean large) throws IOException {
    try (Cluster cluster =
        Cluster.up(ConfigExtremesTest.class, "--bare", "--nodes", "" + NODES.size())) {
      for (String node : NODES) {
        start(cluster, node, large);
      }
      deploy(cluster, large);
      for (String node : NODES) {
        cluster.awaitPage(node, 8080);
        awaitPage(cluster, node, ConfigKey.HEALTH_ADDR, large, "/healthz/web");
        awaitPage(cluster, node, ConfigKey.METRICS_ADDR, large, "/metrics");
        String mounts = "grep -c ' - tmpfs meshd ' /proc/self/mountinfo";
        assertEquals("1", cluster.sh(node, mounts).strip(), "file systems for secrets");
      }
      return Files.readAllLines(log(cluster, "n1")).stream()
          .filter(line -> line.contains(" is lowered ") || line.matches(".*(ERROR|OutOfMemory).*"))
          .map(line -> line.replaceFirst(".*: (\\S+) is lowered .*", "$1"))
          .toList();
    }
  }

  private static void start(Cluster cluster, String node, boolean large) throws IOException {
    List<String> lines = new ArrayList<>();
    for (ConfigKey key : ConfigKey.values()) {
      lines.add(key.flag().substring(2) + ": \"" + range(key, node).end(large) + "\"");
    }
    Files.write(cluster.inside(node, "/run/meshd.yaml"), lines);
    var _ = // ends with the node
        cluster.background(
            log(cluster, node),
            node,
            "sh",
            "-c",
            "ulimit -n 4096 && MESHD_OPTS=-Xmx512m exec meshd --config /run/meshd.yaml 2>&1");
    await(node + " answers").until(() -> meshctl(cluster, node, large, "version").ok());
  }

  private static Path log(Cluster cluster, String node) {
    return cluster.state().resolve(node).resolve("meshd.log");
  }

  private static void deploy(Cluster cluster, boolean large) {
    meshctl(cluster, "n1", large, "swarm init --advertise-addr " + Cluster.address("n1")).orFail();
    for (String node : NODES.subList(1, NODES.size())) {
      String token = meshctl(cluster, "n1", large, "swarm join-token -q worker").orFail().strip();
      String manager = Cluster.address("n1") + port(ConfigKey.LISTEN_ADDR, large);
      meshctl(cluster, node, large, "swarm join --token " + token + " " + manager).orFail();
    }
    for (String command :
        List.of(
            "secret create key /etc/hostname",
            "network create --driver overlay --opt encrypted net",
            "service create -d --runtime process --name web --network net --secret key -p 8080:80"
                + " --replicas %d %s 80".formatted(2 * NODES.size(), Cluster.pageServer()))) {
      meshctl(cluster, "n1", large, command).orFail();
    }
  }

  private static void awaitPage(
      Cluster cluster, String node, ConfigKey key, boolean large, String path) {
    String url = "http://" + Cluster.address(node) + port(key, large) + path;
    await(url).until(() -> cluster.run("client", "curl", "-fsm", "10", url).ok());
  }

  /** With its colon. */
  private static String port(ConfigKey key, boolean large) {
    String address = range(key, "n1").end(large);
    return address.substring(address.lastIndexOf(':'));
  }

  private static CommandResult meshctl(
      Cluster cluster, String node, boolean large, String arguments) {
    String socket = range(ConfigKey.SOCKET, node).end(large);
    return cluster.run(node, ("meshctl -H unix://" + socket + " " + arguments).split(" ", -1));
  }
}
