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

/**
 * Reports the host-mode ports of this node's containers that are only on internal networks. The
 * Engine starts these without the ports and without an error.
 */
public record HostPortCheck(ClusterState state, String nodeId) implements Check {

  @Override
  public void run(Notes notes) {
    for (TaskRecord task : state.tasks().values()) {
      ServiceRecord service = state.services().get(task.serviceId());
      if (service != null
          && task.nodeId().equals(nodeId)
          && task.running()
          && service.isUpToDate(task)
          && TaskNetworks.isInternalOnly(state, task)) {
        service.ports().stream()
            .filter(ServiceSpecs::host)
            .forEach(port -> report(service, port, notes.about(service)));
      }
    }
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
