package io.meshd.daemon.rest.volume;

import io.meshd.api.Containers;
import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.OwnSources;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a manager's state says about one source on one node.
 *
 * @param source the name of a volume, or a path, without templates
 * @param slotNode the ID of the node that has the slot now
 */
record VolumeClaim(
    Kind kind, String source, String nodeId, String hostname, String service, String slotNode) {

  /** The strongest claim comes first. */
  enum Kind {
    HOLDS,
    /** A task that has not ended mounts it. */
    TASK,
    /** A slot mounts it on its last node, but is not held by it. */
    MOUNTED,
    LEFT,
    SUPERSEDED
  }

  /** A machine that has joined again has another ID, so it is recognized by its hostname. */
  boolean isOn(NodeRecord node, ClusterState state) {
    NodeRecord own = state.nodes().get(nodeId);
    return node.id().equals(nodeId)
        || (node.hostname().equals(hostname) && (own == null || own.lost()));
  }

  static List<VolumeClaim> all(ClusterState state, Instant now) {
    Finder finder =
        new Finder(state, new VolumeWriters(state), now, new ArrayList<>(), new HashMap<>());
    Map<String, List<TaskRecord>> tasks =
        state.tasks().values().stream()
            .sorted(Comparator.comparing(TaskRecord::createdAt).reversed())
            .collect(Collectors.groupingBy(TaskRecord::serviceId));
    for (ServiceRecord service : state.services().values()) {
      service.homes().forEach((slot, home) -> finder.addHome(service, slot, home));
      if (LocalVolumes.areTracked(service)) {
        finder.addHolds(service, tasks.getOrDefault(service.id(), List.of()));
      }
    }
    state.tasks().values().forEach(finder::addTask);
    return finder.found;
  }

  private record Finder(
      ClusterState state,
      VolumeWriters writers,
      Instant now,
      List<VolumeClaim> found,
      Map<String, Set<Long>> slotsInUse) {

    /** A slot without a home of its own may wait for the volume of another or a removed service. */
    void addHolds(ServiceRecord service, List<TaskRecord> tasks) {
      Set<Long> slots = new TreeSet<>(service.homes().keySet());
      slots.addAll(service.moves().keySet());
      tasks.stream().filter(TaskRecord::wanted).forEach(task -> slots.add(task.slot()));
      if (slots.isEmpty()) {
        slots.add(LocalVolumes.firstSlot(service));
      }
      slots.removeIf(slot -> isScaledAway(service, slot));
      for (long slot : slots) {
        List<TaskRecord> own = tasks.stream().filter(task -> task.slot() == slot).toList();
        SlotHold hold =
            SlotHold.of(writers, service, slot, writers.recorded(service, slot), own, now);
        SlotMove move = service.moves().get(slot);
        Stream.concat(
                hold.homes().stream().filter(_ -> hold.held()),
                Stream.ofNullable(move).map(one -> VolumeHome.on(one.to(), null)))
            .forEach(home -> addHold(service, slot, home, hold.sources()));
      }
    }

    /** Whether the service runs with fewer replicas now, and without that slot. */
    private boolean isScaledAway(ServiceRecord service, long slot) {
      long replicas = ServiceSpecs.replicas(service.spec());
      return replicas > 0
          && service.homes().size() > replicas
          && service.jobStatus() == null
          && service.homes().containsKey(slot)
          && !service.moves().containsKey(slot)
          && !slotsInUse
              .computeIfAbsent(
                  service.id(), _ -> Set.copyOf(LocalVolumes.slotsInUse(state, service)))
              .contains(slot);
    }

    private void addHold(
        ServiceRecord service, long slot, VolumeHome home, List<SlotSource> sources) {
      for (SlotSource source : sources) {
        String name = source.nameOn(service, slot, home.node(state));
        add(Kind.HOLDS, name, home, service, home);
        // A slot that mounts a source which it has left behind waits for the data there.
        String id = source.writtenOn();
        if (id != null && home.oldCopies().containsKey(id)) {
          add(Kind.HOLDS, name, VolumeHome.on(id, home.hostnameOfCopy(state, id)), service, home);
        }
      }
    }

    void addHome(ServiceRecord service, long slot, VolumeHome home) {

      if (!isScaledAway(service, slot)) {
        addHold(service, slot, home, SlotHold.ownSources(state, service, slot, home));
      }
      Set<String> written = new TreeSet<>(home.ownSources().keySet());
      for (Containers.Mount mount : volumes(service.spec().taskTemplate())) {
        String source = String.valueOf(mount.source());
        if (!isScaledAway(service, slot)) {
          add(Kind.MOUNTED, name(source, service, slot, home.nodeId()), home, service, home);
        }
        boolean copied =
            home.oldCopies().keySet().stream()
                .anyMatch(id -> home.superseded(id, name(source, service, slot, id)));
        if (copied || !Boolean.TRUE.equals(mount.readOnly())) {
          written.add(source);
        }
      }
      for (String source : written) {
        Set<String> nodes = new TreeSet<>(home.oldCopies().keySet());
        nodes.add(home.ownSources().getOrDefault(source, home.nodeId()));
        for (String id : nodes) {
          String name = name(source, service, slot, id);
          VolumeHome there = VolumeHome.on(id, home.hostnameOfCopy(state, id));
          add(home.superseded(id, name) ? Kind.SUPERSEDED : Kind.LEFT, name, there, service, home);
        }
      }
    }

    void addTask(TaskRecord task) {
      ServiceRecord service = state.services().get(task.serviceId());
      VolumeHome home = service == null ? null : service.homes().get(task.slot());
      boolean ended = task.status().state().terminal();
      for (Containers.Mount mount : volumes(task.spec())) {
        String id = task.nodeId();
        String name = name(String.valueOf(mount.source()), service, task.slot(), id);
        boolean hasLeftData =
            service != null
                && !Boolean.TRUE.equals(mount.readOnly())
                && (home == null || !home.superseded(id, name));
        if (!id.isEmpty() && (!ended || hasLeftData)) {
          Kind kind = ended ? Kind.LEFT : Kind.TASK;
          found.add(new VolumeClaim(kind, name, id, state.hostname(id), task.serviceName(), id));
        }
      }
    }

    private void add(
        Kind kind, String source, VolumeHome place, ServiceRecord service, VolumeHome home) {
      found.add(
          new VolumeClaim(
              kind, source, place.nodeId(), place.hostname(state), service.name(), home.nodeId()));
    }

    private String name(String source, @Nullable ServiceRecord service, long slot, String nodeId) {
      return service == null
          ? source
          : new OwnSources(service, slot).filled(source, state.nodes().get(nodeId));
    }

    private static List<Containers.Mount> volumes(Services.TaskSpec spec) {
      return ServiceSpecs.mounts(spec).stream()
          .filter(mount -> "volume".equalsIgnoreCase(mount.type()) && SlotSource.isStorage(mount))
          .toList();
    }
  }
}
