package io.meshd.daemon.state.check;

import io.meshd.api.Services;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.ipam.AddressSet;
import java.util.List;

/** Checks the allow-lists of a service's published ports. */
final class AllowListCheck {
  private AllowListCheck() {}

  /** Refuses a malformed list, and a list that nodes cannot enforce before the task starts. */
  static void check(Services.ServiceSpec spec) {
    for (Services.PortConfig port : ServiceSpecs.ports(spec)) {
      List<String> allow = port.allow();
      if (allow == null) {
        continue;
      }
      int published = ServiceSpecs.publishedPort(port);
      String subject =
          "invalid allow-list of port %d/%s: "
              .formatted(
                  published == 0 ? port.targetPort() : published, ServiceSpecs.protocol(port));
      try {
        var _ = AddressSet.parse(allow.stream().map(String::valueOf).toList());
      } catch (IllegalArgumentException e) {
        throw Refusal.invalid(
            subject
                + e.getMessage()
                + ": use entries such as 192.0.2.7, 10.0.0.0/8, 2001:db8::/32");
      }
      if (ServiceSpecs.host(port) && published == 0) {
        throw Refusal.invalid(
            subject + "a host-mode port needs a fixed published port to have one");
      }
      if (ServiceSpecs.attachments(spec).stream().anyMatch(AllowListCheck::isHost)) {
        throw Refusal.invalid(
            subject + "tasks on the host network listen on the node itself: use its firewall");
      }
    }
  }

  private static boolean isHost(Services.NetworkAttachmentConfig network) {
    return ServiceSpecs.HOST.equals(network.target());
  }
}
