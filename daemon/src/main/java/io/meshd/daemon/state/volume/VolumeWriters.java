package io.meshd.daemon.state.volume;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import io.meshd.api.settings.DisposableData;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.view.StartOrder;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds where the services of one state write to named volumes, so that other slots can follow
 * them. It reads all services when it is first asked, so make one for each state. Not thread-safe.
 */
public final class VolumeWriters {
  private final ClusterState state;

  // Made on first use: most decisions place no task with a volume.
  private @Nullable ListMultimap<String, User> byVolume;
  private @Nullable ListMultimap<String, User> byMovedVolume;
  private @Nullable RemovedVolumes removed;
  private @Nullable List<Move> moves;

  /** {@code home}: null until the service's first task has a node. */
  private record User(ServiceRecord service, @Nullable VolumeHome home, boolean writes) {}

  /** The move of a slot. */
  public record Move(ServiceRecord service, long slot, SlotMove move) {}

  public VolumeWriters(ClusterState state) {
    this.state = state;
  }

  public ClusterState state() {
    return state;
  }

  /**
   * The slot's stored home, or else the one that a removed service of its name had; or null. A job
   * or a reader does not return to a node from which all its volumes have been taken elsewhere.
   */
  public @Nullable VolumeHome recorded(ServiceRecord service, long slot) {
    VolumeHome stored = service.homes().get(slot);
    VolumeHome former = stored == null ? removed().find(service, slot) : null;
    if (former == null) {
      return stored;
    }
    List<SlotSource> sources = SlotSource.of(service, slot, null);
    return SlotSource.areSecondary(service, sources)
            && superseded(service, slot, former, sources).equals(sources)
        ? null
        : former;
  }

  /** Notes a task that has got a node since this state. */
  public void place(ServiceRecord service, long slot, String nodeId) {
    if (!service.homes().containsKey(slot)) {
      add(byVolume(), service, slot, VolumeHome.on(nodeId, null));
    }
  }

  /** The unfinished move of the slot, or of one of these sources; or null. */
  public @Nullable Move moveOf(ServiceRecord service, long slot, List<SlotSource> sources) {
    SlotMove own = service.moves().get(slot);
    if (own != null) {
      return new Move(service, slot, own);
    }
    for (Move other : sources.isEmpty() ? List.<Move>of() : moves()) {
      NodeRecord from = state.nodes().get(other.move.from());
      VolumeHome home = service.homes().get(slot);
      boolean elsewhere =
          home != null
              && !home.nodeId().equals(other.move.from())
              && !home.nodeId().equals(other.move.to());
      if (!elsewhere
          && sources.stream()
              .anyMatch(one -> other.move.volumes().contains(one.nameOn(service, slot, from)))) {
        return other;
      }
    }
    return null;
  }

  /** Whether some service mounts that source for writing. */
  boolean isWritten(SlotSource read) {
    return state.services().values().stream()
        .filter(other -> !DisposableData.isSet(other.spec().labels()))
        .flatMap(other -> ServiceSpecs.mounts(other.spec().taskTemplate()).stream())
        .anyMatch(
            mount ->
                !Boolean.TRUE.equals(mount.readOnly())
                    && Objects.equals(mount.source(), read.mount().source()));
  }

  /**
   * The nodes on which other services, also removed ones, have last written to these volumes. A job
   * counts only if no other kind of service writes there, because it may have run on any node.
   */
  List<VolumeHome> homesOf(ServiceRecord service, long slot, List<SlotSource> volumes) {
    Map<String, VolumeHome> found = new TreeMap<>();
    for (SlotSource volume : volumes) {
      String name = volume.nameOn(service, slot, null);
      List<User> placed = others(service, name).filter(one -> one.home != null).toList();
      List<User> lasting =
          placed.stream().filter(one -> !ServiceSpecs.job(one.service.spec())).toList();
      List<VolumeHome> homes = homes(lasting.isEmpty() ? placed : lasting);
      for (VolumeHome home : homes) {
        found.merge(home.key(state), home, VolumeWriters::stored);
      }
      for (VolumeHome former : Iterables.concat(removed().homesOf(name), movedTo(service, name))) {
        if (homes.stream().noneMatch(home -> replaces(home, former))) {
          found.merge(former.key(state), former, VolumeWriters::stored);
        }
      }
    }
    return List.copyOf(found.values());
  }

