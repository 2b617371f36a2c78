package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.AwaitedNode;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.KeptAddresses;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.machine.SlotAddresses;
import io.meshd.daemon.state.view.StartOrder;
import io.meshd.daemon.state.volume.VolumeWriters;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Plans the changes that make the tasks of one service match its spec. */
final class ServiceTasks {
  /** Maximum number of new slots per decision; the next decision follows at once. */
  private static final int MAX_NEW_SLOTS = 1000;

  /** Time until a task that waits for an address of a full network is tried again. */
  private static final Duration ADDRESS_RETRY = Duration.ofSeconds(5);

  /** Tasks of a service that try for an address; the others wait until these have one. */
  private static final int MAX_ADDRESS_RETRIES = 100;

  private final ClusterState state;
  private final ServiceRecord service;
  private final NodePicker picker;
  private final Plan plan;
  private final TaskStarts starts;
  private final SlotBuilder slotBuilder;
  private final UpdatedTasks updated;
  private final TaskHistory history;
  private final JobRun job;
  private final Succession succession;
  private final StartWait startWait;
  private final VolumeHomes homes;
  private final SlotPlacement placement;
  private final EarlyPulls pulls;
  private final HomeFit fit;

  /** What the first attempt to create a task for a global service's update has shown. */
  private @Nullable String progress;

  /** Made when the first task needs addresses. */
  private @Nullable SlotAddresses addresses;

  ServiceTasks(
      VolumeWriters writers,
      ServiceRecord service,
      NodePicker picker,
      Plan plan,
      TaskStarts starts,
      StartOrder.@Nullable Obstacle awaitedService) {
    this.state = writers.state();
    this.service = service;
    this.picker = picker;
    this.plan = plan;
    this.starts = starts;
    this.homes = new VolumeHomes(writers, service, plan);
    this.placement = new SlotPlacement(writers, service, picker, homes);
    this.pulls = new EarlyPulls(state, service, plan, placement);
    this.fit = new HomeFit(writers, service, plan, picker, homes);
    this.slotBuilder = new SlotBuilder(state, service, plan, placement);
    this.updated = new UpdatedTasks(state, service, plan);
    this.history = new TaskHistory(state, service, plan);
    this.succession = new Succession(state, plan);
    this.startWait = new StartWait(state, service, plan, updated, awaitedService);
    this.job = new JobRun(state, service, plan);
  }

  /**
   * @param tasks the service's tasks, except those marked for removal
   */
  void reconcile(List<TaskRecord> tasks) {
    if (service.jobStatus() == null) {
      slots(tasks).forEach(this::trimHistory);
    } else {
      slots(job.begin(tasks)).stream()
          .filter(slot -> slot.created)
          .forEach(slot -> history.makeRoom(slot.tasks, job.isFirstRejection(slot.tasks)));
      job.trim(tasks, history);
    }
  }

  private Collection<Slot> slots(List<TaskRecord> all) {
    List<TaskRecord> tasks = new ArrayList<>();
    for (TaskRecord task : all) {
      if (StartOrder.waits(task) && !service.isUpToDate(task)) {
        plan.end(task, TaskState.REMOVE); // or the old spec would start when the wait is over
      } else {
        tasks.add(task);
      }
    }
    if (startWait.examine(tasks)) {
      picker.watchEverything();
    }
    return ServiceSpecs.global(service.spec()) ? global(tasks) : replicated(tasks);
  }

