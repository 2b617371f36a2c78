package io.meshd.daemon.state.volume;

import io.meshd.api.SourceKind;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.VolumeHome;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether a slot may leave the node with its data. The scheduler, updates, rebalancing, doctor and
 * the metrics all go by {@link #of}.
 *
 * <p>A slot is <b>held</b> if it mounts a local source that it has written to as its own, or
 * follows a volume that another service writes. It runs where that data is, or waits, until a
 * person says otherwise. Replicas that share a volume, and readers, stay through updates and
 * crashes, but leave a node that is drained, excluded or lost.
 *
 * @param homes where the data is: one node, none if the slot has no data, or several to choose from
 * @param sources those that hold the slot
 * @param until when a wait ends by itself; null if it does not
 */
public record SlotHold(
    Reason reason,
    boolean held,
    List<VolumeHome> homes,
    List<SlotSource> sources,
    @Nullable Instant until) {

  /** A node without an Engine is lost after this time, which covers an upgrade of Docker. */
  private static final Duration ENGINE_WAIT = Duration.ofMinutes(2);

  /** That of a slot without local data. */
  public static final SlotHold NO_DATA =
      new SlotHold(Reason.NO_DATA, false, List.of(), List.of(), null);

  /** Why the slot may leave, or what it waits for. */
  public enum Reason {
    NO_DATA,
    /** {@code service rebalance --force} has stopped its task. */
    RELEASED,
    /** It is not held and its node is unavailable, or the cluster's volume wait is over. */
    GIVEN_UP,
    /** Nothing is wrong with the node, though it may lack capacity. */
    AT_HOME,
    PAUSED,
    DRAINED,
    DOWN,
    NO_ENGINE,
    /** The node has left, was removed, or has not joined since an import. */
    NOT_IN_CLUSTER,
    /** The constraints exclude the node. */
    EXCLUDED,
    /** The spec mounts a source whose data has stayed on a node that the slot has left. */
    LEFT_BEHIND,
    SEVERAL_HOMES,
    /** The service that writes to its volume has not got a node yet. */
    WRITER_FIRST,
    /** A move of this slot, or of a volume that it mounts, has not ended. */
    MOVING
  }

  /**
   * @param recorded the slot's own home, or null
   * @param tasks the slot's, the newest first
   */
  public static SlotHold of(
      VolumeWriters cluster,
      ServiceRecord service,
      long slot,
      @Nullable VolumeHome recorded,
      List<TaskRecord> tasks,
      Instant now) {
    ClusterState state = cluster.state();
    List<SlotSource> local = SlotSource.of(service, slot, recorded);
    if (service.moves().containsKey(slot) || cluster.moveOf(service, slot, local) != null) {
      return new SlotHold(Reason.MOVING, true, Stream.ofNullable(recorded).toList(), local, null);
    }
    if (local.isEmpty()) {
      return NO_DATA;
    }
    List<SlotSource> behind =
        local.stream().filter(one -> recorded != null && one.isLeftBehind(recorded)).toList();
    if (recorded != null && !behind.isEmpty()) {
      VolumeHome former = formerHome(state, service, recorded, local);
      return former != null
          ? onNode(state, service, former, behind, true, tasks, now)
          : new SlotHold(Reason.LEFT_BEHIND, true, List.of(recorded), behind, null);
    }
    if (recorded != null && isReleased(service, recorded, tasks)) {
      return new SlotHold(Reason.RELEASED, false, List.of(recorded), local, null);
    }
    boolean earlierRules = recorded != null && hasEarlierRules(state, recorded, tasks);
    List<SlotSource> own = recorded == null ? List.of() : own(recorded, local, earlierRules);
    // More replicas must not settle a dispute over the home of a service that is created again.
    boolean returns =
        !service.homes().containsKey(slot) && !SlotSource.areSecondary(service, local);
    List<VolumeHome> rivals =
        recorded != null && (returns || !own.isEmpty())
            ? cluster.successors(service, slot, recorded, local)
            : List.of();
    if (!rivals.isEmpty()) {
      return new SlotHold(Reason.SEVERAL_HOMES, true, rivals, local, null);
    }
    if (recorded != null && !own.isEmpty()) {
      return onNode(state, service, recorded, own, true, tasks, now);
    }
    boolean imported = recorded != null && recorded.mounts() == null;
    List<SlotSource> used =
        local.stream()
            .filter(source -> !earlierRules || source.kind() != SourceKind.PLUGIN)
            .filter(source -> source.writable() || imported || cluster.isWritten(source))
            .toList();
    SlotHold staying =
        recorded == null || used.isEmpty()
            ? NO_DATA
            : onNode(state, service, recorded, used, false, tasks, now);
    // A person may have chosen a home at which the slot has not run yet.
    boolean chosen = recorded != null && recorded.mounts() == null && !staying.mayLeave();
    return chosen
        ? staying
        : Objects.requireNonNullElse(
            follow(cluster, service, slot, recorded, local, tasks, now), staying);
  }

  /**
   * The node to which a rollback leads after an update has changed both the constraints and the
   * sources: it has all of the spec's data, and the constraints allow it in place of the home.
   */
  private static @Nullable VolumeHome formerHome(
      ClusterState state, ServiceRecord service, VolumeHome home, List<SlotSource> local) {
    List<String> nodes =
        local.stream().flatMap(one -> Stream.ofNullable(one.writtenOn())).distinct().toList();
    NodeRecord node = nodes.size() == 1 ? state.nodes().get(nodes.getFirst()) : null;
    VolumeHome former = node == null ? null : VolumeHome.on(node.id(), node.hostname());
    return former != null && isExcluded(state, service, home) && !isExcluded(state, service, former)
        ? former
        : null;
  }

  /** The sources by which a slot with that record is held; empty if it is not. */
  public static List<SlotSource> ownSources(
      ClusterState state, ServiceRecord service, long slot, VolumeHome home) {
    return own(home, SlotSource.of(service, slot, home), hasEarlierRules(state, home, List.of()));
  }

  private static List<SlotSource> own(
      VolumeHome home, List<SlotSource> local, boolean earlierRules) {
    return local.stream()
        .filter(source -> source.isWrittenAt(home))
        .filter(one -> !earlierRules || one.writtenOn() != null || one.isKnownToBeLocal(home))
        .toList();
  }

  /** Whether the node may yet report that what looks like a local directory is shared storage. */
  private static boolean hasEarlierRules(
      ClusterState state, VolumeHome home, List<TaskRecord> tasks) {
    NodeRecord node = state.nodes().get(home.nodeId());
    return (node != null && !node.knows(CommandFormat.HELD_SLOTS))
        || tasks.stream()
            .anyMatch(
                task ->
                    task.nodeId().equals(home.nodeId())
                        && task.status().started()
                        && !task.status().hasSourceKinds());
  }

  private static boolean isReleased(
      ServiceRecord service, VolumeHome home, List<TaskRecord> tasks) {
    return tasks.stream()
        .filter(task -> !task.nodeId().isEmpty())
        .findFirst()
        .filter(last -> last.id().equals(home.releasedTask()))
        .filter(last -> service.isUpToDate(last) && !RestartTiming.endedByItself(last))
        .isPresent();
  }

  /** Null unless a job, or a single replica that has not used its volumes yet, follows them. */
  private static @Nullable SlotHold follow(
      VolumeWriters cluster,
      ServiceRecord service,
      long slot,
      @Nullable VolumeHome recorded,
      List<SlotSource> local,
      List<TaskRecord> tasks,
      Instant now) {
    ClusterState state = cluster.state();
    List<SlotSource> volumes = local.stream().filter(one -> one.kind().isNamedVolume()).toList();
    boolean job = ServiceSpecs.job(service.spec());
    boolean isNew = recorded == null || local.stream().noneMatch(one -> one.wasMounted(recorded));
    if (volumes.isEmpty() || !(job || (isNew && ServiceSpecs.replicas(service.spec()) <= 1))) {
      return null;
    }
    List<VolumeHome> homes =
        cluster.homesOf(service, slot, volumes).stream()
            .filter(home -> !isExcluded(state, service, home))
            .toList();
    if (homes.size() == 1) {
      return onNode(state, service, homes.getFirst(), volumes, true, tasks, now);
    }
    if (homes.size() > 1) {
      return recorded != null && !isNew
          ? null
          : new SlotHold(Reason.SEVERAL_HOMES, true, homes, volumes, null);
    }
    List<VolumeHome> rivals = isNew ? oldCopyRivals(cluster, service, slot, volumes) : List.of();
    if (!rivals.isEmpty()) {
      return new SlotHold(Reason.SEVERAL_HOMES, true, rivals, volumes, null);
    }
    if (SlotSource.areSecondary(service, volumes)) {
      return cluster.hasUnplacedWriter(service, slot, volumes)
          ? new SlotHold(Reason.WRITER_FIRST, true, List.of(), volumes, null)
          : null;
    }
    // A stack's services are created in any order. A reader has no data, so it holds nobody.
    List<VolumeHome> readers = cluster.readersOf(service, slot, volumes);
    SlotHold beside =
        readers.size() == 1
            ? onNode(state, service, readers.getFirst(), volumes, false, tasks, now)
            : null;
    return beside != null && beside.reason == Reason.AT_HOME ? beside : null;
  }

  /** The allowed nodes from which these volumes were moved, with those that have them now. */
  private static List<VolumeHome> oldCopyRivals(
      VolumeWriters cluster, ServiceRecord service, long slot, List<SlotSource> volumes) {
    ClusterState state = cluster.state();
    Map<String, VolumeHome> rivals = new TreeMap<>();
    if (cluster.homesOf(service, slot, volumes).isEmpty()) {
      return List.of();
    }
    for (NodeRecord node : state.presentNodes()) {
      VolumeHome old = VolumeHome.on(node.id(), node.hostname());
      if (!isExcluded(state, service, old)) {
        volumes.stream()
            .flatMap(volume -> cluster.takenFrom(service, slot, volume, node).stream())
            .flatMap(present -> Stream.of(old, present))
            .forEach(home -> rivals.putIfAbsent(home.key(state), home));
      }
    }
    return List.copyOf(rivals.values());
  }

  private static SlotHold onNode(
      ClusterState state,
      ServiceRecord service,
      VolumeHome home,
      List<SlotSource> sources,
      boolean held,
      List<TaskRecord> tasks,
      Instant now) {
    NodeRecord node = home.node(state);
    boolean excluded = isExcluded(state, service, home);
    Reason reason = condition(service, node);
    Duration wait = held ? SwarmSettings.volumeWait(state) : Duration.ZERO;
    Instant until = null;
    boolean over = false;
    if (wait != null && reason == Reason.NO_ENGINE) {
      wait = wait.plus(ENGINE_WAIT);
    }
    if (wait != null
        && (reason == Reason.NO_ENGINE || reason == Reason.DOWN || reason == Reason.NOT_IN_CLUSTER)
        && !home.nodeId().isEmpty()) {
      until = lostSince(node, tasks, now).plus(wait);
      // No wait at all does not go by the clock, because another leader's may have been ahead.
      over = wait.isZero() || !until.isAfter(now);
    }
    boolean unavailable =
        excluded || reason == Reason.NOT_IN_CLUSTER || (node != null && node.drained());
    if (over || (unavailable && !held)) {
      return new SlotHold(Reason.GIVEN_UP, held, List.of(home), sources, null);
    }
    return new SlotHold(excluded ? Reason.EXCLUDED : reason, held, List.of(home), sources, until);
  }

  private static Reason condition(ServiceRecord service, @Nullable NodeRecord node) {
    if (node == null || node.is(NodeCondition.LEFT)) {
      return Reason.NOT_IN_CLUSTER;
    }
    if (node.status() == NodeRecord.NodeState.DOWN) {
      return Reason.DOWN;
    }
    if (!node.runsContainers() && ServiceSpecs.container(service.spec())) {
      return Reason.NO_ENGINE;
    }
    return node.drained() ? Reason.DRAINED : node.active() ? Reason.AT_HOME : Reason.PAUSED;
  }

  /** A removed node has no record, so the wait began with the slot's pending task. */
  private static Instant lostSince(@Nullable NodeRecord node, List<TaskRecord> tasks, Instant now) {
    if (node != null) {
      return Times.parse(node.updatedAt(), now);
    }
    return tasks.isEmpty() || !tasks.getFirst().nodeId().isEmpty()
        ? now
        : Times.parse(tasks.getFirst().createdAt(), now);
  }

  /** A node has no engine labels while its Engine restarts, and only a name after its removal. */
  private static boolean isExcluded(ClusterState state, ServiceRecord service, VolumeHome home) {
    List<String> all = Constraint.of(service.spec().taskTemplate());
    NodeRecord node = home.node(state);
    if (node == null) {
      return all.stream().anyMatch(text -> Constraint.parse(text).excludes(home));
    }
    return !Constraint.allMatch(
        all.stream()
            .filter(
                text ->
                    node.runsContainers()
                        || !text.strip().toLowerCase(Locale.ROOT).startsWith("engine."))
            .toList(),
        node);
  }

  /** Its sources for a message, such as "local volume rows". */
  String describeSources(ClusterState state, ServiceRecord service, long slot) {
    NodeRecord node = homes.isEmpty() ? null : homes.getFirst().node(state);
    return SlotSource.describe(sources, service, slot, node);
  }

  /** Whether any node will do for the slot's next task. */
  public boolean mayLeave() {
    return reason == Reason.NO_DATA || reason == Reason.RELEASED || reason == Reason.GIVEN_UP;
  }

  /** The only node that the slot's next task may get, or null. It may be unable to take it. */
  public @Nullable NodeRecord requiredNode(ClusterState state) {
    return switch (reason) {
      case AT_HOME, PAUSED, DRAINED, DOWN, NO_ENGINE -> homes.getFirst().node(state);
      case NO_DATA,
          RELEASED,
          GIVEN_UP,
          NOT_IN_CLUSTER,
          EXCLUDED,
          LEFT_BEHIND,
          SEVERAL_HOMES,
          WRITER_FIRST,
          MOVING ->
          null;
    };
  }
}
