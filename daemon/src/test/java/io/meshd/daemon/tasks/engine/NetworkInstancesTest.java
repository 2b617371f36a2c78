package io.meshd.daemon.tasks.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With the responses of Engine 29, which Debian lacks. NodeLocalNetworkTest uses a real Engine. */
@Tag("root")
class NetworkInstancesTest {
  private static final String CONFIG_ONLY =
      """
      {"Name":"settings","Id":"settings","ConfigOnly":true,"IPAM":{"Driver":"default","Config":null}}""";
  private static final String IPAM =
      """
      {"Driver":"default","Config":[{"Subnet":"192.0.2.0/24","IPRange":"192.0.2.16/28"}]}""";
  private static final String LAN =
      """
      {"Name":"lan","Driver":"macvlan","ConfigFrom":{"Network":"settings"}}""";

  private final Map<String, JsonNode> networks = new ConcurrentHashMap<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void instanceGetsSubnetsThatTheEngineDoesNotShow(boolean afterCrash, @TempDir Path directory)
      throws IOException {
    networks.put("settings", Json.MAPPER.readTree(CONFIG_ONLY));
    if (afterCrash) {
      String probe = "meshd-config-probe";
      networks.put(probe, Json.MAPPER.createObjectNode().put("Name", probe).put("Id", probe));
    }
    Path socket = directory.resolve("docker.sock");
    try (ApiServer server =
        new ApiServer(new ApiServer.Settings(Map.of(), "1.44", "1.52", Duration.ofMinutes(1)))) {
      serve(server.routes());
      server.openUnix(socket);
      NetworkInstances instances =
          new NetworkInstances(new Engine(socket, directory.resolve("own")));

      instances.ensure("id", Json.MAPPER.readValue(LAN, Networks.CreateRequest.class));

      assertEquals(
          IPAM, Objects.requireNonNull(instances.find("id", "lan")).path("IPAM").toString());
      assertEquals(Set.of("settings", "lan"), networks.keySet());
    }
  }

  private void serve(Routes routes) {
    routes.add(
        Access.LOCAL,
        "GET",
        "/version",
        call -> call.respond(200, Map.of("ApiVersion", "1.52", "MinAPIVersion", "1.44")));
    routes.add(
        Access.LOCAL,
        "GET",
        "/networks/{id}",
        call -> {
          JsonNode network = networks.get(call.param("id"));
          call.respond(network == null ? 404 : 200, network == null ? Map.of() : network);
        });
    routes.add(
        Access.LOCAL,
        "DELETE",
        "/networks/{id}",
        call -> call.respond(networks.remove(call.param("id")) == null ? 404 : 200, Map.of()));
    routes.add(
        Access.LOCAL,
        "POST",
        "/networks/create",
        call -> {
          ObjectNode network = (ObjectNode) Json.MAPPER.readTree(call.body());
          String name = network.path("Name").asText();
          if (network.at("/ConfigFrom/Network").asText().equals("settings")) {
            network.set("IPAM", Json.MAPPER.readTree(IPAM));
          }
          boolean created = networks.putIfAbsent(name, network.put("Id", name)) == null;
          call.respond(created ? 201 : 409, Map.of("Id", name));
        });
  }
}
