package io.meshd.daemon.observe.trace;

import io.meshd.api.Services.PortConfig;
import io.meshd.api.Traces.Outcome;
import io.meshd.daemon.network.ingress.IngressCounter;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.ipam.AddressSet;
import java.net.InetAddress;
import java.util.List;

/** The step of a trace in which a published port checks its client against the allow-list. */
final class AllowListTrace {
  private static final String STEP = "allow-list";

  private AllowListTrace() {}

  /**
   * Adds a hop if the port has a list, and ends the trace if the client is not on it.
   *
   * @param name such as 8080/tcp
   * @param asked the address of the node that the client connects to
   */
  static void check(
      TraceRun run, ClusterState state, NodeRecord node, String name, String client, String asked)
      throws TraceRun.Stop {
    for (ServiceRecord service : state.services().values()) {
      for (PortConfig port : service.ports()) {
        List<String> allow = port.allow();
        if (allow == null
            || !name.equals(ServiceSpecs.publishedPort(port) + "/" + ServiceSpecs.protocol(port))
            || !isOn(port, asked)
            || (ServiceSpecs.host(port) && !runsOn(state, service, node))) {
          continue;
        }
        boolean listed = AddressSet.parse(allow).contains(InetAddress.ofLiteral(client));
        run.hop(
            node.id(),
            STEP,
            "%s is %son the allow-list of %s of service %s%s"
                .formatted(
                    client,
                    listed ? "" : "not ",
                    name,
                    service.name(),
                    client.equals(node.address())
                        ? "; a task on this node is checked with its egress address instead"
                        : ""));
        if (!listed) {
          throw new TraceRun.Stop(
              Outcome.ENDS, counter(port), "the client is not on the port's allow-list");
        }
      }
    }
  }

  private static boolean isOn(PortConfig port, String address) {
    List<String> floating = FloatingIps.of(port);
    return !floating.isEmpty()
        ? floating.contains(address)
        : (port.hostIp() == null || address.equals(port.hostIp()));
  }

  private static boolean runsOn(ClusterState state, ServiceRecord service, NodeRecord node) {
    return state.tasks().values().stream()
        .filter(task -> task.serviceId().equals(service.id()))
        .anyMatch(task -> task.nodeId().equals(node.id()) && task.reachable());
  }

  private static String counter(PortConfig port) {
    if (ServiceSpecs.host(port)) {
      return "host_ports.dropped.not_allowed";
    }
    return ServiceSpecs.protocol(port).equals("udp")
        ? IngressCounter.UDP_DROPPED_NOT_ALLOWED.label()
        : IngressCounter.FAILED_NOT_ALLOWED.label();
  }
}
