package io.meshd.daemon.observe.doctor.access;

import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.network.forwarding.TaskConflicts;
import io.meshd.daemon.network.forwarding.TaskConflicts.Conflict;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Reports the {@link TaskConflicts} of this node's tasks. */
public record TaskConflictCheck(String nodeId, TaskConflicts conflicts) implements Check {
  /** A firewall rarely treats the ports of a large range differently. */
  private static final int MOST_PORTS = 8;

  private static final int CONCURRENT = 64;
  private static final Duration LIMIT = Duration.ofSeconds(6);

  private record Target(ServiceRecord service, TaskRecord task, PortConfig port) {}

  @Override
  public void run(Notes notes) throws InterruptedException {
    List<Target> targets = new ArrayList<>();
    for (TaskRecord task : conflicts.state().tasks().values()) {
      ServiceRecord service = conflicts.state().services().get(task.serviceId());
      if (service == null || !task.nodeId().equals(nodeId) || !task.serving()) {
        continue;
      }
      Conflict hidden = conflicts.address(task);
      if (hidden != null) {
        notes
            .about(service)
            .warning(FindingCode.TASK_ADDRESS_CONFLICT, hidden.text(), hidden.fix());
      }
      conflicts.ports(task).stream()
          .filter(port -> ServiceSpecs.protocol(port).equals("tcp"))
          .limit(MOST_PORTS)
          .forEach(port -> targets.add(new Target(service, task, port)));
    }
    for (var result : NodeRequests.ask(targets, CONCURRENT, LIMIT, this::probe)) {
      Target target = result.target();
      List<Conflict> found = result.answer();
      for (Conflict dropped : found == null ? List.<Conflict>of() : found) {
        // With preserve, the firewall may still admit the clients' own addresses.
        notes
            .about(target.service)
            .port(ServiceSpecs.publishedPort(target.port), "tcp")
            .add(
                ServiceSpecs.preserves(target.port) ? Result.WARNING : Result.ERROR,
                FindingCode.TASK_FIREWALL,
                dropped.text(),
                dropped.fix());
      }
    }
  }

  private List<Conflict> probe(Target target) {
    Conflict found =
        conflicts.firewall(target.task, target.service.targetPort(target.task, target.port));
    return found == null ? List.of() : List.of(found);
  }
}
