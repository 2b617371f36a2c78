package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Services;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.rest.request.LabelSettings;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.EngineFeature;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SpecGate;
import io.meshd.daemon.state.template.TaskTemplates;
import io.meshd.daemon.state.template.TemplateFailure;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads and completes the service spec in a request's body. */
final class ServiceBody {
  private static final List<String> UPDATE_PARTS = List.of("UpdateConfig", "RollbackConfig");

  private ServiceBody() {}

  /**
   * The spec of a new service.
   *
   * @param name used when the spec has none
   */
  static Services.ServiceSpec created(
      Exchange exchange, RequestFields fields, String name, ClusterState state) {
    Services.ServiceSpec spec =
        LabelSettings.apply(read(exchange, fields, name, requested -> {}), null, fields::warn);
    checkValues(spec, null, state);
    return spec;
  }

  /** The new spec of an existing service. */
  static Services.ServiceSpec updated(
      Exchange exchange, RequestFields fields, ServiceRecord old, ClusterState state) {
    Services.ServiceSpec spec = overridden(exchange, fields, old, state);
    ComposeCheck.requireProject(spec, old.spec());
    return spec;
  }

  /** The spec of an existing service for a one-off task, which leaves the service as it is. */
  static Services.ServiceSpec overridden(
      Exchange exchange, RequestFields fields, ServiceRecord old, ClusterState state) {
    Services.ServiceSpec stored = old.spec();
    Services.ServiceSpec unlabeled = LabelSettings.reset(stored, stored);
    Services.ServiceSpec sent =
        read(
            exchange,
            fields,
            old.name(),
            tree -> ServiceExtensions.keep(exchange, tree, unlabeled));
    // Other clients than meshctl may send back the fields of labels that they change or remove.
    Services.ServiceSpec own =
        ServiceExtensions.knowsAll(exchange) ? sent : LabelSettings.reset(sent, stored);
    Services.ServiceSpec requested = LabelSettings.apply(own, stored, fields::warn);
    Services.ServiceSpec spec = ServiceEdit.of(requested, old.spec(), state);
    checkValues(spec, old, state);
    return spec;
  }

  /** Refuses invalid templates, constraints and values, unless the service has them already. */
  private static void checkValues(
      Services.ServiceSpec spec, @Nullable ServiceRecord service, ClusterState state) {
    Services.ServiceSpec old = service == null ? null : service.spec();
    SpecGate.addedLabels(spec, old)
        .forEach(label -> ClusterAccess.requireManagersKnow(state, label));
    SocketLabelCheck.check(spec, old);
    ComposeCheck.check(spec, old);
    if (old == null || !EngineFeature.RESTRICTED_EGRESS.isUsedBy(old.taskTemplate())) {
      requireEngineForEgress(spec, state);
    }
    Services.TaskSpec task = spec.taskTemplate();
    try {
      if (old == null || !task.containerSpec().equals(old.taskTemplate().containerSpec())) {
        TaskTemplates.check(spec);
      }
      TaskTemplates.requireLabels(spec, storedSpecs(service), state.payloads());
      ContainerValues.check(task, old == null ? null : old.taskTemplate());
      FloatingIps.checkConstraints(spec);
      Set<String> known = old == null ? Set.of() : Set.copyOf(Constraint.of(old.taskTemplate()));
      Constraint.of(task).stream()
          .filter(constraint -> !known.contains(constraint))
          .forEach(Constraint::checkAddress);
    } catch (TemplateFailure e) {
      throw ClusterAccess.error(e);
    } catch (IllegalArgumentException e) {
      throw ClusterAccess.refused(Outcome.Reason.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
    }
  }

  /** An update would stop the running tasks for new ones that no node can take. */
  private static void requireEngineForEgress(Services.ServiceSpec spec, ClusterState state) {
    List<NodeRecord> engines =
        state.nodes().values().stream().filter(NodeRecord::runsContainers).toList();
    if (EngineFeature.RESTRICTED_EGRESS.isUsedBy(EgressPolicy.template(spec))
        && !engines.isEmpty()
        && engines.stream().allMatch(node -> node.lacks(EngineFeature.RESTRICTED_EGRESS))) {
      throw ClusterAccess.refused(
          Outcome.Reason.FAILED_PRECONDITION,
          EgressPolicy.LABEL
              + " needs Docker Engine 28 or later, which no node has: an older one could start a"
              + " container before its rules exist");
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
      Exchange exchange, RequestFields fields, String name, Consumer<ObjectNode> complete) {
    Services.ServiceSpec spec =
        fields.read(exchange, Services.ServiceSpec.class, tree -> fillIn(tree, name, complete));
    Services.ServiceSpec stored =
        spec.withTaskTemplate(ProcessImage.toRuntime(spec.taskTemplate()));
    ServiceFields.check(stored);
    return stored;
  }

  /** Tasks without a network are on their node's bridge, so that it need not be named. */
  private static void withoutBridge(JsonNode networks) {
    if (networks instanceof ArrayNode list
        && list.size() == 1
        && list.get(0).path("Target").asText().equals(ServiceSpecs.BRIDGE)) {
      list.removeAll();
    }
  }

  /** In Docker's API a missing number is 0, which here means all tasks at once. */
  private static void defaultParallelism(JsonNode config) {
    if (config instanceof ObjectNode update && !update.has("Parallelism")) {
      update.put("Parallelism", 0);
    }
  }

  /** A spec without a name, as Docker's CLI sends it, gets {@code name}. */
  private static void fillIn(ObjectNode spec, String name, Consumer<ObjectNode> complete) {
    if (JsonBody.isUnset(spec.path("Name"))) {
      spec.put("Name", name);
    }
    ServiceEnumCase.toLowerCase(spec);
    complete.accept(spec);
    withoutBridge(spec.path("Networks"));
    withoutBridge(spec.path("TaskTemplate").path("Networks"));
    UPDATE_PARTS.forEach(part -> defaultParallelism(spec.path(part)));
  }
}
