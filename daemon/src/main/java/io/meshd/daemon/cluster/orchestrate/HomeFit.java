package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.FixedText;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.volume.OldCopyUse;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.VolumeWriters;
import io.meshd.daemon.state.volume.WaitingSlot;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a stop-first update from stopping a task whose replacement cannot run on the node with its
 * data, and any update from mounting an old copy there. The update fails instead, as for an image
 * that {@link EarlyPulls} cannot get.
 */
record HomeFit(
    VolumeWriters writers, ServiceRecord service, Plan plan, NodePicker picker, VolumeHomes homes) {
  /** The same deploy may be about to free the capacity or the port. */
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  private static final String UNFIT = FixedText.NO_FIT_WITH_DATA.text();

  /** Why the slot's task must not be replaced now, or null. */
  @Nullable String obstacle(Slot slot) {
    ClusterState state = writers.state();
    TaskRecord old = slot.live.size() == 1 ? slot.live.getFirst() : null;
    if (old == null
        || !old.status().started()
        || (service.isUpToDate(old) && !Constraint.newlyExclude(state, service, old))) {
      return null;
    }
    SlotHold hold = homes.of(slot);
    // Of rival homes, the slot's own is the first.
    boolean hasOneHome =
        hold.homes().size() == 1
            || (hold.reason() == SlotHold.Reason.SEVERAL_HOMES && homes.hasHome(slot));
    NodeRecord home = hasOneHome ? hold.homes().getFirst().node(state) : null;
    String why =
        home == null || !home.id().equals(old.nodeId()) ? null : why(slot, hold, old, home);
    if (home == null || why == null) {
      return null;
    }
    picker.watchEverything();
    return "%s, %s: %s".formatted(UNFIT, home.hostname(), why);
  }

  private @Nullable String why(Slot slot, SlotHold hold, TaskRecord old, NodeRecord home) {
    // Another service may have moved without a copy since the API has accepted the update.
    String oldCopy = new OldCopyUse(writers, service, slot.number, hold).refusal(service.asOf(old));
    if (oldCopy != null || homes.startsFirst(slot)) {
      return oldCopy;
    }
    return switch (hold.reason()) {
      case AT_HOME -> picker.obstacleInPlaceOf(old, service, home);
      case PAUSED -> "it is paused";
      case EXCLUDED ->
          "the constraints exclude it; "
              + WaitingSlot.howToMove(writers.state(), service, slot.number, hold);
      case LEFT_BEHIND, SEVERAL_HOMES ->
          WaitingSlot.of(writers, service, slot.number, hold, null).error();
      default -> null;
    };
  }

  /** The {@link #obstacle}, once it has lasted. */
  @Nullable String failure(Slot slot) {
    String why = obstacle(slot);
    String started = service.runningUpdate();
    return why != null && started != null && plan.hasPassed(plan.time(started).plus(PATIENCE))
        ? why
        : null;
  }
}
