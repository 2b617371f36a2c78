package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ServedState;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Servers of both runtimes that close their connections only some time after the stop signal. They
 * run on n2, and have a connection through the published port and the virtual IP of each node. The
 * process's port preserves its clients' addresses.
 */
@LongTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TaskStopTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  /** Responds to each line with a T for each stop signal so far. Exits at the line "end". */
  private static final String SERVER =
      """
      export log=/tmp/$(busybox hostname) main=$$
      printf signals= >$log
      trap 'printf T >>$log' TERM
      trap 'busybox rm $log; exit' USR1
      busybox nc -ll -p 80 -e sh -c \
        'while read -r line; do [ $line != end ] || kill -USR1 $main; echo $(busybox cat $log); done' &
      while :; do busybox sleep 0.1; done
      """;

  enum Cause {
    /** First, because it waits for all tasks of the node, and later causes leave some behind. */
    LEAVE,
    UPDATE,
    SCALE,
    NODE_DRAIN,
    REMOVAL,
    SHUTDOWN
  }

  private final Cluster cluster = Cluster.up(TaskStopTest.class, "--docker");
  private final ServiceCommands services = new ServiceCommands(cluster);
  private final NodeApi manager = new NodeApi(cluster.state(), "n1");
  private int nextPort = 8000;

  @BeforeAll
  void createClients() {
    cluster.createNetwork("net", "--attachable");
    for (String node : NODES) {
      cluster.sh(node, "ip netns add c");
      attachClient(node);
    }
  }

  private void attachClient(String node) {
    cluster.sh(node, "meshctl endpoint attach --network net --netns /run/netns/c --name c-" + node);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  void taskGetsOneSignalAndKeepsItsConnectionsUntilItExits(Cause cause) throws Exception {
    nextPort += 2;
    int port = nextPort;
    List<String> names = List.of("process-" + port, "container-" + port);
    create(
        names.getFirst(),
        port,
        "--runtime process --label io.meshd.port.%d.client-address=preserve".formatted(port));
    create(names.getLast(), port + 1, "--no-resolve-image busybox");
    List<Task> tasks = names.stream().map(services::awaitTask).toList();
    List<Connection> open = new ArrayList<>();
    for (String name : names) {
      connect(name, port + names.indexOf(name), open);
    }
    assertSignals("", open);

    stop(cause, names);
    for (Connection connection : open) {
      await(connection.path).until(() -> !connection.ask().equals("signals="));
    }
    assertSignals("T", open);
    if (cause == Cause.LEAVE) {
      await().until(() -> state("/nodes/n2").equals("down"));
    }
    if (cause == Cause.REMOVAL || cause == Cause.LEAVE) {
      // Longer than the other nodes take to forget a port or a node.
      await().during(Duration.ofSeconds(10)).untilAsserted(() -> assertSignals("T", open));
    } else if (cause != Cause.SHUTDOWN) {
      cluster.script("stop", "--replaced", "n2").orFail();
      cluster.start("n2");
      await().until(() -> state("/nodes/n2").equals("ready"));
      ServedState.await(cluster);
      assertSignals("T", open);
    }

    open.getFirst().send("end");
    open.getLast().send("end");
    if (cause == Cause.LEAVE) {
      joinAgain(names);
    }
    for (Task task : tasks) {
      await(task.name()).until(() -> !state("/tasks/" + task.id()).equals("running"));
    }
    open.forEach(connection -> connection.client.destroy());
    cluster.meshctl(List.of("node", "update", "--availability", "active", "n2"));
  }

  private void joinAgain(List<String> names) {
    String token = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker")).strip();
    await("n2 has left").until(() -> cluster.sh("n2", "cat /run/left").contains("Node left"));
    services.remove(names.toArray(String[]::new));
    cluster.meshctl(List.of("node", "rm", "n2"));
    cluster.meshctl("n2", List.of("swarm", "join", "--token", token, Cluster.address("n1")));
    await()
        .until(
            () -> cluster.meshctl(List.of("node", "inspect", "n2")).contains("meshd.docker-api"));
    attachClient("n2");
  }

  private void create(String name, int port, String runtime) {
    String create =
        ("service create -d --name %s -p %d:80 --network net --constraint node.hostname==n2"
                + " --stop-grace-period 1h --update-order start-first %s sh -c")
            .formatted(name, port, runtime);
    List<String> line = new ArrayList<>(List.of(create.split(" ")));
    line.add(SERVER);
    cluster.meshctl(line);
  }

  private void connect(String service, int port, List<Connection> open) {
    for (String node : NODES) {
      for (String client :
          List.of(
              "busybox nc " + Cluster.address(node) + " " + port,
              "ip netns exec c busybox nc " + virtualIp(service) + " 80")) {
        String host = client.startsWith("ip ") ? node : "client";
        await(client).until(() -> cluster.run(host, "sh", "-c", "echo x | " + client).ok());
        open.add(
            new Connection(host + ": " + client, cluster.interactive(host, client.split(" "))));
      }
    }
  }

  private String virtualIp(String service) {
    String network = manager.get("/networks/net").path("Id").asText();
    return manager
        .get("/services/" + service)
        .at("/Endpoint/VirtualIPs")
        .valueStream()
        .filter(vip -> vip.path("NetworkID").asText().equals(network))
        .map(vip -> vip.path("Addr").asText().replaceFirst("/.*", ""))
        .findFirst()
        .orElseThrow();
  }

  private void stop(Cause cause, List<String> names) {
    String forEach = "for name in " + String.join(" ", names) + "; do meshctl service %s; done";
    String script =
        switch (cause) {
          case UPDATE -> forEach.formatted("update -d --force $name");
          case SCALE -> forEach.formatted("scale -d $name=0");
          case NODE_DRAIN -> "meshctl node update --availability drain n2";
          case REMOVAL -> forEach.formatted("rm $name");
          case LEAVE -> "meshctl swarm leave >/run/left 2>&1 &";
          case SHUTDOWN -> "meshd --stop-tasks >/dev/null 2>&1 &";
        };
    cluster.sh(cause == Cause.LEAVE || cause == Cause.SHUTDOWN ? "n2" : "n1", script);
  }

  private static void assertSignals(String signals, List<Connection> open) throws IOException {
    for (Connection connection : open) {
      assertEquals("signals=" + signals, connection.ask(), connection.path);
    }
  }

  /** The state of a node or task; empty for one that was deleted. */
  private String state(String path) {
    NodeApi.Answer answer = manager.ask("GET", path, null, Duration.ofMinutes(1));
    return answer.body().at("/Status/State").asText();
  }

  private record Connection(String path, Process client) {
    void send(String line) throws IOException {
      Writer input = client.outputWriter(StandardCharsets.UTF_8);
      input.write(line + "\n");
      input.flush();
    }

    String ask() throws IOException {
      send("x");
      return String.valueOf(client.inputReader(StandardCharsets.UTF_8).readLine());
    }
  }
}
