package io.meshd.daemon.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.network.NetworkView;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The API on a node whose Docker Engine has networks and containers of its own. */
@Tag("slow")
final class BesideEngineTest extends ApiOnSocket {
  private static final String ENGINES_ID =
      "e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1e1";

  private TestEngine engine;

  /** The other nodes' answer to the question which processes serve ports. */
  private volatile String portsElsewhere = "{}";

  @Override
  protected InputStream fromNode(NodeRecord node, String path, Duration limit) throws IOException {
    return path.startsWith("/mesh/v1/local/ports?")
        ? new ByteArrayInputStream(portsElsewhere.getBytes(UTF_8))
        : super.fromNode(node, path, limit);
  }

  @BeforeEach
  void startEngine() throws IOException {
    engine = new TestEngine(folder.resolve("engine"));
  }

  @AfterEach
  void stopEngine() throws IOException {
    engine.close();
  }

  /** Creates a network with its mirror in the Engine. */
  private String mirroredNetwork(int endpoints) throws IOException {
    String id = createNetwork();
    engine.network(
        ENGINES_ID,
        new TestEngine.Network(
            "ov1",
            "meshd",
            Map.of("mesh.network", id, "mesh.for", "tasks"),
            endpoints,
            "2026-01-01T00:00:00Z"));
    return id;
  }

  @Test
  void showsVersionOfEngine() throws IOException {
    assertEquals("20.10.24", get("/version").path("Version").asText());
    assertEquals("20.10.24", get("/info").path("ServerVersion").asText());
    assertEquals("0.1.0", get("/info").path("MeshdVersion").asText());
  }

  /** Such an Engine sends null. In namespaces a dockerd always has warnings. */
  @Test
  void answersInfoBesideEngineWithoutWarnings() throws IOException {
    assertEquals("[]", get("/info").path("Warnings").toString());
  }

  /** The Engine of an older version would ignore newer fields without a word. */
  @Test
  void speaksNoNewerVersionThanEngine() throws IOException {
    JsonNode version = get("/version");
    assertEquals("1.41", version.path("ApiVersion").asText());
    assertEquals("1.41", version.at("/Components/0/Details/ApiVersion").asText());
  }

  /** Every command of Docker's client begins with these calls. */
  @Test
  void answersForItselfWhileEngineRefuses() throws IOException {
    engine.starting();
    assertEquals(200, call("GET", "/_ping", "").status());
    assertEquals("1.55", get("/version").path("ApiVersion").asText());
    JsonNode info = get("/info");
    assertEquals("active", info.at("/Swarm/LocalNodeState").asText());
    assertTrue(info.path("Warnings").toString().contains("WARNING: starting"), info.toString());
  }

