package io.meshd.cli.service;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.EnvSpec;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.KeyValue;
import io.meshd.cli.grammar.MountSpec;
import io.meshd.cli.grammar.NetworkSpec;
import io.meshd.cli.grammar.PayloadSpec;
import io.meshd.cli.grammar.PlacementPreference;
import io.meshd.cli.grammar.PublishSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "Create a new service")
public final class ServiceCreate extends CliCommand {
  @Mixin ServiceFlags flags = new ServiceFlags();

  @Mixin ContainerListFlags lists = new ContainerListFlags();

  @Mixin AccessFlags.Lists accessLists = new AccessFlags.Lists();

  @Option(names = "--name", paramLabel = "string", description = "Service name")
  String name = "";

  @Option(
      names = "--runtime",
      paramLabel = "string",
      description =
          "Task runtime: \"container\" (default), or \"process\" to run COMMAND without an IMAGE")
  String runtime = "container";

  @Option(
      names = "--mode",
      paramLabel = "string",
      description =
          "Service mode (\"replicated\", \"global\", \"replicated-job\", \"global-job\")"
              + " (default \"replicated\")")
  String mode = "replicated";

  @Option(names = "--network", paramLabel = "network", description = "Network attachments")
  List<NetworkSpec> networks = new ArrayList<>();

  @Option(
      names = {"-p", "--publish"},
      paramLabel = "port",
      description = "Publish a port as a node port")
  List<PublishSpec> publish = new ArrayList<>();

  @Option(
      names = {"-e", "--env"},
      paramLabel = "list",
      description = "Set environment variables")
  List<EnvSpec> env = new ArrayList<>();

  @Option(
      names = "--env-file",
      paramLabel = "list",
      description = "Read in a file of environment variables")
  List<String> envFiles = new ArrayList<>();

  @Option(
      names = {"-l", "--label"},
      paramLabel = "list",
      description = "Service labels")
  List<KeyValue> labels = new ArrayList<>();

  @Option(names = "--container-label", paramLabel = "list", description = "Container labels")
  List<KeyValue> containerLabels = new ArrayList<>();

  @Option(names = "--constraint", paramLabel = "list", description = "Placement constraints")
  List<String> constraints = new ArrayList<>();

  @Option(
      names = "--placement-pref",
      paramLabel = "pref",
      description = "Add a placement preference")
  List<PlacementPreference> preferences = new ArrayList<>();

  @Option(
      names = "--secret",
      paramLabel = "secret",
      description = "Specify secrets to expose to the service")
  List<PayloadSpec> secrets = new ArrayList<>();

  @Option(
      names = "--config",
      paramLabel = "config",
      description = "Specify configurations to expose to the service")
  List<PayloadSpec> configs = new ArrayList<>();

