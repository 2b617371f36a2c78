package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.api.UpdateState;
import io.meshd.daemon.state.ChosenAddresses;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reserves the {@link ChosenAddresses} of a service's previous spec until its update has ended, so
 * that it can be rolled back. Many commands allocate addresses, so this depends on the managers'
 * agreed format, not on that of the entry.
 */
final class RollbackAddresses {
  private RollbackAddresses() {}

  /** IDs of the networks on which the service's previous spec may have chosen addresses. */
  static List<String> networks(ServiceRecord service) {
    Services.ServiceSpec previous = service.previousSpec();
    return previous == null
            || (ChosenAddresses.virtualIps(previous).isEmpty() && !SlotAddresses.isUsedBy(previous))
        ? List.of()
        : ServiceSpecs.networks(previous).stream().map(one -> one.target()).toList();
  }

  /** The names of the services that reserve addresses of the network, by address. */
  static Map<String, String> on(Draft draft, NetworkRecord network) {
    Map<String, String> reserved = new HashMap<>();
    for (ServiceRecord service : draft.groups.servicesThatReserved(draft, network.id())) {
      Services.ServiceSpec previous = service.previousSpec();
      if (previous != null
          && isUpdating(draft, service)
          && CommandFormat.ofManagers(draft.nodes.values()) >= CommandFormat.ROLLBACK_ADDRESSES) {
        ChosenAddresses.on(network, previous)
            .all()
            .forEach(address -> reserved.put(address, service.name()));
      }
    }
    return reserved;
  }

  /** An update has no status until the leader has begun it, and needs none if all tasks stay. */
  private static boolean isUpdating(Draft draft, ServiceRecord service) {
    Services.UpdateStatus status = service.updateStatus();
    return status != null
        ? status.is(UpdateState.UPDATING) || status.is(UpdateState.PAUSED)
        : draft.groups.tasksOfService(draft, service.id()).stream()
            .anyMatch(
                task ->
                    !service.isUpToDate(task)
                        && !task.status().state().terminal()
                        && !task.isOnLostNode(draft.nodes));
  }
}
