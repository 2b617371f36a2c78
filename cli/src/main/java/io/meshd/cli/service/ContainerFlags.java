package io.meshd.cli.service;

import static io.meshd.cli.service.FlagChecks.notNegative;
import static io.meshd.cli.service.FlagChecks.require;
import static io.meshd.cli.service.FlagChecks.set;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.grammar.KeyValue;
import io.meshd.cli.grammar.ShellWords;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags of {@code service create} and {@code service update} that only containers have. */
final class ContainerFlags {
  /** The test of a service without health checks. */
  private static final String NO_HEALTHCHECK = "NONE";

  @Option(
      names = "--entrypoint",
      paramLabel = "command",
      description = "Overwrite the default ENTRYPOINT of the image")
  @Nullable String entrypoint;

  @Option(
      names = "--health-cmd",
      paramLabel = "string",
      description = "Command to run to check health")
  @Nullable String healthCommand;

  @Option(
      names = "--health-interval",
      paramLabel = "duration",
      description = "Time between running the check (ms|s|m|h)")
  @Nullable GoDuration healthInterval;

  @Option(
      names = "--health-retries",
      paramLabel = "int",
      description = "Consecutive failures needed to report unhealthy")
  @Nullable Long healthRetries;

  @Option(
      names = "--health-start-interval",
      paramLabel = "duration",
      description = "Time between running the check during the start period (ms|s|m|h)")
  @Nullable GoDuration healthStartInterval;

  @Option(
      names = "--health-start-period",
      paramLabel = "duration",
      description =
          "Start period for the container to initialize before counting retries towards unstable"
              + " (ms|s|m|h)")
  @Nullable GoDuration healthStartPeriod;

  @Option(
      names = "--health-timeout",
      paramLabel = "duration",
      description = "Maximum time to allow one check to run (ms|s|m|h)")
  @Nullable GoDuration healthTimeout;

  @Option(names = "--no-healthcheck", description = "Disable any container-specified HEALTHCHECK")
  boolean noHealthcheck;

  @Option(
      names = "--init",
      arity = "0..1",
      description =
          "Use an init inside each service container to forward signals and reap processes")
  @Nullable Boolean init;

  @Option(
      names = "--oom-score-adj",
      paramLabel = "int",
      description = "Tune host's OOM preferences (-1000 to 1000)")
  @Nullable Integer oomScoreAdj;

  @Option(
      names = "--read-only",
      arity = "0..1",
      description = "Mount the container's root filesystem as read only")
  @Nullable Boolean readOnly;

  @Option(
      names = {"-t", "--tty"},
      arity = "0..1",
      description = "Allocate a pseudo-TTY")
  @Nullable Boolean tty;

  @Option(names = "--limit-cpu", paramLabel = "decimal", description = "Limit CPUs")
  @Nullable String limitCpu;

  @Option(names = "--limit-memory", paramLabel = "bytes", description = "Limit Memory")
  @Nullable String limitMemory;

  @Option(
      names = "--limit-pids",
      paramLabel = "int",
      description = "Limit maximum number of processes (default 0 = unlimited)")
  @Nullable Long limitPids;

  @Option(
      names = "--memory-swap",
      paramLabel = "bytes",
      description = "Swap in addition to the memory limit (-1 for unlimited)")
  @Nullable String memorySwap;

  @Option(
      names = "--memory-swappiness",
      paramLabel = "int",
      description = "Tune memory swappiness (0 to 100, or -1 for the node's)")
  @Nullable Integer memorySwappiness;

  @Option(names = "--reserve-cpu", paramLabel = "decimal", description = "Reserve CPUs")
  @Nullable String reserveCpu;

  @Option(names = "--reserve-memory", paramLabel = "bytes", description = "Reserve Memory")
  @Nullable String reserveMemory;

  @Option(names = "--log-driver", paramLabel = "string", description = "Logging driver for service")
  @Nullable String logDriver;

