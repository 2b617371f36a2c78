package io.meshd.daemon.state.machine;

import io.meshd.api.Networks;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.check.NetworkRequestCheck;
import io.meshd.daemon.state.format.Command;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Applies commands that create and remove {@link NodeLocalNetwork}s. */
final class NodeLocalTransitions {
  private NodeLocalTransitions() {}

  static String create(Draft draft, Command.CreateNodeLocalNetwork command) {
    Networks.CreateRequest request = command.request();
    NetworkRequestCheck.checkName(request.name());
    check(request);
    NetworkTransitions.refuseTakenName(draft, request.name());
    if (draft.networks.containsKey(command.id())
        || draft.nodeLocalNetworks.containsKey(command.id())) {
      throw Refusal.alreadyExists("network with ID " + command.id() + " already exists");
    }
    draft.nodeLocalNetworks =
        draft.nodeLocalNetworks.plus(
            command.id(), new NodeLocalNetwork(command.id(), draft.version(), draft.at(), request));
    return command.id();
  }

  /** Refuses what every Engine would refuse, before a task is rejected for it. */
  private static void check(Networks.CreateRequest request) {
    if (Boolean.TRUE.equals(request.ingress())) {
      throw Refusal.invalid("the ingress network must have the driver overlay");
    }
    if (Boolean.FALSE.equals(request.enableIpv4())) {
      throw Refusal.invalid("IPv4 cannot be disabled in a network of the scope swarm");
    }
    Networks.Ipam ipam = request.ipam();
    List<Networks.IpamConfig> pools =
        ipam == null || ipam.config() == null ? List.of() : ipam.config();
    for (Networks.IpamConfig pool : pools) {
      checkCidr("subnet", pool.subnet());
      checkCidr("range", pool.ipRange());
    }
    boolean ownSettings =
        !pools.isEmpty()
            || Boolean.TRUE.equals(request.enableIpv6())
            || (request.options() != null && !request.options().isEmpty())
            || (ipam != null && !usesDefaults(ipam));
    if (ownSettings && !request.configNetwork().isEmpty()) {
      throw Refusal.invalid(
          "network %s gets its addressing and driver options from %s: set them there"
              .formatted(request.name(), request.configNetwork()));
    }
  }

  private static boolean usesDefaults(Networks.Ipam ipam) {
    return Set.of("", "default").contains(NetworkRequestCheck.orEmpty(ipam.driver()))
        && (ipam.options() == null || ipam.options().isEmpty());
  }

  private static void checkCidr(String name, @Nullable String cidr) {
    if (cidr != null && !cidr.isEmpty()) {
      Object _ =
          NetworkRequestCheck.parse(
              name, cidr, text -> text.contains(":") ? Cidr6.parse(text) : Cidr.parse(text));
    }
  }

  /** Removes a network, unless a service or a task that is to run uses it. */
  static String remove(Draft draft, Command.RemoveNodeLocalNetwork command) {
    NodeLocalNetwork network = draft.nodeLocalNetworks.get(command.id());
    if (network == null) {
      throw Refusal.notFound("network", command.id());
    }
    for (ServiceRecord service : Draft.sorted(draft.services)) {
      if (network.isUsedBy(service.spec().taskTemplate())) {
        throw NetworkTransitions.inUse(network.id(), "service " + service.id());
      }
    }
    for (TaskRecord task : Draft.sorted(draft.tasks)) {
      if (task.wanted() && network.isUsedBy(task.spec())) {
        throw NetworkTransitions.inUse(network.id(), "task " + task.id());
      }
    }
    draft.nodeLocalNetworks = draft.nodeLocalNetworks.minus(network.id());
    return network.id();
  }
}
