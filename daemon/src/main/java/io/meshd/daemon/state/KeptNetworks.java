package io.meshd.daemon.state;

import io.meshd.ipam.Cidr;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.pcollections.PMap;

/**
 * Keeps removed networks, with the addresses there, until their last tasks have ended: a task talks
 * to others until it ends. The state forgets them at once and may reuse their subnets, which {@code
 * EndingNetworks} avoids; a new owner has priority. Not thread-safe. A daemon that starts in the
 * meantime does not know them.
 */
public final class KeptNetworks {
  /** The last state, including what was kept then. */
  private ClusterState last = ClusterState.empty();

  /** The state, with the removed networks that ending tasks still need. */
  public ClusterState keep(ClusterState state) {
    last = RecordMap.removesAny(last.networks(), state.networks()) ? withRemoved(state) : state;
    return last;
  }

  private ClusterState withRemoved(ClusterState state) {
    PMap<String, TaskRecord> tasks = state.tasks();
    PMap<String, NetworkRecord> networks = state.networks();
    Set<String> kept = new HashSet<>();
    for (TaskRecord task : state.tasks().values()) {
      TaskRecord before = last.tasks().get(task.id());
      if (!isEnding(task) || before == null) {
        continue;
      }
      List<Attachment> attachments =
          before.attachments().stream()
              .filter(at -> task.attachments().contains(at) || isFree(at.networkId(), state))
              .toList();
      if (!attachments.equals(task.attachments())) {
        attachments.forEach(at -> kept.add(at.networkId()));
        tasks = tasks.plus(task.id(), task.withAttachments(attachments));
      }
    }
    kept.removeAll(state.networks().keySet());
    for (String id : kept) {
      networks = networks.plus(id, Objects.requireNonNull(last.networks().get(id)));
    }
    PMap<String, NodeAddress> addresses = state.nodeAddresses();
    for (Map.Entry<String, NodeAddress> old : last.nodeAddresses().entrySet()) {
      if (kept.contains(old.getValue().attachment().networkId())) {
        addresses = addresses.plus(old.getKey(), old.getValue());
      }
    }
    return new ClusterState(
        state.version(),
        state.cluster(),
        state.nodes(),
        networks,
        state.services(),
        tasks,
        state.endpoints(),
        addresses,
        state.allocation(),
        state.payloads(),
        state.nodeLocalNetworks());
  }

  private static boolean isEnding(TaskRecord task) {
    return !task.status().state().terminal() && !task.wanted();
  }

  /** Whether the network was removed and no other has taken its subnet. */
  private boolean isFree(String networkId, ClusterState state) {
    NetworkRecord gone = last.networks().get(networkId);
    if (gone == null || state.networks().containsKey(networkId)) {
      return false;
    }
    List<Cidr> subnets = subnets(gone);
    return state.networks().values().stream()
        .noneMatch(
            network ->
                network.vni() == gone.vni()
                    || subnets(network).stream()
                        .anyMatch(subnet -> subnets.stream().anyMatch(subnet::overlaps)));
  }

  public static List<Cidr> subnets(NetworkRecord network) {
    return network.subnets().stream().map(subnet -> Cidr.parse(subnet.subnet())).toList();
  }
}
