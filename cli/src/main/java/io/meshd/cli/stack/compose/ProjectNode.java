package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Availability;
import io.meshd.api.HostPermissions;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.TaskState;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.http.VersionedChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The node that takes the place of Compose's machine. A label of each service names it. Once a
 * service is tied to it, the node gets a label too, which like the volumes outlasts {@code stack
 * rm}, and which the user can move.
 */
final class ProjectNode {
  static final String SERVICE_LABEL = "meshd.compose.node";

  private final ExistingStack stack;
  private final PlanReport report;
  private final String label;
  private final Map<String, Nodes.Node> nodes = new HashMap<>();
  private final String id;

  ProjectNode(ExistingStack stack, PlanReport report) {
    this.stack = stack;
    this.report = report;
    this.label = "meshd.compose.project." + stack.name();
    stack
        .api()
        .list(Paths.NODES, List.of(), Nodes.Node[].class)
        .forEach(node -> nodes.put(node.id(), node));
    List<String> labeled =
        nodes.values().stream()
            .filter(node -> node.spec().labels() != null && node.spec().labels().containsKey(label))
            .map(Nodes.Node::id)
            .toList();
    if (labeled.size() > 1) {
      report.refuse(
          "only the node with the project's data may have the label %s, but these have it: %s"
              .formatted(
                  label,
                  String.join(", ", labeled.stream().map(this::hostname).sorted().toList())));
    }
    Stream<String> recorded =
        stack.services().values().stream()
            .map(one -> one.at("/Spec/Labels").path(SERVICE_LABEL).asText())
            .filter(node -> !node.isEmpty());
    this.id =
        Stream.concat(labeled.stream(), recorded)
            .findFirst()
            .orElse(stack.info().at("/Swarm/NodeID").asText());
  }

  /** Whether meshctl calls this node, and so sees its Engine. */
  boolean isCalled() {
    return id.equals(stack.info().at("/Swarm/NodeID").asText());
  }

  String id() {
    return id;
  }

  String hostname() {
    return hostname(id);
  }

  private String hostname(String nodeId) {
    Nodes.Node node = nodes.get(nodeId);
    return node == null ? nodeId : node.description().hostname();
  }

  void place(PlannedService service) {
    service.labels().put(SERVICE_LABEL, id);
    if (!service.isTied()) {
      if (!service.localNeeds.isEmpty()) {
        service.file.warn(
            "has its own placement, so it uses these on whichever node it runs: "
                + String.join(", ", service.localNeeds));
      }
      return;
    }
    service.task.withArray("/Placement/Constraints").add("node.id == " + id);
    Nodes.Node node = nodes.get(id);
    if (node == null) {
      report.refuse(
          "the project's node %s was removed: put its data on another node, and run `meshctl node update --label-add %s=data NODE`"
              .formatted(id, label));
      return;
    }
    requireUsable(node);
    if (!isCalled() && stack.services().isEmpty()) {
      checkUnseenEngine(node);
    }
    requirePermissions(service, HostPermissions.of(node.description().engine().labels()));
    requireNoMove(service);
    checkOverlap(service);
  }

  /** All tasks of a tied service share the node's ports and files. */
  private static void checkOverlap(PlannedService service) {
    boolean startsFirst = service.spec.at("/UpdateConfig/Order").asText().equals("start-first");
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
              "only one task at a time can have a port of its node: use one replica, and the order stop-first");
    } else if (startsFirst && PlannedService.written(service.spec).findAny().isPresent()) {
      service.file.warn(
          "with start-first, its old and new tasks write to the same files during an update");
    }
  }

  /** An update would stop tasks there whose replacements cannot start. */
  private void requireUsable(Nodes.Node node) {
    Map<String, String> engine = node.description().engine().labels();
    String subject = "the project's node %s, which its tied services need, ".formatted(hostname());
    if (!TaskWaits.isReady(node)) {
      report.refuse(subject + "is " + node.status().state());
    } else if (!node.spec().is(Availability.ACTIVE)) {
      report.refuse(subject + "has the availability " + node.spec().availability());
    } else if (engine == null || !engine.containsKey("meshd.docker-api")) {
      report.refuse(subject + "has no running Docker Engine");
    }
  }

  /** After {@code stack rm}, Compose may run the project there again. */
  private void checkUnseenEngine(Nodes.Node node) {
    String text = "the label %s puts the project's data on %s".formatted(label, hostname());
    if (node.spec().is(NodeRole.MANAGER)) {
      report.refuse(
          text + ": create the stack there, or remove that label to start without the data");
    } else {
      report.warn(text + ", whose volumes and Compose containers cannot be checked from here");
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
  private void requireNoMove(PlannedService service) {
    JsonNode old = service.deployed.path("Spec");
    String tie = "node.id == " + old.path("Labels").path(SERVICE_LABEL).asText();
    boolean wasTied = old.at("/TaskTemplate/Placement/Constraints/0").asText().equals(tie);
    List<String> holders = new ArrayList<>();
    service.deployed.at("/LocalVolumes/Nodes").forEach(node -> holders.add(node.asText()));
    if (PlannedService.mounts(old, "bind").anyMatch(mount -> !mount.path("ReadOnly").asBoolean())) {
      stack.tasks(service.deployed).stream()
          .filter(task -> task.is(TaskState.RUNNING))
          .forEach(task -> holders.add(hostname("" + task.nodeId())));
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
    var _ =
        VersionedChange.make(
            () -> {
              JsonNode node = stack.api().getTree(Paths.NODES + "/" + id);
              ObjectNode labels = node.withObject("/Spec/Labels");
              if (!labels.has(label)) {
                labels.put(label, "data");
                stack
                    .api()
                    .call("POST", ExistingStack.updatePath(Paths.NODES, node), node.path("Spec"));
              }
              return node;
            });
  }
}
