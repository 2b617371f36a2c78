package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.settings.ComposeLabels;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Lets services keep what they would keep under Compose.
 *
 * <p>Each keeps the VOLUMEs of its image. A {@linkplain PlannedService#isPlain plain} one also
 * keeps its hostname and its {@code container_name}, and its health check only reports. A service
 * that was deployed with Swarm's life cycle stays as it is until its {@link Conversion}, because
 * any change of its spec would replace its task, with the data in its anonymous volumes.
 */
final class LifeCycle {
  /** The log format of the first meshd whose nodes know the labels. */
  private static final int FORMAT = 16;

  private final ExistingStack stack;
  private final PlanReport report;
  private final boolean convert;

  /** Hostnames of the managers, and of the project's node, if they are older. */
  private final List<String> tooOld;

  LifeCycle(ExistingStack stack, ProjectNode node, PlanReport report, boolean convert) {
    this.stack = stack;
    this.report = report;
    this.convert = convert;
    tooOld =
        stack.nodes().values().stream()
            .filter(
                one ->
                    isTooOld(one)
                        && (one.spec().is(NodeRole.MANAGER)
                            || one.managerStatus() != null
                            || one.id().equals(node.id())))
            .map(one -> one.description().hostname())
            .sorted()
            .toList();
  }

  private static boolean isTooOld(Nodes.Node node) {
    Map<String, String> labels = node.description().engine().labels();
    String format = labels == null ? "" : labels.getOrDefault("meshd.log-format", "");
    return !format.matches("\\d{1,6}") || Integer.parseInt(format) < FORMAT;
  }

  /** The first step for each service. */
  void decide(PlannedService service) {
    service.likeCompose =
        hasLabel(service) || (tooOld.isEmpty() && (convert || service.deployed.isMissingNode()));
  }

  private static boolean hasLabel(PlannedService service) {
    return service.deployed.at("/Spec/Labels").has(ComposeLabels.LIFE_CYCLE);
  }

  /**
   * Call it when the service has its image, its mounts and any hostname of the file.
   *
   * @param volumes those of its image; empty if the manager lacks that
   */
  void apply(PlannedService service, Optional<Set<String>> volumes) {
    service.kept = KeptTask.find(service, stack);
    if (!service.likeCompose) {
      volumes.ifPresent(all -> warnOfEmptyVolumes(service, all));
      if (service.kept != null) {
        requireNewNodes("services." + service.key + ", which was converted,");
      }
      return;
    }
    if (service.isConverted()) {
      new Conversion(service, stack).inspect();
    }
    service.labels().put(ComposeLabels.LIFE_CYCLE, "compose");
    mountImageVolumes(service, volumes);
    if (service.kept != null) {
      service.kept.applyTo(service);
    }
    Setting name = service.file.get("container_name");
    if (service.isPlain()) {
      service.containerLabels().put(ComposeLabels.PLAIN, "true");
      name.copyTo(service.containerLabels(), ComposeLabels.CONTAINER_NAME);
      fixHostname(service);
    } else if (name.isSet()) {
      name.warn(
          "with several replicas, a global mode or start-first, %s is only a name on the networks, and no container has it"
              .formatted(name.text()));
    }
  }

  /**
   * It looks like a container's ID, as under Compose. Data depends on it, so it must never change.
   */
  private static void fixHostname(PlannedService service) {
    if (service.container.has("Hostname")
        || service.file.get("network_mode").text().equals("host")) {
      return;
    }
    KeptTask kept = service.kept;
    String derived =
        UUID.nameUUIDFromBytes(service.name.getBytes(StandardCharsets.UTF_8))
            .toString()
            .replace("-", "")
            .substring(0, 12);
    service.container.put(
        "Hostname", kept == null || kept.hostname().isEmpty() ? derived : kept.hostname());
  }

  /**
   * With these mounts in the spec, the scheduler, drains and doctor know of the data. By {@link
   * ComposeLabels#KEEP_VOLUMES} the node adds those that this manager cannot know, and those of a
   * later {@code service update --image}. Adding that label replaces the tasks, so {@link
   * ServiceSender} gives it to a deployed service that is not plain only with another such change.
   */
  private void mountImageVolumes(PlannedService service, Optional<Set<String>> volumes) {
    JsonNode old = service.deployed.at("/Spec/TaskTemplate/ContainerSpec");
    Set<String> targets = new TreeSet<>(volumes.orElseGet(() -> earlierVolumes(service)));
    if (service.kept != null) {
      targets.addAll(service.kept.volumes().keySet());
    }
    targets.removeAll(mounted(service));
    for (String target : targets) {
      ObjectNode mount =
          MountSettings.add(service, "volume", target)
              .put("Source", MountSettings.anonymousName(service, target));
      stack.label(mount.putObject("VolumeOptions"));
      if (!service.hasDisposableData()) {
        service.imageVolumes.add(target);
      }
    }
    boolean unknown =
        volumes.isEmpty() && !old.path("Image").equals(service.container.path("Image"));
    service.mayKeepVolumes = stack.nodes().values().stream().noneMatch(LifeCycle::isTooOld);
    if (service.isPlain()
        || old.path("Labels").has(ComposeLabels.KEEP_VOLUMES)
        || (service.mayKeepVolumes && (unknown || service.deployed.isMissingNode()))) {
      service.containerLabels().put(ComposeLabels.KEEP_VOLUMES, "true");
    } else if (unknown) {
      service.file.warn(
          "this node does not have its image, so each VOLUME of it that the file does not mount is empty in a new task");
    }
  }

  /** The targets of the deployed mounts that stand for anonymous volumes. */
  private static Set<String> earlierVolumes(PlannedService service) {
    return PlannedService.mounts(service.deployed.path("Spec"), "volume")
        .filter(
            mount ->
                mount
                    .path("Source")
                    .asText()
                    .equals(MountSettings.anonymousName(service, mount.path("Target").asText())))
        .map(mount -> mount.path("Target").asText())
        .collect(Collectors.toSet());
  }

  private static Set<String> mounted(PlannedService service) {
    return service
        .container
        .path("Mounts")
        .valueStream()
        .map(mount -> ComposeLabels.target(mount.path("Target").asText()))
        .collect(Collectors.toSet());
  }

  private static void warnOfEmptyVolumes(PlannedService service, Set<String> volumes) {
    for (String volume : volumes) {
      if (!mounted(service).contains(volume) && !service.isJob()) {
        service.file.warn(
            "each new task starts with an empty %s, a VOLUME of its image, until the project is converted"
                .formatted(volume));
      }
    }
  }

  private void requireNewNodes(String subject) {
    if (!tooOld.isEmpty()) {
      report.refuse(
          "%s needs this version of meshd on %s".formatted(subject, String.join(", ", tooOld)));
    }
  }

  /** Says what is at risk in the services that still have Swarm's life cycle. */
  void report(Collection<PlannedService> services) {
    List<String> rest =
        services.stream().filter(one -> !one.likeCompose).map(one -> one.name).toList();
    if (convert) {
      requireNewNodes("--convert");
    } else if (!rest.isEmpty()) {
      report.warn(
          "%s. To change that, %sdeploy once with --convert"
              .formatted(
                  ComposeLabels.risks(rest),
                  tooOld.isEmpty()
                      ? ""
                      : "upgrade meshd on " + String.join(", ", tooOld) + ", and then "));
    }
  }
}