  /** Whether a present writer has left the node of a removed one, or has it under a new ID. */
  private boolean replaces(VolumeHome home, VolumeHome former) {
    String hostname = former.hostname(state);
    return !home.nodeId().equals(former.nodeId())
        && (home.hostname(state).equals(hostname)
            || home.oldCopies().containsKey(former.nodeId())
            || home.oldCopies().containsValue(hostname));
  }

  /** The nodes of the slots that only read these volumes, and so wait for a writer there. */
  List<VolumeHome> readersOf(ServiceRecord service, long slot, List<SlotSource> volumes) {
    Map<String, VolumeHome> found = new TreeMap<>();
    volumes.stream()
        .flatMap(volume -> users(service, volume.nameOn(service, slot, null)))
        .filter(user -> !user.writes)
        .flatMap(user -> Stream.ofNullable(user.home))
        .forEach(home -> found.putIfAbsent(home.key(state), home));
    return List.copyOf(found.values());
  }

  /**
   * The nodes on which other services write to a volume that the slot only reads, if none of them
   * is that home. The slot then sees nothing of what they write.
   */
  public List<VolumeHome> writersElsewhere(
      ServiceRecord service, long slot, VolumeHome home, SlotSource source) {
    List<VolumeHome> writers =
        source.hasData() || !source.kind().isNamedVolume()
            ? List.of()
            : homes(others(service, source.nameOn(service, slot, null)).toList());
    return writers.stream().anyMatch(one -> one.key(state).equals(home.key(state)))
        ? List.of()
        : writers;
  }

  /** Of two homes on one node, prefers one that is not merely a first task's. */
  private static VolumeHome stored(VolumeHome one, VolumeHome other) {
    return one.hostname() == null ? other : one;
  }

  /**
   * Checks the home of a job, or one that comes from a removed service of the same name. If another
   * service has one of its volumes elsewhere now, only a person knows which copy counts.
   *
   * @return the homes to choose from; empty if the recorded one stands
   */
  List<VolumeHome> successors(
      ServiceRecord service, long slot, VolumeHome recorded, List<SlotSource> sources) {
    boolean jobHasRun = ServiceSpecs.job(service.spec()) && recorded.mounts() != null;
    if (service.homes().containsKey(slot) && !jobHasRun) {
      return List.of();
    }
    Map<String, VolumeHome> found = new TreeMap<>();
    Stream.concat(
            homesOf(service, slot, superseded(service, slot, recorded, sources)).stream(),
            sources.stream()
                .filter(_ -> jobHasRun)
                .flatMap(source -> writersElsewhere(service, slot, recorded, source).stream()))
        .filter(home -> !home.nodeId().equals(recorded.nodeId()))
        .forEach(home -> found.putIfAbsent(home.key(state), home));
    List<VolumeHome> others = List.copyOf(found.values());
    return others.isEmpty() ? others : Stream.concat(Stream.of(recorded), others.stream()).toList();
  }

  /**
   * The homes to which other services have taken that volume from the node, whose own copy is then
   * old or gone. Empty if a service goes on writing to that copy.
   */
  List<VolumeHome> takenFrom(ServiceRecord service, long slot, SlotSource source, NodeRecord node) {
    String volume = source.nameOn(service, slot, null);
    return source.kind().isNamedVolume()
            && hasOldCopy(service, volume, node)
            && writersOn(service, volume, node).allMatch(one -> ServiceSpecs.job(one.spec()))
        ? homesOf(service, slot, List.of(source)).stream()
            .filter(home -> !home.key(state).equals(node.id()))
            .toList()
        : List.of();
  }

  /** The volumes of which that home has only the copy that another service has left. */
  private List<SlotSource> superseded(
      ServiceRecord service, long slot, VolumeHome home, List<SlotSource> sources) {
    NodeRecord node = home.node(state);
    return sources.stream()
        .filter(source -> source.kind().isNamedVolume())
        .filter(one -> node != null && hasOldCopy(service, one.nameOn(service, slot, null), node))
        .toList();
  }

  private boolean hasOldCopy(ServiceRecord service, String volume, NodeRecord node) {
    return removed().hasOldCopy(volume, node)
        || movedTo(service, volume).stream().anyMatch(one -> one.superseded(node.id(), volume))
        || homes(others(service, volume).toList()).stream().anyMatch(one -> one.hasOldCopyOn(node));
  }

  /** The other services that write to the volume on that node. */
  public Stream<ServiceRecord> writersOn(ServiceRecord service, String volume, NodeRecord node) {
    return others(service, volume)
        .filter(writer -> writer.home != null && writer.home.nodeId().equals(node.id()))
        .map(User::service);
  }

