package io.meshd.testcluster.matrix;

import static io.meshd.testcluster.matrix.MatrixServices.words;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.matrix.SequenceStep.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * The services of a sequence. Each task has its ID in the variable {@code TASK}.
 *
 * <ul>
 *   <li>{@code web} has two replicas, and steps break and repair it.
 *   <li>{@code solo} has one task, on a given node.
 *   <li>{@code shared} is global, and has an allow-list and a policy.
 *   <li>{@code marker} is global, and has no port.
 * </ul>
 *
 * <p>Each <em>generation</em> has other rules for shared and other tasks of marker, so a node that
 * has stopped following the cluster cannot look current.
 */
final class SequenceServices {
  /** The services with an ingress port. */
  enum Published {
    WEB(8080),
    SHARED(8081),
    SOLO(8082);

    final int port;

    Published(int port) {
      this.port = port;
    }

    String service() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static final String PAGE = "/hostname";
  static final String SUBNET_PREFIX = "10.0.50.";

  /** The variable of a task that exits immediately. */
  static final String EXITS = "PROGRAM=exit";

  /** Flags of {@code service update}. */
  private record Change(String begin, String end) {}

  private static final String SERVER = "--env-rm PROGRAM";
  private static final String ALL_AT_ONCE =
      "--update-parallelism 0 --update-delay 0s --update-order stop-first"
          + " --update-failure-action continue --update-monitor 1s";
  private static final Map<Kind, Change> WEB_CHANGES =
      Map.of(
          Kind.NO_TASKS,
          new Change("--constraint-add node.hostname==none", "--constraint-rm node.hostname==none"),
          Kind.SCALED_TO_ZERO,
          new Change("--replicas 0", "--replicas 2"),
          Kind.NO_SERVER,
          new Change("--env-add PROGRAM=idle", SERVER),
          Kind.FULL_SUBNET,
          new Change(
              "--network-add tiny --publish-network tiny --replicas 14",
              "--network-rm tiny --publish-network net --replicas 2"),
          Kind.SLOW_UPDATE,
          new Change("--force --update-parallelism 1 --update-delay 1h", "--force"),
          Kind.FAILED_UPDATE,
          new Change(
              "--env-add "
                  + EXITS
                  + " --update-parallelism 1 --update-monitor 10s"
                  + " --update-failure-action pause",
              SERVER));

  private static final String PROGRAM =
      "case $PROGRAM in idle) exec sleep 1000000;; exit) exit 1;; esac;"
          + " exec busybox httpd -f -h /etc";

  private final Cluster cluster;
  private final SequenceModel model;
  private int generation;

  SequenceServices(Cluster cluster, SequenceModel model) {
    this.cluster = cluster;
    this.model = model;
  }

  static void deploy(Cluster cluster) {
    cluster.createNetwork("net", "--attachable", "--subnet", SUBNET_PREFIX + "0/24");
    // Holds the gateway, a virtual IP and an address for each of five nodes, but not 14 tasks.
    cluster.createNetwork("tiny", "--subnet", "10.0.51.0/28");
    create(cluster, Published.WEB, "--replicas 2");
    create(cluster, Published.SHARED, "--mode global");
    create(cluster, Published.SOLO, "--constraint node.hostname==n1");
    create(cluster, "marker", "--mode global --env PROGRAM=idle");
    cluster.sh("client", "ip addr add 192.0.2.2/24 dev lo");
  }

  private static void create(Cluster cluster, Published service, String options) {
    create(
        cluster,
        service.service(),
        "%s -p %d:80 --vip %s".formatted(options, service.port, virtualIp(service)));
  }

  private static void create(Cluster cluster, String name, String options) {
    String common =
        " --network net --env TASK={{.Task.ID}} --stop-grace-period 1s --restart-delay 2s ";
    new ServiceCommands(cluster)
        .start(
            name,
            words(options + " --env SERVICE=" + name + common + ALL_AT_ONCE),
            "sh",
            "-c",
            PROGRAM);
  }

  static String virtualIp(Published service) {
    return SUBNET_PREFIX + (service.port - 7880);
  }

  static boolean changesWeb(Kind kind) {
    return kind == Kind.REPAIR || WEB_CHANGES.containsKey(kind);
  }

  void changeWeb(Kind kind) {
    String flags =
        kind == Kind.REPAIR
            ? Objects.requireNonNull(WEB_CHANGES.get(model.web())).end() + " " + ALL_AT_ONCE
            : Objects.requireNonNull(WEB_CHANGES.get(kind)).begin();
    update(flags + " web");
  }

  void pin(String node) {
    update(
        "--constraint-rm node.hostname==%s --constraint-add node.hostname==%s solo"
            .formatted(model.pinned(), node));
  }

  private void update(String arguments) {
    cluster.meshctl(model.manager(), words("service update -d " + arguments));
  }

  /** Retries while the managers elect a leader. */
  void nextGeneration() {
    generation++;
    String rules =
        "--label-add io.meshd.port.%d.allow=%s,%s --label-add io.meshd.allow-from=*:80,*:%d shared"
            .formatted(
                Published.SHARED.port,
                MatrixCluster.CLIENT_ADDRESS,
                admittedAddress(generation),
                admittedPort(generation));
    for (String change : List.of(rules, "--env-add " + marker() + " marker")) {
      Awaitility.await("a quorum that accepts changes")
          .pollDelay(Duration.ZERO)
          .untilAsserted(() -> update(change));
    }
  }

  int generation() {
    return generation;
  }

  /** Returns the variable of marker's current tasks. */
  String marker() {
    return "GENERATION=" + generation;
  }

  /** Returns the client that the allow-list admits only in this generation. */
  static String admittedAddress(int generation) {
    return "192.0.2." + (2 + generation % 250);
  }

  /** Returns the port that the policy opens only in this generation. Nothing listens there. */
  static int admittedPort(int generation) {
    return 9000 + generation;
  }

  /** Returns the variables TASK and GENERATION of the node's processes, as NAME=VALUE. */
  Set<String> variablesOn(String node) {
    Set<String> variables = new TreeSet<>();
    try (Stream<Path> processes = Files.list(cluster.inside(node, "/proc"))) {
      processes
          .filter(process -> process.getFileName().toString().matches("\\d+"))
          .flatMap(SequenceServices::environment)
          .filter(variable -> variable.matches("(TASK|GENERATION)=.*"))
          .forEach(variables::add);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return variables;
  }

  private static Stream<String> environment(Path process) {
    try {
      return Stream.of(Files.readString(process.resolve("environ"), ISO_8859_1).split("\0", -1));
    } catch (IOException _) {
      return Stream.of(); // it has exited
    }
  }
}
