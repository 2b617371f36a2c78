package io.meshd.daemon.state.volume;

import io.meshd.api.Services;
import io.meshd.api.settings.DisposableData;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.VolumeHome;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Judges a new spec of a service by where its slots have their data, before anything stops. */
public record SpecChange(ClusterState state, ServiceRecord old, Services.ServiceSpec spec) {

  /** Why a slot could not run with its data under the new spec, and what to do; or null. */
  public @Nullable String refusal(Instant now) {
    // Until a copy ends, nobody knows on which of its two nodes the slot will run.
    for (Map.Entry<Long, SlotMove> move : old.moves().entrySet()) {
      if (move.getValue().phase() == SlotMove.Phase.COPYING && changesConstraintsOrMounts()) {
        return "%1$s.%2$d is moving to %3$s, so its constraints and mounts cannot change: wait until the move has ended, or run `meshctl service move --cancel %1$s.%2$d`"
            .formatted(old.name(), move.getKey(), state.hostname(move.getValue().to()));
      }
    }
    ServiceRecord next = old.with(spec);
    Collection<Long> slots = judgedSlots(next);
    if (slots.isEmpty()) {
      return null;
    }
    VolumeWriters writers = new VolumeWriters(state);
    RunningSpecs running = new RunningSpecs(state, old);
    for (long slot : slots) {
      VolumeHome home = old.homes().get(slot);
      SlotHold before = SlotHold.of(writers, old, slot, home, List.of(), now);
      SlotHold after = SlotHold.of(writers, next, slot, home, List.of(), now);
      String name = old.name() + "." + slot;
      NodeRecord node = home == null ? null : home.node(state);
      boolean returns =
          home != null
              && !after.homes().equals(before.homes())
              && after.held()
              && after.sources().stream().anyMatch(source -> source.isLeftBehind(home))
              && after.requiredNode(state) != null;
      if (returns && after.reason() != SlotHold.Reason.AT_HOME) {
        return "%s would stop for a task that cannot start: it would be %s"
            .formatted(name, WaitingSlot.of(writers, next, slot, after, null).text());
      }
      String oldCopy = new OldCopyUse(writers, next, slot, after).refusal(running.of(slot));
      if (oldCopy != null) {
        return oldCopy;
      }
      if (after.reason() == before.reason()) {
        continue;
      }
      if (after.reason() == SlotHold.Reason.LEFT_BEHIND) {
        return "%1$s would start without the data in its %2$s, which stayed on %3$s when the slot moved: first move it back with its present data by `meshctl service move %1$s %3$s`; to use whatever %4$s has instead, such as a copy that you have made, run `meshctl service move --no-copy %1$s %4$s`"
            .formatted(
                name,
                after.describeSources(state, next, slot),
                WaitingSlot.leftOn(state, after),
                after.homes().getFirst().hostname(state));
      }
      if (after.reason() == SlotHold.Reason.EXCLUDED
          && node != null
          && !node.is(NodeCondition.LEFT)) {
        return "the new constraints exclude %s, where %s has its %s: first %s; if it can do without that data, add the label %s=true"
            .formatted(
                node.hostname(),
                name,
                after.describeSources(state, next, slot),
                WaitingSlot.howToMove(state, next, slot, after),
                DisposableData.KEY);
      }
    }
    return null;
  }

  /**
   * Why the leader must not restore that spec by itself, or null: a slot would start on an old copy
   * of a volume, or on the files of another writer. In the other cases of {@link #refusal} the slot
   * only waits for its data.
   */
  public @Nullable String rollbackRefusal(Instant now) {
    if (!changesMounts()) {
      return null;
    }
    ServiceRecord next = old.with(spec);
    VolumeWriters writers = new VolumeWriters(state);
    RunningSpecs running = new RunningSpecs(state, old);
    for (long slot : judgedSlots(next)) {
      SlotHold after = SlotHold.of(writers, next, slot, old.homes().get(slot), List.of(), now);
      String oldCopy = new OldCopyUse(writers, next, slot, after).refusal(running.of(slot));
      if (oldCopy != null) {
        return oldCopy;
      }
    }
    // A person gets only a warning if the service has no other node. Here nobody would read it.
    SecondWriter second = SecondWriter.of(state, next, now);
    return second != null && second.harmful() ? second.text() : null;
  }

  /** The homes of a service with disposable data are not kept up to date, so it has none. */
  private Collection<Long> judgedSlots(ServiceRecord next) {
    return LocalVolumes.areTracked(next) && !DisposableData.isSet(old.spec().labels())
        ? LocalVolumes.slotsInUse(state, next)
        : List.of();
  }

  private boolean changesConstraintsOrMounts() {
    return !Constraint.of(old.spec().taskTemplate()).equals(Constraint.of(spec.taskTemplate()))
        || changesMounts();
  }

  public boolean changesMounts() {
    return !ServiceSpecs.mounts(old.spec().taskTemplate())
        .equals(ServiceSpecs.mounts(spec.taskTemplate()));
  }

  /** Warns of further replicas that mount the source which a held slot has had for itself. */
  public List<String> warnings() {
    if (ServiceSpecs.replicas(old.spec()) > 1 || ServiceSpecs.replicas(spec) <= 1) {
      return List.of();
    }
    ServiceRecord next = old.with(spec);
    for (long slot : LocalVolumes.slotsInUse(state, old)) {
      VolumeHome home = old.homes().get(slot);
      List<SlotSource> shared =
          SlotSource.of(next, slot, home).stream()
              .filter(one -> one.writtenOn() != null && !SlotSource.hasSlotInName(one.mount()))
              .toList();
      if (home != null && !shared.isEmpty()) {
        return List.of(
            "only %s.%d stays with its %s on %s: further replicas share those files on that node, and get whatever any other node has under that name"
                .formatted(
                    old.name(),
                    slot,
                    SlotSource.describe(shared, next, slot, home.node(state)),
                    home.hostname(state)));
      }
    }
    return List.of();
  }
}