  /** Whether a service whose first task has no node yet writes to one of these volumes. */
  boolean hasUnplacedWriter(ServiceRecord service, long slot, List<SlotSource> volumes) {
    return volumes.stream()
        .flatMap(volume -> others(service, volume.nameOn(service, slot, null)))
        .anyMatch(writer -> writer.home == null);
  }

  private Stream<User> others(ServiceRecord service, String volume) {
    return users(service, volume).filter(User::writes);
  }

  private Stream<User> users(ServiceRecord service, String volume) {
    return byVolume().get(volume).stream().filter(one -> !one.service.id().equals(service.id()));
  }

  private static List<VolumeHome> homes(List<User> writers) {
    return writers.stream().flatMap(writer -> Stream.ofNullable(writer.home)).toList();
  }

  private ListMultimap<String, User> byVolume() {
    ListMultimap<String, User> all = byVolume;
    if (all != null) {
      return all;
    }
    all = ArrayListMultimap.create();
    Set<String> begun = new HashSet<>();
    for (TaskRecord task : state.tasks().values()) {
      ServiceRecord service = state.services().get(task.serviceId());
      // A writer that waits for another service may be waiting for its own follower.
      if (!task.nodeId().isEmpty() || StartOrder.waits(task)) {
        begun.add(task.serviceId());
      }
      // A first task has no home until it has started.
      if (service != null && task.reachable() && !service.homes().containsKey(task.slot())) {
        add(all, service, task.slot(), VolumeHome.on(task.nodeId(), null));
      }
    }
    for (ServiceRecord service : state.services().values()) {
      for (Map.Entry<Long, VolumeHome> home : service.homes().entrySet()) {
        add(all, service, home.getKey(), home.getValue());
      }
      if (service.homes().isEmpty()
          && !begun.contains(service.id())
          && !ServiceSpecs.job(service.spec())
          && ServiceSpecs.replicas(service.spec()) > 0) {
        add(all, service, 1, null);
      }
    }
    byVolume = all;
    return all;
  }

  private void add(
      ListMultimap<String, User> all, ServiceRecord service, long slot, @Nullable VolumeHome home) {
    NodeRecord node = home == null ? null : home.node(state);
    for (SlotSource source :
        LocalVolumes.areTracked(service)
            ? SlotSource.of(service, slot, home)
            : List.<SlotSource>of()) {
      boolean scaledAway = !source.own() && ServiceSpecs.replicas(service.spec()) <= 1;
      if (!scaledAway
          && source.kind().isNamedVolume()
          && (home == null || source.wasMounted(home))) {
        all.put(
            source.nameOn(service, slot, node),
            new User(service, placeOf(source, home), source.hasData()));
      }
    }
  }

  /** The slot's home, or the node on which it has left that source behind. */
  private @Nullable VolumeHome placeOf(SlotSource source, @Nullable VolumeHome home) {
    String id = source.writtenOn();
    return home == null || id == null || !source.isLeftBehind(home)
        ? home
        : VolumeHome.on(id, home.hostnameOfCopy(state, id));
  }

  /** Where other services have moved that volume, also if their specs no longer mount it. */
  private List<VolumeHome> movedTo(ServiceRecord service, String volume) {
    if (byMovedVolume == null) {
      ListMultimap<String, User> all = ArrayListMultimap.create();
      for (ServiceRecord one : state.services().values()) {
        one.homes()
            .forEach(
                (slot, home) ->
                    new OwnSources(one, slot)
                        .moved(home)
                        .forEach(name -> all.put(name, new User(one, home, true))));
      }
      byMovedVolume = all;
    }
    return homes(
        byMovedVolume.get(volume).stream()
            .filter(one -> !one.service.id().equals(service.id()))
            .toList());
  }

  private RemovedVolumes removed() {
    RemovedVolumes known = removed == null ? new RemovedVolumes(state) : removed;
    removed = known;
    return known;
  }

  private List<Move> moves() {
    List<Move> all = moves;
    if (all == null) {
      all =
          state.services().values().stream()
              .flatMap(
                  service ->
                      service.moves().entrySet().stream()
                          .map(one -> new Move(service, one.getKey(), one.getValue())))
              .sorted(Comparator.comparing(one -> one.move.id()))
              .toList();
      moves = all;
    }
    return all;
  }
}
