package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Containers;
import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.settings.ServiceLabels;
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
import io.meshd.cli.grammar.ShellWords;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.VersionedChange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "Update a service")
public final class ServiceUpdate extends CliCommand {
  @Mixin ServiceFlags flags = new ServiceFlags();

  @Mixin ContainerListEditFlags lists = new ContainerListEditFlags();

  @Mixin AccessFlags.ListEdits accessLists = new AccessFlags.ListEdits();

  @Option(names = "--image", paramLabel = "string", description = "Service image tag")
  @Nullable String image;

  @Option(names = "--args", paramLabel = "command", description = "Service command args")
  @Nullable String args;

  @Option(names = "--force", description = "Force update even if no changes require it")
  boolean force;

  @Option(names = "--rollback", description = "Rollback to previous specification")
  boolean rollback;

  @Option(
      names = "--publish-add",
      paramLabel = "port",
      description = "Add or update a published port")
  List<PublishSpec> publishAdd = new ArrayList<>();

  @Option(
      names = "--publish-rm",
      paramLabel = "port",
      description = "Remove a published port by its target port")
  List<PublishSpec> publishRemove = new ArrayList<>();

  @Option(
      names = "--env-add",
      paramLabel = "list",
      description = "Add or update an environment variable")
  List<EnvSpec> envAdd = new ArrayList<>();

  @Option(names = "--env-rm", paramLabel = "list", description = "Remove an environment variable")
  List<String> envRemove = new ArrayList<>();

  @Option(names = "--label-add", paramLabel = "list", description = "Add or update a service label")
  List<KeyValue> labelAdd = new ArrayList<>();

  @Option(names = "--label-rm", paramLabel = "list", description = "Remove a label by its key")
  List<String> labelRemove = new ArrayList<>();

  @Option(
      names = "--container-label-add",
      paramLabel = "list",
      description = "Add or update a container label")
  List<KeyValue> containerLabelAdd = new ArrayList<>();

  @Option(
      names = "--container-label-rm",
      paramLabel = "list",
      description = "Remove a container label by its key")
  List<String> containerLabelRemove = new ArrayList<>();

  @Option(
      names = "--constraint-add",
      paramLabel = "list",
      description = "Add or update a placement constraint")
  List<String> constraintAdd = new ArrayList<>();

  @Option(names = "--constraint-rm", paramLabel = "list", description = "Remove a constraint")
  List<String> constraintRemove = new ArrayList<>();

  @Option(
      names = "--placement-pref-add",
      paramLabel = "pref",
      description = "Add a placement preference")
  List<PlacementPreference> preferenceAdd = new ArrayList<>();

  @Option(
      names = "--placement-pref-rm",
      paramLabel = "pref",
      description = "Remove a placement preference")
  List<PlacementPreference> preferenceRemove = new ArrayList<>();

  @Option(names = "--network-add", paramLabel = "network", description = "Add a network")
  List<NetworkSpec> networkAdd = new ArrayList<>();

  @Option(names = "--network-rm", paramLabel = "list", description = "Remove a network")
  List<String> networkRemove = new ArrayList<>();

  @Option(
      names = "--secret-add",
      paramLabel = "secret",
      description = "Add or update a secret on a service")
  List<PayloadSpec> secretAdd = new ArrayList<>();

  @Option(names = "--secret-rm", paramLabel = "list", description = "Remove a secret")
  List<String> secretRemove = new ArrayList<>();

  @Option(
      names = "--config-add",
      paramLabel = "config",
      description = "Add or update a config file on a service")
  List<PayloadSpec> configAdd = new ArrayList<>();

  @Option(names = "--config-rm", paramLabel = "list", description = "Remove a configuration file")
  List<String> configRemove = new ArrayList<>();

  @Option(
      names = "--generic-resource-add",
      paramLabel = "list",
      description = "Add a Generic resource")
  List<KeyValue> genericResourceAdd = new ArrayList<>();

