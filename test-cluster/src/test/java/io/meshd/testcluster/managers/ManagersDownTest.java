package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import io.meshd.testcluster.peer.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The only manager is away for 20 s, with {@code -Dmeshd.long=true} for ten minutes. The workers
 * keep serving, and restart tasks that end.
 */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ManagersDownTest {
  private static final Duration ABSENCE =
      Boolean.getBoolean("meshd.long") ? Duration.ofMinutes(10) : Duration.ofSeconds(20);
  private static final List<String> WORKERS = List.of("n2", "n3");
  private static final String ON_N2 = "node.hostname==n2";
  private static final int PORT = 8080;
  private static final int HOST_PORT = 8089;
  private static final String RESTARTED_COMMAND = "sleep 987654";

  @TempDir Path folder;

  private final Cluster cluster = Cluster.shared(ManagersDownTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void services() {
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "net"));
    services.start("web", onWorkers("--replicas", "2", "-p", PORT + ":80"), Cluster.nginx());
    services.start("client", onWorkers("--constraint", ON_N2), "sleep", "1000000");
    services.start("ends", onWorkers(), RESTARTED_COMMAND.split(" "));
    services.start(
        "once", onWorkers("--restart-condition", "none", "--constraint", ON_N2), "sleep", "876543");
    services.startPageServer(
        "here",
        "-p",
        "published=" + HOST_PORT + ",target=80,mode=host",
        "--constraint",
        "node.hostname==n1");
    services.awaitConverged("web", "client", "ends", "once", "here");
    for (String node : WORKERS) {
      await().atMost(Duration.ofSeconds(90)).until(() -> !cluster.page(node, PORT).isEmpty());
    }
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void workersServeAndRestartTasksWithoutManager() throws Exception {
    Task restarted = services.awaitTask("ends");
    Task notRestarted = services.awaitTask("once");
    Task asker = services.awaitTask("client");
    String address = services.address(restarted, "eth0");
    Path stopFile = folder.resolve("done");
    List<Client> clients = startClients(asker, stopFile);
    long begin;
    try {
      cluster.kill("n1");
      begin = System.nanoTime();
      // A port in host mode needs no daemon: its rules are in the kernel.
      cluster.awaitPage("n1", HOST_PORT);
      int firstPid = hostPids(RESTARTED_COMMAND).getFirst();
      assertEquals(1, tasksOf("once", asker));
      kill(restarted.node(), RESTARTED_COMMAND);
      kill(notRestarted.node(), "sleep 876543");
      await()
          .atMost(Duration.ofSeconds(90))
          .until(
              () -> hostPids(RESTARTED_COMMAND),
              pids -> pids.size() == 1 && pids.getFirst() != firstPid);
      // The restarted process is the same task: the other node reaches it at its old address.
      await()
          .atMost(Duration.ofSeconds(90))
          .until(() -> services.exec(asker, "ping", "-c1", "-W1", address).ok());
      // The state still says that this task runs, but its own node knows better.
      await().atMost(Duration.ofSeconds(90)).until(() -> tasksOf("once", asker) == 0);
      awaitAbsenceEnd(begin);
      assertEquals(1, hostPids(RESTARTED_COMMAND).size());
    } finally {
      Files.createFile(stopFile);
    }
    for (Client client : clients) {
      client.assertNoneFailed();
    }
    int running = hostPids(RESTARTED_COMMAND).getFirst();
    cluster.start("n1");
    await("n1 leads again").until(() -> cluster.meshctl("n1", "service", "ls").ok());
    Set<Integer> seen = new TreeSet<>();
    await()
        .atMost(Duration.ofSeconds(90))
        .until(
            () -> {
              seen.addAll(hostPids(RESTARTED_COMMAND));
              return services.running("once").isEmpty() && services.running("ends").size() == 1;
            });
    // The manager finds the restarted task running and never starts a second one.
    assertEquals(Set.of(running), seen);
    assertEquals(List.of(restarted), services.all("ends"));
    assertEquals(List.of(notRestarted.id()), services.all("once").stream().map(Task::id).toList());
    new PortClient(cluster, PORT).pages("n2", 1);
  }

  /** The number of a service's tasks in DNS. */
  private long tasksOf(String service, Task asker) {
    return services.exec(asker, "dig", "+short", "tasks." + service).orFail().lines().count();
  }

  private static List<String> onWorkers(String... options) {
    List<String> all =
        new ArrayList<>(List.of("--network", "net", "--constraint", "node.hostname!=n1"));
    all.addAll(List.of(options));
    return all;
  }

  /**
   * A client that asks until it is told to end; the last line of its answer counts the failures.
   */
  private record Client(String name, CompletableFuture<CommandResult> end) {
    static Client start(String name, Supplier<CommandResult> command) {
      return new Client(
          name, CompletableFuture.supplyAsync(command, run -> Thread.ofVirtual().start(run)));
    }

    void assertNoneFailed() {
      String answer = end.orTimeout(300, TimeUnit.SECONDS).join().orFail();
      System.out.println(name + ": " + answer);
      assertTrue(answer.matches("[1-9]\\d* \\S+, 0 failed"), name + ": " + answer);
    }
  }

  private List<Client> startClients(Task asker, Path stopFile) {
    List<String> ports = WORKERS.stream().map(node -> Cluster.address(node) + ":" + PORT).toList();
    String vip =
        cluster
            .meshctl(
                List.of(
                    "service",
                    "inspect",
                    "--format",
                    "{{(index .Endpoint.VirtualIPs 1).Addr}}",
                    "web"))
            .replaceFirst("/.*", "");
    String resolveRepeatedly =
        "until [ -n \"$n\" ] && [ -e "
            + stopFile
            + " ]; do n=$((n+1)); [ \"$(dig +short +time=20 +tries=1 web)\" = "
            + vip
            + " ] || bad=$((bad+1)); sleep 0.2; done; echo $n names, ${bad:-0} failed";
    return List.of(
        Client.start("published ports", () -> cluster.run("client", requests(stopFile, ports))),
        Client.start(
            "virtual IP", () -> services.exec(asker, requests(stopFile, List.of("web:80")))),
        Client.start("names", () -> services.exec(asker, "sh", "-c", resolveRepeatedly)));
  }

  private static String[] requests(Path stopFile, List<String> servers) {
    List<String> args = new ArrayList<>(List.of("2", "50", "1", stopFile.toString()));
    args.addAll(servers);
    return ServiceCommands.program(Requests.class, args.toArray(String[]::new));
  }

  /** Process IDs on the host. Each node has a PID namespace of its own, so its own IDs differ. */
  private static List<Integer> hostPids(String command) {
    return ProcessHandle.allProcesses()
        .filter(process -> command.equals(commandLine(process)))
        .map(process -> (int) process.pid())
        .toList();
  }

  private static String commandLine(ProcessHandle process) {
    try {
      return Files.readString(Path.of("/proc/" + process.pid() + "/cmdline"))
          .replace('\0', ' ')
          .strip();
    } catch (IOException e) {
      return ""; // the process has just ended
    }
  }

  private void kill(String node, String command) {
    cluster.sh(node, "kill -9 $(pgrep -fx '" + command + "')");
  }

  private static void awaitAbsenceEnd(long begin) throws InterruptedException {
    long left = ABSENCE.toNanos() - (System.nanoTime() - begin);
    if (left > 0) {
      Thread.sleep(Duration.ofNanos(left)); // the length of the absence is part of the test
    }
  }
}
