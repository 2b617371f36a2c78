package io.meshd.cli.swarm.migration;

import static io.meshd.api.Availability.ACTIVE;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.NodeRole;
import io.meshd.api.Paths;
import io.meshd.cli.http.ApiClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The steps that import a Docker Swarm: one per object, in the order in which they are created. An
 * existing object with the same name is left unchanged, so that a second import changes nothing.
 */
final class ImportPlan {
  private static final String OVERLAY = "overlay";

  /** Driver of Docker Swarm networks that meshd forwards ({@code meshctl plugin install}). */
  private static final String CARRIED = "meshd-swarm:latest";

  /** The VNIs that the Swarm's driver has chosen. */
  private static final String VNIS = "com.docker.network.driver.overlay.vxlanid_list";

  private final ImportFile swarm;
  private final ClusterObjects here;
  private final Map<String, String> ids = new HashMap<>();
  private final List<ImportStep> steps = new ArrayList<>();

  ImportPlan(ImportFile swarm, ClusterObjects here) {
    this.swarm = swarm;
    this.here = here;
    swarm.networks().forEach(this::network);
    swarm.configs().forEach(config -> payload("config", Paths.CONFIGS, config));
    swarm.secrets().forEach(secret -> payload("secret", Paths.SECRETS, secret));
    // Before the services, which are placed by the nodes' labels.
    swarm.nodes().forEach(this::node);
    swarm.containers().forEach(one -> steps.add(AttachedContainers.step(one, swarm, here)));
    services();
  }

  List<ImportStep> steps() {
    return List.copyOf(steps);
  }

  /** IDs of the objects that are here already, by their IDs in the Docker Swarm. */
  Map<String, String> ids() {
    return Map.copyOf(ids);
  }

  private void network(JsonNode network) {
    String name = network.path("Name").asText();
    if (network.path("Labels").has("com.docker.swarm.predefined")) {
      return;
    }
    JsonNode existing = here.find("network", name);
    String driver = network.path("Driver").asText();
    if (network.path("Ingress").asBoolean()) {
      steps.add(
          new ImportStep.Present(
              "network", name, "exists in every swarm", ingressNotes(network, existing)));
    } else if (driver.isEmpty()) {
      steps.add(
          new ImportStep.LeftOut(
              "network",
              name,
              "the Docker Swarm has never allocated it: create it again if you need it"));
    } else if (!driver.equals(OVERLAY) && !driver.equals(CARRIED) && !isNodeLocal(network)) {
      steps.add(
          new ImportStep.LeftOut(
              "network",
              name,
              "driver %s is not supported, only overlay, macvlan, ipvlan and bridge networks are imported"
                  .formatted(driver)));
    } else if (!existing.isMissingNode()) {
      steps.add(new ImportStep.Present("network", name, subnetNotes(network, existing)));
    } else {
      steps.add(
          new ImportStep.Create(
              "network",
              name,
              network.path("Id").asText(),
              Paths.NETWORKS + "/create",
              request(network),
              configNotes(network)));
    }
  }

  private static boolean isNodeLocal(JsonNode network) {
    return Networks.NODE_LOCAL_DRIVERS.contains(network.path("Driver").asText());
  }

  private static List<String> configNotes(JsonNode network) {
    String config = network.at("/ConfigFrom/Network").asText();
    return config.isEmpty()
        ? List.of()
        : List.of("uses the config-only network %s of each node's Engine".formatted(config));
  }

  private static ObjectNode request(JsonNode network) {
    ObjectNode request = Json.MAPPER.createObjectNode();
    for (String field :
        List.of(
            "Name",
            "Driver",
            "Scope",
            "EnableIPv4",
            "EnableIPv6",
            "IPAM",
            "Internal",
            "Attachable",
            "Options",
            "Labels")) {
      if (network.has(field)) {
        request.set(field, network.path(field).deepCopy());
      }
    }
    if (!isNodeLocal(network)) {
      request.put("Driver", OVERLAY);
    } else if (!configNotes(network).isEmpty()) {
      request.remove(List.of("EnableIPv6", "IPAM", "Options"));
      request.set("ConfigFrom", network.path("ConfigFrom").deepCopy());
    }
    if (request.path("Options") instanceof ObjectNode options) {
      options.remove(VNIS);
    }
    return request;
  }

