package io.meshd.testcluster.callers;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.security.Pem;
import io.meshd.testcluster.callers.RouteClient.Response;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.UserCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Tries {@code callers.txt} on the manager n1 and the worker n2. The callers on port 2377 join the
 * cluster for their certificates, but run no daemon.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CallersTest {
  /**
   * Whether non-members, who need a TLS handshake for each request, try all routes on n2 too, and
   * whether {@link #checkSample} tries all routes.
   */
  private static final boolean LONG = Boolean.getBoolean("meshd.long");

  private static final Pattern LOGGED_ROUTE = Pattern.compile("adding route (.+)");
  private static final String SOCKET = "/run/meshd/meshd.sock";
  private static final String MOUNTED_SOCKET = "/run/meshd/task-socket/own/meshd.sock";
  private static final String TASK_SOCKET = "/run/meshd/task-socket/docker.sock";
  private static final String PLUGIN_SOCKET = "/run/docker/plugins/meshd.sock";
  private static final String ROOT = "";
  private static final String MESHD_GROUP = "--reuid=65534 --regid=65534 --groups=64001";
  private static final String ENGINE_GROUP = "--reuid=65534 --regid=65534 --groups=64002";
  private static final String NO_CERTIFICATE = "insecure";

  /** Has the node's groups, and makes meshd serve the sockets that containers mount. */
  private static final String PREPARE =
      """
      sed -i -E '/^(meshd|engine):/d' /etc/group
      printf 'meshd:x:64001:\\nengine:x:64002:\\n' >>/etc/group
      echo engine >/var/lib/meshd/container-socket
      echo meshd >/var/lib/meshd/container-socket-own
      """;

  private final Cluster cluster =
      Cluster.up(
          CallersTest.class,
          "--nodes",
          "2",
          "--bare",
          "--flags",
          "--health-addr 0.0.0.0:7979 --log-level debug " + UserCertificates.FLAGS);
  private final UserCertificates certificates = UserCertificates.make(cluster);
  private final List<String> differences = new ArrayList<>();
  private final Set<String> tried = new TreeSet<>();

  /** The ID of an endpoint, by its node. */
  private final Map<String, String> endpoints = new HashMap<>();

  private List<RouteRow> rows = List.of();

  @BeforeAll
  void start() throws IOException {
    rows = RouteRow.all();
    cluster.sh("n1", PREPARE);
    certificates.install(cluster, "n1");
    certificates.install(cluster, "n2");
    var worker = CompletableFuture.runAsync(() -> cluster.start("n2"), Thread::startVirtualThread);
    cluster.start("n1");
    meshctl("swarm init --advertise-addr " + Cluster.address("n1"));
    worker.join();
    cluster.meshctl(
        "n2", List.of("swarm", "join", "--token", token("worker"), Cluster.address("n1")));
    meshctl("network create -d overlay --attachable net");
    meshctl("service create -d --runtime process --replicas 0 --network net --name web sleep 1");
    // meshd must refuse users by itself, whatever the modes say.
    cluster.sh(
        "n1",
        "chmod a+x /run/docker /run/docker/plugins /run/meshd/task-socket /run/meshd/task-socket/own"
            + " && chmod a+w %s %s %s %s"
                .formatted(SOCKET, MOUNTED_SOCKET, TASK_SOCKET, PLUGIN_SOCKET));
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private String meshctl(String line) {
    return cluster.meshctl(List.of(line.split(" ", -1))).strip();
  }

  private String token(String role) {
    return meshctl("swarm join-token -q " + role);
  }

  private String log() throws IOException {
    return Files.readString(cluster.state().resolve("n1/meshd.log"));
  }

  @Test
  void everyRouteHasRowAndEveryRowHasRoute() throws IOException {
    Set<String> served =
        LOGGED_ROUTE.matcher(log()).results().map(one -> one.group(1)).collect(Collectors.toSet());
    Set<String> listed = rows.stream().map(RouteRow::route).collect(Collectors.toSet());

    assertEquals(List.of(), without(served, listed), "routes without a row in callers.txt");
    assertEquals(List.of(), without(listed, served), "rows of callers.txt without a route");
  }

  private static List<String> without(Set<String> all, Set<String> some) {
    return all.stream().filter(one -> !some.contains(one)).sorted().toList();
  }

  @Test
  void workerManagesOnlyItsOwnEndpoints() throws IOException {
    String attach = "meshctl endpoint attach --network net --pid 1 --service web --name ";
    meshctl("service update -d --allow-from-add web web");
    cluster.sh("n1", attach + "on-manager");

    String refusal = cluster.sh("n2", "! " + attach + "on-worker 2>&1");

    assertTrue(refusal.contains("only a manager may attach"), refusal);
    String line = "audit: refused .* name=on-worker service=web reason=.* role=worker";
    await().until(() -> Pattern.compile(line).matcher(log()).find());
    assertEquals("", cluster.sh("n2", "meshctl endpoint ls -q"));
    refusal = cluster.sh("n2", "! meshctl endpoint detach on-manager 2>&1");
    assertTrue(refusal.contains("is on another node"), refusal);
    meshctl("endpoint detach on-manager");
  }

  @Test
  void auditLineHasUserOfTaskSocket() {
    RouteRow remove = new RouteRow("api", "", List.of(), "DELETE /services/audited");

    var _ = RouteClient.ofSocket("n1", TASK_SOCKET, ENGINE_GROUP).send(cluster, List.of(remove));

    await().until(() -> Pattern.compile("name=audited .* uid=65534 ").matcher(log()).find());
  }

  @Test
  void auditLineHasCertificateOfForwardedRequest() {
    RouteRow detach = new RouteRow("api", "", List.of(), "DELETE /mesh/v1/endpoints/audited");
    var _ = overTcp("n2").send(cluster, List.of(detach));
    String line = "refused .* name=audited .*" + Pattern.quote(UserCertificates.AUDITED);
    await().until(() -> Pattern.compile(line + ".* role=worker").matcher(log()).find());
  }

  private RouteClient overTcp(String node) {
    return RouteClient.ofPort(
        "https://" + Cluster.address(node) + ":2376",
        "cacert = \"%1$s/ca.pem\"\ncert = \"%1$s/cert.pem\"\nkey = \"%1$s/key.pem\""
            .formatted(certificates.directory()));
  }

  @Test
  @Order(Integer.MAX_VALUE) // n2 leaves
  void everyCallerGetsExactlyItsRoutes() throws IOException {
    for (String node : List.of("n1", "n2")) {
      String attach =
          "ip netns add ns && meshctl endpoint attach --network net --netns /run/netns/ns";
      endpoints.put(node, cluster.sh(node, attach).strip());
    }

    tryUnixSockets();
    check("cert", "api", overTcp("n1"));
    tryListenersWithoutTls();
    tryControlPort();
    check("worker-root", "api", RouteClient.ofSocket("n2", SOCKET, ROOT));

    for (RouteRow row : rows) {
      row.callers().stream()
          .filter(caller -> !tried.contains(row.server() + " " + caller))
          .forEach(caller -> differences.add(row + ": no client is " + caller));
    }
    assertEquals("", String.join("\n", differences));
  }

  private void tryUnixSockets() {
    for (String socket : List.of(SOCKET, PLUGIN_SOCKET)) {
      String server = socket.equals(PLUGIN_SOCKET) ? "plugin" : "api";
      check("root", server, RouteClient.ofSocket("n1", socket, ROOT));
      check("group", server, RouteClient.ofSocket("n1", socket, MESHD_GROUP));
      check("other user", server, RouteClient.ofSocket("n1", socket, ENGINE_GROUP));
    }
    checkSample("root", "api", RouteClient.ofSocket("n1", MOUNTED_SOCKET, ROOT));
    checkSample("group", "api", RouteClient.ofSocket("n1", MOUNTED_SOCKET, MESHD_GROUP));
    check("other user", "api", RouteClient.ofSocket("n1", MOUNTED_SOCKET, ENGINE_GROUP));
    check("task", "api", RouteClient.ofSocket("n1", TASK_SOCKET, ROOT));
    checkSample("task", "api", RouteClient.ofSocket("n1", TASK_SOCKET, ENGINE_GROUP));
    check("other user", "api", RouteClient.ofSocket("n1", TASK_SOCKET, MESHD_GROUP));
  }

  private void tryListenersWithoutTls() {
    String host = "http://" + Cluster.address("n1");
    String token = meshctl("page").replaceFirst(".*#token=", "");
    check("stranger", "health", RouteClient.ofPort(host + ":7979", ""));
    check("stranger", "metrics", RouteClient.ofPort(host + ":9323", ""));
    check("stranger", "dashboard", RouteClient.ofPort(host + ":7980", ""));
    check("token", "dashboard", RouteClient.ofPort(host + ":7980", "oauth2-bearer = " + token));
  }

  private void tryControlPort() throws IOException {
    Joined removed = join("removed", "worker");
    meshctl("node rm --force " + removed.id);
    Joined demoted = join("demoted", "manager");
    meshctl("node demote " + demoted.id);
    Joined worker = join("worker", "worker");
    Joined manager = join("manager", "manager");
    // The last one to join: n2 then knows all four changes.
    RouteRow probe = new RouteRow("api", "", List.of(), "GET /mesh/v1/local/endpoints");
    RouteClient toWorker = control("n2", manager.options);
    await()
        .until(
            () -> requireNonNull(toWorker.send(cluster, List.of(probe)).get(probe)).status(),
            status -> status == 200);
    for (String node : List.of("n2", "n1")) {
      check("stranger", "api", control(node, NO_CERTIFICATE));
      check("removed node", "api", control(node, removed.options));
      checkSample("worker", "api", control(node, demoted.options));
      check("worker", "api", control(node, worker.options));
      check("manager", "api", control(node, manager.options));
    }
  }

  private static RouteClient control(String node, String options) {
    return RouteClient.ofPort("https://" + Cluster.address(node) + ":2377", options);
  }

  /** {@code options}: make curl present the node's certificate. */
  private record Joined(String id, String options) {}

  /** Joins the cluster from the host {@code client}. */
  private Joined join(String name, String role) throws IOException {
    KeyPair keys = NodeKeys.generate();
    JsonNode description = new NodeApi(cluster.state(), "n1").get("/nodes/n1").path("Description");
    Path request = cluster.state().resolve("join.json");
    Files.write(
        request,
        Json.bytes(
            Map.of(
                "token", token(role),
                "csr", NodeKeys.request(keys),
                "availability", "active",
                "controlPort", 2377,
                "description", ((ObjectNode) description).put("Hostname", name))));
    String script =
        "curl -fsk -d @'%s' https://%s:2377/mesh/v1/agent/join"
            .formatted(request, Cluster.address("n1"));
    // A busy manager ends a slow handshake.
    JsonNode joined =
        Json.MAPPER.readTree(
            await()
                .until(() -> cluster.run("client", "sh", "-c", script), CommandResult::ok)
                .out());
    Path file = cluster.state().resolve(name + ".pem");
    Files.writeString(file, joined.path("certificate").asText() + Pem.of(keys.getPrivate()));
    return new Joined(joined.path("nodeId").asText(), "insecure\ncert = \"%s\"".formatted(file));
  }

  /**
   * For a further client of a caller that tries all routes elsewhere. The short form tries one
   * route for each method and list of callers, and those that leave.
   */
  private void checkSample(String caller, String server, RouteClient client) {
    Set<String> kinds = new HashSet<>();
    List<RouteRow> sample = new ArrayList<>();
    for (RouteRow row : rows) {
      if (LONG || row.leaves() || kinds.add(row.server() + row.method() + row.callers())) {
        sample.add(row);
      }
    }
    check(caller, server, client, sample);
  }

  private void check(String caller, String server, RouteClient client) {
    check(caller, server, client, rows);
  }

  /**
   * Compares the responses with the rows. A listener without TLS is also asked for the routes of
   * the others; an API socket would pass those to the Engine.
   */
  private void check(String caller, String server, RouteClient client, List<RouteRow> chosen) {
    tried.add(server + " " + caller);
    boolean plain = client.url().startsWith("http://" + Cluster.address("n1"));
    boolean workersPort = client.url().contains(Cluster.address("n2"));
    boolean member = caller.equals("worker") || caller.equals("manager");
    List<RouteRow> asked =
        chosen.stream()
            .filter(row -> plain || row.server().equals(server))
            .filter(row -> LONG || !workersPort || member || row.route().contains("/local/"))
            .map(row -> row.withEndpoint(endpoints.getOrDefault(client.node(), "x")))
            .toList();
    // A request that is repeated must not come after its caller has left.
    var byLeave = asked.stream().collect(Collectors.partitioningBy(RouteRow::leaves));
    Map<RouteRow, Response> responses = client.send(cluster, requireNonNull(byLeave.get(false)));
    responses.putAll(client.send(cluster, requireNonNull(byLeave.get(true))));
    for (RouteRow row : asked) {
      Response response = requireNonNull(responses.get(row));
      boolean allowed =
          rows.stream()
              .filter(own -> own.server().equals(server) && own.route().equals(row.route()))
              .anyMatch(own -> own.callers().contains(caller));
      boolean refused = isRefusal(row, response);
      if (refused ? allowed && !workersPort : !allowed) {
        differences.add(
            "%s must be %s for %s, but gives %s to %s"
                .formatted(row.route(), allowed ? "open" : "closed", caller, response, client));
      }
    }
  }

  /** Any other error shows that the request has passed the access checks. */
  private static boolean isRefusal(RouteRow row, Response response) {
    return switch (response.status()) {
      case 401, 403, 405 -> true;
      case 421 -> row.route().contains("/discovery/"); // only the leader checks and serves these
      case 404 -> row.method().equals("HEAD") || response.body().contains("page not found");
      case 503 ->
          response.body().contains("not a swarm manager")
              || response.body().contains("This node is a worker")
              || response.body().contains("is not in the responding node's cluster state");
      default -> false;
    };
  }
}
