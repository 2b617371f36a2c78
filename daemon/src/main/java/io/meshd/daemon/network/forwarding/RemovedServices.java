package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.KeptNetworks;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.pcollections.PMap;

/**
 * Keeps the virtual IPs and networks of removed services until their tasks have ended, so that each
 * connection lasts until its task closes it. The state forgets them at once and may reuse their
 * addresses; a new owner has priority. Not thread-safe. A daemon that starts in the meantime does
 * not know them.
 */
final class RemovedServices {
  private final KeptNetworks networks = new KeptNetworks();

  /** The state of the last pass, including what was kept then. */
  private ClusterState last = ClusterState.empty();

  /** The state, with the removed services and networks that ending tasks still need. */
  ClusterState keep(ClusterState newest) {
    ClusterState state = networks.keep(newest);
    last = RecordMap.removesAny(last.services(), state.services()) ? withRemoved(state) : state;
    return last;
  }

  private ClusterState withRemoved(ClusterState state) {
    Set<String> ending = new HashSet<>();
    for (TaskRecord task : state.tasks().values()) {
      if (ending(task) && last.tasks().containsKey(task.id())) {
        ending.add(task.serviceId());
      }
    }
    Set<String> taken = addresses(state);
    PMap<String, ServiceRecord> services = state.services();
    for (String id : ending) {
      ServiceRecord service = last.services().get(id);
      if (service != null
          && !services.containsKey(id)
          && addresses(service).stream().noneMatch(taken::contains)) {
        services = services.plus(id, service);
      }
    }
    return new ClusterState(
        state.version(),
        state.cluster(),
        state.nodes(),
        state.networks(),
        services,
        state.tasks(),
        state.endpoints(),
        state.nodeAddresses(),
        state.allocation(),
        PayloadStore.EMPTY,
        state.nodeLocalNetworks());
  }

  /** Whether the task still runs and should end. */
  static boolean ending(TaskRecord task) {
    return task.status().answers() && !task.wanted();
  }

  /** All addresses in use, each with its network. */
  private static Set<String> addresses(ClusterState state) {
    Set<String> all = new HashSet<>();
    state.services().values().forEach(service -> all.addAll(addresses(service)));
    state.tasks().values().forEach(task -> task.attachments().forEach(at -> all.add(key(at))));
    state.endpoints().values().forEach(endpoint -> all.add(key(endpoint.attachment())));
    state.nodeAddresses().values().forEach(node -> all.add(key(node.attachment())));
    return all;
  }

  private static List<String> addresses(ServiceRecord service) {
    return service.virtualIps().stream()
        .map(vip -> vip.networkId() + " " + vip.addr().substring(0, vip.addr().indexOf('/')))
        .toList();
  }

  private static String key(Attachment attachment) {
    return attachment.networkId() + " " + attachment.address();
  }
}
