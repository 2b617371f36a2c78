package io.meshd.daemon.rest;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.daemon.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskTemplates;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads and completes the service spec in a request's body. */
final class ServiceBody {
  /** The node's own bridge, as services name it. */
  static final String BRIDGE = "bridge";

  private static final List<String> UPDATE_PARTS = List.of("UpdateConfig", "RollbackConfig");

  private ServiceBody() {}

  /**
   * The spec of a new service.
   *
   * @param name used when the spec has none
   */
  static Services.ServiceSpec created(Exchange exchange, String name, ClusterState state) {
    Services.ServiceSpec spec = read(exchange, name, requested -> {});
    checkValues(spec, null, state);
    return spec;
  }

  /** The new spec of an existing service. */
  static Services.ServiceSpec updated(Exchange exchange, ServiceRecord old, ClusterState state) {
    Services.ServiceSpec requested =
        read(exchange, old.name(), tree -> ServiceExtensions.keep(exchange, tree, old.spec()));
    Services.ServiceSpec spec = ServiceEdit.of(requested, old.spec(), state);
    checkValues(spec, old, state);
    return spec;
  }

  /** Refuses invalid templates, constraints and values, unless the service has them already. */
  private static void checkValues(
      Services.ServiceSpec spec, @Nullable ServiceRecord service, ClusterState state) {
    Services.ServiceSpec old = service == null ? null : service.spec();
    Services.TaskSpec task = spec.taskTemplate();
    try {
      if (old == null || !task.containerSpec().equals(old.taskTemplate().containerSpec())) {
        TaskTemplates.check(spec);
      }
      TaskTemplates.requireLabels(spec, storedSpecs(service), state.payloads());
      ContainerValues.check(task, old == null ? null : old.taskTemplate());
      Set<String> known = old == null ? Set.of() : Set.copyOf(Constraint.of(old.taskTemplate()));
      Constraint.of(task).stream()
          .filter(constraint -> !known.contains(constraint))
          .forEach(Constraint::checkAddress);
    } catch (IllegalArgumentException e) {
      throw ClusterAccess.error(
          new Outcome.Refused(Outcome.Reason.INVALID_ARGUMENT, String.valueOf(e.getMessage())),
          true);
    }
  }

  private static List<Services.ServiceSpec> storedSpecs(@Nullable ServiceRecord service) {
    if (service == null) {
      return List.of();
    }
    Services.ServiceSpec previous = service.rollbackSpec();
    return previous == null ? List.of(service.spec()) : List.of(service.spec(), previous);
  }

  private static Services.ServiceSpec read(
      Exchange exchange, String name, Consumer<ObjectNode> complete) {
    Services.ServiceSpec spec = parsed(exchange.body(), name, complete);
    Services.ServiceSpec stored =
        spec.withTaskTemplate(ProcessImage.toRuntime(spec.taskTemplate()));
    ServiceFields.check(stored);
    return stored;
  }

  /** Tasks without a network are on their node's bridge, so that it need not be named. */
  private static void withoutBridge(JsonNode networks) {
    if (networks instanceof ArrayNode list
        && list.size() == 1
        && JsonBody.field(list.get(0), "Target").asText().equals(BRIDGE)) {
      list.removeAll();
    }
  }

  /** In Docker's API a missing number is 0, which here means all tasks at once. */
  private static void defaultParallelism(JsonNode config) {
    if (config instanceof ObjectNode update
        && JsonBody.field(update, "Parallelism").isMissingNode()) {
      update.put("Parallelism", 0);
    }
  }

  /** Parses a spec. One without a name, as Docker's CLI sends it, gets {@code name}. */
  private static Services.ServiceSpec parsed(
      byte[] body, String name, Consumer<ObjectNode> complete) {
    try {
      JsonNode tree = Json.MAPPER.readTree(body);
      if (tree instanceof ObjectNode object) {
        if (JsonBody.isUnset(JsonBody.field(object, "Name"))) {
          object.remove(List.of("Name", "name"));
          object.put("Name", name);
        }
        ServiceEnumCase.toLowerCase(object);
        complete.accept(object);
        withoutBridge(JsonBody.field(object, "Networks"));
        withoutBridge(JsonBody.field(JsonBody.field(object, "TaskTemplate"), "Networks"));
        UPDATE_PARTS.forEach(part -> defaultParallelism(JsonBody.field(object, part)));
        return JsonBody.readStrictly(object, Services.ServiceSpec.class);
      }
    } catch (JsonProcessingException _) {
      // the reader below reports the error and its place
    } catch (IOException e) {
      throw new ApiException(400, "invalid JSON: the body cannot be read");
    }
    return JsonBody.readStrictly(body, Services.ServiceSpec.class);
  }
}
