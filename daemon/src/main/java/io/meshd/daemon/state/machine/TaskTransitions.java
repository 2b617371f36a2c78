package io.meshd.daemon.state.machine;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.GenericResources;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PublishNetwork;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies commands that create, assign, end and remove tasks. A task gets its addresses when it is
 * created, or when it is assigned if a network was full or its {@link SlotAddresses} were in use,
 * and holds them until it is terminal.
 */
final class TaskTransitions {
  private TaskTransitions() {}

  static String create(Draft draft, Command.CreateTasks command) {
    ServiceRecord service = draft.services.get(command.serviceId());
    if (service == null) {
      throw Refusal.notFound("service", command.serviceId());
    }
    if (!Objects.equals(command.jobIteration(), service.jobIteration())) {
      throw Refusal.outOfSequence();
    }
    List<NetworkRecord> networks = ServiceAddresses.taskNetworks(draft, service.spec());
    SlotAddresses fixed = SlotAddresses.of(draft, service);
    for (Command.NewTask task : command.tasks()) {
      if (draft.tasks.containsKey(task.id())) {
        throw Refusal.alreadyExists("task " + task.id() + " already exists");
      }
      if (!task.nodeId().isEmpty() && !draft.nodes.containsKey(task.nodeId())) {
        throw Refusal.notFound("node", task.nodeId());
      }
      ServiceRecord version = asOf(draft, service, task.like());
      Placement placement =
          place(
              draft,
              task.like() == null ? networks : ServiceAddresses.taskNetworks(draft, version.spec()),
              fixed,
              task.slot(),
              task.nodeId(),
              task.message());
      draft.tasks =
          draft.tasks.plus(
              task.id(),
              new TaskRecord(
                  task.id(),
                  draft.version(),
                  draft.at(),
                  draft.at(),
                  service.id(),
                  service.name(),
                  task.slot(),
                  placement.nodeId,
                  ServiceSpecs.taskSpec(version.spec()),
                  version.specVersion(),
                  task.desiredState(),
                  placement.status,
                  placement.attachments,
                  service.registryAuth(),
                  command.jobIteration(),
                  GenericResources.assign(
                      draft.nodes.get(placement.nodeId),
                      draft.tasks,
                      version.spec().taskTemplate()),
                  null,
                  null));
      fixed.handOver(draft, task.id());
    }
    return "";
  }

  /** The service as that task has it, unless the task or one of its networks is gone. */
  private static ServiceRecord asOf(Draft draft, ServiceRecord service, @Nullable String taskId) {
    TaskRecord model = taskId == null ? null : draft.tasks.get(taskId);
    if (model == null || !model.serviceId().equals(service.id())) {
      return service;
    }
    ServiceRecord earlier = service.asOf(model);
    return ServiceSpecs.networks(earlier.spec()).stream()
            .allMatch(one -> draft.networks.containsKey(one.target()))
        ? earlier
        : service;
  }

  private record Placement(String nodeId, TaskRecord.Status status, List<Attachment> attachments) {}

  /** Places a task with an address on every network; leaves it pending if it cannot have one. */
  private static Placement place(
      Draft draft,
      List<NetworkRecord> networks,
      SlotAddresses fixed,
      long slot,
      String nodeId,
      @Nullable String why) {
    String obstacle = fixed.obstacle(slot);
    if (obstacle != null) {
      return new Placement("", pending(draft, obstacle), List.of());
    }
    Map<String, Attachment> own = fixed.of(slot);
    List<Attachment> attachments = new ArrayList<>();
    for (NetworkRecord network : networks) {
      Optional<Attachment> attachment =
          Optional.ofNullable(own.get(network.id())).or(() -> draft.attach(network));
      if (attachment.isEmpty()) {
        return new Placement("", pending(draft, Draft.exhausted(network)), List.of());
      }
      attachments.add(attachment.get());
    }
    TaskRecord.Status status = nodeId.isEmpty() ? pending(draft, why) : assigned(draft);
    return new Placement(nodeId, status, onNode(draft, nodeId, attachments));
  }

  private static TaskRecord.Status pending(Draft draft, @Nullable String why) {
    return new TaskRecord.Status(
        TaskState.PENDING, draft.at(), "pending task scheduling", why, null, null);
  }

  static TaskRecord.Status assigned(Draft draft) {
    return new TaskRecord.Status(
        TaskState.ASSIGNED, draft.at(), "scheduler assigned task to node", null, null, null);
  }

  /** Assigns pending tasks; skips those whose task or node has gone meanwhile. */
  static String assign(Draft draft, Command.AssignTasks command) {
    Map<String, SlotAddresses> byService = new HashMap<>();
    for (Command.Assignment assignment : command.assignments()) {
      TaskRecord task = draft.tasks.get(assignment.taskId());
      if (task == null
          || !task.nodeId().isEmpty()
          || task.status().state().terminal()
          || !task.wanted()
          || !draft.nodes.containsKey(assignment.nodeId())) {
        continue;
      }
      ServiceRecord service = draft.services.get(task.serviceId());
      if (service == null) {
        continue;
      }
      SlotAddresses fixed =
          byService.computeIfAbsent(service.id(), _ -> SlotAddresses.of(draft, service));
      Placement placement =
          task.attachments().isEmpty()
              ? place(
                  draft,
                  ServiceAddresses.taskNetworks(draft, service.spec()),
                  fixed,
                  task.slot(),
                  assignment.nodeId(),
                  null)
              : new Placement(
                  assignment.nodeId(),
                  assigned(draft),
                  onNode(draft, assignment.nodeId(), task.attachments()));
      TaskRecord.Edit edit = task.new Edit();
      edit.nodeId = placement.nodeId;
      edit.status = placement.status;
      edit.attachments = placement.attachments;
      edit.genericResources =
          GenericResources.assign(draft.nodes.get(placement.nodeId), draft.tasks, task.spec());
      put(draft, edit);
      fixed.handOver(draft, task.id());
    }
    return "";
  }