  private void network(String name, String label, String created) {
    engine.network(
        NetworkView.hexId("engine", name),
        new TestEngine.Network(name, "bridge", Map.of(label, ""), 0, created));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "{}; new old",
        "{\"until\":[\"24h\"]}; old",
        "{\"until\":[\"2025-01-02\"]}; old",
        "{\"until\":[\"2024-12-31T23:59:59Z\"]}; ''",
        "{\"label!\":[\"a\"]}; new",
      })
  void pruneKeepsGatewayBridgeAndMirrors(String filter, String removed) throws IOException {
    mirroredNetwork(0);
    assertEquals(201, call("POST", "/services/create", SERVICE).status());
    network("docker_gwbridge", "x", "2025-01-01T00:00:00Z");
    network("old", "a", "2025-01-01T00:00:00.5Z");
    network("new", "b", Instant.now().toString());
    Set<String> names = prune(filter);
    assertEquals(removed, String.join(" ", names));
    assertEquals(4 - names.size(), engine.networks().size());
    assertEquals("ov1", get("/networks/ov1").path("Name").asText());
  }

  private Set<String> prune(String filter) throws IOException {
    RawHttpClient.Answer answer = call("POST", "/networks/prune?" + filters(filter), "");
    assertEquals(200, answer.status(), answer.text());
    Set<String> names = new TreeSet<>();
    answer.json().path("NetworksDeleted").forEach(name -> names.add(name.asText()));
    return names;
  }

  @Test
  void pruneRemovesUnusedOverlaysWithTheirMirrors() throws IOException {
    mirroredNetwork(0);
    for (String name : List.of("labelled", "attached")) {
      String request =
          """
          {"Name":"%s","Driver":"overlay","Attachable":true,"Labels":{"%s":"1"}}"""
              .formatted(name, name);
      assertEquals(201, call("POST", "/networks/create", request).status());
    }
    String endpoint = "{\"Network\":\"attached\",\"Name\":\"e1\",\"Netns\":\"/proc/self/ns/net\"}";
    assertEquals(201, call("POST", "/mesh/v1/endpoints", endpoint).status());
    assertEquals(Set.of(), prune("{\"until\":[\"1h\"]}"));
    assertEquals(Set.of("labelled"), prune("{\"label\":[\"labelled=1\"]}"));
    serve(TestSwarm.worker(machine));
    assertEquals(Set.of(), prune("{}"));
    serve(TestSwarm.leader(machine));
    assertEquals(Set.of("ov1"), prune("{}"));
    assertEquals(List.of(), engine.networks());
    assertEquals(
        List.of("attached", "ingress"),
        values(get("/networks?" + filters("{\"scope\":[\"swarm\"]}")), "Name").stream()
            .sorted()
            .toList());
  }

  @Test
  void removesNetworkWhileMirrorIsInUse() throws IOException {
    String id = mirroredNetwork(1);
    assertEquals(204, call("DELETE", "/networks/" + id, "").status());
    assertEquals(List.of("ov1"), engine.networks());
    assertEquals(List.of(), values(get("/networks?" + filters("{\"name\":[\"ov1\"]}")), "Name"));
    assertRefused(404, "network ov1 not found", "GET", "/networks/ov1", "");
  }

  /** The Engine removes a network that only stopped or new containers are on. */
  @ParameterizedTest
  @ValueSource(strings = {ENGINES_ID, ""})
  void keepsMirrorThatContainerNeedsToStart(String knownId) throws IOException {
    mirroredNetwork(0);
    assertEquals(201, call("POST", "/services/create", SERVICE).status());
    engine.container("db", new TestEngine.Container("db", Map.of(), knownId));
    assertEquals(400, call("DELETE", "/networks/ov1", "").status());
    assertEquals(List.of("ov1"), engine.networks());
  }

  @Test
  void nameOfRemovedNetworkIsFreeForEngine() throws IOException {
    String id = mirroredNetwork(0);
    engine.container("db", new TestEngine.Container("db", Map.of(), ENGINES_ID));
    assertEquals(204, call("DELETE", "/networks/" + id, "").status());
    assertEquals(List.of("ov1"), engine.networks());
    String request = "{\"Name\":\"ov1\",\"Driver\":\"bridge\"}";
    assertEquals(201, call("POST", "/networks/create", request).status());
    assertEquals("bridge", get("/networks/ov1").path("Driver").asText());
  }

  /** Compose creates the containers of all its services at once. */
  @Test
  void firstContainersOfNetworkAreCreatedAtOnce() {
    machine.done(TestCluster.createNetwork("ov1id", "ov1"));
    String request = "{\"HostConfig\":{\"NetworkMode\":\"ov1\"}}";
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<CompletableFuture<Integer>> answers =
          IntStream.range(0, 8)
              .mapToObj(_ -> CompletableFuture.supplyAsync(() -> create(request), threads))
              .toList();
      answers.forEach(answer -> assertEquals(201, answer.join()));
    }
    assertEquals(List.of("ov1"), engine.networks());
  }

  /** The Engine carries out the request of a meshd that was restarted since then. */
  @Test
  void networkThatIsBeingMadeIsUsed() {
    machine.done(TestCluster.createNetwork("ov1id", "ov1"));
    engine.makesNetworksTwice = true;
    assertEquals(201, create("{\"HostConfig\":{\"NetworkMode\":\"ov1\"}}"));
  }

  private int create(String request) {
    try {
      return call("POST", "/containers/create", request).status();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Portainer recreates a container with the settings that its inspect shows. */
  @Test
  void recreatedContainerGetsNoMacOfAnotherAddress() throws IOException {
    machine.done(TestCluster.createNetwork("ov1id", "ov1"));
    String copied =
        """
        {"Aliases":["db"],"EndpointID":"e1","NetworkID":"n1","MacAddress":"02:42:0a:00:01:05"}""";
    String kept = "{\"Aliases\":[\"db\"],\"EndpointID\":\"e1\"}";
    String request = "{\"NetworkingConfig\":{\"EndpointsConfig\":{\"ov1\":%s}}}".formatted(copied);
    JsonNode created = call("POST", "/containers/create", request).json();
    assertEquals(kept, created.at("/Request/NetworkingConfig/EndpointsConfig/ov1").toString());
    String mirror = NetworkView.hexId("engine", "ov10");
    for (String reference : List.of("ov1", mirror)) {
      String path = "/networks/" + reference + "/connect";
      JsonNode connected =
          call("POST", path, "{\"Container\":\"c1\",\"EndpointConfig\":" + copied + "}").json();
      assertEquals(kept, connected.at("/Request/EndpointConfig").toString(), reference);
    }
  }

  @Test
  void removesMirrorWithNetwork() throws IOException {
    String id = mirroredNetwork(0);
    assertEquals(204, call("DELETE", "/networks/" + id, "").status());
    assertEquals(List.of(), engine.networks());
  }

  @Test
  void removesNetworkOfDockerSwarmOnlyAfterItsEnd() throws IOException {
    adoptNetwork();
    engine.swarmState = "active";
    assertKeptForDockerSwarm();
    engine.swarmState = "inactive";
    portsElsewhere = "{\"7946/tcp\":\"dockerd (PID 7)\"}";
    assertKeptForDockerSwarm();
    portsElsewhere = "{\"7946/tcp\":\"meshd (PID 7)\"}";
    assertEquals(204, call("DELETE", "/networks/swnet", "").status());
    assertRefused(404, "network swnet not found", "GET", "/networks/swnet", "");
  }

  @Test
  void removesNetworkOfEndedDockerSwarmWithoutEngine() throws IOException {
    adoptNetwork();
    engine.close();
    assertEquals(204, call("DELETE", "/networks/swnet", "").status());
  }

  private void adoptNetwork() {
    machine.done(
        new Command.AdoptNetwork(
            TestCluster.AT, "a", "swarmid", "swnet", "10.50.0.0/24", null, Map.of()));
  }

  private void assertKeptForDockerSwarm() throws IOException {
    assertRefused(
        403,
        "network swnet belongs to the Docker Swarm: remove it there",
        "DELETE",
        "/networks/swnet",
        "");
  }

  @Test
  void findsNetworkByIdOfItsMirror() throws IOException {
    String id = mirroredNetwork(1);
    for (String reference : List.of(ENGINES_ID, ENGINES_ID.substring(0, 12), "ov1", id)) {
      assertEquals(id, get("/networks/" + reference).path("Id").asText(), reference);
      assertEquals("swarm", get("/networks/" + reference).path("Scope").asText(), reference);
      assertEquals(id, get("/networks/" + reference + "?scope=swarm").path("Id").asText());
    }
    String filter = filters("{\"id\":[\"" + ENGINES_ID + "\"]}");
    assertEquals(List.of("ov1"), values(get("/networks?" + filter), "Name"));
    assertRefused(404, "network nosuch not found", "GET", "/networks/nosuch?scope=swarm", "");
    assertRefused(404, "network bridge not found", "GET", "/networks/bridge?scope=global", "");
  }

  /** {@code network ls -q} shows the beginnings of IDs. */
  @Test
  void findsNetworkOfContainerByShortId() throws IOException {
    String id = mirroredNetwork(0);
    for (String reference : List.of(id.substring(0, 12), id, "ov1", ENGINES_ID)) {
      RawHttpClient.Answer answer =
          call("POST", "/networks/" + reference + "/disconnect", "{\"Container\":\"c\"}");
      assertEquals(ENGINES_ID, answer.json().asText(), reference);
    }
  }

  @Test
  void removesNetworkByIdOfItsMirror() throws IOException {
    mirroredNetwork(0);
    assertEquals(204, call("DELETE", "/v1.41/networks/" + ENGINES_ID, "").status());
    assertEquals(List.of(), engine.networks());
    assertRefused(404, "network ov1 not found", "GET", "/networks/ov1", "");
  }

  /** Labels also come from an image that was committed from a task's container. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "{}; committed hand task",
        "{\"is-task\":[\"true\"]}; task",
        "{\"is-task\":{\"false\":true}}; committed hand",
      })
  void tellsContainersOfTasksFromOthers(String filter, String found) throws IOException {
    Map<String, String> labels = Map.of("com.docker.swarm.task.id", "t1");
    engine.container("task", new TestEngine.Container("web.1.t1", labels, ""));
    engine.container("committed", new TestEngine.Container("brave_bell", labels, ""));
    engine.container("hand", "web.1.t2");
    List<String> all = values(get("/containers/json?all=1&" + filters(filter)), "Id");
    assertEquals(found, String.join(" ", new TreeSet<>(all)));
    String newest = "/containers/json?limit=1&" + filters(filter);
    assertEquals(1, get(newest).size());
    assertRefused(
        400,
        "invalid filter 'is-task=maybe'",
        "GET",
        "/containers/json?" + filters("{\"is-task\":[\"maybe\"]}"),
        "");
  }

  /** Compose recreates a container if its networks do not have the IDs of the networks' list. */
  @Test
  void listsContainersWithIdsOfClustersNetworks() throws IOException {
    String id = mirroredNetwork(1);
    String other = "f2".repeat(32);
    engine.container("here", new TestEngine.Container("a", Map.of(), ENGINES_ID));
    engine.container("there", new TestEngine.Container("b", Map.of(), other));
    for (String reference : List.of(id, id.substring(0, 12), "ov1", ENGINES_ID)) {
      JsonNode found =
          get("/containers/json?all=1&" + filters("{\"network\":[\"" + reference + "\"]}"));
      assertEquals(List.of("here"), values(found, "Id"), reference);
      assertEquals(id, found.at("/0/NetworkSettings/Networks/ov1/NetworkID").asText());
    }
    JsonNode found = get("/containers/json?all=1&" + filters("{\"network\":[\"f2\"]}"));
    assertEquals(other, found.at("/0/NetworkSettings/Networks/ov1/NetworkID").asText());
  }

  /** Compose recreates such a container, too: the Engine cannot start it on the new network. */
  @Test
  void containerOfRemovedNetworkIsNotListedOnNextOneOfThatName() throws IOException {
    String id = mirroredNetwork(0);
    engine.container("db", new TestEngine.Container("db", Map.of(), ENGINES_ID));
    assertEquals(204, call("DELETE", "/networks/" + id, "").status());
    String next = createNetwork();
    JsonNode found = get("/containers/json?all=1&" + filters("{}"));
    assertEquals(ENGINES_ID, found.at("/0/NetworkSettings/Networks/ov1/NetworkID").asText());
    assertEquals(404, call("DELETE", "/networks/" + ENGINES_ID, "").status());
    assertEquals(next, get("/networks/ov1").path("Id").asText());
  }

  /** Panels look up the containers of their list in a network by ID. */
  @Test
  void networkShowsContainersByTheirIds() throws IOException {
    String request =
        """
        {"Name":"ov1","Driver":"overlay","Attachable":true}""";
    assertEquals(201, call("POST", "/networks/create", request).status());
    machine.done(new Command.AttachContainer(TestCluster.AT, "e1", "n1", "ov1", null));
    assertTrue(get("/networks/ov1").path("Containers").has("e1"));
    machine.done(
        new Command.NameContainers(
            TestCluster.AT,
            "n1",
            List.of(new Command.ContainerName("e1", ENGINES_ID, "box", List.of()))));
    JsonNode shown = get("/networks/ov1").path("Containers").path(ENGINES_ID);
    assertEquals("box", shown.path("Name").asText());
  }

  /** Clients then list the containers again, which may have changed without an event. */
  @Test
  void eventsEndWhenEngineStartsAndWhenItStops() throws IOException, InterruptedException {
    String request = "GET /events HTTP/1.1\r\nHost: x\r\n\r\n";
    CountDownLatch refused = engine.starting();
    try (RawHttpClient client = RawHttpClient.connect(socket)) {
      client.send(request);
      assertEquals(200, client.readHead().status());
      refused.await();
      engine.started();
      assertEquals(0, client.chunk().length);
      client.send(request);
      assertEquals(200, client.readHead().status());
      assertEquals("{\"Type\":\"container\"}\n", new String(client.chunk(), UTF_8));
      engine.close();
      assertEquals(0, client.chunk().length);
    }
  }

  @Test
  void pluginMakesNoNetworkOfOneNodeThatIsMeantForAll() throws IOException {
    String request = "{\"Name\":\"%s\",\"Driver\":\"%s\",\"Scope\":\"%s\"}";
    String global = request.formatted("wide", "global-plugin", "");
    for (String refused : List.of(global, request.formatted("wide", "local-plugin", "swarm"))) {
      RawHttpClient.Answer answer = call("POST", "/networks/create", refused);
      assertEquals(400, answer.status(), answer.text());
      assertTrue(answer.message().contains("only on this node"), answer.message());
    }
    assertEquals(List.of(), engine.networks());
    String local = request.formatted("own", "local-plugin", "");
    assertEquals(201, call("POST", "/networks/create", local).status());
    assertEquals(409, call("POST", "/networks/create", local).status());
    engine.swarmState = "active";
    assertEquals(201, call("POST", "/networks/create", global).status());
  }

  /** Client 29 cannot parse a gateway with a prefix length. */
  @Test
  void gatewaysOfEnginesNetworksArePlainAddresses() throws IOException {
    network("six", "a", "2025-01-01T00:00:00Z");
    assertEquals("fd00::1", get("/networks/six").at("/IPAM/Config/0/Gateway").asText());
    assertFalse(get("/networks").toString().contains("fd00::1/"));
  }

  @Test
  void exactNameOfContainerComesBeforeSlotAndPrefixOfProcess() throws IOException {
    tasks.run("db12", 1);
    engine.container("c1", "db");
    engine.container("c2", "web.1");
    assertEquals("c1", get("/containers/db/json").path("Id").asText());
    assertEquals("c2", get("/containers/web.1/json").path("Id").asText());
    assertEquals("db12", get("/containers/db1/json").path("Id").asText());

    engine.container("db13", "other");
    assertRefused(
        400, "container d is ambiguous (2 matches found)", "GET", "/containers/d/json", "");
  }

  @Test
  void nameOfServiceIsNoPrefixOfProcess() throws IOException {
    createService();
    tasks.run("web123", 1);
    assertEquals(404, call("GET", "/containers/web/json", "").status());
    assertEquals(404, call("POST", "/containers/web/exec", "{\"Cmd\":[\"ls\"]}").status());
  }

  @Test
  void prefixOfOverlayAndLocalNetworkRemovesNeither() throws IOException {
    String id = createNetwork();
    String prefix = id.substring(0, id.length() - 1);
    engine.network(prefix + "-", new TestEngine.Network("own", "bridge", Map.of(), 0, ""));
    assertRefused(
        400,
        "network " + prefix + " is ambiguous (2 matches found)",
        "DELETE",
        "/networks/" + prefix,
        "");
  }
}
