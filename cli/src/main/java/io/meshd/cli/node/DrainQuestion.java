package io.meshd.cli.node;

import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.ServiceVolumes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.grammar.FilterSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Names the services whose data a drain leaves behind, and lets an operator change their mind. */
record DrainQuestion(Session session) {
  /** A script may have a terminal too, as with {@code ssh -t}. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** Returns whether there are such services. */
  boolean warn(Nodes.Node node, List<Services.Service> services) {
    boolean any = false;
    for (Services.Service service : services) {
      ServiceVolumes volumes = service.localVolumes();
      if (volumes != null
          && volumes.movable()
          && (hasTaskOn(node, service)
              || (isScaledToZero(service)
                  && volumes.nodes().contains(node.description().hostname())))) {
        session
            .err()
            .printf(
                "WARNING: %s will start on another node without its data, which stays in its %s on %s%n",
                service.spec().name(), volumes.text(), node.description().hostname());
        any = true;
      }
    }
    return any;
  }

  private static boolean isScaledToZero(Services.Service service) {
    return service.serviceStatus() != null && service.serviceStatus().desiredTasks() == 0;
  }

  /**
   * A task that waits for this node with its volume moves too. A down node never reports the end of
   * one that has moved.
   */
  private boolean hasTaskOn(Nodes.Node node, Services.Service service) {
    String waiting = "waiting for node " + node.description().hostname() + ",";
    boolean down = node.status().state().equals("down");
    List<FilterSpec> filters = List.of(new FilterSpec("service", service.id()));
    return session.api().list(Paths.TASKS, filters, Tasks.Task[].class).stream()
        .filter(task -> task.desires(TaskState.RUNNING) || (!down && TaskWaits.isStopping(task)))
        .anyMatch(
            task ->
                node.id().equals(task.nodeId())
                    || String.valueOf(task.status().err()).startsWith(waiting));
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
