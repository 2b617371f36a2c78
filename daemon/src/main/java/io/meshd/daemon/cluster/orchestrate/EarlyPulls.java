package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.FixedText;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Lets a stop-first update have its new image pulled before it stops a task.
 *
 * <p>The node that the replacement would get is asked, which normally is the old task's. If it
 * fails, the other candidates are asked, twice as many each time, because a locally built image may
 * exist on only some. The slot has failed when all have. Requests and results are {@link
 * ImagePull}s in the service's record, so no task exists early, and a new leader continues.
 */
final class EarlyPulls {
  /** Retries a failed pull, and reminds a restarted node, whose cached state has no requests. */
  private static final Duration REPEAT = Duration.ofSeconds(30);

  private final ClusterState state;
  private final ServiceRecord service;
  private final Plan plan;
  private final SlotPlacement placement;
  private final Map<Slot, List<NodeRecord>> candidates = new HashMap<>();
  private final Set<String> requests = new TreeSet<>();
  private @Nullable String progress;

  EarlyPulls(ClusterState state, ServiceRecord service, Plan plan, SlotPlacement placement) {
    this.state = state;
    this.service = service;
    this.plan = plan;
    this.placement = placement;
  }

  /** Lowest for a node that has the image, and highest for one that was not asked. */
  static int rank(ServiceRecord service, NodeRecord node) {
    ImagePull pull = service.pulls().get(node.id());
    return pull == null ? 2 : pull.succeeded() ? 0 : 1;
  }

  static boolean hasFailed(ServiceRecord service, String nodeId) {
    ImagePull pull = service.pulls().get(nodeId);
    return pull != null && pull.error() != null;
  }

  /** Why no candidate of the slot can get the image; null unless that is certain. */
  @Nullable String failure(Slot slot) {
    if (service.pulls().values().stream().allMatch(pull -> pull.error() == null)) {
      return null;
    }
    List<NodeRecord> nodes = candidates(slot);
    return nodes.isEmpty() || !nodes.stream().allMatch(node -> hasFailed(service, node.id()))
        ? null
        : Objects.requireNonNull(service.pulls().get(nodes.getFirst().id()))
            .failure(nodes.getFirst().hostname());
  }

  /** Whether the slot's task may stop now. Otherwise notes which nodes to {@link #ask}. */
  boolean isReady(Slot slot) {
    List<NodeRecord> all = candidates(slot);
    List<NodeRecord> open = all.stream().filter(node -> !hasFailed(service, node.id())).toList();
    if (all.isEmpty() || (!open.isEmpty() && needsNoPull(open.getFirst()))) {
      return true;
    }
    (open.isEmpty() ? all : open)
        .stream().limit(all.size() - open.size() + 1L).forEach(this::request);
    if (progress == null) {
      progress =
          open.isEmpty()
              ? RollingUpdate.IN_PROGRESS + ", but " + failure(slot) + advice()
              : FixedText.UPDATE_PULLS.text(open.getFirst().hostname());
    }
    return false;
  }

  /** Follows a {@link #failure}. */
  String advice() {
    return "; the old tasks keep running: correct the service, or "
        + (service.rollbackUndoesUpdate(state.tasks().values())
            ? "run `meshctl service rollback " + service.name() + "`"
            : "deploy their spec again");
  }

  private boolean needsNoPull(NodeRecord node) {
    return rank(service, node) == 0;
  }

  private void request(NodeRecord node) {
    ImagePull pull = service.pulls().get(node.id());
    if (!needsNoPull(node) && (pull == null || plan.hasPassed(plan.time(pull.at()).plus(REPEAT)))) {
      requests.add(node.id());
    }
  }

  /** Plans the noted requests. */
  void ask() {
    String update = service.runningUpdate();
    if (update != null && !requests.isEmpty()) {
      plan.add(
          new Command.RequestPulls(
              Times.format(plan.now()), service.id(), update, List.copyOf(requests)));
    }
  }

  /** The message of an update that waits for a pull, or null. */
  @Nullable String progress() {
    return progress;
  }

  /** Empty if the slot has nothing to lose by a stop, or needs no other image. */
  private List<NodeRecord> candidates(Slot slot) {
    return candidates.computeIfAbsent(
        slot,
        _ ->
            slot.live.stream()
                .filter(old -> needsPull(old) && !placement.startsFirst(slot))
                .findFirst()
                .map(old -> placement.candidates(slot, old))
                .orElse(List.of()));
  }

  private boolean needsPull(TaskRecord old) {
    return old.status().started()
        && !Objects.equals(
            old.spec().containerSpec().image(),
            service.spec().taskTemplate().containerSpec().image())
        && ServiceSpecs.container(service.spec())
        && service.mayBeUpdating();
  }
}
