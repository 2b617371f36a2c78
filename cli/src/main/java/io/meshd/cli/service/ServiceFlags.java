package io.meshd.cli.service;

import static io.meshd.cli.service.FlagChecks.notNegative;
import static io.meshd.cli.service.FlagChecks.oneOf;
import static io.meshd.cli.service.FlagChecks.set;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.ApiEnum;
import io.meshd.api.RestartCondition;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.grammar.UserEnvironment;
import io.meshd.cli.registry.RegistryLogins;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The flags that {@code service create} and {@code service update} share. A field is null if its
 * flag was not given.
 */
final class ServiceFlags {
  /** Docker's flags for what meshd cannot do. */
  static final Set<String> UNSUPPORTED = Set.of("credential-spec", "isolation");

  @Option(
      names = {"-d", "--detach"},
      description = "Exit immediately instead of waiting for the service to converge")
  boolean detach;

  @Option(
      names = {"-q", "--quiet"},
      description = "Suppress progress output")
  boolean quiet;

  @Option(names = "--replicas", paramLabel = "uint", description = "Number of tasks")
  @Nullable Long replicas;

  @Option(
      names = "--max-concurrent",
      paramLabel = "uint",
      description = "Number of job tasks to run concurrently (default equal to --replicas)")
  @Nullable Long maxConcurrent;

  @Option(
      names = "--replicas-max-per-node",
      paramLabel = "uint",
      description = "Maximum number of tasks per node (default 0 = unlimited)")
  @Nullable Long maxPerNode;

  @Option(
      names = "--endpoint-mode",
      paramLabel = "string",
      description = "Endpoint mode (vip or dnsrr) (default \"vip\")")
  @Nullable String endpointMode;

  @Option(names = "--hostname", paramLabel = "string", description = "Container hostname")
  @Nullable String hostname;

  @Option(
      names = {"-u", "--user"},
      paramLabel = "string",
      description = "Username or UID (format: <name|uid>[:<group|gid>])")
  @Nullable String user;

  @Option(
      names = {"-w", "--workdir"},
      paramLabel = "string",
      description = "Working directory inside the container")
  @Nullable String workdir;

  @Option(
      names = "--stop-signal",
      paramLabel = "string",
      description = "Signal to stop the container")
  @Nullable String stopSignal;

  @Option(
      names = "--stop-grace-period",
      paramLabel = "duration",
      description = "Time to wait before force killing a container (ns|us|ms|s|m|h) (default 10s)")
  @Nullable GoDuration stopGracePeriod;

  @Option(
      names = "--restart-condition",
      paramLabel = "string",
      description = "Restart when condition is met (\"none\", \"on-failure\", \"any\")")
  @Nullable String restartCondition;

  @Option(
      names = "--restart-delay",
      paramLabel = "duration",
      description = "Delay between restart attempts (ns|us|ms|s|m|h) (default 5s)")
  @Nullable GoDuration restartDelay;

  @Option(
      names = "--restart-max-attempts",
      paramLabel = "uint",
      description = "Maximum number of restarts before giving up")
  @Nullable Long restartMaxAttempts;

  @Option(
      names = "--restart-window",
      paramLabel = "duration",
      description = "Window used to evaluate the restart policy (ns|us|ms|s|m|h)")
  @Nullable GoDuration restartWindow;

  @Mixin UpdateFlags update = new UpdateFlags();

  @Mixin RollbackFlags rollback = new RollbackFlags();

  @Mixin ContainerFlags container = new ContainerFlags();

  @Mixin BalancingFlags balancing = new BalancingFlags();

  @Mixin AccessFlags access = new AccessFlags();

  @Option(
      names = "--no-resolve-image",
      description = "Do not query the registry to resolve image digest and supported platforms")
  boolean noResolveImage;

  @Option(
      names = "--with-registry-auth",
      description = "Send registry authentication details to swarm agents")
  boolean withRegistryAuth;

  /**
   * Returns the header with the login for the image's registry, for requests that carry or resolve
   * the image; empty without {@code --with-registry-auth}.
   */
  Map<String, String> registryAuth(SpecTree spec, Consumer<String> warn) {
    String image = spec.container().path("Image").asText("");
    return withRegistryAuth && !image.isEmpty()
        ? Map.of("X-Registry-Auth", RegistryLogins.read(UserEnvironment.get(), warn).header(image))
        : Map.of();
  }

  /** Whether any flag changes the service, not only how meshctl waits for it. */
  boolean changesSpec() {
    SpecTree probe = new SpecTree(io.meshd.api.Json.MAPPER.createObjectNode());
    applyTo(probe);
    return withRegistryAuth || replicas != null || maxConcurrent != null || !probe.root().isEmpty();
  }

  /**
   * Writes the given flags into the spec, except {@code --replicas} and {@code --max-concurrent},
   * which depend on the mode.
   */
  void applyTo(SpecTree spec) {
    set(maxPerNode, v -> spec.placement().put("MaxReplicas", v));
    set(
        endpointMode,
        v ->
            spec.endpoint()
                .put("Mode", oneOf("endpoint-mode", v.toLowerCase(Locale.ROOT), "vip", "dnsrr")));
    set(hostname, v -> spec.container().put("Hostname", v));
    set(user, v -> spec.container().put("User", v));
    set(workdir, v -> spec.container().put("Dir", v));
    set(stopSignal, v -> spec.container().put("StopSignal", v));
    set(
        stopGracePeriod,
        v -> spec.container().put("StopGracePeriod", notNegative("stop-grace-period", v)));
    if (restartCondition != null
        || restartDelay != null
        || restartMaxAttempts != null
        || restartWindow != null) {
      restart(SpecTree.child(spec.task(), "RestartPolicy"));
    }
    update.applyTo(spec);
    rollback.applyTo(spec);
    container.applyTo(spec);
    balancing.applyTo(spec);
    access.applyTo(spec);
  }

  private void restart(ObjectNode policy) {
    String[] conditions = ApiEnum.words(RestartCondition.values()).toArray(String[]::new);
    set(restartCondition, v -> policy.put("Condition", oneOf("restart-condition", v, conditions)));
    set(restartDelay, v -> policy.put("Delay", notNegative("restart-delay", v)));
    set(restartMaxAttempts, v -> policy.put("MaxAttempts", v));
    set(restartWindow, v -> policy.put("Window", notNegative("restart-window", v)));
  }
}
