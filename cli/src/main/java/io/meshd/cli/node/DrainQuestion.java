package io.meshd.cli.node;

import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.FilterSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Names the slots and Compose services that will wait for a drained node, and the services whose
 * data stays behind, and lets an operator change their mind.
 */
record DrainQuestion(Session session) {
  /** A script may have a terminal too, as with {@code ssh -t}. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** Returns whether there are such slots or services. */
  boolean warn(Nodes.Node node, List<Services.Service> services) {
    String hostname = node.description().hostname();
    List<String> lines = new ArrayList<>();
    for (Services.Service service : services) {
      ServiceVolumes volumes = service.localVolumes();
      if (service.jobStatus() != null) {
        continue;
      }
      if (isTied(service, node)
          && (volumes == null || volumes.heldSlots().isEmpty())
          && !wantedTasks(service).isEmpty()) {
        lines.add(
            "%s will stop and wait for %s, which is the node of its Compose project"
                .formatted(service.spec().name(), hostname));
        continue;
      }
      if (volumes == null) {
        continue;
      }
      List<Tasks.Task> tasks = wantedTasks(service);
      List<Long> held =
          volumes.heldSlots().stream()
              .filter(one -> one.nodeId().equals(node.id()))
              .map(ServiceVolumes.Held::slot)
              .toList();
      for (long slot : held) {
        if (tasks.stream()
            .anyMatch(
                task -> Objects.equals(task.slot(), slot) && node.id().equals(task.nodeId()))) {
          String name = service.spec().name() + "." + slot;
          lines.add(
              "%s will stop and wait for %s, which has its %s%s"
                  .formatted(
                      name,
                      hostname,
                      volumes.text(slot),
                      volumes.movable()
                              && ComposeLabels.node(service.spec()) == null
                              && volumes.names().stream().noneMatch(one -> one.startsWith("/"))
                          ? "; to run it elsewhere, use `meshctl service move " + name + " NODE`"
                          : ""));
        }
      }
      boolean leaves =
          tasks.stream().anyMatch(task -> node.id().equals(task.nodeId()))
              || (tasks.isEmpty() && volumes.nodes().contains(hostname));
      if (held.isEmpty() && volumes.movable() && leaves) {
        lines.add(
            "%s will start on another node without its data, which stays in its %s on %s"
                .formatted(service.spec().name(), volumes.text(), hostname));
      }
    }
    lines.forEach(line -> session.err().println("WARNING: " + line));
    return !lines.isEmpty();
  }

  private static boolean isTied(Services.Service service, Nodes.Node node) {
    Services.Placement placement = service.spec().taskTemplate().placement();
    List<String> constraints = placement == null ? null : placement.constraints();
    return constraints != null && constraints.contains(ComposeLabels.tieTo(node.id()));
  }

  private List<Tasks.Task> wantedTasks(Services.Service service) {
    List<FilterSpec> filters =
        List.of(
            new FilterSpec("service", service.id()),
            new FilterSpec("desired-state", TaskState.RUNNING.word()));
    return session.api().list(Paths.TASKS, filters, Tasks.Task[].class);
  }

  /** Whether to go on: after a yes, or without a response. */
  boolean confirm(String hostname) {
    session
        .out()
        .printf(
            "Drain %s anyway? Without a response, the drain begins in %d s. [y/n] ",
            hostname, PATIENCE.toSeconds());
    session.out().flush();
    if (!session.clock().until(PATIENCE, this::hasInput)) {
      session.out().println();
      return true;
    }
    return session.readLine().matches("(?i)y|yes");
  }

  private boolean hasInput() {
    try {
      return session.in().available() > 0;
    } catch (IOException _) {
      return false;
    }
  }
}
