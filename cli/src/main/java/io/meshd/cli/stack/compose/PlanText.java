package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.ServiceLabels;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes planned services. It omits commands, health checks and labels, which can hold
 * passwords.
 */
record PlanText(PrintStream out) {
  void describe(PlannedService service) {
    out.println(
        (service.deployed.isMissingNode() ? "Would create service " : "Would replace service ")
            + service.name);
    JsonNode count =
        service.spec.path("Mode").findPath(service.isJob() ? "TotalCompletions" : "Replicas");
    line("image", Stream.of(service.container.path("Image").asText()));
    line(service.isJob() ? "job" : "replicas", Stream.of(count.asText("global")));
    line("restart", Stream.of(service.task.at("/RestartPolicy/Condition").asText()));
    line("after", service.dependencies.stream().map(one -> one.target().name));
    line(
        "networks",
        service.task.path("Networks").valueStream().map(one -> one.path("Target").asText()));
    line(
        "names",
        service
            .task
            .path("Networks")
            .valueStream()
            .flatMap(one -> one.path("Aliases").valueStream())
            .map(JsonNode::asText)
            .distinct());
    line(
        "mounts",
        service
            .container
            .path("Mounts")
            .valueStream()
            .map(
                one ->
                    one.path("Source").asText("tmpfs")
                        + ":"
                        + one.path("Target").asText()
                        + (one.path("ReadOnly").asBoolean() ? ":ro" : "")));
    line("variables", service.file.get("environment").entries().keySet().stream());
    line("secrets", service.container.path("Secrets").findValuesAsText("SecretName").stream());
    line("configs", service.container.path("Configs").findValuesAsText("ConfigName").stream());
  }

  private void line(String title, Stream<String> values) {
    String text = values.collect(Collectors.joining(", "));
    if (!text.isEmpty()) {
      out.println("  %-10s %s".formatted(title + ":", text));
    }
  }

  /** Says where the tied services run, and why. */
  void ties(List<PlannedService> tied, ExistingStack stack, String projectNode) {
    List<String> plain = new ArrayList<>();
    for (PlannedService service : tied) {
      String node = stack.hostname(String.valueOf(service.tiedTo));
      if (!projectNode.equals(service.tiedTo)) {
        out.println(
            "Service %s stays on %s, where it ran when it was converted"
                .formatted(service.name, node));
      } else if (service.needs().isEmpty()) {
        plain.add(service.name);
      } else {
        out.println(
            "Service %s is tied to %s by %s"
                .formatted(service.name, node, String.join(", ", service.needs())));
      }
    }
    if (!plain.isEmpty()) {
      out.println(
          "Services on %s, as under Compose: %s. To spread one, give it several replicas or a deploy.placement"
              .formatted(stack.hostname(projectNode), String.join(", ", plain)));
    }
  }

  void conversion(PlannedService service) {
    ComposeLabels.KeptTask kept = service.kept;
    if (kept != null && service.convertedTask != null) {
      out.println(
          "Service %s restarts for its conversion, and keeps its node, hostname and image%s"
              .formatted(
                  service.name,
                  kept.volumes().isEmpty()
                      ? ""
                      : ", and its data in " + String.join(", ", kept.volumes().keySet())));
    }
  }

  /** For a new stack, whose user may have come from Compose. */
  void commands(String stack) {
    out.println(
        "From now on use `meshctl exec %1$s_SERVICE`, `meshctl service run %1$s_SERVICE`, `meshctl service logs %1$s_SERVICE` and `meshctl stack rm %1$s`. `docker compose up` and `run` can start second copies on the same data, and `down` stops nothing"
            .formatted(stack));
  }

  void ports(PlannedService service) {
    ObjectNode spec = service.spec.deepCopy();
    ServiceLabels.of(spec)
        .assignments()
        .forEach(label -> label.setting().set(label.owner(), label.value()));
    Map<String, List<String>> byPlace = new LinkedHashMap<>();
    spec.at("/EndpointSpec/Ports")
        .forEach(
            port ->
                byPlace.computeIfAbsent(place(port), _ -> new ArrayList<>()).add(mapping(port)));
    byPlace.forEach(
        (place, ports) ->
            out.println(
                "Service %s opens %s on %s"
                    .formatted(service.name, String.join(", ", ports), place)));
  }

  /** Names the numbers that the cluster has chosen for a deployed service. */
  void chosenPorts(JsonNode service) {
    List<JsonNode> asked = service.at("/Spec/EndpointSpec/Ports").findValues("PublishedPort");
    for (JsonNode port : service.at("/Endpoint/Ports")) {
      if (port.path("PublishedPort").asInt() != 0 && !asked.contains(port.path("PublishedPort"))) {
        out.println(
            "Service %s has %s on %s"
                .formatted(service.at("/Spec/Name").asText(), mapping(port), place(port)));
      }
    }
  }

  private static String mapping(JsonNode port) {
    int published = port.path("PublishedPort").asInt();
    return "%s->%s/%s"
        .formatted(
            published == 0 ? "(a free port)" : published,
            port.path("TargetPort"),
            port.path("Protocol").asText());
  }

  private static String place(JsonNode port) {
    String nodes = port.path("PublishMode").asText().equals("host") ? "its node" : "all nodes";
    return (port.has("FloatingIPs")
            ? "floating addresses"
            : port.has("HostIP") ? port.path("HostIP").asText() + " of " + nodes : nodes)
        + (port.has("Allow")
            ? ", for the clients " + port.path("Allow").toString().replace("\"", "")
            : "");
  }
}
