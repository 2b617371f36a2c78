package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.socket.ListeningSockets;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Checks that the tasks of this node listen on their published ports. */
public record ServerCheck(
    ClusterState state, String nodeId, Function<String, Optional<ListeningSockets>> servers)
    implements Check {

  @Override
  public void run(Notes notes) {
    int ports = 0;
    for (TaskRecord task : state.tasks().values()) {
      ServiceRecord service = state.services().get(task.serviceId());
      if (service == null || !task.nodeId().equals(nodeId) || !task.serving()) {
        continue;
      }
      ports += service.ports().size();
      if (!service.ports().isEmpty()) {
        servers.apply(task.id()).ifPresent(sockets -> judge(service, task, sockets, notes));
      }
    }
    if (notes.isEmpty()) {
      notes.ok("this node's tasks listen on all their published ports (%d)".formatted(ports));
    }
  }

  /**
   * Some servers open ports only when they need them, such as FTP's passive range. So a port
   * without a listener is only a note if the task listens on another.
   */
  private static void judge(
      ServiceRecord service, TaskRecord task, ListeningSockets sockets, Notes notes) {
    Map<PortConfig, String> missing = new LinkedHashMap<>();
    for (PortConfig port : service.ports()) {
      String protocol = ServiceSpecs.protocol(port);
      // Ingress ports lead to the task's first network.
      InetAddress destination =
          ServiceSpecs.ingress(port) && !task.attachments().isEmpty()
              ? InetAddress.ofLiteral(task.attachments().getFirst().address())
              : null;
      String reason = sockets.missing(protocol, service.targetPort(task, port), destination);
      if (reason != null) {
        missing.put(port, reason);
      }
    }
    int all = service.ports().size();
    List<String> closed = new ArrayList<>();
    boolean listens = missing.size() < all;
    missing.forEach(
        (port, reason) -> {
          String label = ServiceSpecs.publishedPort(port) + "/" + ServiceSpecs.protocol(port);
          if (listens
              && !sockets.has(ServiceSpecs.protocol(port), service.targetPort(task, port))) {
            closed.add(label);
            return;
          }
          String others = sockets.ports(ServiceSpecs.protocol(port));
          notes
              .about(service)
              .port(ServiceSpecs.publishedPort(port), ServiceSpecs.protocol(port))
              .warning(
                  FindingCode.SERVER_NOT_LISTENING,
                  "task %s: %s, but published port %s forwards to it"
                      .formatted(task.name(), reason, label),
                  "configure the server to listen on 0.0.0.0 at the target port, or publish the"
                      + " port that it listens on"
                      + (others.isEmpty() ? "" : ": " + others));
        });
    if (!closed.isEmpty()) {
      notes
          .about(service)
          .note(
              FindingCode.PORTS_UNUSED,
              "task %s is not listening on %d of its %d published ports, such as %s"
                  .formatted(task.name(), closed.size(), all, closed.getFirst()),
              null);
    }
  }
}
