package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ChosenAddresses;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.KeptAddresses;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.PublishNetwork;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Allocates a service's virtual IPs and determines the networks of its tasks. */
final class ServiceAddresses {
  /** Names of node-local networks that a service cannot be on; no overlay can have them. */
  private static final Set<String> NODE_LOCAL = Set.of("bridge", "none");

  private ServiceAddresses() {}

  /**
   * The service's virtual IPs: one on {@code ingress} if a port is published in ingress mode, as in
   * Swarm, then one per network; none with dnsrr. Addresses in {@code old} are kept, unless the
   * spec chooses others. Refuses {@link ChosenAddresses} that the service cannot have.
   */
  static List<Services.VirtualIp> virtualIps(
      Draft draft, Services.ServiceSpec spec, List<Services.VirtualIp> old) {
    Map<String, String> chosen = new HashMap<>();
    for (ChosenAddresses each : FixedAddressCheck.claim(draft, spec)) {
      if (each.vip() != null) {
        chosen.put(each.network().id(), each.network().withPrefix(each.vip()));
      }
    }
    List<Services.VirtualIp> vips = new ArrayList<>();
    if (ServiceSpecs.dnsrr(spec)) {
      return vips;
    }
    List<NetworkRecord> networks = new ArrayList<>();
    if (ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec))) {
      networks.add(draft.ingress());
    }
    ServiceSpecs.networks(spec).forEach(n -> networks.add(draft.network(n.target())));
    for (NetworkRecord network : networks) {
      Optional<Services.VirtualIp> kept =
          old.stream().filter(vip -> vip.networkId().equals(network.id())).findFirst();
      String address = chosen.get(network.id());
      vips.add(
          address != null
              ? new Services.VirtualIp(network.id(), address)
              : kept.orElseGet(() -> allocate(draft, network)));
    }
    return vips;
  }

  /**
   * The service's virtual IPs after an update, followed by those on removed networks: as in Swarm,
   * tasks from before the update keep their clients there until they are replaced. The same holds
   * for a virtual IP that becomes one of the {@link KeptAddresses}.
   *
   * @param updated with its new spec and kept addresses, and its old virtual IPs
   */
  static List<Services.VirtualIp> updatedVirtualIps(Draft draft, ServiceRecord updated) {
    List<Services.VirtualIp> vips = virtualIps(draft, updated.spec(), updated.virtualIps());
    Set<String> networks = new HashSet<>();
    ServiceSpecs.networks(updated.spec()).forEach(network -> networks.add(network.target()));
    KeptAddresses kept = updated.keptAddresses();
    updated.virtualIps().stream()
        .filter(vip -> !networks.contains(vip.networkId()) || (kept != null && kept.includes(vip)))
        .filter(vip -> !draft.network(vip.networkId()).ingress()) // clients use published ports
        .filter(vip -> isReached(draft, updated, vip))
        .forEach(vips::add);
    return vips;
  }

  /**
   * Whether a task of the service has an address on the virtual IP's network. If a slot waits for
   * that virtual IP, only its own task counts, and none on a lost node.
   */
  private static boolean isReached(Draft draft, ServiceRecord service, Services.VirtualIp vip) {
    KeptAddresses kept = service.keptAddresses();
    return draft.groups.tasksOfService(draft, service.id()).stream()
        .filter(
            task ->
                kept == null
                    || !kept.includes(vip)
                    || (task.slot() == kept.slot() && !task.isOnLostNode(draft.nodes)))
        .flatMap(task -> task.attachments().stream())
        .anyMatch(attachment -> attachment.networkId().equals(vip.networkId()));
  }

  /** Frees the virtual IPs that only outdated tasks needed, once these have ended. */
  static void freeUnreached(Draft draft) {
    for (ServiceRecord service : draft.groups.servicesOnRemovedNetworks(draft)) {
      int own = service.ownVirtualIps().size();
      List<Services.VirtualIp> vips = new ArrayList<>(service.virtualIps());
      if (vips.subList(own, vips.size()).removeIf(vip -> !isReached(draft, service, vip))) {
        ServiceRecord.Edit edit = service.new Edit();
        edit.virtualIps = List.copyOf(vips);
        draft.services = draft.services.plus(service.id(), edit.build(draft));
      }
    }
  }

  private static Services.VirtualIp allocate(Draft draft, NetworkRecord network) {
    Attachment attachment = draft.attach(network).orElseThrow(() -> full(network));
    return new Services.VirtualIp(network.id(), network.withPrefix(attachment.address()));
  }

  static Refusal full(NetworkRecord network) {
    return new Refusal(Outcome.Reason.NO_SPACE, Draft.exhausted(network));
  }

  /**
   * The networks that the service's tasks are attached to, beginning with the {@link
   * PublishNetwork}.
   */
  static List<NetworkRecord> taskNetworks(Draft draft, Services.ServiceSpec spec) {
    List<Services.NetworkAttachmentConfig> networks = ServiceSpecs.networks(spec);
    if (!networks.isEmpty()) {
      return draft.means(CommandFormat.PUBLISH_NETWORK)
          ? PublishNetwork.taskNetworks(spec, draft.networks)
          : PublishNetwork.overlays(spec, draft.networks);
    }
    return ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec))
        ? List.of(draft.ingress())
        : List.of();
  }

  /** Checks that the spec asks for nothing that tasks on the node's own network cannot have. */
  private static Services.NetworkAttachmentConfig host(Services.ServiceSpec spec) {
    // The Engine's words, with which a Swarm lets each task fail.
    String words =
        "container cannot be disconnected from host network or connected to host network";
    if (ServiceSpecs.attachments(spec).size() > 1) {
      throw Refusal.invalid(
          words + ": a service on the host network cannot be attached to other networks");
    }
    if (ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec))) {
      throw Refusal.invalid(
          words
              + ": its tasks listen on the nodes' own addresses, so omit the published ports or"
              + " publish them with mode=host");
    }
    return new Services.NetworkAttachmentConfig(ServiceSpecs.HOST, null, null);
  }

  /** Replaces the names of a spec's networks by IDs; refuses duplicates and unsuitable networks. */
  static List<Services.NetworkAttachmentConfig> resolve(Draft draft, Services.ServiceSpec spec) {
    List<Services.NetworkAttachmentConfig> resolved = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (Services.NetworkAttachmentConfig config : ServiceSpecs.attachments(spec)) {
      if (config.target().equals(ServiceSpecs.HOST)) {
        resolved.add(host(spec));
        continue;
      }
      if (NODE_LOCAL.contains(config.target())) {
        throw Refusal.invalid(
            ("a service cannot be attached to the node-local network %s: publish its ports with"
                    + " mode=host")
                .formatted(config.target()));
      }
      NodeLocalNetwork local =
          NodeLocalNetwork.find(draft.nodeLocalNetworks, draft.networks, config.target());
      if (local != null) {
        if (!ServiceSpecs.container(spec)) {
          throw Refusal.invalid(
              "network %s has the Docker Engine's driver %s: only containers can be on it, not process tasks"
                  .formatted(local.name(), local.request().driverOrBridge()));
        }
        refuseSecond(seen, local.id(), local.name());
        resolved.add(
            new Services.NetworkAttachmentConfig(
                local.id(), config.aliases(), config.driverOpts(), true));
        continue;
      }
      NetworkRecord network = draft.network(config.target());
      if (network.ingress()) {
        throw Refusal.invalid(
            "Service cannot be explicitly attached to the ingress network \"%s\""
                .formatted(network.name()));
      }
      if (network.swarm() != null) {
        throw Refusal.invalid(
            "network "
                + network.name()
                + " belongs to the Docker Swarm: create its services there");
      }
      refuseSecond(seen, network.id(), network.name());
      resolved.add(
          new Services.NetworkAttachmentConfig(
              network.id(), config.aliases(), config.driverOpts()));
    }
    return List.copyOf(resolved);
  }

  private static void refuseSecond(Set<String> seen, String id, String name) {
    if (!seen.add(id)) {
      throw Refusal.invalid("service is already attached to network " + name);
    }
  }
}
