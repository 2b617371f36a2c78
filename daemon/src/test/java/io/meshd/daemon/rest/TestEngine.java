package io.meshd.daemon.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.network.NetworkView;
import io.meshd.daemon.rest.request.Filters;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** The networks and containers of a Docker Engine 20.10, served on a socket. */
final class TestEngine implements AutoCloseable {
  private final ApiServer server =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));

  private volatile @Nullable CountDownLatch starting;

  /** The Engine's state in a Docker Swarm: active, inactive. */
  volatile String swarmState = "inactive";

  /** Whether another request makes each network before that of the test. */
  volatile boolean makesNetworksTwice;

  /** The networks by ID. One with endpoints cannot be removed. */
  private final Map<String, Network> networks = new ConcurrentHashMap<>();

  /** The stopped containers by ID. */
  private final Map<String, Container> containers = new ConcurrentHashMap<>();

  /**
   * A container on the network {@code ov1}.
   *
   * @param network the network's ID, empty for a container that was never started
   */
  record Container(String name, Map<String, String> labels, String network) {
    private boolean isOn(String reference) {
      return network.isEmpty() ? reference.equals("ov1") : network.startsWith(reference);
    }
  }

  /** {@code options}: also its labels. */
  record Network(
      String name, String driver, Map<String, String> options, int endpoints, String created) {}

  TestEngine(Path socket) throws IOException {
    add("GET", "/_ping", exchange -> exchange.respond(200, "OK"));
    add(
        "GET",
        "/version",
        exchange -> {
          CountDownLatch refused = starting;
          if (refused != null) {
            refused.countDown();
            throw new ApiException(503, "starting");
          }
          exchange.respond(
              200, Map.of("Version", "20.10.24", "ApiVersion", "1.41", "MinAPIVersion", "1.12"));
        });
    add(
        "GET",
        "/info",
        exchange ->
            exchange.respond(
                200,
                Map.of(
                    "ServerVersion",
                    "20.10.24",
                    "Swarm",
                    Map.of("LocalNodeState", swarmState),
                    "Warnings",
                    NullNode.getInstance())));
    add(
        "GET",
        "/networks",
        exchange -> exchange.respond(200, networks.keySet().stream().map(this::view).toList()));
    add("GET", "/networks/{id}", exchange -> exchange.respond(200, view(network(exchange))));
    add("DELETE", "/networks/{id}", this::remove);
    add("POST", "/networks/create", this::create);
    add("POST", "/containers/create", exchange -> answerWithRequest(exchange, 201));
    add("POST", "/networks/{id}/connect", exchange -> answerWithRequest(exchange, 200));
    add("POST", "/networks/{id}/disconnect", exchange -> exchange.respond(200, network(exchange)));
    add("GET", "/events", TestEngine::events);
    add("GET", "/containers/json", this::containers);
    add("GET", "/containers/{id}/json", this::container);
    add(
        "GET",
        "/images/{id}/json",
        exchange -> {
          throw new ApiException(404, "No such image: " + exchange.param("id"));
        });
    ApiOnSocket.openForThisUser(server, socket);
  }

  /** Answers with the request too, so that tests see what has arrived. */
  private static void answerWithRequest(Exchange exchange, int status) throws IOException {
    JsonNode request = Json.MAPPER.readTree(exchange.body());
    exchange.respond(status, Map.of("Id", "c1", "Request", request));
  }

  private void add(String method, String path, io.meshd.daemon.http.Handler handler) {
    server.routes().add(Access.LOCAL, method, path, handler);
  }

  /** Refuses clients until {@link #started}. The latch opens with the first of them. */
  CountDownLatch starting() {
    CountDownLatch refused = new CountDownLatch(1);
    starting = refused;
    return refused;
  }

  void started() {
    starting = null;
  }

  void network(String id, Network network) {
    networks.put(id, network);
  }

  void container(String id, String name) {
    container(id, new Container(name, Map.of(), ""));
  }

  void container(String id, Container container) {
    containers.put(id, container);
  }

  List<String> networks() {
    return networks.values().stream().map(Network::name).sorted().toList();
  }

  private Network get(String id) {
    return Objects.requireNonNull(networks.get(id));
  }

  private Map<String, Object> view(String id) {
    Network network = get(id);
    return Map.of(
        "Id", id,
        "Name", network.name(),
        "Driver", network.driver(),
        "Scope", "local",
        "IPAM", Map.of("Config", List.of(Map.of("Subnet", "fd00::/64", "Gateway", "fd00::1/64"))),
        "Created", network.created(),
        "Options", network.options(),
        "Labels", network.options());
  }

  private String network(Exchange exchange) {
    String reference = exchange.param("id");
    return networks.entrySet().stream()
        .filter(
            one -> one.getKey().startsWith(reference) || one.getValue().name().equals(reference))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElseThrow(() -> new ApiException(404, "network " + reference + " not found"));
  }

  private void create(Exchange exchange) throws IOException {
    JsonNode request = Json.MAPPER.readTree(exchange.body());
    String name = request.path("Name").asText();
    if (networks().contains(name)) {
      throw new ApiException(409, "network with name " + name + " already exists");
    }
    if (request.path("Driver").asText().equals("global-plugin")
        && request.path("Scope").asText().equals("local")) {
      throw new ApiException(403, "cannot downgrade network scope for global-plugin networks");
    }
    Map<String, String> options = new HashMap<>();
    request
        .path("Options")
        .properties()
        .forEach(o -> options.put(o.getKey(), o.getValue().asText()));
    String id = NetworkView.hexId("engine", name + networks.size());
    network(id, new Network(name, request.path("Driver").asText(), options, 0, ""));
    if (makesNetworksTwice) {
      throw new ApiException(409, "network with name " + name + " already exists");
    }
    exchange.respond(201, Map.of("Id", id));
  }

  private void remove(Exchange exchange) {
    String id = network(exchange);
    Network network = get(id);
    if (network.endpoints() > 0) {
      throw new ApiException(
          403,
          "error while removing network: network %s id %s has active endpoints"
              .formatted(network.name(), id));
    }
    networks.remove(id);
    exchange.respond(204, null);
  }

  /** One event, and no end. */
  private static void events(Exchange exchange) throws IOException, InterruptedException {
    CountDownLatch disconnected = new CountDownLatch(1);
    exchange.onDisconnect(disconnected::countDown);
    exchange.stream(200, "application/json").write("{\"Type\":\"container\"}\n".getBytes(UTF_8));
    disconnected.await();
  }

  /** No container is a task for an Engine that is in no Docker Swarm. */
  private void containers(Exchange exchange) {
    Filters filters = Filters.of(exchange, Set.of("is-task", "network"));
    boolean all = exchange.flag("all") && !Boolean.TRUE.equals(filters.flag("is-task"));
    exchange.respond(
        200,
        containers.entrySet().stream()
            .filter(one -> all && filters.any("network", one.getValue()::isOn))
            .map(one -> listed(one.getKey(), one.getValue()))
            .toList());
  }

  private static Map<String, Object> listed(String id, Container container) {
    Map<String, Object> networks =
        Map.of("ov1", Map.of("NetworkID", container.network(), "IPAddress", ""));
    return Map.of(
        "Id", id,
        "Names", List.of("/" + container.name()),
        "Labels", container.labels(),
        "NetworkSettings", Map.of("Networks", networks));
  }

  private void container(Exchange exchange) {
    String reference = exchange.param("id");
    String id =
        containers.entrySet().stream()
            .filter(
                one ->
                    one.getKey().startsWith(reference) || one.getValue().name().equals(reference))
            .map(Map.Entry::getKey)
            .findFirst()
            .orElseThrow(() -> new ApiException(404, "No such container: " + reference));
    exchange.respond(
        200,
        Json.MAPPER.valueToTree(
            Map.of("Id", id, "Name", "/" + Objects.requireNonNull(containers.get(id)).name())));
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