  private static String subnets(JsonNode network) {
    return network
        .path("IPAM")
        .path("Config")
        .valueStream()
        .map(config -> config.path("Subnet").asText())
        .sorted()
        .collect(Collectors.joining(" "));
  }

  private static List<String> subnetNotes(JsonNode network, JsonNode existing) {
    return isNodeLocal(network) || subnets(network).equals(subnets(existing))
        ? List.of()
        : List.of(
            "subnet is %s in Docker Swarm, %s in meshd"
                .formatted(subnets(network), subnets(existing)));
  }

  /** The ingress network is created by {@code swarm init}, so its differences are only reported. */
  private List<String> ingressNotes(JsonNode network, JsonNode existing) {
    List<String> notes = new ArrayList<>();
    if (!existing.isMissingNode()) {
      notes.addAll(subnetNotes(network, existing));
    } else if (!start(subnets(network))
        .equals(start(SettingDifferences.firstPool(swarm.swarm())))) {
      notes.add(
          "subnet is %s in Docker Swarm; meshd uses the first subnet of the address pool"
              .formatted(subnets(network)));
    }
    for (Map.Entry<String, JsonNode> option : request(network).path("Options").properties()) {
      notes.add("option %s is not imported".formatted(option.getKey()));
    }
    return notes;
  }

  /** The first address of a subnet or pool. */
  private static String start(String subnet) {
    return subnet.replaceFirst("/.*", "");
  }

  private void payload(String kind, String path, JsonNode payload) {
    JsonNode spec = payload.path("Spec");
    String name = spec.path("Name").asText();
    String id = payload.path("ID").asText();
    JsonNode existing = here.find(kind, name);
    String driver = spec.path("Driver").path("Name").asText("");
    if (!existing.isMissingNode()) {
      ids.put(id, existing.path("ID").asText());
      boolean same = spec.path("Data").equals(existing.path("Spec").path("Data"));
      steps.add(
          new ImportStep.Present(
              kind, name, same ? List.of() : List.of("content differs from Docker Swarm's")));
    } else if (!driver.isEmpty()) {
      steps.add(
          new ImportStep.LeftOut(
              kind, name, "provided by driver %s, which only Docker can use".formatted(driver)));
    } else {
      steps.add(
          new ImportStep.Create(kind, name, id, path + "/create", spec.deepCopy(), List.of()));
    }
  }

  private void node(JsonNode node) {
    String name = ClusterObjects.hostname(node);
    JsonNode spec = node.path("Spec");
    List<JsonNode> same = here.nodesOf(name).toList();
    boolean plain =
        spec.path("Labels").isEmpty() && ACTIVE.matches(spec.path("Availability").asText());
    long namesakes = swarm.nodes().filter(n -> ClusterObjects.hostname(n).equals(name)).count();
    if (same.size() == 1 && namesakes == 1) {
      steps.add(change(name, spec, same.getFirst()));
    } else if (!plain) {
      steps.add(
          new ImportStep.LeftOut(
              "node",
              name,
              same.isEmpty()
                  ? "has not joined yet (%s in Docker Swarm): import again after it joins"
                      .formatted(String.join(", ", traits(spec, Json.MAPPER.createObjectNode())))
                  : "multiple nodes have this hostname: set their labels by node ID"));
    }
  }

