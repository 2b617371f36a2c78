package io.meshd.daemon.state.machine;

import io.meshd.api.Services.ServiceSpec;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Keeps {@link TaskRecord#overlayPorts} while ports change to {@link IngressSource}. */
final class SourceChanges {
  private SourceChanges() {}

  /** The value of {@link ServiceRecord#ingressSource} for a spec that a user has sent. */
  static @Nullable Boolean ingressSource(Draft draft, ServiceSpec spec) {
    if (!draft.means(CommandFormat.INGRESS_SOURCE)) {
      return null;
    }
    return ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec)) ? true : null;
  }

  /** Marks the tasks of a service whose update has changed the source of existing ports. */
  static void onUpdate(Draft draft, ServiceRecord old, ServiceRecord updated) {
    Set<String> before =
        old.ports().stream()
            .filter(port -> IngressSource.usesOverlay(old, port))
            .map(IngressSource::label)
            .collect(Collectors.toSet());
    List<String> changed = labels(updated).stream().filter(before::contains).toList();
    if (!changed.isEmpty()) {
      draft.groups.tasksOfService(draft, old.id()).forEach(task -> mark(draft, task, changed));
    }
  }

  /** Marks the tasks of a node that has just been upgraded: 0.8 has given them no routes. */
  static void onDescription(Draft draft, NodeRecord old) {
    if (!draft.means(CommandFormat.INGRESS_SOURCE)
        || old.knows(CommandFormat.INGRESS_SOURCE)
        || !draft.node(old.id()).knows(CommandFormat.INGRESS_SOURCE)) {
      return;
    }
    for (TaskRecord task : Draft.sorted(draft.tasks)) {
      ServiceRecord service = draft.services.get(task.serviceId());
      if (service != null && task.nodeId().equals(old.id())) {
        mark(draft, task, labels(service));
      }
    }
  }

  /** The task's node has seen the mark, and has installed the routes. */
  static void onRouted(Draft draft, String taskId) {
    TaskRecord task = draft.tasks.get(taskId);
    if (task != null && task.overlayPorts() != null) {
      put(draft, task, null);
    }
  }

  private static List<String> labels(ServiceRecord service) {
    return IngressSource.ports(service).stream().map(IngressSource::label).toList();
  }

  private static void mark(Draft draft, TaskRecord task, List<String> ports) {
    NodeRecord node = draft.nodes.get(task.nodeId());
    if (!ports.isEmpty()
        && node != null
        && node.knows(CommandFormat.INGRESS_SOURCE)
        && IngressSource.isOnOverlay(task, draft.networks)) {
      Set<String> all = new TreeSet<>(ports);
      all.addAll(Objects.requireNonNullElse(task.overlayPorts(), List.of()));
      put(draft, task, List.copyOf(all));
    }
  }

  private static void put(Draft draft, TaskRecord task, @Nullable List<String> ports) {
    TaskRecord.Edit edit = task.new Edit();
    edit.overlayPorts = ports;
    draft.tasks = draft.tasks.plus(task.id(), edit.build(draft));
  }
}
