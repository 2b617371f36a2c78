package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.BackendFlows;
import io.meshd.dataplane.Dataplane;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Reports the ports of virtual IPs on which all tasks keep failing this node's clients. */
public record VirtualIpCheck(ClusterState live, Dataplane dataplane) implements Check {
  @Override
  public void run(Notes notes) {
    judge(dataplane.backends(), live, notes);
  }

  static void judge(List<BackendFlows> backends, ClusterState state, Notes notes) {
    // A task is a backend on each of its networks.
    Map<String, Set<String>> byTask = new HashMap<>();
    for (BackendFlows backend : backends) {
      byTask.computeIfAbsent(backend.id(), _ -> new TreeSet<>()).addAll(backend.failingPorts());
    }
    Map<String, Set<String>> byService = new TreeMap<>();
    byTask.forEach(
        (id, ports) -> {
          TaskRecord task = state.tasks().get(id);
          if (task != null && task.serving()) {
            byService.computeIfAbsent(task.serviceName(), _ -> ports).retainAll(ports);
          }
        });
    byService.forEach((service, ports) -> ports.forEach(port -> report(service, port, notes)));
  }

  private static void report(String service, String port, Notes notes) {
    notes
        .about("service", service)
        .warning(
            FindingCode.VIRTUAL_IP_FAILING,
            "service %s: all its tasks refuse or ignore connections to port %s of its virtual IP"
                .formatted(service, port),
            "see `meshctl service logs %s`, and whether the clients use the right port;"
                    .formatted(service)
                + " `meshctl trace CLIENT %s:%s` follows a client's connection"
                    .formatted(service, port));
  }
}