  /** Adds missing labels and availability to the node. Values already set in meshd are kept. */
  private static ImportStep change(String name, JsonNode old, JsonNode node) {
    ObjectNode spec = node.path("Spec").deepCopy();
    List<String> changes = traits(old, spec);
    if (spec.path("Labels") instanceof ObjectNode labels) {
      old.path("Labels").properties().stream()
          .filter(label -> !labels.has(label.getKey()))
          .forEach(label -> labels.set(label.getKey(), label.getValue()));
    } else {
      spec.set("Labels", old.path("Labels"));
    }
    if (ACTIVE.matches(spec.path("Availability").asText())) {
      spec.set("Availability", old.path("Availability"));
    }
    List<String> notes = new ArrayList<>(changes);
    for (Map.Entry<String, JsonNode> label : old.path("Labels").properties()) {
      String value = node.path("Spec").path("Labels").path(label.getKey()).asText(null);
      if (value != null && !value.equals(label.getValue().asText())) {
        notes.add(
            "label %s is %s in Docker Swarm, %s in meshd"
                .formatted(label.getKey(), label.getValue().asText(), value));
      }
    }
    if (NodeRole.MANAGER.matches(old.path("Role").asText())
        && !NodeRole.MANAGER.matches(spec.path("Role").asText())) {
      notes.add("manager in Docker Swarm, worker in meshd: run meshctl node promote " + name);
    }
    return changes.isEmpty()
        ? new ImportStep.Present("node", name, notes)
        : new ImportStep.Update(
            "node",
            name,
            "%s/%s/update?version=%d"
                .formatted(
                    Paths.NODES,
                    ApiClient.encode(node.path("ID").asText()),
                    node.path("Version").path("Index").asLong()),
            spec,
            notes);
  }

  /** The labels and availability of {@code old} that {@code present} lacks, such as zone=a. */
  private static List<String> traits(JsonNode old, JsonNode present) {
    List<String> traits = new ArrayList<>();
    for (Map.Entry<String, JsonNode> label : old.path("Labels").properties()) {
      if (!present.path("Labels").has(label.getKey())) {
        traits.add(label.getKey() + "=" + label.getValue().asText());
      }
    }
    String availability = old.path("Availability").asText();
    if (!ACTIVE.matches(availability)
        && ACTIVE.matches(present.path("Availability").asText(ACTIVE.word()))) {
      traits.add(availability);
    }
    return traits;
  }

  private void services() {
    ServiceTranslation translation =
        new ServiceTranslation(
            names(swarm.networks(), "Id", network -> network.path("Name").asText()),
            names(swarm.nodes(), "ID", ClusterObjects::hostname));
    swarm.services().forEach(service -> service(service, translation));
  }

  private static Map<String, String> names(
      Stream<JsonNode> objects, String id, Function<JsonNode, String> name) {
    return objects.collect(
        Collectors.toMap(object -> object.path(id).asText(), name, (first, _) -> first));
  }

  private void service(JsonNode service, ServiceTranslation translation) {
    String name = service.path("Spec").path("Name").asText();
    JsonNode mode = service.path("Spec").path("Mode");
    if (!here.find("service", name).isMissingNode()) {
      steps.add(new ImportStep.Present("service", name, List.of()));
    } else if (mode.has("ReplicatedJob") || mode.has("GlobalJob")) {
      steps.add(
          new ImportStep.LeftOut(
              "service",
              name,
              "importing a job would run it again: create it when you want it to run"
                  + new SlotNodes(service, service.path("Spec"), swarm).dataNote()));
    } else {
      steps.add(creation(name, service, translation));
    }
  }

  /**
   * A service whose tasks must not start is created with 0 replicas, or skipped if it is global.
   */
  private ImportStep creation(String name, JsonNode service, ServiceTranslation translation) {
    ServiceProgress progress = ServiceProgress.of(service, swarm);
    ServiceTranslation.Translated translated = translation.translate(service, progress.spec());
    List<String> notes = new ArrayList<>(progress.notes());
    SlotNodes slots = new SlotNodes(service, progress.spec(), swarm);
    if (progress.hold() != null) {
      if (!(translated.spec().at("/Mode/Replicated") instanceof ObjectNode replicated)) {
        return new ImportStep.LeftOut(
            "service", name, progress.hold() + ": create it when you want it to run");
      }
      notes.add(
          "scaled to 0 replicas because %s; to start it: meshctl service scale %s=%d"
              .formatted(progress.hold(), name, replicated.path("Replicas").asLong(1)));
      replicated.put("Replicas", 0);
    }
    notes.addAll(translated.notes());
    notes.addAll(slots.notes(here));
    return new ImportStep.Create(
        "service",
        name,
        service.path("ID").asText(),
        Paths.SERVICES + "/create",
        translated.spec(),
        notes,
        slots.homes(here));
  }
}
