package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ChosenAddresses;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.KeptAddresses;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.ipam.Ipv4;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes the {@link ChosenAddresses} and {@link KeptAddresses} of a service's slots from task to
 * task, so that no two tasks have one.
 *
 * <p>A new task is pending until the address's last task has ended. If that task's node is down, it
 * loses its addresses instead. It may still run there, but the other nodes accept an address only
 * from the node that the state names, and its own node removes its ports when it gets the state.
 */
public final class SlotAddresses {
  private final ServiceRecord service;
  private final List<ChosenAddresses> chosen;
  private final Map<String, NodeRecord> nodes;

  /** The tasks that have an address on the service's networks, by that address. */
  private final Map<Attachment, TaskRecord> holders = new HashMap<>();

  private SlotAddresses(
      ServiceRecord service,
      List<ChosenAddresses> chosen,
      Map<String, NodeRecord> nodes,
      Collection<TaskRecord> tasks) {
    this.service = service;
    this.chosen = chosen;
    this.nodes = nodes;
    tasks.forEach(task -> task.attachments().forEach(at -> holders.put(at, task)));
  }

  /** Whether the spec chooses slot addresses, so that its slots must be 1 to its replicas. */
  public static boolean isUsedBy(Services.ServiceSpec spec) {
    return !ChosenAddresses.slots(spec).isEmpty();
  }

  /** Whether the service has chosen or kept addresses for a slot. */
  static boolean areReservedBy(ServiceRecord service) {
    return isUsedBy(service.spec()) || service.keptAddresses() != null;
  }

  /** Walks through all tasks, if the service has slot addresses. */
  public static SlotAddresses of(ClusterState state, ServiceRecord service) {
    return new SlotAddresses(
        service,
        ChosenAddresses.of(service.spec(), state.networks()),
        state.nodes(),
        areReservedBy(service) ? state.tasks().values() : List.of());
  }

  static SlotAddresses of(Draft draft, ServiceRecord service) {
    List<ChosenAddresses> chosen = ChosenAddresses.of(service.spec(), draft.networks);
    // No other service's task can have a kept address, unless the user has chosen it too.
    Stream<TaskRecord> own =
        service.keptAddresses() == null
            ? Stream.empty()
            : draft.groups.tasksOfService(draft, service.id()).stream();
    Stream<TaskRecord> others =
        chosen.stream()
            .filter(each -> !each.slots().isEmpty())
            .flatMap(each -> draft.groups.tasksOn(draft, each.network().id()).stream());
    return new SlotAddresses(service, chosen, draft.nodes, Stream.concat(own, others).toList());
  }

  /** The slot's addresses, by network ID. */
  Map<String, Attachment> of(long slot) {
    Map<String, Attachment> all = new LinkedHashMap<>();
    KeptAddresses kept = service.keptAddresses();
    if (kept != null && kept.slot() == slot) {
      kept.attachments().forEach(at -> all.put(at.networkId(), at));
    }
    for (ChosenAddresses each : chosen) {
      String address = each.ofSlot(slot);
      if (address != null) {
        all.put(each.network().id(), Draft.attachment(each.network(), Ipv4.parse(address)));
      }
    }
    return all;
  }

  /** Why a new task of the slot has to wait; null if it can have the slot's addresses. */
  public @Nullable String obstacle(long slot) {
    for (Attachment wanted : of(slot).values()) {
      TaskRecord holder = holders.get(wanted);
      if (holder != null && !holder.isOnLostNode(nodes)) {
        return "waiting for address %s until task %s has stopped"
            .formatted(wanted.address(), holder.name());
      }
    }
    KeptAddresses kept = service.keptAddresses();
    return kept != null
            && kept.slot() == slot
            && service.virtualIps().stream().anyMatch(kept::includes)
        ? "waiting for the service's virtual IP until the slot's old task has stopped"
        : null;
  }

  /** Notes a placed task, and takes its addresses from tasks on lost nodes. */
  void handOver(Draft draft, String taskId) {
    if (chosen.isEmpty() && service.keptAddresses() == null) {
      return;
    }
    TaskRecord task = Objects.requireNonNull(draft.tasks.get(taskId));
    for (Attachment at : task.attachments()) {
      TaskRecord holder = holders.put(at, task);
      if (holder != null && !holder.id().equals(task.id())) {
        TaskTransitions.disconnect(draft, holder.id());
      }
    }
  }

  /**
   * The specVersion after an update, by which exactly those tasks are replaced that lack their
   * slot's address. Gives it to the tasks that stay.
   *
   * @param updated with the specVersion that it has without regard to addresses
   * @param sameTask whether the new spec would make a task again, apart from its addresses
   */
  static long specVersion(
      Draft draft, ServiceRecord old, ServiceRecord updated, Predicate<TaskRecord> sameTask) {
    long version = updated.specVersion();
    if (!areReservedBy(updated) && !isUsedBy(old.spec())) {
      return version;
    }
    SlotAddresses addresses = of(draft, updated);
    List<TaskRecord> live =
        draft.groups.tasksOfService(draft, old.id()).stream()
            .filter(task -> !task.status().state().terminal())
            .filter(TaskRecord::wanted)
            .toList();
    long next =
        live.stream().allMatch(task -> task.specVersion() != version || addresses.fit(task))
            ? version
            : draft.version();
    for (TaskRecord task : live) {
      if (task.specVersion() != next && addresses.fit(task) && sameTask.test(task)) {
        TaskRecord.Edit edit = task.new Edit();
        edit.specVersion = next;
        draft.tasks = draft.tasks.plus(task.id(), edit.build(draft));
      }
    }
    return next;
  }

  /** Whether the task has its slot's addresses, or will get them when it is assigned. */
  private boolean fit(TaskRecord task) {
    return task.attachments().isEmpty() || task.attachments().containsAll(of(task.slot()).values());
  }
}
