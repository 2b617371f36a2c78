package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Availability;
import io.meshd.api.HostPermissions;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.TaskWaits;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The node that takes the place of Compose's machine. A label of each service names it. Once a
 * service needs something there, the node gets a label too, which like the volumes outlasts {@code
 * stack rm}, and which the user can move.
 */
final class ProjectNode {
  private final ExistingStack stack;
  private final PlanReport report;
  private final String label;
  private final String id;

  /**
   * False for a node that runs no tasks and has nothing of the project, such as a drained manager.
   */
  private final boolean takesPlainServices;

  ProjectNode(ExistingStack stack, PlanReport report) {
    this.stack = stack;
    this.report = report;
    this.label = ComposeLabels.PROJECT + stack.name();
    List<String> labeled =
        stack.nodes().values().stream()
            .filter(node -> ExistingStack.labels(node).containsKey(label))
            .map(Nodes.Node::id)
            .toList();
    if (labeled.size() > 1) {
      report.refuse(
          "only the node with the project's data may have the label %s, but these have it: %s"
              .formatted(
                  label,
                  String.join(", ", labeled.stream().map(stack::hostname).sorted().toList())));
    }
    Stream<String> recorded =
        stack.services().values().stream()
            .map(one -> ComposeLabels.of(one.path("Spec")).node)
            .filter(node -> !node.isEmpty());
    this.id = Stream.concat(labeled.stream(), recorded).findFirst().orElse(stack.calledNode());
    Nodes.Node node = stack.nodes().get(id);
    takesPlainServices =
        !labeled.isEmpty()
            || stack.services().values().stream().anyMatch(one -> wasTied(one, id))
            || (node != null && obstacle(node) == null);
  }

  String id() {
    return id;
  }

  /** Whether meshctl calls this node, and so sees its Engine. */
  boolean isCalled() {
    return id.equals(stack.calledNode());
  }

  /** Whether it is another manager, on which a deploy would see the project's images. */
  boolean isOtherManager() {
    Nodes.Node node = stack.nodes().get(id);
    return !isCalled()
        && node != null
        && node.spec().is(NodeRole.MANAGER)
        && stack.runsContainers(id);
  }

  String hostname() {
    return stack.hostname(id);
  }

  /** Whether the last deploy has tied the service to the project's node. */
  static boolean wasTied(JsonNode deployed) {
    return wasTied(deployed, ComposeLabels.of(deployed.path("Spec")).node);
  }

  private static boolean wasTied(JsonNode deployed, String nodeId) {
    return deployed
        .at("/Spec/TaskTemplate/Placement/Constraints/0")
        .asText()
        .equals(ComposeLabels.tieTo(nodeId));
  }

  void place(PlannedService service, ProjectImages images) {
    service.newLabels.node = id;
    ComposeLabels.KeptTask kept = service.kept;
    if (service.hasOwnPlacement()) {
      keepOwnPlacement(service);
    } else if (kept != null
        && !kept.nodeId().equals(id)
        && (KeptTasks.holdsData(kept, service)
            || service.convertedTask != null
            || (service.isPlain()
                && service.localNeeds.isEmpty()
                && stack.nodes().containsKey(kept.nodeId())))) {
      stayOn(service, kept.nodeId());
    } else if (!service.localNeeds.isEmpty()
        || (kept != null && service.isPlain())
        || (takesPlainServices && (service.isPlain() || !service.imageVolumes.isEmpty()))) {
      tieToProjectNode(service, images);
    } else if (service.isPlain()) {
      report.warn(
          "the project's node %s runs no tasks, so its services are spread over the other nodes, unlike under Compose"
              .formatted(hostname()));
    }
  }

  private static void keepOwnPlacement(PlannedService service) {
    if (!service.localNeeds.isEmpty()) {
      service.file.warn(
          "has its own placement, so it uses these on whichever node it runs: "
              + String.join(", ", service.needs()));
    }
    // Later the scheduler keeps it with its volumes, of which it knows nothing yet.
    if (service.kept != null
        && (service.convertedTask != null
            || (service.deployed.isMissingNode() && KeptTasks.holdsData(service.kept, service)))) {
      service
          .task
          .withArray("/Placement/Constraints")
          .add(ComposeLabels.tieTo(service.kept.nodeId()));
    }
  }

  /** For a service whose task ran on another node when it was converted. */
  private void stayOn(PlannedService service, String nodeId) {
    Nodes.Node node = tie(service, nodeId);
    if (node == null) {
      service.file.refuse(
          "the node %s with its data was removed: run `meshctl service rm %s` to start without that data"
              .formatted(nodeId, service.name));
    } else if (obstacle(node) != null) {
      service.file.refuse("its node %s %s".formatted(stack.hostname(nodeId), obstacle(node)));
    } else if (!service.anonymousNeeds.containsAll(service.localNeeds)) {
      service.file.refuse(
          "it stays on %1$s since its conversion, but now needs %2$s of the project's node %3$s: to use those of %1$s, add the constraint node.hostname == %1$s"
              .formatted(
                  stack.hostname(nodeId), String.join(", ", service.localNeeds), hostname()));
    }
  }

