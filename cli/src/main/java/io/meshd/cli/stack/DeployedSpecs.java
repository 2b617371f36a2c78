package io.meshd.cli.stack;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.stack.compose.ComposePlan;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Remembers the specs that a deploy has sent, to notice when somebody else replaces one. */
final class DeployedSpecs {
  /** Only the client's output tells this deploy's services from others of the stack. */
  private static final Pattern SENDING = Pattern.compile("(?:Creating|Updating) service (\\S+)");

  private final ApiClient api;
  private final Set<String> names = new TreeSet<>();
  private final Map<String, Services.ServiceSpec> specs = new HashMap<>();
  private final Set<String> contested = new HashSet<>();
  private @Nullable String sending;

  /** The stack's specs before the deploy, by name; null if they could not be read. */
  private @Nullable Map<String, Services.ServiceSpec> before;

  DeployedSpecs(ApiClient api) {
    this.api = api;
  }

  /** Call it before the client runs. */
  void readStack(String stack) {
    List<FilterSpec> label =
        List.of(new FilterSpec("label", SpecOutline.STACK_LABEL + "=" + stack));
    try {
      before =
          api.list(Paths.SERVICES, label, Services.Service[].class).stream()
              .collect(Collectors.toMap(one -> one.spec().name(), Services.Service::spec));
    } catch (Failure _) {
      // The client reports it.
    }
  }

  /** Takes each line of the docker client, which names a service after it has sent the last one. */
  void onOutput(String line) {
    Matcher next = SENDING.matcher(line);
    if (next.lookingAt()) {
      readSent();
      sending = next.group(1);
      names.add(sending);
    }
  }

  /** For a service that meshctl has sent itself. */
  void onSent(String name) {
    sending = name;
    names.add(name);
    readSent();
  }

  boolean wasComposeProject() {
    return before != null && before.values().stream().anyMatch(ComposePlan::hasMade);
  }

  /** Whether a manager has responded to {@link #readStack}. */
  boolean hasReadStack() {
    return before != null;
  }

  /** Reads the service that the client has named last. */
  void readSent() {
    String name = sending;
    try {
      if (name != null) {
        remember(
            name, api.get(Paths.SERVICES + "/" + ApiClient.encode(name), Services.Service.class));
      }
    } catch (Failure _) {
      // The wait reads it again, and reports an error that lasts.
    }
  }

  private void remember(String name, Services.Service service) {
    specs.put(name, service.spec());
    Services.ServiceSpec previous = service.previousSpec();
    if (before != null && previous != null && !essence(previous).equals(essence(service.spec()))) {
      Services.ServiceSpec first = before.get(name);
      // A deploy does not send a job that is already running with its spec.
      boolean unsent = service.jobStatus() != null && service.spec().equals(first);
      if (!unsent && (first == null || !essence(first).equals(essence(previous)))) {
        contested.add(name);
      }
    }
  }

  /** Whether two versions arrived while the client ran. Either may be this deploy's. */
  boolean isContested(String name) {
    return contested.contains(name);
  }

  /** Empty if the client has named none. */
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

  private static JsonNode essence(Services.ServiceSpec spec) {
    ObjectNode tree = Json.MAPPER.valueToTree(ComposeLabels.withoutStop(spec));
    tree.withObject("/TaskTemplate").remove("ForceUpdate");
    return tree.remove(List.of("Mode", "UpdateConfig", "RollbackConfig"));
  }

  /** For a job, the completions that it needs. */
  private static long replicas(Services.ServiceSpec spec) {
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
