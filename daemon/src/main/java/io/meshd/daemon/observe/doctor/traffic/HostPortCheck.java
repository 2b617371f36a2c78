package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.Access;
import io.meshd.api.FindingCode;
import io.meshd.api.Services;
import io.meshd.api.Traces;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.TaskNetworks;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reports the host-mode ports that this node's running tasks lack. The Engine starts a container
 * that is only on internal networks without them, and without an error. And a port that has left
 * ingress mode is closed until its tasks are replaced, because the new ones must bind it.
 */
public record HostPortCheck(ClusterState state, String nodeId) implements Check {

  @Override
  public void run(Notes notes) {
    for (TaskRecord task : state.tasks().values()) {
      ServiceRecord service = state.services().get(task.serviceId());
      if (service == null || !task.nodeId().equals(nodeId) || !task.running()) {
        continue;
      }
      Stream<Services.PortConfig> ports = service.ports().stream().filter(ServiceSpecs::host);
      if (!service.isUpToDate(task)) {
        List<Services.PortConfig> before =
            service.portsBefore().getOrDefault(task.specVersion(), List.of());
        ports
            .filter(port -> hasIngress(before, port) && !hasIngress(service.ports(), port))
            .forEach(port -> reportPending(service, task, port, notes));
      } else if (TaskNetworks.isInternalOnly(state, task)) {
        ports.forEach(port -> report(service, port, notes.about(service)));
      }
    }
  }

  /** Whether one of the ports has the number and protocol of {@code host}, in ingress mode. */
  private static boolean hasIngress(List<Services.PortConfig> ports, Services.PortConfig host) {
    return ports.stream()
        .filter(ServiceSpecs::ingress)
        .filter(port -> ServiceSpecs.publishedPort(port) == ServiceSpecs.publishedPort(host))
        .anyMatch(port -> ServiceSpecs.protocol(port).equals(ServiceSpecs.protocol(host)));
  }

  private void reportPending(
      ServiceRecord service, TaskRecord task, Services.PortConfig port, Notes notes) {
    int published = ServiceSpecs.publishedPort(port);
    String protocol = ServiceSpecs.protocol(port);
    notes
        .about(service)
        .port(published, protocol)
        .warning(
            FindingCode.HOST_PORT_PENDING,
            "port %d/%s of service %s has changed from ingress to host mode, so %s gets no clients until it is replaced"
                .formatted(published, protocol, service.name(), task.shortName(state.nodes())),
            "if `meshctl service ps %1$s` shows that the new tasks fail or wait, reopen the port with `meshctl service rollback %1$s`"
                .formatted(service.name()));
  }

  private static void report(ServiceRecord service, Services.PortConfig port, Notes notes) {
    int published = ServiceSpecs.publishedPort(port);
    String protocol = ServiceSpecs.protocol(port);
    (published == 0 ? notes : notes.port(published, protocol))
        .error(
            FindingCode.HOST_PORT_INTERNAL,
            "port %s of service %s is closed: %s"
                .formatted(
                    new Access.Port(port.hostIp(), protocol, published, port.targetPort())
                        .describe(),
                    service.name(),
                    Traces.End.HOST_PORT_INTERNAL.meaning()),
            "publish the port in ingress mode, or attach the service to a network that is not"
                + " --internal, which gives it egress");
  }
}