  private Collection<Slot> replicated(List<TaskRecord> tasks) {
    Map<Long, Slot> bySlot = new TreeMap<>();
    tasks.stream()
        .collect(Collectors.groupingBy(TaskRecord::slot))
        .forEach((number, of) -> bySlot.put(number, slotBuilder.build(number, "", of)));
    homes.record(bySlot);
    if (homes.hold() && service.homes().isEmpty() && bySlot.size() == 1) {
      picker.watchEverything(); // it may inherit the home of another service
    }
    if (ComposeLabels.stoppedFor(service.spec()) != null) {
      return stop(bySlot.values(), _ -> false);
    }
    if (ComposeLabels.isStopped(service.spec())) {
      // A start can name only one kept container.
      boolean single = bySlot.values().stream().mapToLong(slot -> slot.live.size()).sum() == 1;
      return stop(bySlot.values(), task -> single && isStoppedByItsNode(task));
    }
    int newSlots = plan.delays(Step.ADD) ? 0 : MAX_NEW_SLOTS;
    if (service.jobStatus() == null) {
      scale(bySlot, ServiceSpecs.replicas(service.spec()), newSlots);
    } else {
      job.openSlots(bySlot, newSlots);
    }
    // An update gets the places that it frees: they are kept until its old tasks have ended, and
    // vacant slots come before pending tasks. With start-first the next task has its place already.
    bySlot.values().stream()
        .filter(slot -> slot.live.isEmpty())
        .forEach(slot -> slot.stopping.forEach(picker::keepPlace));
    bySlot.values().stream()
        .filter(slot -> slot.vacant() && !slot.finished())
        .sorted(
            Comparator.comparing(slot -> homes.of(slot).mayLeave())) // those with no choice first
        .forEach(this::create);
    schedule(bySlot.values());
    new RollingUpdate(service, plan, starts, updated, succession, pulls, fit, homes, this::create)
        .advance(bySlot.values(), startWait.ofUpdate());
    bySlot.values().forEach(this::endLeaving);
    return bySlot.values();
  }

  /** Ends the tasks of a service that must not run, except those that may stay. */
  private Collection<Slot> stop(Collection<Slot> slots, Predicate<TaskRecord> stays) {
    slots.stream()
        .flatMap(slot -> Stream.concat(slot.live.stream(), slot.leaving.stream()))
        .filter(stays.negate())
        .forEach(task -> plan.end(task, TaskState.SHUTDOWN));
    return slots;
  }