  @Option(
      names = "--generic-resource-rm",
      paramLabel = "list",
      description = "Remove a Generic resource")
  List<String> genericResourceRemove = new ArrayList<>();

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] SERVICE");
  }

  @Override
  public Set<String> unsupportedFlags() {
    return ServiceFlags.UNSUPPORTED;
  }

  @Override
  public int run() {
    MountSpec.requireNodePaths(lists.mountAdd, () -> api().isRemote());
    String name = argument(0);
    VersionedChange.make(() -> change(name)).forEach(session().err()::println);
    out().println(name);
    out().flush();
    return flags.detach ? 0 : Convergence.await(session(), name, flags.quiet);
  }

  /** Returns the warnings. */
  private List<String> change(String name) {
    ServiceEditor editor = new ServiceEditor(api());
    ServiceEditor.Loaded service = editor.load(name);
    if (rollback && changesSpec()) {
      throw new Failure("other flags may not be combined with --rollback");
    }
    apply(service.spec());
    List<String> pinning = new ArrayList<>();
    Map<String, String> auth = flags.registryAuth(service.spec(), session().err()::println);
    if (image != null && !flags.noResolveImage) {
      new ImageDigest(api(), auth, pinning::add).pin(service.spec());
    }
    List<String> warnings =
        new ArrayList<>(editor.send(service, rollback ? "&rollback=previous" : "", auth));
    warnings.addAll(pinning);
    if (image != null) {
      ComposeImageWarning.of(service.spec().root()).ifPresent(warnings::add);
    }
    return warnings;
  }

  private boolean changesSpec() {
    return force
        || image != null
        || args != null
        || flags.changesSpec()
        || lists.given()
        || accessLists.given()
        || ContainerListEditFlags.any(secretAdd, secretRemove, configAdd, configRemove)
        || ContainerListEditFlags.any(publishAdd, publishRemove, envAdd, envRemove)
        || ContainerListEditFlags.any(labelAdd, labelRemove, constraintAdd, constraintRemove)
        || ContainerListEditFlags.any(containerLabelAdd, containerLabelRemove)
        || ContainerListEditFlags.any(genericResourceAdd, genericResourceRemove)
        || ContainerListEditFlags.any(networkAdd, networkRemove, preferenceAdd, preferenceRemove);
  }

  /** Writes the given flags into the spec. Everything else stays as it is. */
  void apply(SpecTree spec) {
    ObjectNode replaced = SpecTree.child(spec.root().deepCopy(), "Labels");
    labels(spec.root(), labelAdd, labelRemove);
    JsonNode labels = spec.root().path("Labels");
    replaced.properties().removeIf(label -> label.getValue().equals(labels.get(label.getKey())));
    // Before the flags, which may take over the setting of a removed label.
    ServiceLabels.of(replaced, spec.root()).reset();
    LabelConflicts.refuse(spec, () -> applyFlags(spec));
  }

  private void applyFlags(SpecTree spec) {
    flags.applyTo(spec);
    lists.applyTo(spec);
    accessLists.applyTo(spec);
    replicas(spec);
    if (image != null) {
      spec.container().put("Image", ImageDigest.withTag(image));
    }
    if (args != null) {
      SpecTree.put(spec.container(), "Args", ShellWords.split(args));
    }
    if (force) {
      spec.task().put("ForceUpdate", spec.task().path("ForceUpdate").asLong() + 1);
    }
    environment(spec.container());
    labels(spec.container(), containerLabelAdd, containerLabelRemove);
    GenericResourceFlags.edit(spec, genericResourceRemove, genericResourceAdd);
    constraints(spec);
    preferences(spec);
    ports(spec);
    networks(spec);
    PayloadReferences.SECRETS.edit(spec, secretRemove, secretAdd, api());
    PayloadReferences.CONFIGS.edit(spec, configRemove, configAdd, api());
  }

  private void replicas(SpecTree spec) {
    if (flags.replicas != null && !spec.scale(flags.replicas)) {
      throw new Failure("replicas can only be used with replicated or replicated-job mode");
    }
    if (flags.maxConcurrent == null) {
      return;
    }
    if (!(spec.root().path("Mode").path("ReplicatedJob") instanceof ObjectNode job)) {
      throw new Failure("max-concurrent can only be used with replicated-job mode");
    }
    job.put("MaxConcurrent", flags.maxConcurrent);
  }

  private void environment(ObjectNode container) {
    if (envAdd.isEmpty() && envRemove.isEmpty()) {
      return;
    }
    Map<String, String> byKey = new LinkedHashMap<>();
    SpecTree.strings(container, "Env").forEach(e -> byKey.put(EnvSpec.parse(e).key(), e));
    envRemove.forEach(byKey::remove);
    envAdd.forEach(env -> byKey.put(env.key(), env.text()));
    SpecTree.put(container, "Env", List.copyOf(byKey.values()));
  }

  private static void labels(ObjectNode owner, List<KeyValue> add, List<String> remove) {
    if (add.isEmpty() && remove.isEmpty()) {
      return;
    }
    ObjectNode labels = SpecTree.child(owner, "Labels");
    remove.forEach(labels::remove);
    add.forEach(label -> labels.put(label.key(), label.value()));
  }

  private void constraints(SpecTree spec) {
    if (constraintAdd.isEmpty() && constraintRemove.isEmpty()) {
      return;
    }
    Set<String> constraints =
        new LinkedHashSet<>(SpecTree.strings(spec.placement(), "Constraints"));
    constraintRemove.forEach(constraints::remove);
    constraints.addAll(constraintAdd);
    SpecTree.put(spec.placement(), "Constraints", List.copyOf(constraints));
  }

  /** Removes, then adds behind the others: the order is that of their importance. */
  private void preferences(SpecTree spec) {
    if (preferenceAdd.isEmpty() && preferenceRemove.isEmpty()) {
      return;
    }
    List<Containers.PlacementPreference> preferences =
        SpecTree.read(spec.placement(), "Preferences", Containers.PlacementPreference[].class);
    preferences.removeAll(ServiceCreate.preferences(preferenceRemove));
    preferences.addAll(ServiceCreate.preferences(preferenceAdd));
    SpecTree.put(spec.placement(), "Preferences", preferences);
  }

  private void ports(SpecTree spec) {
    if (publishAdd.isEmpty() && publishRemove.isEmpty()) {
      return;
    }
    ServicePorts.edit(spec, flatten(publishRemove), flatten(publishAdd));
  }

  private static List<PortConfig> flatten(List<PublishSpec> specs) {
    return specs.stream().flatMap(spec -> spec.ports().stream()).toList();
  }

  /** Edits the attachments. The spec has IDs of networks; the user may give names. */
  private void networks(SpecTree spec) {
    if (networkAdd.isEmpty() && networkRemove.isEmpty()) {
      return;
    }
    List<NetworkAttachmentConfig> attached =
        SpecTree.read(spec.task(), "Networks", NetworkAttachmentConfig[].class);
    if (attached.isEmpty()) {
      attached = SpecTree.read(spec.root(), "Networks", NetworkAttachmentConfig[].class);
    }
    spec.root().remove("Networks");
    Set<String> removed = new HashSet<>(networkRemove);
    networkRemove.forEach(reference -> removed.add(networkId(reference)));
    attached.removeIf(attachment -> removed.contains(attachment.target()));
    for (NetworkSpec added : networkAdd) {
      String id = networkId(added.target());
      if (attached.stream().anyMatch(a -> a.target().equals(id))) {
        throw new Failure("service is already attached to network " + added.target());
      }
      attached.add(ServiceCreate.attachment(new NetworkSpec(id, added.aliases(), added.options())));
    }
    SpecTree.put(spec.task(), "Networks", attached);
  }

  private String networkId(String reference) {
    return api()
        .get(
            Paths.NETWORKS + "/" + ApiClient.encode(reference) + "?scope=swarm",
            Networks.Network.class)
        .id();
  }
}