  /** Returns the node, or null if it was removed. */
  private Nodes.@Nullable Node tie(PlannedService service, String nodeId) {
    service.tiedTo = nodeId;
    service.task.withArray("/Placement/Constraints").add(ComposeLabels.tieTo(nodeId));
    if (service.isPlain()) {
      // They choose among nodes, and would only keep it from starting. Compose ignores them too.
      if (service.task.at("/Resources/Reservations") instanceof ObjectNode reserved) {
        reserved.remove(List.of("NanoCPUs", "MemoryBytes"));
      }
    }
    return stack.nodes().get(nodeId);
  }

  private void tieToProjectNode(PlannedService service, ProjectImages images) {
    Nodes.Node node = tie(service, id);
    if (node == null) {
      report.refuse(
          "the project's node %s was removed: put its data on another node, and run `meshctl node update --label-add %s=data NODE`"
              .formatted(id, label));
      return;
    }
    if (obstacle(node) != null) {
      report.refuse(
          "the project's node %s, which its tied services need, %s%s"
              .formatted(
                  hostname(),
                  obstacle(node),
                  TaskWaits.isReady(node)
                      ? ""
                      : "; if it is lost, " + ComposeLabels.howToLeave(stack.name(), hostname())));
    }
    if (!isCalled() && stack.services().isEmpty()) {
      checkUnseenEngine(node);
    }
    requirePermissions(service, HostPermissions.of(node.description().engine().labels()));
    requireNoMove(service, images);
    checkOverlap(service);
  }

  /** All tasks of a tied service share the node's ports and files. */
  private static void checkOverlap(PlannedService service) {
    boolean startsFirst = service.startsFirst();
    boolean holdsPort =
        service
            .spec
            .at("/EndpointSpec/Ports")
            .valueStream()
            .anyMatch(
                port ->
                    port.path("PublishMode").asText().equals("host")
                        && port.path("PublishedPort").asInt() != 0);
    if (holdsPort && (startsFirst || service.spec.at("/Mode/Replicated/Replicas").asLong() > 1)) {
      service
          .file
          .get("ports")
          .refuse(
              "only one task at a time can have a port of its node: use one replica, and the order stop-first for updates and rollbacks");
    } else if (startsFirst && PlannedService.written(service.spec).findAny().isPresent()) {
      service.file.warn(
          "with start-first, its old and new tasks write to the same files during an update or a rollback");
    }
  }

  /** Why the node can start no task, or null. An update would stop those that it has. */
  private @Nullable String obstacle(Nodes.Node node) {
    if (!TaskWaits.isReady(node)) {
      return "is " + node.status().state();
    }
    if (!node.spec().is(Availability.ACTIVE)) {
      return "has the availability " + node.spec().availability();
    }
    return stack.hasEngine(node.id()) ? null : "has no running Docker Engine";
  }

  /** After {@code stack rm}, Compose may run the project there again. */
  private void checkUnseenEngine(Nodes.Node node) {
    String text = "the label %s puts the project's data on %s".formatted(label, hostname());
    if (node.spec().is(NodeRole.MANAGER)) {
      report.refuse(
          text + ": create the stack there, or remove that label to start without the data");
    } else {
      report.warn(text + ", whose volumes cannot be checked from here");
    }
  }

  private void requirePermissions(PlannedService service, HostPermissions allowed) {
    String advice = " in meshd.yaml on " + hostname();
    if (service.file.get("privileged").flag(false) && !allowed.privileged()) {
      service.file.get("privileged").refuse("needs " + HostPermissions.PRIVILEGED_KEY + advice);
    }
    for (JsonNode device : service.container.at("/HostAccess/Devices")) {
      String source = device.asText().replaceFirst("^(/[^:]*):.*", "$1");
      if (!allowed.allows(source)) {
        service
            .file
            .get("devices")
            .refuse(source + " needs " + HostPermissions.DEVICES_KEY + advice);
      }
    }
  }

  /**
   * A service that had its own placement, or came from a stack file, may have its data elsewhere.
   */
  private void requireNoMove(PlannedService service, ProjectImages images) {
    JsonNode old = service.deployed.path("Spec");
    boolean wasTied = wasTied(service.deployed);
    List<String> holders = new ArrayList<>();
    service.deployed.at("/LocalVolumes/Nodes").forEach(node -> holders.add(node.asText()));
    // The spec names neither the nodes of bind mounts nor the volumes that a node has added.
    if (PlannedService.written(old, "bind").findAny().isPresent()
        || (!service.imageVolumes.isEmpty()
            && service.oldLabels.keepVolumes
            && !images.volumes(old).map(Set::isEmpty).orElse(false))) {
      stack.tasks(service.deployed).stream()
          .filter(task -> task.is(TaskState.RUNNING))
          .forEach(task -> holders.add(stack.hostname("" + task.nodeId())));
    }
    holders.stream()
        .filter(node -> !wasTied && !node.equals(hostname()))
        .forEach(
            node ->
                service.file.refuse(
                    "it has last run on %1$s, but the project's node is %2$s, and either may have data: to use that of %1$s, add the constraint node.hostname == %1$s; to use that of %2$s, first run `meshctl service rm %3$s`"
                        .formatted(node, hostname(), service.name)));
  }

  void addLabel() {
    Nodes.Node node = stack.nodes().get(id);
    if (node != null && !ExistingStack.labels(node).containsKey(label)) {
      stack.labelNode(id, label, ComposeLabels.PROJECT_VALUE);
    }
  }
}
