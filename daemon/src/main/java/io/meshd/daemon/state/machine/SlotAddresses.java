package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ChosenAddresses;
import io.meshd.daemon.state.ClusterState;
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
import org.jspecify.annotations.Nullable;

/**
 * Passes the fixed addresses of a service's slots from task to task, so that no two tasks have one.
 *
 * <p>A new task is pending until the address's last task has ended. If that task's node is down, it
 * loses its addresses instead. It may still run there, but the other nodes accept an address only
 * from the node that the state names, and its own node removes its ports when it gets the state.
 */
public final class SlotAddresses {
  private final List<ChosenAddresses> chosen;
  private final Map<String, NodeRecord> nodes;

  /** The tasks that have an address on the service's networks, by that address. */
  private final Map<Attachment, TaskRecord> holders = new HashMap<>();

  private SlotAddresses(
      List<ChosenAddresses> chosen, Map<String, NodeRecord> nodes, Collection<TaskRecord> tasks) {
    this.chosen = chosen;
    this.nodes = nodes;
    tasks.forEach(task -> task.attachments().forEach(at -> holders.put(at, task)));
  }

  /** Whether the service has slot addresses, so that its slots must be 1 to its replicas. */
  public static boolean isUsedBy(Services.ServiceSpec spec) {
    return !ChosenAddresses.slots(spec).isEmpty();
  }

  /** Walks through all tasks, if the service has slot addresses. */
  public static SlotAddresses of(ClusterState state, Services.ServiceSpec spec) {
    return new SlotAddresses(
        ChosenAddresses.of(spec, state.networks()),
        state.nodes(),
        isUsedBy(spec) ? state.tasks().values() : List.of());
  }

  static SlotAddresses of(Draft draft, Services.ServiceSpec spec) {
    List<ChosenAddresses> chosen = ChosenAddresses.of(spec, draft.networks);
    return new SlotAddresses(
        chosen,
        draft.nodes,
        chosen.stream()
            .filter(each -> !each.slots().isEmpty())
            .flatMap(each -> draft.groups.tasksOn(draft, each.network().id()).stream())
            .toList());
  }

  /** The slot's addresses, by network ID. */
  Map<String, Attachment> of(long slot) {
    Map<String, Attachment> all = new LinkedHashMap<>();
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
    return null;
  }

  /** Notes a placed task, and takes its addresses from tasks on lost nodes. */
  void handOver(Draft draft, String taskId) {
    if (chosen.isEmpty()) {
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
   * @param version the specVersion without regard to addresses
   * @param sameTask whether the new spec would make a task again, apart from its addresses
   */
  static long specVersion(
      Draft draft,
      ServiceRecord old,
      Services.ServiceSpec spec,
      long version,
      Predicate<TaskRecord> sameTask) {
    if (!isUsedBy(spec) && !isUsedBy(old.spec())) {
      return version;
    }
    SlotAddresses addresses = of(draft, spec);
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
