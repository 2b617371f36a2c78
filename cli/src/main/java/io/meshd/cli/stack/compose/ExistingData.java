package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.NodeContainer;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.format.HumanText;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Checks that a deploy finds the data of the project's earlier containers, and is its only writer.
 */
record ExistingData(
    ExistingStack stack, ComposeProject project, List<PlannedService> services, PlanReport report) {
  /** Refuses even stopped containers, because a reboot can start them. */
  void refuseContainers(String nodeId) {
    Set<String> sources = sources("volume");
    sources("bind").forEach(source -> sources.add(BindSources.resolved(source)));
    String directory = BindSources.resolved(project.directory().toString());
    String defaultName = stack.services().isEmpty() ? project.defaultName() : stack.name();
    refuseUnseenNode(nodeId);
    for (NodeContainer container : stack.containers(nodeId)) {
      String name = container.project();
      String origin = container.directory();
      boolean sameDirectory = origin != null && directory.equals(BindSources.resolved(origin));
      boolean sharesData =
          container.mounts().stream()
              .anyMatch(
                  mount ->
                      mount.writable() && sources.contains(BindSources.resolved(mount.source())));
      if (stack.name().equals(name)
          || (sameDirectory && (sharesData || defaultName.equals(name)))) {
        report.refuse(
            "containers of the Compose project %s exist on %s: remove them with `docker compose down`, without --volumes (`docker compose -p %s ps -a` lists them)"
                .formatted(
                    name,
                    nodeId.equals(stack.calledNode()) ? "this node" : stack.hostname(nodeId),
                    name));
        nameAnonymousVolumes(container);
        nameHostname(container);
      }
    }
  }

  /** Their tasks would start when the node is back, together with any container of Compose. */
  private void refuseUnseenNode(String nodeId) {
    if (stack.runsContainers(nodeId)) {
      return;
    }
    services.stream()
        .filter(one -> one.hasOwnPlacement() && one.runsOnlyOn(nodeId, stack))
        .forEach(
            one ->
                one.file.refuse(
                    "its node %s cannot be checked for containers of Compose: it must be ready, and run its Docker Engine"
                        .formatted(stack.hostname(nodeId))));
  }

  /** Once the container is gone, nothing says whose they were. */
  private void nameAnonymousVolumes(NodeContainer container) {
    for (NodeContainer.Mounted mount : container.mounts()) {
      if (ComposeLabels.isAnonymous(mount.source())) {
        report.warn(
            "the data in %s of service %s will stay behind in the anonymous volume %s; to keep it, mount that as an external volume"
                .formatted(mount.target(), container.projectService(), mount.source()));
      }
    }
  }

  private void nameHostname(NodeContainer container) {
    services.stream()
        .filter(
            one ->
                one.key.equals(container.projectService())
                    && one.isPlain()
                    && PlannedService.written(one.spec).findAny().isPresent())
        .filter(one -> !one.file.get("hostname").isSet() && one.container.has("Hostname"))
        .forEach(
            one ->
                one.file.warn(
                    "gets another hostname; if its data depends on that, as RabbitMQ's does, first write `hostname: \"%s\"`"
                        .formatted(HumanText.shortId(container.id()))));
  }

  /** As after an edit of the file, or with an image whose VOLUME has moved. */
  void nameAbandonedVolumes(Setting declared) {
    Set<String> used = projectVolumes(declared);
    for (PlannedService service : services) {
      PlannedService.mounts(service.deployed.path("Spec"), "volume")
          .filter(
              old ->
                  !old.path("ReadOnly").asBoolean()
                      && old.has("Source")
                      && !used.contains(old.path("Source").asText()))
          .forEach(
              old ->
                  service.file.warn(
                      "its data in %s stays behind in the volume %s, which no service mounts any more"
                          .formatted(
                              old.path("Target").asText(),
                              old.path("Source")
                                  .asText()
                                  .replace(
                                      MountSettings.PER_REPLICA,
                                      service.replicas() > 1 ? "SLOT" : "1"))));
    }
  }

  /** The Engine would create an empty one, as after {@code docker volume prune}. */
  private void requireKeptVolumes(PlannedService service, Set<String> existing) {
    ComposeLabels.KeptTask kept = service.kept;
    if (kept == null || !kept.nodeId().equals(stack.calledNode())) {
      return;
    }
    PlannedService.sources(service.spec, "volume")
        .filter(name -> kept.volumes().containsValue(name) && !existing.contains(name))
        .forEach(
            name ->
                service.file.refuse(
                    "its volume %s from before its conversion is gone: restore it, or to start without that data, remove the service and the node's label %s%s"
                        .formatted(name, ComposeLabels.CONVERTED, service.name)));
  }

  private Set<String> sources(String type) {
    return services.stream()
        .flatMap(one -> PlannedService.sources(one.spec, type))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * The volumes that the project uses, also by services that this deploy leaves out. Compose's
   * model declares no others.
   */
  private Set<String> projectVolumes(Setting declared) {
    Set<String> names = sources("volume");
    declared.entries().values().forEach(volume -> names.add(volume.get("name").text()));
    return names;
  }

  /** Compares the volumes of the project's node with those that the stack will use. */
  void checkVolumes(Setting declared, boolean oneOff) {
    Map<String, String> projects = new TreeMap<>();
    stack
        .fromEngine("/volumes")
        .path("Volumes")
        .forEach(
            volume ->
                projects.put(
                    volume.path("Name").asText(),
                    volume.path("Labels").path(NodeContainer.PROJECT_LABEL).asText()));
    for (Setting volume : declared.entries().values()) {
      String name = volume.get("name").text();
      if (volume.get("external").flag(false)
          && !projects.containsKey(name)
          && services.stream()
              .filter(one -> stack.calledNode().equals(one.tiedTo))
              .flatMap(one -> PlannedService.sources(one.spec, "volume"))
              .anyMatch(name::equals)) {
        volume.refuse("the external volume %s does not exist on this node".formatted(name));
      }
    }
    if (services.stream().anyMatch(one -> one.deployed.isMissingNode())) {
      checkTakeover(projects, projectVolumes(declared));
    }
    for (PlannedService service : services) {
      requireKeptVolumes(service, projects.keySet());
      if (service.deployed.isMissingNode() && !oneOff) {
        describeAnonymousVolumes(service, projects);
      }
      if (service.hasOwnPlacement()) {
        PlannedService.written(service.spec)
            .filter(volume -> projects.containsKey(volume) && service.localVolumes.contains(volume))
            .forEach(volume -> checkOwnPlacement(service, volume, projects));
      }
    }
  }

  /** Compose ignores a placement, so the data is here wherever that puts the service. */
  private void checkOwnPlacement(
      PlannedService service, String volume, Map<String, String> projects) {
    Setting placement = service.file.get("deploy").get("placement");
    boolean takeover =
        service.deployed.isMissingNode() && stack.name().equals(projects.get(volume));
    String text =
        "the data of volume %s is on this node, and stays behind if a task runs elsewhere"
            .formatted(volume);
    if (takeover && service.mayMove(stack)) {
      placement.refuse(
          text + ": add the constraint node.hostname == " + stack.info().path("Name").asText());
    } else if (!service
            .task
            .at("/Placement/Constraints")
            .equals(service.deployed.at("/Spec/TaskTemplate/Placement/Constraints"))
        || takeover) {
      placement.warn(text);
    }
  }

  /** {@code projects}: the Compose project of each volume on the node, or an empty text. */
  private void checkTakeover(Map<String, String> projects, Set<String> used) {
    String defaultName = project.defaultName();
    projects.forEach(
        (volume, owner) -> {
          if (used.contains(volume)) {
            return;
          }
          String successor = volume.replaceFirst("^" + Pattern.quote(owner), stack.name());
          if (owner.equals(stack.name()) && stack.services().isEmpty()) {
            report.warn(
                "volume %s stays behind, because no service of the project mounts it"
                    .formatted(volume));
          } else if (owner.equals(defaultName)
              && used.contains(successor)
              && !projects.containsKey(successor)
              && ExistingStack.servicesOf(stack.api(), owner).isEmpty()) {
            report.refuse(
                "volume %s would stay behind: name the stack %s to keep its data, or set COMPOSE_PROJECT_NAME=%s to start without it"
                    .formatted(volume, owner, stack.name()));
          }
        });
  }

  /** After {@code down}, Compose would give a new service empty ones, filled from its image. */
  private void describeAnonymousVolumes(PlannedService service, Map<String, String> projects) {
    for (JsonNode mount : PlannedService.mounts(service.spec, "volume").toList()) {
      String target = mount.path("Target").asText();
      String name = mount.path("Source").asText();
      if (!name.endsWith(MountSettings.PER_REPLICA)) {
        continue;
      }
      String pattern = Pattern.quote(name.replace(MountSettings.PER_REPLICA, "")) + "\\d+";
      List<String> kept = projects.keySet().stream().filter(one -> one.matches(pattern)).toList();
      if (!kept.isEmpty()) {
        service.file.warn(
            "%s keeps the files of the removed service, and does not get those of its image as under Compose. To start afresh and lose that data, run `meshctl service rm %s`, then `docker volume rm %s` once its containers are gone, and deploy again"
                .formatted(target, service.name, String.join(" ", kept)));
      } else if (projects.containsValue(stack.name()) && !hasContainerWith(service, target)) {
        service.file.warn(
            target + " starts empty, because Compose's anonymous volume stays behind");
      }
    }
  }

  /** Whether {@link #nameAnonymousVolumes} has already warned of the volume at that target. */
  private boolean hasContainerWith(PlannedService service, String target) {
    return stack.containers(stack.calledNode()).stream()
        .filter(
            one -> stack.name().equals(one.project()) && service.key.equals(one.projectService()))
        .flatMap(one -> one.mounts().stream())
        .anyMatch(
            mount -> ComposeLabels.isAnonymous(mount.source()) && mount.target().equals(target));
  }

  /** Pruning comes last, so a renamed database would run twice on its files. */
  void refuseRenamedWriters(Collection<JsonNode> obsolete) {
    Set<String> shared =
        services.stream()
            .flatMap(one -> PlannedService.written(one.deployed.path("Spec")))
            .collect(Collectors.toSet());
    for (JsonNode old : obsolete) {
      Set<String> exclusive =
          PlannedService.written(old.path("Spec"))
              .filter(source -> !shared.contains(source))
              .collect(Collectors.toSet());
      for (PlannedService service : services) {
        PlannedService.written(service.spec)
            .filter(source -> exclusive.contains(source) && stack.hasLiveTask(old))
            .forEach(
                source ->
                    service.file.refuse(
                        "%1$s, which is not in the project, still writes to %2$s: first run `meshctl service rm %1$s`"
                            .formatted(old.at("/Spec/Name").asText(), source)));
      }
    }
  }
}
