package io.meshd.daemon.observe.doctor.access;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.PublishNetwork;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.List;

/**
 * Reports published ports whose clients reach the tasks from an address of their overlay, although
 * nobody has asked for that with {@code client-address=overlay}.
 */
public final class SourceFindings {
  private SourceFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "access");
    for (ServiceRecord service : state.services().values()) {
      NetworkRecord overlay =
          ServiceSpecs.publishesIngress(service.ports())
              ? IngressSource.overlayOf(service, state)
              : null;
      if (overlay != null) {
        reportStored(service, overlay, notes.about(service));
        if (!IngressSource.ports(service).isEmpty()) {
          reportEndpoints(service, state, notes.about(service));
        }
      }
    }
    return notes.findings();
  }

  private static void reportStored(ServiceRecord service, NetworkRecord overlay, Notes notes) {
    List<PortConfig> ports = IngressSource.awaitingUpdate(service);
    if (ports.isEmpty()) {
      return;
    }
    notes.warning(
        FindingCode.OVERLAY_SOURCE,
        "%s of %s of service %s pass for members of network %s, because the port is unchanged since meshd 0.8"
            .formatted(
                ports.stream().allMatch(ServiceSpecs::preserves) ? "internal clients" : "clients",
                IngressSource.describe(ports.stream().map(IngressSource::label).toList()),
                service.name(),
                overlay.name()),
        "run `meshctl service update %s`, which replaces no task; its tasks then see addresses of the ingress network. To keep today's, set client-address=overlay"
            .formatted(service.name()));
  }

  private static void reportEndpoints(ServiceRecord service, ClusterState state, Notes notes) {
    for (EndpointRecord endpoint : state.endpoints().values()) {
      NetworkRecord network = state.networks().get(endpoint.attachment().networkId());
      if (service.id().equals(endpoint.serviceId())
          && network != null
          && !PublishNetwork.excludes(endpoint, state.networks())) {
        notes.note(
            FindingCode.OVERLAY_SOURCE,
            "the attached endpoints of service %s see the clients of its published ports come from network %s"
                .formatted(service.name(), network.name()),
            "do not let their servers trust that network's subnet");
        return;
      }
    }
  }
}