  /** Whether the task of a stopped service keeps its container for the next start. */
  private boolean isStoppedByItsNode(TaskRecord task) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return task.keepsContainer()
        && task.status().state().compareTo(TaskState.STARTING) >= 0
        && node != null
        && (node.knows(CommandFormat.STOPPED_SERVICES) || task.status().staysStopped());
  }

  /** Ends the tasks on drained nodes whose replacement is ready, finds no node or has given up. */
  private void endLeaving(Slot slot) {
    for (TaskRecord old : slot.leaving) {
      if ((slot.finished() && !slot.created)
          || slot.live.stream()
              .anyMatch(next -> next.nodeId().isEmpty() || succession.isReady(next, old))) {
        plan.end(old, TaskState.SHUTDOWN);
      }
    }
  }

  private void create(Slot slot) {
    TaskRecord model = placement.model(slot);
    Services.TaskSpec spec = model == null ? service.spec().taskTemplate() : model.spec();
    plan.createLike(model, slot, pickWithAddresses(slot, spec, slot.live));
    slot.created = true;
  }

  /** Picks the node for a task that has no addresses yet, as soon as those of its slot are free. */
  private NodePicker.Choice pickWithAddresses(
      Slot slot, Services.TaskSpec task, List<TaskRecord> leaving) {
    NodePicker.Choice heldBack = startWait.of(slot);
    if (heldBack != null) {
      return heldBack;
    }
    if (addresses == null) {
      addresses = SlotAddresses.of(state, service);
    }
    String obstacle = addresses.obstacle(slot.number);
    return obstacle == null ? placement.pick(slot, task, leaving) : picker.postpone(obstacle);
  }

  /**
   * Adds missing slots: those that have a volume, then the lowest free numbers. Removes surplus
   * slots with their history, after their tasks have drained. With slot addresses, these are the
   * slots above the replicas. The slot with the kept addresses comes first and goes last.
   */
  private void scale(Map<Long, Slot> bySlot, long wanted, int newSlots) {
    if (SlotAddresses.isUsedBy(service.spec())) {
      bySlot.values().stream()
          .filter(slot -> slot.number > wanted)
          .toList()
          .forEach(slot -> remove(slot, bySlot));
    }
    long now = Math.min(wanted, bySlot.size() + newSlots);
    KeptAddresses kept = now == 0 ? null : service.keptAddresses();
    if (kept != null && newSlots > 0) {
      bySlot.putIfAbsent(kept.slot(), new Slot(kept.slot(), "", List.of()));
    }
    if (homes.hold() && now > bySlot.size() && !SlotAddresses.isUsedBy(service.spec())) {
      homes.slotsWithHomes().stream()
          .filter(number -> !bySlot.containsKey(number))
          .limit(Math.max(0, now - bySlot.size()))
          .toList()
          .forEach(number -> bySlot.put(number, new Slot(number, "", List.of())));
    }
    for (long number = 1; bySlot.size() < now; number++) {
      bySlot.putIfAbsent(number, new Slot(number, "", List.of()));
    }
    long surplus = bySlot.size() - wanted;
    if (surplus <= 0) {
      return;
    }
    List<Slot> order =
        homes.hold() ? homes.removalOrder(bySlot.values()) : removalOrder(bySlot.values());
    order.stream()
        .filter(slot -> kept == null || slot.number != kept.slot())
        .limit(surplus)
        .toList()
        .forEach(slot -> remove(slot, bySlot));
  }

  private void remove(Slot slot, Map<Long, Slot> bySlot) {
    TaskRecord kept = keptTask(slot);
    for (TaskRecord task : slot.tasks) {
      boolean stays = task.equals(kept) || slotBuilder.drains(task);
      plan.end(task, stays ? TaskState.SHUTDOWN : TaskState.REMOVE);
    }
    bySlot.remove(slot.number);
  }

  /**
   * The last task with a container, if a plain Compose service is scaled to 0. As after {@code
   * docker compose stop}, that container protects its volumes from a prune.
   */
  private @Nullable TaskRecord keptTask(Slot slot) {
    if (!ComposeLabels.isPlain(service.spec().taskTemplate())
        || ServiceSpecs.replicas(service.spec()) > 0) {
      return null;
    }
    return slot.tasks.stream()
        .filter(task -> task.status().containerId() != null)
        .findFirst()
        .orElse(slot.lastPlaced());
  }

  /**
   * Sorts slots in the order of their removal, as in Swarm: first those without a running task,
   * then those on nodes with the most tasks of the service, then the highest numbers.
   */
  private static List<Slot> removalOrder(Collection<Slot> all) {
    Map<String, Integer> onNode = new HashMap<>();
    Map<Slot, Integer> rank = new HashMap<>();
    for (Slot slot : all) {
      String nodeId = slot.running() ? slot.live.getFirst().nodeId() : "";
      // The rank counts the tasks per node, so the most crowded nodes have the highest ranks.
      rank.put(slot, nodeId.isEmpty() ? Integer.MAX_VALUE : onNode.merge(nodeId, 1, Integer::sum));
    }
    return all.stream()
        .sorted(
            Comparator.<Slot>comparingInt(slot -> rank.getOrDefault(slot, 0))
                .thenComparingLong(slot -> slot.number)
                .reversed())
        .toList();
  }

  private Collection<Slot> global(List<TaskRecord> tasks) {
    Map<String, List<TaskRecord>> byNode =
        tasks.stream().collect(Collectors.groupingBy(TaskRecord::nodeId));
    Map<String, Slot> all = new TreeMap<>();
    byNode.forEach(
        (nodeId, of) -> {
          if (nodeId.isEmpty() || state.nodes().containsKey(nodeId)) {
            all.put(nodeId, slotBuilder.build(0, nodeId, of));
          } else {
            of.forEach(task -> plan.end(task, TaskState.REMOVE));
          }
        });
    Slot unassigned = all.remove("");
    if (ComposeLabels.isStopped(service.spec())) {
      byNode.getOrDefault("", List.of()).forEach(task -> plan.end(task, TaskState.REMOVE));
      return stop(all.values(), _ -> false);
    }
    Map<String, Deque<TaskRecord>> pending = new TreeMap<>();
    for (TaskRecord task : unassigned == null ? List.<TaskRecord>of() : unassigned.live) {
      pending.computeIfAbsent(AwaitedNode.shownNodeId(task), _ -> new ArrayDeque<>()).add(task);
    }
    List<Slot> vacant = new ArrayList<>();
    for (NodeRecord node : picker.eligible(service)) {
      Slot slot = all.computeIfAbsent(node.id(), id -> new Slot(0, id, List.of()));
      if (slot.vacant() && !slot.finished()) {
        vacant.add(slot);
      }
    }
    // Those whose task an update has ended come first, then others that had one: tasks wait there.
    vacant.sort(
        Comparator.<Slot, Boolean>comparing(slot -> !updated.hasEnded(slot))
            .thenComparing(slot -> slot.newest() == null));
    vacant.forEach(slot -> fill(slot, takePending(pending, slot.nodeId)));
    if (unassigned != null) {
      unassigned.tasks.stream()
          .filter(task -> task.status().state().terminal())
          .forEach(task -> plan.end(task, TaskState.REMOVE));
    }
    NodeRecord unready = markAway(all);
    all.values().forEach(this::forgetIfAbandoned);
    // Only eligible nodes take part in an update: a paused node would get no new task. The update
    // waits for those that are away.
    Set<String> eligible =
        picker.eligible(service).stream().map(NodeRecord::id).collect(Collectors.toSet());
    List<Slot> inUse =
        all.values().stream()
            .filter(slot -> !slot.vacant() || slot.finished() || slot.away)
            .filter(slot -> eligible.contains(slot.nodeId) || slot.away)
            .toList();
    new RollingUpdate(
            service,
            plan,
            starts,
            updated,
            succession,
            pulls,
            fit,
            homes,
            slot -> createGlobal(slot, takePending(pending, slot.nodeId)))
        .advance(inUse, startWait.ofUpdate());
    // Tasks are left if their node is not eligible any more, or no update waits for it.
    pending.values().forEach(left -> left.forEach(task -> plan.end(task, TaskState.REMOVE)));
    if (startWait.ofUpdate() == null && pulls.progress() == null) {
      explainUpdate(unready);
    }
    return all.values();
  }

  /**
   * Marks the slots that an update has to wait for: their node restarts its daemon, or is not ready
   * for another reason and has an outdated task.
   *
   * @return the first node of the second kind, or null
   */
  private @Nullable NodeRecord markAway(Map<String, Slot> byNode) {
    NodeRecord first = null;
    for (NodeRecord node : picker.returning(service)) {
      Slot slot = byNode.get(node.id());
      if (slot != null && node.status() == NodeRecord.NodeState.DISCONNECTED) {
        slot.away = true;
      } else if (slot != null && hasOutdatedTask(slot)) {
        slot.away = true;
        first = first == null ? node : first;
      }
    }
    return first;
  }

  private boolean hasOutdatedTask(Slot slot) {
    TaskRecord newest = slot.newest();
    return newest != null && !newest.status().state().terminal() && !updated.isCurrent(newest);
  }

  /** A finished slot stays, or its task would run again if the node returned. */
  private void forgetIfAbandoned(Slot slot) {
    NodeRecord node = state.nodes().get(slot.nodeId);
    if (node != null && node.abandoned() && !slot.finished() && !RollingUpdate.active(service)) {
      slot.tasks.stream()
          .filter(task -> task.status().state().terminal())
          .forEach(task -> plan.end(task, TaskState.REMOVE));
    }
  }

  /** Sets the message of a global service's update, unless the plan changes its state. */
  private void explainUpdate(@Nullable NodeRecord unready) {
    Services.UpdateStatus status = service.updateStatus();
    String shown = status == null ? null : status.message();
    if (progress != null) {
      plan.explain(service, progress);
    } else if (unready != null && plan.updates().isEmpty()) {
      plan.explain(service, FixedText.UPDATE_AWAITS_NODE.text(unready.hostname()));
    } else if (FixedText.UPDATE_AWAITS_NODE.matches(shown) && plan.updates().isEmpty()) {
      plan.explain(service, RollingUpdate.IN_PROGRESS);
    }
  }

  /** Takes the task that waits for this node, or else one that names no node. */
  private static @Nullable TaskRecord takePending(
      Map<String, Deque<TaskRecord>> pending, String nodeId) {
    Deque<TaskRecord> tasks = pending.getOrDefault(nodeId, pending.get(""));
    return tasks == null ? null : tasks.pollFirst();
  }

  /**
   * Gives a node its task: the waiting one, or a new one. If the node cannot run it, the task stays
   * pending and says why. It holds up an update only if an update has ended the one before.
   */
  private void fill(Slot slot, @Nullable TaskRecord waiting) {
    NodeRecord node = Objects.requireNonNull(state.nodes().get(slot.nodeId));
    boolean hadTask = slot.newest() != null;
    // Containers run on the nodes that have an Engine. One that has lost it gets a pending task.
    if (!hadTask && ServiceSpecs.container(service.spec()) && !node.runsContainers()) {
      if (waiting != null) {
        plan.end(waiting, TaskState.REMOVE);
      }
      return;
    }
    NodePicker.Choice heldBack = startWait.of(slot);
    NodePicker.Choice choice = heldBack != null ? heldBack : picker.pick(service, node);
    AwaitedNode awaited =
        new AwaitedNode(slot.nodeId, updated.hasEnded(slot) || (hadTask && holdsUpdate(waiting)));
    placeOrAwait(slot, waiting, choice, awaited);
  }

  private void placeOrAwait(
      Slot slot, @Nullable TaskRecord waiting, NodePicker.Choice choice, AwaitedNode awaited) {
    slot.created = !choice.nodeId().isEmpty() || awaited.holdsUpdate();
    if (waiting != null && updated.isCurrent(waiting)) {
      assignOrExplain(waiting, choice, awaited);
      return;
    }
    if (waiting != null) {
      plan.end(waiting, TaskState.REMOVE);
    }
    if (choice.nodeId().isEmpty()) {
      plan.create(slot, choice, awaited);
    } else {
      plan.create(slot, choice);
    }
  }

  /** An earlier meshd names no node, and leaves a task pending only for an update. */
  private static boolean holdsUpdate(@Nullable TaskRecord waiting) {
    AwaitedNode awaited = waiting == null ? null : AwaitedNode.of(waiting);
    return waiting != null && (awaited == null || awaited.holdsUpdate());
  }

  /**
   * Creates a node's next task for an update. If the node cannot run it beside the present one, it
   * stays pending and says why.
   */
  private void createGlobal(Slot slot, @Nullable TaskRecord waiting) {
    NodeRecord node = Objects.requireNonNull(state.nodes().get(slot.nodeId));
    NodePicker.Choice choice = picker.pick(service, node);
    placeOrAwait(slot, waiting, choice, new AwaitedNode(slot.nodeId, false));
    if (progress == null) {
      progress =
          choice.nodeId().isEmpty()
              ? "%s, waiting for node %s: %s"
                  .formatted(RollingUpdate.IN_PROGRESS, node.hostname(), choice.why())
              : RollingUpdate.IN_PROGRESS;
    }
  }

  private void schedule(Collection<Slot> slots) {
    int addressRetries = 0;
    for (Slot slot : slots) {
      for (TaskRecord task : slot.live) {
        if (task.nodeId().isEmpty()
            && (!waitsForAddress(task) || addressRetries++ < MAX_ADDRESS_RETRIES)) {
          var _ = plan.isolate(task, () -> assign(slot, task));
        }
      }
    }
  }

  private void assign(Slot slot, TaskRecord task) {
    NodePicker.Choice choice =
        startWait.of(slot) != null || task.attachments().isEmpty()
            ? pickWithAddresses(slot, task.spec(), List.of())
            : placement.pick(slot, task.spec(), List.of());
    assignOrExplain(task, choice, null);
  }

  private void assignOrExplain(
      TaskRecord task, NodePicker.Choice choice, @Nullable AwaitedNode awaited) {
    if (choice.nodeId().isEmpty()) {
      plan.explain(task, choice.why(), awaited);
      return;
    }
    if (waitsForAddress(task)) {
      Instant retry = plan.time(task.updatedAt()).plus(ADDRESS_RETRY);
      if (retry.isAfter(plan.now())) {
        plan.wakeAt(retry);
        return;
      }
    }
    plan.assign(task, choice.nodeId());
  }

  private static boolean waitsForAddress(TaskRecord task) {
    return task.attachments().isEmpty() && FixedText.NETWORK_FULL.matches(task.status().err());
  }

  /** Trims the slot's history; during an update the tasks that show its result stay. */
  private void trimHistory(Slot slot) {
    boolean updating = RollingUpdate.active(service);
    TaskRecord first = updating ? updated.first(slot) : null;
    TaskRecord replaced = updating ? updated.replaced(slot) : null;
    Predicate<TaskRecord> stays =
        task ->
            (slot.finished() && task.equals(slot.newest()))
                || task.equals(placement.model(slot))
                || task.equals(first)
                || task.equals(replaced);
    history.trim(slot.tasks, stays);
    if (slot.created) {
      history.makeRoom(slot.tasks, stays);
    }
  }
}