  static String setDesiredState(Draft draft, Command.SetDesiredState command) {
    for (String id : command.taskIds()) {
      TaskRecord task = draft.tasks.get(id);
      if (task != null) {
        end(draft, task, command.desiredState());
      }
    }
    return "";
  }

  /** Advances the desired state, which never goes back. A task without a node ends at once. */
  static void end(Draft draft, TaskRecord task, TaskState desired) {
    if (task.desiredState().compareTo(desired) >= 0) {
      return;
    }
    TaskRecord.Edit edit = task.new Edit();
    edit.desiredState = desired;
    if (desired.compareTo(TaskState.RUNNING) > 0
        && task.nodeId().isEmpty()
        && !task.status().state().terminal()) {
      edit.status =
          new TaskRecord.Status(TaskState.SHUTDOWN, draft.at(), "never assigned", null, null, null);
      edit.attachments = List.of();
    }
    put(draft, edit);
  }

  static void orphan(Draft draft, TaskRecord task) {
    TaskRecord.Edit edit = task.new Edit();
    edit.status =
        new TaskRecord.Status(
            TaskState.ORPHANED,
            draft.at(),
            "Task belonged to a node that has been deleted",
            null,
            null,
            null);
    edit.attachments = List.of();
    put(draft, edit);
  }

  /** Takes all addresses from a task on a lost node, which is to stop if the node returns. */
  static void disconnect(Draft draft, String taskId) {
    TaskRecord.Edit edit = Objects.requireNonNull(draft.tasks.get(taskId)).new Edit();
    edit.attachments = List.of();
    if (edit.desiredState.compareTo(TaskState.RUNNING) <= 0) {
      edit.desiredState = TaskState.SHUTDOWN;
    }
    put(draft, edit);
  }

  static void authorize(Draft draft, TaskRecord task, @Nullable RegistryAuth registryAuth) {
    TaskRecord.Edit edit = task.new Edit();
    edit.registryAuth = registryAuth;
    put(draft, edit);
  }

  static void detach(Draft draft, TaskRecord task, String networkId) {
    TaskRecord.Edit edit = task.new Edit();
    edit.attachments =
        task.attachments().stream().filter(a -> !a.networkId().equals(networkId)).toList();
    put(draft, edit);
  }

  /** Records reported status; skips reports that are older than the known status. */
  static String report(Draft draft, Command.ReportTasks command) {
    for (Command.Report report : command.reports()) {
      TaskRecord task = draft.tasks.get(report.taskId());
      if (task != null && isNews(task, report.status())) {
        TaskRecord.Edit edit = task.new Edit();
        edit.status = report.status();
        if (edit.status.state().terminal()) {
          edit.attachments = List.of();
        }
        put(draft, edit);
      }
      if (Boolean.TRUE.equals(report.repliesRouted())) {
        SourceChanges.onRouted(draft, report.taskId());
      }
    }
    return "";
  }

  private static boolean isNews(TaskRecord task, TaskRecord.Status status) {
    TaskRecord.Status old = task.status();
    if (old.state().terminal()
        || (status.state().compareTo(old.state()) < 0 && !status.betweenRuns())) {
      return false;
    }
    // Only the scheduler reports on a task without a node: why it is pending.
    if (task.nodeId().isEmpty() && status.state() != TaskState.PENDING) {
      return false;
    }
    return status.state() != old.state()
        || !Objects.equals(status.message(), old.message())
        || !Objects.equals(status.err(), old.err())
        || !Objects.equals(status.pid(), old.pid())
        || !Objects.equals(status.exitCode(), old.exitCode())
        || !Objects.equals(status.hostPorts(), old.hostPorts())
        || !Objects.equals(status.containerId(), old.containerId())
        || !Objects.equals(status.imageId(), old.imageId())
        || !Objects.equals(status.openPorts(), old.openPorts())
        || !Objects.equals(status.listeners(), old.listeners())
        || !Objects.equals(status.health(), old.health())
        || !Objects.equals(status.exits(), old.exits())
        || !Objects.equals(status.mountData(), old.mountData());
  }

  static String remove(Draft draft, Command.RemoveTasks command) {
    boolean surplus =
        command.taskIds().stream()
            .map(draft.tasks::get)
            .anyMatch(task -> task != null && task.desiredState() == TaskState.REMOVE);
    draft.tasks = draft.tasks.minusAll(command.taskIds());
    if (surplus) {
      // The address of any other task is its successor's.
      NodeAddresses.takeFreed(draft);
    }
    return "";
  }

  /** Stores the changed task; a terminal one no longer needs registry credentials. */
  private static void put(Draft draft, TaskRecord.Edit edit) {
    if (edit.status.state().terminal()) {
      edit.registryAuth = null;
      edit.overlayPorts = null;
    }
    TaskRecord task = edit.build(draft);
    draft.tasks = draft.tasks.plus(task.id(), task);
  }

  /** The attachments that a task keeps on its node; {@code nodeId} is empty while it is pending. */
  private static List<Attachment> onNode(Draft draft, String nodeId, List<Attachment> all) {
    NodeRecord node = draft.nodes.get(nodeId);
    boolean added = all.size() > 1 && draft.network(all.getFirst().networkId()).ingress();
    return List.copyOf(
        added && node != null && !PublishNetwork.isSupportedBy(node)
            ? all.subList(1, all.size())
            : all);
  }
}
