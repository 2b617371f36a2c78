package io.meshd.testcluster.secrets;

import static io.meshd.api.Paths.DISCOVERY;
import static io.meshd.testcluster.harness.CommandWait.await;
import static io.meshd.testcluster.secrets.Marker.Kind.ARGUMENT;
import static io.meshd.testcluster.secrets.Marker.Kind.CLUSTER_KEY;
import static io.meshd.testcluster.secrets.Marker.Kind.CONFIG;
import static io.meshd.testcluster.secrets.Marker.Kind.DASHBOARD_TOKEN;
import static io.meshd.testcluster.secrets.Marker.Kind.ENVIRONMENT;
import static io.meshd.testcluster.secrets.Marker.Kind.JOIN_TOKEN;
import static io.meshd.testcluster.secrets.Marker.Kind.LABEL;
import static io.meshd.testcluster.secrets.Marker.Kind.LOGIN;
import static io.meshd.testcluster.secrets.Marker.Kind.PRIVATE_KEY;
import static io.meshd.testcluster.secrets.Marker.Kind.REFUSED;
import static io.meshd.testcluster.secrets.Marker.Kind.SECRET;
import static io.meshd.testcluster.secrets.Marker.Kind.UNLOCK_KEY;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.secrets.Marker.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Searches all responses, files and logs of a manager (n1) and a worker (n2) for the markers of
 * {@link MarkedServices} and for the cluster's keys. The tables here are the only places that may
 * have one, so a new route or file is covered without a change of this test.
 */
@Scenario
class SecretsStaySecretTest {
  private static final List<String> NODES = List.of("n1", "n2");
  private static final Set<Kind> SPEC = Set.of(ENVIRONMENT, ARGUMENT);

  /** What routes show to those who may call them. */
  private static final Map<String, Set<Kind>> ROUTES =
      Map.ofEntries(
          Map.entry("/services", Set.of(ENVIRONMENT, ARGUMENT, LABEL)),
          Map.entry("/services/{id}", Set.of(ENVIRONMENT, ARGUMENT, LABEL)),
          Map.entry(DISCOVERY + "/services", Set.of(LABEL)),
          Map.entry("/tasks", SPEC),
          Map.entry("/tasks/{id}", SPEC),
          Map.entry("/containers/json", Set.of(ARGUMENT)),
          Map.entry("/containers/{id}/json", SPEC),
          Map.entry("/configs", Set.of(CONFIG)),
          Map.entry("/configs/{id}", Set.of(CONFIG)),
          Map.entry("/swarm", Set.of(JOIN_TOKEN)),
          Map.entry("/swarm/unlockkey", Set.of(UNLOCK_KEY)),
          Map.entry("/mesh/v1/gossip/keys", Set.of(CLUSTER_KEY)),
          Map.entry("/mesh/v1/page", Set.of(DASHBOARD_TOKEN)),
          Map.entry(
              "/mesh/v1/agent/watch",
              Set.of(SECRET, CONFIG, LOGIN, ENVIRONMENT, ARGUMENT, LABEL, CLUSTER_KEY)));

  /** What files hold in plaintext, by the beginning of their paths. */
  private static final Map<String, Set<Kind>> FILES =
      Map.of(
          "/var/lib/meshd/node.pem", Set.of(PRIVATE_KEY),
          "/var/lib/meshd/page-token", Set.of(DASHBOARD_TOKEN),
          "/run/meshd/state.keys", Set.of(CLUSTER_KEY),
          "/run/meshd/state.tasks", Set.of(LOGIN, ENVIRONMENT, ARGUMENT, LABEL),
          "/run/meshd/state.payloads", Set.of(SECRET, CONFIG),
          "/run/meshd/payloads/", Set.of(SECRET, CONFIG),
          "/run/meshd/specs/", SPEC,
          "/run/meshd/view", Set.of(CLUSTER_KEY, ENVIRONMENT, ARGUMENT, LABEL));