  @Option(names = "--generic-resource", paramLabel = "list", description = "User defined resources")
  List<KeyValue> genericResources = new ArrayList<>();

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] IMAGE [COMMAND] [ARG...]").afterOptions();
  }

  @Override
  public Set<String> unsupportedFlags() {
    return ServiceFlags.UNSUPPORTED;
  }

  @Override
  public int run() {
    MountSpec.requireNodePaths(lists.mounts, () -> api().isRemote());
    ObjectNode spec = spec();
    PayloadReferences.SECRETS.edit(new SpecTree(spec), List.of(), secrets, api());
    PayloadReferences.CONFIGS.edit(new SpecTree(spec), List.of(), configs, api());
    List<String> warnings = new ArrayList<>();
    Map<String, String> auth = flags.registryAuth(new SpecTree(spec), session().err()::println);
    if (!flags.noResolveImage) {
      new ImageDigest(api(), auth, warnings::add).pin(new SpecTree(spec));
    }
    Services.CreateResponse created =
        api().post(Paths.SERVICES + "/create", auth, spec, Services.CreateResponse.class);
    warn(created.warnings());
    warn(warnings);
    out().println(created.id());
    out().flush();
    return flags.detach ? 0 : Convergence.await(session(), created.id(), flags.quiet);
  }

  private void warn(@Nullable List<String> warnings) {
    if (warnings != null) {
      warnings.forEach(session().err()::println);
    }
  }

  /** Returns the body of the request. */
  ObjectNode spec() {
    SpecTree spec = new SpecTree(Json.MAPPER.createObjectNode());
    spec.root().put("Name", name);
    spec.root().set("Labels", Json.MAPPER.valueToTree(KeyValue.map(labels)));
    LabelConflicts.refuse(spec, () -> applyFlags(spec));
    return spec.root();
  }

  private void applyFlags(SpecTree spec) {
    command(spec);
    SpecTree.put(spec.container(), "Env", environment());
    if (!containerLabels.isEmpty()) {
      spec.container().set("Labels", Json.MAPPER.valueToTree(KeyValue.map(containerLabels)));
    }
    SpecTree.put(spec.placement(), "Constraints", constraints);
    SpecTree.put(spec.placement(), "Preferences", preferences(preferences));
    spec.root().set("Mode", Json.MAPPER.valueToTree(serviceMode()));
    List<Services.NetworkAttachmentConfig> attachments =
        networks.stream().map(ServiceCreate::attachment).toList();
    SpecTree.put(spec.task(), "Networks", attachments);
    List<Services.PortConfig> ports =
        publish.stream().flatMap(port -> port.ports().stream()).toList();
    SpecTree.put(spec.endpoint(), "Ports", ports);
    flags.applyTo(spec);
    FlagChecks.require(
        !mode.endsWith("-job")
            || !(spec.root().has("UpdateConfig") || spec.root().has("RollbackConfig")),
        "update and rollback configuration is not supported for jobs");
    lists.applyTo(spec);
    GenericResourceFlags.edit(spec, List.of(), genericResources);
    accessLists.applyTo(spec);
  }

  static List<Containers.PlacementPreference> preferences(List<PlacementPreference> given) {
    return given.stream()
        .map(p -> new Containers.PlacementPreference(new Containers.SpreadOver(p.descriptor())))
        .toList();
  }

  private void command(SpecTree spec) {
    List<String> rest = arguments.subList(1, arguments.size());
    switch (runtime) {
      case "container" -> {
        spec.container().put("Image", ImageDigest.withTag(arguments.getFirst()));
        SpecTree.put(spec.container(), "Args", rest);
      }
      case "process" -> {
        spec.task().put("Runtime", "process");
        SpecTree.put(spec.container(), "Command", List.of(arguments.getFirst()));
        SpecTree.put(spec.container(), "Args", rest);
      }
      default ->
          throw new Failure(
              "Unknown runtime: %s, only container and process supported".formatted(runtime));
    }
  }

  private Services.ServiceMode serviceMode() {
    return switch (mode) {
      case "replicated" -> {
        checkNoMaxConcurrent();
        yield new Services.ServiceMode(
            new Services.Replicated(flags.replicas == null ? 1 : flags.replicas), null);
      }
      case "replicated-job" ->
          new Services.ServiceMode(
              new Services.ReplicatedJob(
                  flags.maxConcurrent == null ? flags.replicas : flags.maxConcurrent,
                  flags.replicas),
              null);
      case "global" -> {
        checkNoReplicas();
        yield new Services.ServiceMode(null, new Services.Global());
      }
      case "global-job" -> {
        checkNoReplicas();
        yield new Services.ServiceMode(null, new Services.GlobalJob());
      }
      default ->
          throw new Failure(
              "Unknown mode: %s, only replicated and global supported".formatted(mode));
    };
  }

  private void checkNoReplicas() {
    FlagChecks.require(
        flags.replicas == null, "replicas can only be used with replicated or replicated-job mode");
    FlagChecks.require(
        flags.maxPerNode == null || flags.maxPerNode == 0,
        "replicas-max-per-node can only be used with replicated or replicated-job mode");
    checkNoMaxConcurrent();
  }

  private void checkNoMaxConcurrent() {
    FlagChecks.require(
        flags.maxConcurrent == null, "max-concurrent can only be used with replicated-job mode");
  }

  static Services.NetworkAttachmentConfig attachment(NetworkSpec network) {
    return new Services.NetworkAttachmentConfig(
        network.target(),
        network.aliases().isEmpty() ? null : network.aliases(),
        network.options().isEmpty() ? null : network.options());
  }

  /** Combines files and flags. The last value of a variable wins, at the place of the first one. */
  private List<String> environment() {
    Map<String, String> byKey = new LinkedHashMap<>();
    for (String file : envFiles) {
      EnvSpec.readFile(file).forEach(line -> byKey.put(line.key(), line.text()));
    }
    env.forEach(given -> byKey.put(given.key(), given.text()));
    return List.copyOf(byKey.values());
  }
}
