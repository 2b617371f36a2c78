package io.meshd.daemon.state.machine;

import io.meshd.api.OneOffs;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.GenericResources;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadReference;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.check.ServiceSpecCheck;
import io.meshd.daemon.state.format.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Creates {@linkplain OneOffs one-off tasks}, and lets them follow their services. */
final class OneOffTransitions {
  private OneOffTransitions() {}

  static String create(Draft draft, Command.CreateOneOff command) {
    Services.ServiceSpec spec =
        ServiceTransitions.resolved(draft, ServiceSpecCheck.checked(command.spec()));
    PayloadReference.check(draft.payloads, spec.taskTemplate());
    NodeRecord node = draft.node(command.nodeId());
    if (draft.tasks.containsKey(command.id())) {
      throw Refusal.alreadyExists("task " + command.id() + " already exists");
    }
    List<Attachment> attachments = new ArrayList<>();
    for (NetworkRecord network : ServiceAddresses.taskNetworks(draft, spec)) {
      attachments.add(draft.attach(network).orElseThrow(() -> ServiceAddresses.full(network)));
    }
    draft.tasks =
        draft.tasks.plus(
            command.id(),
            new TaskRecord(
                command.id(),
                draft.version(),
                draft.at(),
                draft.at(),
                OneOffs.serviceId(spec.name()),
                spec.name(),
                command.slot(),
                node.id(),
                spec.taskTemplate(),
                draft.version(),
                TaskState.READY,
                TaskTransitions.assigned(draft),
                List.copyOf(attachments),
                command.registryAuth(),
                0L, // clients show it as a job's task, which is to complete
                GenericResources.assign(node, draft.tasks, spec.taskTemplate()),
                null,
                null));
    applyPolicy(draft, spec);
    return command.id();
  }

  /** Gives the spec's policy to all one-off tasks of its service: nodes treat them as one group. */
  static void applyPolicy(Draft draft, Services.ServiceSpec spec) {
    ServiceAccess all = ServiceAccess.of(spec);
    ServiceAccess access =
        all == null || all.policy() == null
            ? null
            : new ServiceAccess(all.stack(), all.policy(), null);
    for (TaskRecord task : draft.groups.tasksOfService(draft, OneOffs.serviceId(spec.name()))) {
      if (!Objects.equals(task.lastAccess(), access)) {
        TaskRecord.Edit edit = task.new Edit();
        edit.lastAccess = access;
        draft.tasks = draft.tasks.plus(task.id(), edit.build(draft));
      }
    }
  }

  static void removeAll(Draft draft, String serviceName) {
    for (TaskRecord task : draft.groups.tasksOfService(draft, OneOffs.serviceId(serviceName))) {
      TaskTransitions.end(draft, task, TaskState.REMOVE);
    }
  }
}