  @Option(names = "--log-opt", paramLabel = "list", description = "Logging driver options")
  List<KeyValue> logOptions = new ArrayList<>();

  void applyTo(SpecTree spec) {
    set(entrypoint, v -> SpecTree.put(spec.container(), "Command", ShellWords.split(v)));
    set(init, v -> spec.container().put("Init", v));
    set(oomScoreAdj, v -> spec.container().put("OomScoreAdj", v));
    set(readOnly, v -> spec.container().put("ReadOnly", v));
    set(tty, v -> spec.container().put("TTY", v));
    health(spec);
    set(limitCpu, v -> limits(spec).put("NanoCPUs", Quantities.cpus("limit-cpu", v)));
    set(limitMemory, v -> limits(spec).put("MemoryBytes", Quantities.bytes("limit-memory", v)));
    set(limitPids, v -> limits(spec).put("Pids", v));
    set(
        memorySwap,
        v ->
            resources(spec)
                .put("SwapBytes", v.equals("-1") ? -1 : Quantities.bytes("memory-swap", v)));
    set(memorySwappiness, v -> resources(spec).put("MemorySwappiness", v));
    if (limitMemory != null
        && memorySwap == null
        && limits(spec).path("MemoryBytes").asLong() == 0) {
      resources(spec).remove("SwapBytes"); // it needs a limit, and no flag removes it
    }
    set(reserveCpu, v -> reservations(spec).put("NanoCPUs", Quantities.cpus("reserve-cpu", v)));
    set(
        reserveMemory,
        v -> reservations(spec).put("MemoryBytes", Quantities.bytes("reserve-memory", v)));
    if (logDriver != null || !logOptions.isEmpty()) {
      ObjectNode driver = SpecTree.child(spec.task(), "LogDriver");
      set(logDriver, v -> driver.put("Name", v));
      driver.set("Options", Json.MAPPER.valueToTree(KeyValue.map(logOptions)));
    }
  }

  /** Any {@code --health-*} flag turns checks on again after {@code --no-healthcheck}. */
  private void health(SpecTree spec) {
    boolean checks =
        healthCommand != null
            || healthInterval != null
            || healthRetries != null
            || healthStartInterval != null
            || healthStartPeriod != null
            || healthTimeout != null;
    if (noHealthcheck) {
      require(!checks, "--no-healthcheck conflicts with --health-* options");
      spec.container().putObject("Healthcheck").putArray("Test").add(NO_HEALTHCHECK);
      return;
    }
    if (checks && healthcheck(spec).path("Test").path(0).asText().equals(NO_HEALTHCHECK)) {
      healthcheck(spec).remove("Test");
    }
    set(
        healthCommand,
        v ->
            SpecTree.put(
                healthcheck(spec), "Test", v.isEmpty() ? List.of() : List.of("CMD-SHELL", v)));
    duration(spec, "health-interval", "Interval", healthInterval);
    duration(spec, "health-start-interval", "StartInterval", healthStartInterval);
    duration(spec, "health-start-period", "StartPeriod", healthStartPeriod);
    duration(spec, "health-timeout", "Timeout", healthTimeout);
    set(healthRetries, v -> healthcheck(spec).put("Retries", v));
  }

  private static void duration(
      SpecTree spec, String flag, String field, @Nullable GoDuration value) {
    set(value, v -> healthcheck(spec).put(field, notNegative(flag, v)));
  }

  private static ObjectNode healthcheck(SpecTree spec) {
    return SpecTree.child(spec.container(), "Healthcheck");
  }

  private static ObjectNode resources(SpecTree spec) {
    return SpecTree.child(spec.task(), "Resources");
  }

  private static ObjectNode limits(SpecTree spec) {
    return SpecTree.child(resources(spec), "Limits");
  }

  private static ObjectNode reservations(SpecTree spec) {
    return SpecTree.child(resources(spec), "Reservations");
  }
}
