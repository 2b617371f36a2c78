package io.meshd.daemon.observe.doctor.engine;

import io.meshd.api.FindingCode;
import io.meshd.api.NodeContainer;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.TaskContainers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Reports Compose's containers of a project that is deployed as a stack. {@code docker compose run}
 * and {@code up} start second copies of its services, on the same data. A stopped one counts too,
 * because a reboot can start it.
 */
public record ComposeContainerCheck(ExaminedNode here, Engine engine) implements Check {
  private static final Duration LIMIT = Duration.ofSeconds(7);

  @Override
  public void run(Notes notes) throws InterruptedException {
    if (engine.answers()) {
      // EngineCheck reports an Engine that fails or hangs.
      List<NodeContainer> all =
          NodeRequests.ask(List.of(engine), LIMIT, TaskContainers::describeAll).getFirst().answer();
      judge(here.state(), here.nodeId(), Objects.requireNonNullElse(all, List.of()), notes);
    }
  }

  /** A worker knows only the specs of its own tasks, so these tell which projects are deployed. */
  static void judge(ClusterState state, String nodeId, List<NodeContainer> all, Notes notes) {
    for (NodeContainer container : all) {
      if (container.project() == null) {
        continue;
      }
      state.tasks().values().stream()
          .filter(task -> task.nodeId().equals(nodeId) && task.wanted() && isCopy(container, task))
          .findFirst()
          .ifPresent(
              task ->
                  notes
                      .about("container", container.name())
                      .error(
                          FindingCode.COMPOSE_CONTAINER,
                          "Compose has made the container %s although its project is deployed as stack %s, so two programs can write to the same data"
                              .formatted(container.name(), stackOf(task)),
                          "remove it with `docker rm -f %s`, and use `meshctl exec SERVICE COMMAND` in place of `docker compose run`"
                              .formatted(container.name())));
    }
  }

  /** Under another project name, only the same service on the same data is a copy. */
  private static boolean isCopy(NodeContainer container, TaskRecord task) {
    String stack = stackOf(task);
    boolean sameName = stack.equals(container.project());
    if (sameName && ComposeLabels.isUsedBy(task.spec())) {
      return true;
    }
    return (sameName || task.serviceName().equals(stack + "_" + container.projectService()))
        && container.mounts().stream()
            .filter(NodeContainer.Mounted::writable)
            .filter(mount -> sameName || mount.source().startsWith(container.directory() + "/"))
            .anyMatch(
                mount ->
                    ServiceSpecs.mounts(task.spec()).stream()
                        .anyMatch(own -> mount.source().equals(own.source())));
  }

  private static String stackOf(TaskRecord task) {
    Map<String, String> labels = task.spec().containerSpec().labels();
    return labels == null ? "" : labels.getOrDefault(SpecOutline.STACK_LABEL, "");
  }
}
