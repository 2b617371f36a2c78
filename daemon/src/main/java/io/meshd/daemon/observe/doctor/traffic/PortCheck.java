package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.socket.PortHolder;
import io.meshd.daemon.network.ingress.BindError;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.host.TcpApiStatus;
import io.meshd.daemon.observe.doctor.peers.ControlCheck;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.DataplaneConfig;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reports published ports that this node cannot bind, and which process holds them. */
public record PortCheck(
    ExaminedNode here,
    List<PortStatus> ports,
    List<BindError> bindErrors,
    int dataPort,
    int gossipPort,
    @Nullable TcpApiStatus tcpApi)
    implements Check {
  private static final int DNS_PORT = 53;
  private static final String RESOLVER_FIX =
      "nothing, unless the service must answer there too: then stop the resolver's listener (for"
          + " systemd-resolved set DNSStubListener=no, and link /etc/resolv.conf to"
          + " /run/systemd/resolve/resolv.conf)";

  @Override
  public void run(Notes notes) {
    Set<String> own =
        new HashSet<>(List.of(dataPort + "/udp", gossipPort + "/udp", gossipPort + "/tcp"));
    NodeRecord self = here.self();
    if (self != null) {
      own.add(ControlCheck.portOf(self) + "/tcp");
    }
    TcpApiStatus api = tcpApi;
    if (api != null) {
      own.add(api.port() + "/tcp");
    }
    judge(bindErrors, own, notes);
    if (notes.isEmpty()) {
      notes.ok("all published ports are bound (%d)".formatted(ports.size()));
    }
  }

  private static String fix(BindError error, Set<String> own) {
    String move = "publish service %s on another port".formatted(error.serviceName());
    if (error.protocol().equals("udp")
        && error.publishedPort() >= DataplaneConfig.LOWEST_SOURCE_PORT) {
      return "meshd sends VXLAN from the highest UDP ports: publish service %s on a port below %d"
          .formatted(error.serviceName(), DataplaneConfig.LOWEST_SOURCE_PORT);
    }
    if (own.contains(error.publishedPort() + "/" + error.protocol())
        || PortHolder.namesThisProcess(error.message())) {
      return "meshd needs this port itself: " + move;
    }
    return error.publishedPort() == DNS_PORT
        ? "stop that process or bind it to loopback (dnsmasq: bind-interfaces, interface=lo), or "
            + move
        : "stop that process, or " + move;
  }

  /**
   * @param own the ports that meshd uses itself, such as 4789/udp
   */
  static void judge(List<BindError> errors, Set<String> own, Notes notes) {
    for (BindError error : errors) {
      String service = error.serviceName();
      Notes port = notes.about("service", service).port(error.publishedPort(), error.protocol());
      switch (error.clients()) {
        case ALL ->
            port.error(
                FindingCode.PORT_NOT_BOUND,
                "%s; service %s is not reachable at that address of this node"
                    .formatted(error.message(), service),
                fix(error, own));
        case OF_OTHER_ADDRESSES, ON_LOOPBACK ->
            port.note(
                FindingCode.PORT_PARTLY_BOUND,
                "%s; service %s is reachable at this node's other addresses"
                    .formatted(error.message(), service),
                error.publishedPort() == DNS_PORT ? RESOLVER_FIX : null);
        case NONE ->
            port.note(
                FindingCode.PORT_PARTLY_BOUND,
                "%s; service %s is reachable on the node that has that address"
                    .formatted(error.message(), service),
                null);
      }
    }
  }
}
