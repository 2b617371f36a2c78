package io.meshd.daemon.observe.doctor.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FindingCode;
import io.meshd.api.Services;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.TaskNetworks;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reports services with containers from 0.4 or earlier, for which the Engine's {@code dns} setting
 * has no effect. The Engine cannot change the DNS servers of a container that exists.
 */
public record OldTaskDnsCheck(ExaminedNode here, Engine engine) implements Check {
  private static final Duration LIMIT = Duration.ofSeconds(7);

  @Override
  public void run(Notes notes) throws InterruptedException {
    if (!engine.answers()) {
      return;
    }
    // EngineCheck reports an Engine that fails or hangs.
    Set<String> services =
        NodeRequests.ask(List.of(this), LIMIT, OldTaskDnsCheck::services).getFirst().answer();
    for (String service : services == null ? Set.<String>of() : services) {
      notes
          .about("service", service)
          .note(
              FindingCode.DNS_TASK_OUTDATED,
              "service %s has tasks from an earlier meshd, which ignore Docker's `dns` setting"
                  .formatted(service),
              "if you use that setting, replace them: `meshctl service update --force %s`"
                  .formatted(service));
    }
  }

  private Set<String> services() throws IOException {
    Set<String> services = new TreeSet<>();
    for (TaskRecord task : here.state().tasks().values()) {
      if (task.nodeId().equals(here.nodeId())
          && task.running()
          && !Services.TaskSpec.PROCESS.equals(task.spec().runtime())
          && task.status().containerId() != null
          && task.resolvers().isEmpty()
          && !task.spec().hasRestrictedEgress()
          && !TaskNetworks.isInternalOnly(here.state(), task)
          && !services.contains(task.serviceName())) {
        JsonNode container = engine.find("/containers/" + task.status().containerId() + "/json");
        if (container != null
            && container.at("/HostConfig/Dns/0").asText().equals(NodeNamespace.RESOLVER)) {
          services.add(task.serviceName());
        }
      }
    }
    return services;
  }
}
