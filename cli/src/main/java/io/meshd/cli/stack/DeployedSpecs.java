package io.meshd.cli.stack;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Remembers the specs that a deploy has sent, to notice when somebody else replaces one. */
final class DeployedSpecs {
  private final ApiClient api;
  private final Set<String> names = new TreeSet<>();
  private final Map<String, Services.ServiceSpec> specs = new HashMap<>();
  private final Set<String> contested = new HashSet<>();
  private final Set<String> unchanged = new HashSet<>();

  /** The stack's services before the deploy, by name. */
  private final Map<String, Services.Service> before;

  private boolean expectsMoves;

  /** Reads the stack as it is before the deploy. */
  DeployedSpecs(ApiClient api, String stack) {
    this.api = api;
    before = StackServices.read(api, stack).all();
  }

  /** Expects the deploy itself to move services, which rewrites their constraints. */
  void expectMoves() {
    expectsMoves = true;
  }

  /** Reads a service that has just been sent. */
  void onSent(String name) {
    names.add(name);
    try {
      remember(
          name, api.get(Paths.SERVICES + "/" + ApiClient.encode(name), Services.Service.class));
    } catch (Failure _) {
      // The wait reads it again, and reports an error that lasts.
    }
  }

  boolean wasComposeProject() {
    return before.values().stream().anyMatch(one -> ComposeLabels.node(one.spec()) != null);
  }

  private void remember(String name, Services.Service service) {
    specs.put(name, service.spec());
    Services.Service first = before.get(name);
    Services.ServiceSpec previous = service.previousSpec();
    boolean sameHistory =
        first != null
            && Objects.equals(previous, first.previousSpec())
            && Objects.equals(lastDeploy(service), lastDeploy(first));
    if (first != null
        && sameHistory
        && service.spec().equals(first.spec())
        && service.jobStatus() == null) {
      unchanged.add(name);
    }
    if (previous != null && !essence(previous).equals(essence(service.spec()))) {
      if (first == null
          || !(essence(first.spec()).equals(essence(previous))
              || (sameHistory && essence(first.spec()).equals(essence(service.spec()))))) {
        contested.add(name);
      }
    }
  }

  /** Whether this deploy has changed the service, and not only an earlier attempt of it. */
  boolean hasChanged(Services.Service now, String id) {
    Services.Service first = before.get(now.spec().name());
    return now.deploy() != null
        && now.deploy().id().equals(id)
        && (first == null || !Objects.equals(lastDeploy(first), lastDeploy(now)));
  }

  private static @Nullable Long lastDeploy(Services.Service service) {
    return service.deploy() == null ? null : service.deploy().index();
  }

  /**
   * Whether the deploy has left the service as it was. A job is never unchanged, because it runs.
   */
  boolean isUnchanged(String name) {
    return unchanged.contains(name);
  }

  /** Whether two versions arrived since the deploy began. Either may be this deploy's. */
  boolean isContested(String name) {
    return contested.contains(name);
  }

  Set<String> names() {
    return names;
  }

  /**
   * More replicas, a forced restart and other update settings leave the deployed version in place.
   */
  boolean isOvertaken(Services.ServiceSpec now) {
    Services.ServiceSpec sent = specs.computeIfAbsent(now.name(), _ -> now);
    return !sent.equals(now)
        && (replicas(now) < replicas(sent) || !essence(sent).equals(essence(now)));
  }

  private JsonNode essence(Services.ServiceSpec spec) {
    ObjectNode tree = Json.MAPPER.valueToTree(spec);
    tree.withObject("/Labels").remove(ComposeLabels.OUTSIDE_RELEASES);
    tree.withObject("/TaskTemplate").remove("ForceUpdate");
    if (expectsMoves) {
      tree.withObject("/TaskTemplate").remove("Placement");
    }
    return tree.remove(List.of("Mode", "UpdateConfig", "RollbackConfig"));
  }

  /** For a job, the completions that it needs. */
  static long replicas(Services.ServiceSpec spec) {
    Optional<Services.ServiceMode> mode = Optional.ofNullable(spec.mode());
    return mode.map(Services.ServiceMode::replicated)
        .map(Services.Replicated::replicas)
        .or(
            () ->
                mode.map(Services.ServiceMode::replicatedJob)
                    .map(Services.ReplicatedJob::totalCompletions))
        .orElse(1L);
  }
}