  /** The files that others than root may use, with their modes. */
  private static final Set<String> NOT_PRIVATE =
      Set.of(
          // A directory that exists before meshd starts keeps its mode.
          "755 /var/lib/meshd",
          // The group meshd, if it exists, may use the API, and so may do all that root can.
          "755 /run/meshd",
          "660 /run/meshd/meshd.sock",
          "660 /run/docker/plugins/meshd.sock",
          // These stand in for the Engine's socket and for meshd's, and have their groups.
          "755 /run/meshd/task-socket",
          "660 /run/meshd/task-socket/docker.sock",
          "755 /run/meshd/task-socket/discovery",
          "660 /run/meshd/task-socket/discovery/sock",
          "755 /run/meshd/task-socket/own",
          "660 /run/meshd/task-socket/own/meshd.sock");

  /** Routes that act or wait, whatever their body is. */
  private static final Set<String> WITHOUT_BODY =
      Set.of("/mesh/v1/keys/rotate", "/mesh/v1/engine-plugin", "/mesh/v1/endpoints/{id}/wait");

  /** /var/run is a symbolic link. */
  private final Cluster cluster =
      Cluster.up(
          SecretsStaySecretTest.class,
          "--nodes",
          "2",
          "--docker",
          "--flow-cache",
          "n2",
          "--flags",
          "--log-level=trace --run-dir=/var/run/meshd --health-addr=0.0.0.0:30001");

  private final MarkedServices services = new MarkedServices(cluster);
  private final List<Marker> markers = new ArrayList<>();
  private final List<Route> routes = new ArrayList<>();

  @BeforeAll
  void plantMarkers() throws Exception {
    routes.addAll(Route.all());
    for (String node : NODES) { // before autolock encrypts that of n1
      Files.copy(cluster.inside(node, "/var/lib/meshd/node.pem"), certificate(node));
    }
    cluster.meshctl(List.of("swarm", "update", "--autolock=true"));
    services.deploy();
    services.exec();
    services.sendMistakes();
    for (Route route : routes) {
      if (route.method().equals("POST")
          && route.isOnSocket()
          && !WITHOUT_BODY.contains(route.pattern())) {
        services.sendMalformed(route.path("none"));
      }
    }
    for (String node : NODES) {
      for (Kind kind : List.of(SECRET, CONFIG, LOGIN, ENVIRONMENT, ARGUMENT, LABEL)) {
        markers.add(Marker.of(kind, node));
      }
      markers.add(new Marker(DASHBOARD_TOKEN, node, dashboardToken(node)));
    }
    markers.add(Marker.of(REFUSED, ""));
    addKeys();
  }

