package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.api.settings.WaitFor;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.StartOrder;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Reports mistakes in the label {@link WaitFor}, and the updates and jobs that it holds back. */
public final class StartOrderFindings {
  private StartOrderFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "services");
    StartOrder order = new StartOrder();
    Set<String> heldJobs =
        state.tasks().values().stream()
            .filter(task -> task.jobIteration() != null && StartOrder.waits(task))
            .map(TaskRecord::serviceId)
            .collect(Collectors.toSet());
    for (ServiceRecord service : state.services().values()) {
      String label = "service %s: its label %s names ".formatted(service.name(), WaitFor.KEY);
      for (String name : WaitFor.of(service.spec())) {
        Optional<String> mistake = order.mistake(state, service, name);
        if (mistake.isPresent()) {
          notes
              .about(service)
              .warning(
                  FindingCode.WAIT_FOR_INVALID,
                  label + mistake.get(),
                  "correct the label or that service; in a stack, write service/NAME for a service outside it");
        } else if (order.lacksHealthCheck(state, name)) {
          notes
              .about(service)
              .note(
                  FindingCode.WAIT_FOR_UNCHECKED,
                  label + name + ", whose spec has no health check",
                  "add one unless its image has one, or the wait ends as soon as its process runs");
        }
      }
      Services.UpdateStatus update = service.updateStatus();
      boolean held =
          heldJobs.contains(service.id())
              || (update != null && FixedText.UPDATE_AWAITS_SERVICE.matches(update.message()));
      StartOrder.Obstacle obstacle = held ? order.obstacle(state, service) : null;
      if (obstacle != null) {
        notes
            .about(service)
            .warning(
                FindingCode.WAITS_FOR_SERVICE,
                "the new tasks of service %s wait for service %s"
                    .formatted(service.name(), obstacle.text()),
                obstacle.mayNeverEnd()
                    ? "correct that service or the label " + WaitFor.KEY
                    : "start that service, or remove the label " + WaitFor.KEY);
      }
    }
    return notes.findings();
  }
}
