package io.meshd.testcluster.observe;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Checks what {@code meshctl flows}, {@code trace --live} and {@code monitor} show of traffic. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public class TrafficTest {
  private final Cluster cluster = Cluster.shared(TrafficTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private Task asker;
  private Task web;

  @TempDir Path outputs;

  @BeforeAll
  void createServices() {
    cluster.createNetwork("seen");
    services.startPageServer(
        "web", "--network", "seen", "--constraint", "node.hostname==n3", "-p", "8080:80");
    services.startIdle("asker", "--network", "seen", "--constraint", "node.hostname==n1");
    services.awaitConverged("web", "asker");
    asker = services.awaitTask("asker");
    web = services.awaitTask("web");
    // A connection that is opened once must find the task.
    await().until(() -> services.exec(asker, "curl", "-s", "-m", "3", "http://web/").ok());
    cluster.awaitPage("n3", 8080);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void flowsShowOpenConnectionOnNodeThatChoseBackend() throws Exception {
    String open = "exec 3<>/dev/tcp/%s/%s; read -r line <&3";
    Process inside =
        cluster.background(
            outputs.resolve("inside"),
            "n1",
            "meshctl",
            "exec",
            asker.id(),
            "bash",
            "-c",
            open.formatted("web", "80"));
    Process outside =
        cluster.background(
            outputs.resolve("outside"),
            "client",
            "bash",
            "-c",
            open.formatted(Cluster.address("n3"), "8080"));
    try {
      List<String> flows =
          await().until(() -> flows("flows", "--service", "web"), lines -> lines.size() == 2);
      String backend = web.name() + " " + services.address(web, "eth0") + ":80";
      assertTrue(flows.getFirst().startsWith("n1|virtual-ip|asker.1 "), flows.toString());
      assertTrue(flows.getFirst().endsWith(":80/tcp|" + backend), flows.toString());
      assertTrue(flows.getLast().startsWith("n3|port|10.99.0.254:"), flows.toString());
      assertTrue(flows.getLast().endsWith("|*:8080/tcp|" + backend), flows.toString());
      assertEquals(List.of(), flows("flows", "--local", "--service", "asker"));
    } finally {
      inside.destroy();
      outside.destroy();
    }
  }

  private List<String> flows(String... args) {
    List<String> line = new ArrayList<>(List.of(args));
    line.addAll(List.of("--format", "{{.Node}}|{{.Way}}|{{.Client}}|{{.Asked}}|{{.Backend}}"));
    return cluster.meshctl(line).lines().toList();
  }

  @Test
  void followedFlowsShowShortConnections() throws Exception {
    Path out = outputs.resolve("followed");
    Process follow = cluster.background(out, "n1", "meshctl", "flows", "--follow");
    try {
      awaitShown(
          out,
          lines -> lines.stream().anyMatch(line -> line.contains("ingress.completed")),
          () -> cluster.page("n3", 8080));
    } finally {
      follow.destroy();
    }
  }

  @Test
  void droppedPacketIsShownWithReason() {
    String unused = services.address(asker, "eth0").replaceFirst("[0-9]+$", "250");
    List<String> line = new ArrayList<>(List.of("flows", "--dropped", "--service", "asker"));
    line.addAll(List.of("--format", "{{.Node}} {{.Reason}} {{.Network}} {{.To}} {{.Packet}}"));
    await()
        .untilAsserted(
            () -> {
              services.exec(asker, "ping", "-c", "1", "-W", "1", unused);
              List<String> drops = cluster.meshctl(line).lines().toList();
              assertTrue(
                  drops.contains("n1 unknown_arp_target seen " + unused + " arp request"),
                  drops.toString());
            });
  }

  /** A node that begins to watch late shows nothing of the first packets: then this looks again. */
  @Test
  void liveTraceShowsPacketsAtEveryHop() {
    CommandWait.await("every hop is shown")
        .untilAsserted(
            () -> {
              String text = liveTrace();
              for (String step :
                  List.of(
                      "n1  from        asker.1: asker.1 ",
                      "n1  virtual-ip  web selects web.1 ",
                      "n1  vxlan       to n3",
                      "n3  vxlan       from n1: ",
                      "n3  deliver     to web.1",
                      "n1  answer      source rewritten to web ")) {
                assertTrue(text.contains(step), step + "\n" + text);
              }
            });
  }

  /** Watches 30 packets, more than two requests have, and returns what was shown of them. */
  private String liveTrace() throws IOException {
    Path out = outputs.resolve("live");
    Process live =
        cluster.background(
            out, "n1", "meshctl", "trace", "--live", "--count", "30", "asker.1", "web:80");
    awaitShown(
        out,
        _ -> !live.isAlive(),
        () -> services.exec(asker, "curl", "-s", "-m", "2", "http://web/"));
    return Files.readString(out);
  }

  @Test
  void monitorPrintsOnceIntoPipeAndRunsOnTerminal() throws Exception {
    String picture =
        await()
            .until(
                () -> cluster.meshctl(List.of("monitor")),
                text -> text.contains(" 3 of 3 nodes up, 2 services, reported by n1\n"));
    assertTrue(picture.matches("(?s).*\nn3 +ready +worker +1 .*"), picture);
    assertTrue(picture.matches("(?s).*\nweb +1/1 +8080/tcp .*"), picture);
    assertTrue(picture.matches("(?s).* task running +web.1 +n3 .*"), picture);

    Process live =
        cluster.interactive(
            "n1", "script", "-qec", "stty rows 30 cols 70; meshctl monitor", "/dev/null");
    try (BufferedReader screen =
        new BufferedReader(new InputStreamReader(live.getInputStream(), StandardCharsets.UTF_8))) {
      String line = screen.readLine();
      while (!line.matches("(?s)NODE +STATE .*")) {
        line = screen.readLine();
      }
      live.getOutputStream().write('q');
      live.getOutputStream().flush();
      String rest = screen.lines().collect(Collectors.joining("\n"));
      assertTrue(rest.endsWith("\033[?25h\033[?1049l"), "the terminal is as it was: " + rest);
      assertEquals(0, live.waitFor());
    } finally {
      live.destroy();
    }
  }

  /** Repeats the traffic until the output shows it: watching begins a moment after the command. */
  private static void awaitShown(Path out, Predicate<List<String>> shown, Runnable traffic) {
    await()
        .until(
            () -> {
              traffic.run();
              return shown.test(read(out));
            });
  }

  private static List<String> read(Path out) throws IOException {
    return Files.exists(out) ? Files.readAllLines(out) : List.of();
  }
}
