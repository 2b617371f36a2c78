package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Containers;
import io.meshd.api.settings.DisposableData;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the held slots of this node by its tasks, because a worker's state has no slot's home.
 *
 * @param state this node's, with all services and tasks
 */
public record LocalSlots(String nodeId, Supplier<ClusterState> state) implements HeldSlots {

  @Override
  public @Nullable Writer writer(String taskId) {
    ClusterState now = state.get();
    TaskRecord task = now.tasks().get(taskId);
    ServiceRecord service = task == null ? null : now.services().get(task.serviceId());
    List<Containers.Mount> mounts = task == null ? List.of() : ServiceSpecs.mounts(task.spec());
    if (task == null || service == null || mounts.isEmpty()) {
      return null;
    }
    return new Writer(
        new Slot(service.id(), task.slot(), task.createdAt()),
        IntStream.range(0, mounts.size())
            .filter(i -> !Boolean.TRUE.equals(mounts.get(i).readOnly()))
            .filter(i -> canBeHeld(service) && SlotSource.isOwn(service, mounts.get(i)))
            .boxed()
            .toList());
  }

  @Override
  public @Nullable String nameIfHere(Slot slot) {
    ClusterState now = state.get();
    ServiceRecord service = now.services().get(slot.serviceId());
    return service == null
            || !canBeHeld(service)
            || now.tasks().values().stream().anyMatch(task -> hasLeftWith(slot, task))
        ? null
        : service.name() + "." + slot.number();
  }

  @Override
  public String nodeName() {
    return state.get().hostname(nodeId);
  }

  private static boolean canBeHeld(ServiceRecord service) {
    return !ServiceSpecs.global(service.spec()) && !DisposableData.isSet(service.spec().labels());
  }

  private boolean hasLeftWith(Slot slot, TaskRecord task) {
    return task.serviceId().equals(slot.serviceId())
        && task.slot() == slot.number()
        && !task.nodeId().isEmpty()
        && !task.nodeId().equals(nodeId)
        && Times.parse(task.createdAt(), Instant.MIN)
            .isAfter(Times.parse(slot.since(), Instant.MAX));
  }
}
