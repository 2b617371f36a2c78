package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Services;
import io.meshd.daemon.state.FixedText;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a stop-first update from stopping a task whose replacement cannot run on the node with its
 * data. The update fails instead, as for an image that {@link EarlyPulls} cannot get.
 */
record HomeFit(ServiceRecord service, Plan plan, NodePicker picker, VolumeHomes homes) {
  /** The same deploy may be about to free the capacity or the port. */
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  private static final String UNFIT = FixedText.NO_FIT_WITH_DATA.text();

  /** The part of an update's message that says why no task was stopped; null if it has none. */
  static @Nullable String causeIn(Services.@Nullable UpdateStatus update) {
    String message = update == null ? "" : Objects.requireNonNullElse(update.message(), "");
    int start = message.indexOf(UNFIT);
    return start < 0 ? ImagePull.failureIn(update) : message.substring(start);
  }

  /** Why the slot's task must not stop now, or null. */
  @Nullable String obstacle(Slot slot) {
    Services.UpdateConfig config = service.updateConfig();
    TaskRecord old = slot.live.size() == 1 ? slot.live.getFirst() : null;
    if (old == null
        || !old.status().started()
        || service.isUpToDate(old)
        || (config != null && config.startsFirst())) {
      return null;
    }
    NodeRecord home = homes.required(slot);
    if (home == null || !home.id().equals(old.nodeId()) || homes.waitFor(home, slot) != null) {
      return null;
    }
    String why = home.active() ? picker.obstacleInPlaceOf(old, service, home) : "it is paused";
    if (why == null) {
      return null;
    }
    picker.watchEverything();
    return "%s, %s: %s".formatted(UNFIT, home.hostname(), why);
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
