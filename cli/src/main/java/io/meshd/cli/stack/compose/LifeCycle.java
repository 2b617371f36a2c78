package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.VersionFloor;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.stack.plan.NodeVersions;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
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
 * with Swarm's life cycle needs a {@link Conversion}, because any other change of its spec would
 * replace its task, with the data in its anonymous volumes.
 */
final class LifeCycle {

  private final ExistingStack stack;

  LifeCycle(ExistingStack stack) {
    this.stack = stack;
  }

  /**
   * Refuses a deploy while a node is below the {@link VersionFloor}: that node gets no new tasks,
   * and may not know the calls that find a project's data. Call it before those.
   */
  void requireVersionFloor(PlanReport report) {
    List<String> tooOld = NodeVersions.belowFloor(stack.nodes().values());
    if (!tooOld.isEmpty()) {
      report.refuse(
          "every node needs at least meshd %s: upgrade meshd on %s"
              .formatted(VersionFloor.RELEASE, String.join(", ", tooOld)));
      report.throwErrors();
    }
  }

  /** For a deploy without {@code --convert}. */
  static void refuseConversions(Collection<PlannedService> services, PlanReport report) {
    List<String> old =
        services.stream().filter(PlannedService::isConverted).map(one -> one.name).toList();
    if (!old.isEmpty()) {
      report.refuse(
          ComposeLabels.risks(old) + ". First deploy the unchanged files once with --convert");
      report.throwErrors();
    }
  }

  /**
   * Call it when the service has its image, its mounts and any hostname of the file.
   *
   * @param volumes those of its image; empty if the manager lacks that
   */
  void apply(PlannedService service, Optional<Set<String>> volumes) {
    service.kept = KeptTasks.find(service, stack);
    if (service.isConverted()) {
      new Conversion(service, stack).inspect();
    }
    service.newLabels.lifeCycle = true;
    mountImageVolumes(service, volumes);
    if (service.kept != null) {
      KeptTasks.apply(service.kept, service);
    }
    Setting name = service.file.get("container_name");
    if (service.isPlain()) {
      service.newLabels.plain = true;
      service.newLabels.containerName = name.text();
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
    ComposeLabels.KeptTask kept = service.kept;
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

    service.newLabels.keepVolumes =
        service.isPlain()
            || service.oldLabels.keepVolumes
            || unknown
            || service.deployed.isMissingNode();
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
}
