package io.meshd.daemon.observe.doctor;

import io.meshd.daemon.ingress.BindError;
import java.util.List;

/** Reports published ports that this node cannot bind, and which process holds them. */
final class PortCheck implements Check {
  private static final int DNS_PORT = 53;
  private static final String RESOLVER_FIX =
      "nothing, unless the service must answer there too: then stop the resolver's listener (for"
          + " systemd-resolved set DNSStubListener=no, and link /etc/resolv.conf to"
          + " /run/systemd/resolve/resolv.conf)";

  @Override
  public void run(CheckContext context, Notes notes) {
    judge(context.bindErrors(), notes);
    if (notes.isEmpty()) {
      notes.ok("all published ports are bound (%d)".formatted(context.ports().size()));
    }
  }

  static void judge(List<BindError> errors, Notes notes) {
    for (BindError error : errors) {
      String service = error.serviceName();
      switch (error.clients()) {
        case ALL ->
            notes.error(
                "%s; service %s is not reachable at that address of this node"
                    .formatted(error.message(), service),
                "stop that process%s, or publish service %s on another port"
                    .formatted(
                        error.publishedPort() == DNS_PORT
                            ? " or bind it to loopback (dnsmasq: bind-interfaces, interface=lo)"
                            : "",
                        service));
        case OF_OTHER_ADDRESSES, ON_LOOPBACK ->
            notes.note(
                "%s; service %s is reachable at this node's other addresses"
                    .formatted(error.message(), service),
                error.publishedPort() == DNS_PORT ? RESOLVER_FIX : null);
        case NONE ->
            notes.note(
                "%s; service %s is reachable on the node that has that address"
                    .formatted(error.message(), service),
                null);
      }
    }
  }
}
