package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.grammar.Failure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** Reads a Docker Swarm through the socket of a manager's Docker Engine. */
final class ImportSource {
  static final String DEFAULT = "unix:///var/run/docker.sock";
  private static final String SCHEME = "unix://";

  private final String address;
  private final UnixHttp http;

  /** {@code address}: {@code unix:///path}. */
  ImportSource(String address) {
    if (!address.startsWith(SCHEME + "/")) {
      throw new Failure(
          "unable to parse --from \"%s\": expected unix:///path; use ssh -L to forward a remote"
                  .formatted(address)
              + " socket");
    }
    this.address = address;
    this.http = new UnixHttp(Path.of(address.substring(SCHEME.length())), "meshctl");
  }

  /**
   * Returns the hostname of the Engine's machine.
   *
   * @throws Failure where this is no Engine, or no manager of a Swarm
   */
  String requireManager() {
    JsonNode info = get(Paths.INFO);
    JsonNode swarm = info.path("Swarm");
    String state = swarm.path("LocalNodeState").asText();
    if (info.has("MeshdVersion")) {
      throw new Failure(
          address + " is meshd's own socket: specify the Docker Engine's socket with --from");
    }
    if (!state.equals("active")) {
      throw new Failure(
          "the Docker Engine at %s is not an active Swarm node: its state is %s"
              .formatted(address, state));
    }
    if (!swarm.path("ControlAvailable").asBoolean()) {
      throw new Failure(
          "the Docker Engine at %s is a Swarm worker: import from a manager".formatted(address));
    }
    return info.path("Name").asText();
  }

  /** Reads all of the Swarm but its keys. */
  ImportFile read() {
    ObjectNode copy = Json.MAPPER.createObjectNode();
    if (get(Paths.SWARM) instanceof ObjectNode swarm) {
      copy.set("Swarm", swarm.without(List.of("JoinTokens", "TLSInfo")));
    }
    ArrayNode networks = copy.putArray("Networks");
    get(Paths.NETWORKS)
        .valueStream()
        .filter(network -> network.path("Scope").asText().equals("swarm"))
        .forEach(networks::add);
    // Every Swarm has these two, and its list leaves them out.
    for (String predefined : List.of("host", "bridge")) {
      networks.add(get(Paths.NETWORKS + "/" + predefined + "?scope=swarm"));
    }
    list(copy, "Configs", Paths.CONFIGS);
    list(copy, "Secrets", Paths.SECRETS);
    for (JsonNode node : list(copy, "Nodes", Paths.NODES)) {
      if (node.path("Description") instanceof ObjectNode description) {
        description.remove("TLSInfo");
      }
    }
    list(copy, "Services", Paths.SERVICES);
    ArrayNode tasks = copy.putArray("Tasks");
    for (JsonNode task : get(Paths.TASKS)) {
      if (task instanceof ObjectNode object) {
        tasks.add(
            object.retain("CreatedAt", "ServiceID", "Slot", "NodeID", "DesiredState", "Status"));
      }
    }
    ImportFile swarm = ImportFile.of(copy);
    copy.putArray("Containers").addAll(AttachedContainers.read(swarm, this::get));
    return swarm;
  }

  private ArrayNode list(ObjectNode copy, String name, String path) {
    ArrayNode list = copy.putArray(name);
    get(path).forEach(list::add);
    return list;
  }

  /** Asks in the Engine's own version of the API. */
  private JsonNode get(String path) {
    try (UnixHttp.Answer answer = http.send("GET", path, null, false)) {
      byte[] body = answer.body().readAllBytes();
      if (answer.status() != 200) {
        throw new Failure(
            "the Docker Engine at %s rejected GET %s: %s"
                .formatted(address, path, new String(body, StandardCharsets.UTF_8).strip()));
      }
      return Json.MAPPER.readTree(body);
    } catch (IOException e) {
      throw new Failure(
          "error reading from the Docker Engine at %s: %s".formatted(address, e.getMessage()));
    }
  }
}
