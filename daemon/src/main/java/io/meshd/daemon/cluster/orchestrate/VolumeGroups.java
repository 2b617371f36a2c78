package io.meshd.daemon.cluster.orchestrate;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Chooses one node for the new services of a deploy that need each other's volumes, such as a
 * database, an application and the backup of both. The scheduler sees them one at a time, and would
 * give the first two different nodes.
 */
public final class VolumeGroups {
  private VolumeGroups() {}

  /** Services that are connected by the names of their volumes. */
  private record Group(List<ServiceRecord> services, Set<String> volumes) {}

  /**
   * @param state with the whole deploy applied, and without tasks of its new services
   * @param created the IDs of those services
   * @return node IDs by service ID, for the new services that are to start on a particular node
   */
  public static Map<String, String> place(ClusterState state, Set<String> created, Instant now) {
    Map<String, String> nodes = new HashMap<>();
    for (Group group : created.isEmpty() ? List.<Group>of() : groups(state)) {
      Multiset<String> users = HashMultiset.create();
      group.services.forEach(service -> users.addAll(Set.copyOf(volumes(service))));
      // One shared volume is no reason: its users follow its writer in any order.
      long shared = users.entrySet().stream().filter(volume -> volume.getCount() > 1).count();
      if (shared > 1 && group.services.stream().anyMatch(one -> created.contains(one.id()))) {
        place(state, group, created, now, nodes);
      }
    }
    return nodes;
  }

  private static void place(
      ClusterState state,
      Group group,
      Set<String> created,
      Instant now,
      Map<String, String> nodes) {
    VolumeWriters writers = new VolumeWriters(state);
    Set<String> withData = new HashSet<>();
    List<ServiceRecord> unplaced = new ArrayList<>();
    for (ServiceRecord service : group.services) {
      long slot =
          LocalVolumes.slotsInUse(state, service).stream()
              .findFirst()
              .orElse(LocalVolumes.firstSlot(service));
      SlotHold hold =
          SlotHold.of(writers, service, slot, writers.recorded(service, slot), List.of(), now);
      if (hold.held()) {
        hold.homes().forEach(home -> withData.add(home.nodeId()));
      }
      if (created.contains(service.id()) && (!hold.held() || hold.homes().isEmpty())) {
        unplaced.add(service);
      }
    }
    Map<String, Long> load =
        state.tasks().values().stream()
            .filter(TaskRecord::reachable)
            .collect(Collectors.groupingBy(TaskRecord::nodeId, Collectors.counting()));
    state.nodes().values().stream()
        .filter(node -> withData.isEmpty() || withData.equals(Set.of(node.id())))
        .sorted(
            Comparator.<NodeRecord>comparingLong(
                    node ->
                        load.getOrDefault(node.id(), 0L)
                            + Collections.frequency(nodes.values(), node.id()))
                .thenComparing(NodeRecord::id))
        .filter(node -> TargetFit.takesAll(state, unplaced, node, now))
        .findFirst()
        .ifPresent(node -> unplaced.forEach(service -> nodes.put(service.id(), node.id())));
  }

  private static List<Group> groups(ClusterState state) {
    List<Group> groups = new ArrayList<>();
    for (ServiceRecord service :
        state.services().values().stream()
            .filter(one -> LocalVolumes.areTracked(one) && ServiceSpecs.replicas(one.spec()) <= 1)
            .sorted(Comparator.comparing(ServiceRecord::name))
            .toList()) {
      Group joined = new Group(new ArrayList<>(List.of(service)), new HashSet<>(volumes(service)));
      for (Group other : List.copyOf(groups)) {
        if (!Collections.disjoint(other.volumes, joined.volumes)) {
          joined.services.addAll(other.services);
          joined.volumes.addAll(other.volumes);
          groups.remove(other);
        }
      }
      groups.add(joined);
    }
    return groups;
  }

  private static List<String> volumes(ServiceRecord service) {
    long slot = LocalVolumes.firstSlot(service);
    return SlotSource.of(service, slot, service.homes().get(slot)).stream()
        .filter(source -> source.kind().isNamedVolume())
        .map(source -> source.nameOn(service, slot, null))
        .toList();
  }
}
