package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import java.util.List;
import java.util.Map;

/** Reports the services for which the leader's scheduler keeps failing. */
public final class SchedulerFindings {
  private SchedulerFindings() {}

  /**
   * @param leader its hostname
   * @param problems by service ID; the empty ID stands for all services
   */
  public static List<Finding> of(String leader, Map<String, String> problems, ClusterState state) {
    Notes notes = new Notes(leader, "scheduler");
    problems.forEach(
        (id, problem) -> {
          ServiceRecord service = state.services().get(id);
          if (service != null) {
            notes
                .about(service)
                .error(
                    FindingCode.SCHEDULER_FAILING,
                    "service " + service.name() + ": " + problem,
                    "fix the cause, or update or remove the service; this node's log has details");
          } else {
            notes
                .about("service", id.isEmpty() ? "*" : id)
                .error(
                    FindingCode.SCHEDULER_FAILING,
                    (id.isEmpty() ? "all services" : "removed service " + id) + ": " + problem,
                    "see this node's log; restart its meshd so that another manager becomes the"
                        + " leader");
          }
        });
    if (notes.isEmpty()) {
      notes.ok("no errors for any service (%d)".formatted(state.services().size()));
    }
    return notes.findings();
  }
}