  private void addKeys() throws IOException {
    markers.add(new Marker(PRIVATE_KEY, "", "BEGIN PRIVATE KEY"));
    for (String role : List.of("worker", "manager")) {
      String token = cluster.meshctl(List.of("swarm", "join-token", "-q", role)).strip();
      markers.add(new Marker(JOIN_TOKEN, "n1", token.substring(token.lastIndexOf('-') + 1)));
    }
    String key = cluster.meshctl(List.of("swarm", "unlock-key", "-q")).strip();
    markers.add(new Marker(UNLOCK_KEY, "n1", key.substring("SWMKEY-1-".length())));
    await().until(() -> Files.exists(cluster.inside("n1", "/run/meshd/state.keys")));
    Json.MAPPER
        .readTree(cluster.sh("n1", "cat /run/meshd/state.keys"))
        .forEach(
            ring -> ring.forEach(one -> markers.add(new Marker(CLUSTER_KEY, "", one.asText()))));
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private Path certificate(String node) {
    return cluster.state().resolve(node + ".pem");
  }

  private String dashboardToken(String node) throws IOException {
    Path file = cluster.inside(node, "/var/lib/meshd/page-token");
    await().until(() -> Files.exists(file));
    return Files.readString(file).strip();
  }

  private static boolean isFor(String node, Marker marker) {
    return marker.node().isEmpty() || marker.node().equals(node);
  }

  /** The markers in a text that are not allowed there, each with its surroundings. */
  private List<String> leaks(String place, String text, Predicate<Marker> allowed) {
    List<String> leaks = new ArrayList<>();
    for (Marker marker : markers) {
      for (String form : allowed.test(marker) ? List.<String>of() : marker.forms()) {
        for (int at = text.indexOf(form); at >= 0; at = text.indexOf(form, at + 1)) {
          String before = text.substring(Math.max(0, at - 150), at);
          leaks.add("\n%s has %s after: %s".formatted(place, marker.text(), before));
        }
      }
    }
    return leaks.stream().distinct().toList();
  }

  private List<String> leaks(String place, String text) {
    return leaks(place, text, _ -> false);
  }

  @Test
  @Order(1)
  void routesShowOnlyWhatTheyAreFor() {
    Responses responses = new Responses(cluster);
    List<Route> gets = routes.stream().filter(route -> route.method().equals("GET")).toList();
    List<Route> local = gets.stream().filter(Route::isOnSocket).toList();
    List<Route> remote = gets.stream().filter(Route::isOnControlPort).toList();
    Map<String, CompletableFuture<Map<String, String>>> byCaller = new TreeMap<>();
    for (String node : NODES) {
      String other = "https://" + Cluster.address(node.equals("n1") ? "n2" : "n1") + ":2377";
      String socket = "--unix-socket /run/meshd/meshd.sock";
      String tls = "-k --cert " + certificate(node);
      byCaller.put(
          node + " on its socket",
          CompletableFuture.supplyAsync(
              () -> responses.get(node, socket, "http://meshd", local),
              Thread::startVirtualThread));
      byCaller.put(
          node + " on port 2377",
          CompletableFuture.supplyAsync(
              () -> responses.get(node, tls, other, remote), Thread::startVirtualThread));
    }
    List<String> leaks = new ArrayList<>();
    Map<String, Set<Kind>> shown = new TreeMap<>();
    for (var caller : byCaller.entrySet()) {
      for (var response : caller.getValue().join().entrySet()) {
        boolean ofAllNodes =
            caller.getKey().startsWith("n1") || response.getKey().startsWith(DISCOVERY);
        Set<Kind> kinds = ROUTES.getOrDefault(response.getKey(), Set.of());
        leaks.addAll(
            leaks(
                response.getKey() + " for " + caller.getKey(),
                response.getValue(),
                marker -> kinds.contains(marker.kind()) && (ofAllNodes || isFor("n2", marker))));
        markers.stream()
            .filter(marker -> marker.isIn(response.getValue()))
            .forEach(
                marker ->
                    shown
                        .computeIfAbsent(response.getKey(), _ -> new TreeSet<>())
                        .add(marker.kind()));
      }
    }
    String discovery = "--unix-socket /run/meshd/task-socket/discovery/sock";
    String discovered = responses.get("n2", discovery, "http://meshd", gets).toString();
    assertTrue(Marker.of(LABEL, "n1").isIn(discovered), discovered);
    leaks.addAll(leaks("the discovery socket", discovered, marker -> marker.kind() == LABEL));
    assertEquals(List.of(), leaks);
    assertEquals(
        new TreeMap<>(ROUTES), shown, "the search finds what the routes are meant to show");
  }

  @Test
  @Order(2)
  void taskErrorsDashboardMetricsAndHealthChecksHaveNoMarker() throws IOException {
    List<String> leaks = new ArrayList<>(leaks("a task's status", services.statuses()));
    String dashboard =
        "curl -fsS -m 60 -H 'Authorization: Bearer %s' %s:7980/overview"
            .formatted(dashboardToken("n1"), Cluster.address("n1"));
    String overview =
        await().until(() -> cluster.sh("n1", dashboard), t -> t.contains("expanding"));
    leaks.addAll(leaks("the dashboard", overview));
    for (String node : NODES) {
      String urls =
          "%1$s:9323/metrics %1$s:30001/healthz %1$s:30001/healthz/template"
              .formatted(Cluster.address(node));
      String text = cluster.sh("client", "curl -sS -m 60 " + urls);
      leaks.addAll(leaks("metrics or health of " + node, text));
    }
    assertEquals(List.of(), leaks);
  }

  /** Every user of a machine can read the command lines of all processes. */
  @Test
  @Order(3)
  void commandLinesHaveOnlyArguments() {
    for (String node : NODES) {
      String lines = cluster.sh(node, "ps -eww -o args");
      assertTrue(Marker.of(ARGUMENT, node).isIn(lines), lines);
      assertEquals(List.of(), leaks("ps on " + node, lines, marker -> marker.kind() == ARGUMENT));
    }
  }

  /** A line PATH:TEXT for each marker in meshd's files. */
  private List<String> searchFiles(String node) throws IOException {
    Path forms = cluster.state().resolve("markers");
    Files.write(forms, markers.stream().flatMap(marker -> marker.forms().stream()).toList());
    // Files come and go, so grep's status says nothing.
    String search = "LC_ALL=C grep -rsaoF -f " + forms + " /var/lib/meshd /run/meshd | sort -u";
    return cluster.sh(node, search).lines().toList();
  }

  @Test
  @Order(4)
  void filesHaveOnlyTheirNodesMarkersAndOnlyInMemory() throws IOException {
    List<String> leaks = new ArrayList<>();
    for (String node : NODES) {
      Marker secret = Marker.of(SECRET, node);
      List<String> found =
          await("the state of " + node + " is stored")
              .until(
                  () -> searchFiles(node),
                  lines -> lines.stream().anyMatch(l -> l.contains("state.") && secret.isIn(l)));
      for (String line : found) {
        Set<Kind> kinds = new TreeSet<>();
        FILES.forEach((path, held) -> kinds.addAll(line.startsWith(path) ? held : Set.of()));
        leaks.addAll(leaks(node, line, m -> kinds.contains(m.kind()) && isFor(node, m)));
      }
    }
    assertEquals(List.of(), leaks);
  }

  /** What is in a private directory is private. */
  private void assertPrivate(String node) {
    String find =
        "find /var/lib/meshd /run/meshd /run/docker/plugins/meshd.sock ! -type l -perm /077"
            + " -printf '%m %p\\n' -o -type d -prune 2>/dev/null; true";
    List<String> open = cluster.sh(node, find).lines().toList();
    assertTrue(open.contains("755 /run/meshd"), open.toString());
    assertEquals(
        List.of(), open.stream().filter(line -> !NOT_PRIVATE.contains(line)).toList(), node);
  }

  @Test
  @Order(5)
  void filesArePrivate() {
    NODES.forEach(this::assertPrivate);
  }

  @Test
  @Order(6)
  void removedServicesLeaveNothingOnTheirNodes() {
    services.remove();
    Set<Kind> lasting = Set.of(CLUSTER_KEY, PRIVATE_KEY, DASHBOARD_TOKEN);
    for (String node : NODES) {
      await()
          .untilAsserted(
              () ->
                  assertEquals(
                      List.of(),
                      leaks(
                          node,
                          String.join("\n", searchFiles(node)),
                          marker -> lasting.contains(marker.kind()))));
      assertEquals("1", cluster.sh(node, "grep -c ' - tmpfs meshd ' /proc/self/mountinfo").strip());
    }
  }

  /** Stops the daemons, so that their logs are complete. */
  @Test
  @Order(7)
  void logsAndAuditLinesHaveNoMarker() throws IOException {
    List<String> leaks = new ArrayList<>();
    StringBuilder logs = new StringBuilder();
    for (String node : NODES.reversed()) {
      cluster.stop(node);
      String log = Files.readString(cluster.state().resolve(node + "/meshd.log"), ISO_8859_1);
      leaks.addAll(leaks("the log of " + node, log));
      logs.append(log);
    }
    assertEquals(List.of(), leaks);
    assertTrue(logs.indexOf("audit: refused") >= 0, "refusals are logged");
    NODES.forEach(this::assertPrivate);
  }
}
