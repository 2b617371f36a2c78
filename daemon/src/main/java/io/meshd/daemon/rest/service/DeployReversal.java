package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Deploys;
import io.meshd.api.Deploys.Since;
import io.meshd.api.Json;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.UndoPoint;
import io.meshd.daemon.state.check.ServiceSpecCheck;
import io.meshd.daemon.state.format.Command;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Decides which updates leave a service's release as it is, and what undoes its last deploy. */
final class DeployReversal {

  private DeployReversal() {}

  /** The value for an update's command. {@code undoes}: whether the spec is {@link #spec}. */
  static Command.@Nullable Release classify(
      ServiceRecord service,
      ServiceSpec spec,
      boolean undoes,
      @Nullable String deploy,
      ClusterState state) {
    if (CommandFormat.agreed(state) < CommandFormat.UNDO_POINTS) {
      return null;
    }
    if (undoes) {
      return Command.Release.UNDONE;
    }
    // A repeated deploy that overwrites an edit must not make the edited spec the one to restore.
    UndoPoint point = service.undoPoint();
    boolean repeats = service.deploy() != null && service.deploy().id().equals(deploy);
    Deploys.Undo undo = repeats && point != null && !point.undone() ? describe(service) : null;
    if (undo != null && (undo.since() == Since.EDITED || undo.since() == Since.CREATED)) {
      return Command.Release.SAME;
    }
    ServiceSpec unforced =
        spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(forced(service)));
    try {
      // The spec is compared as it would be stored, with its defaults and its networks' IDs.
      ServiceSpec stored =
          ServiceSpecCheck.checked(ServiceEdit.of(unforced, service.spec(), state));
      return sameRelease(stored, service.spec()) ? Command.Release.SAME : null;
    } catch (Refusal _) {
      return null; // the state machine refuses the command in the same words
    }
  }

  /** Null if the service has no undo point. */
  static Deploys.@Nullable Undo describe(ServiceRecord service) {
    UndoPoint undo = service.undoPoint();
    if (undo == null) {
      return null;
    }
    ServiceSpec before = undo.spec();
    if (before == null) {
      return new Deploys.Undo(undo.outdated() ? Since.OUTDATED : Since.CREATED, null, null);
    }
    boolean back = sameRelease(before, service.spec());
    if (undo.edited() && !back) {
      return new Deploys.Undo(Since.EDITED, undo.ranOnce(), null);
    }
    ServiceSpec spec = restored(service, undo, before);
    boolean done = back && ServiceSpecs.replicas(spec) == ServiceSpecs.replicas(service.spec());
    return new Deploys.Undo(
        done ? Since.UNDONE : Since.DEPLOYED, undo.ranOnce(), ServiceView.completed(spec));
  }

  /** The spec that undoes the last deploy. It is refused if that would also undo an edit. */
  static ServiceSpec spec(ServiceRecord service) {
    UndoPoint undo = service.undoPoint();
    ServiceSpec before = service.specBeforeDeploy();
    if (undo == null || before == null || (undo.edited() && !sameRelease(before, service.spec()))) {
      throw ClusterAccess.refused(
          Outcome.Reason.FAILED_PRECONDITION,
          "service %s has no deploy to undo, or was changed after it".formatted(service.name()));
    }
    if (ComposeLabels.keepsVolumes(service.spec().taskTemplate())
        && !labels(before).containsKey(ComposeLabels.LIFE_CYCLE)) {
      throw ClusterAccess.refused(
          Outcome.Reason.FAILED_PRECONDITION,
          "its last deploy has given service %s Compose's life cycle, and the spec before that would start without the data in its image's volumes: deploy the older version with --compose"
              .formatted(service.name()));
    }
    return restored(service, undo, before);
  }

  /**
   * The present login stays if it is for the restored image's registry, unless the deploy has
   * changed the user. The earlier password or token may have been revoked.
   */
  static RegistryAuth login(ServiceRecord service, ServiceSpec restored) {
    UndoPoint undo = Objects.requireNonNull(service.undoPoint());
    RegistryAuth present = service.registryAuth();
    RegistryAuth earlier = undo.registryAuth();
    boolean keeps =
        present == null
            ? undo.newLogin()
            : (undo.newLogin() || earlier == null || present.hasUserOf(earlier))
                && present
                    .boundTo(RegistryAuth.imageOf(service.spec().taskTemplate()))
                    .isFor(RegistryAuth.imageOf(restored.taskTemplate()));
    return Objects.requireNonNullElse(keeps ? present : earlier, RegistryAuth.NONE);
  }

  private static ServiceSpec restored(ServiceRecord service, UndoPoint undo, ServiceSpec before) {
    ServiceSpec now = service.spec();
    Map<String, String> labels = new LinkedHashMap<>(labels(before));
    labels.keySet().removeAll(ComposeLabels.OUTSIDE_RELEASES);
    labels(now)
        .forEach(
            (key, value) -> {
              if (ComposeLabels.OUTSIDE_RELEASES.contains(key)) {
                labels.put(key, value);
              }
            });
    ServiceSpec spec = before.withLabels(labels);
    // Tasks stay if they differ only by a forced update. So do those that the deploy never reached.
    if (tasks(before).equals(tasks(now))) {
      spec = spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(forced(service)));
    }
    return undo.scaled() ? spec.withReplicas(ServiceSpecs.replicas(now)) : spec;
  }

  private static boolean sameRelease(ServiceSpec one, ServiceSpec other) {
    return tasks(one).equals(tasks(other))
        && rest(one).equals(rest(other))
        && access(one).equals(access(other));
  }

  /** The rules of access as they are written: here, an empty list can differ from none. */
  private static Object access(ServiceSpec spec) {
    return Arrays.asList(
        ServiceAccess.of(spec),
        ServiceSpecs.ports(spec).stream().map(port -> Optional.ofNullable(port.allow())).toList());
  }

  /** Docker's client sorts some lists in every update. */
  private static Object tasks(ServiceSpec spec) {
    JsonNode tasks = CanonicalTaskTemplate.of(spec.taskTemplate().withForceUpdate(0));
    for (String field : List.of("Mounts", "Ulimits", "CapabilityAdd", "CapabilityDrop")) {
      if (tasks.at("/ContainerSpec/" + field) instanceof ArrayNode list) {
        List<JsonNode> sorted =
            list.valueStream().sorted(Comparator.comparing(JsonNode::toString)).toList();
        list.removeAll().addAll(sorted);
      }
    }
    return tasks;
  }

  /** All but the tasks. Docker's client sends a spec back with Swarm's defaults filled in. */
  private static Object rest(ServiceSpec spec) {
    ObjectNode tree =
        Json.MAPPER.valueToTree(
            ServiceView.withDefaults(ServiceView.completed(spec.withReplicas(1))));
    tree.withObject("/Labels").remove(ComposeLabels.OUTSIDE_RELEASES);
    return CanonicalTaskTemplate.ofFields(tree.without("TaskTemplate"));
  }

  private static long forced(ServiceRecord service) {
    return Objects.requireNonNullElse(service.spec().taskTemplate().forceUpdate(), 0L);
  }

  private static Map<String, String> labels(ServiceSpec spec) {
    return Objects.requireNonNullElse(spec.labels(), Map.of());
  }
}
