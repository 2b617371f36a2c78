package io.meshd.daemon.network.dns;

import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.template.TaskTemplates;
import io.meshd.daemon.state.view.NamedBackends;
import io.meshd.dataplane.sys.thread.Failures;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Compiles the names of one service, or of one endpoint without a service, on one network. */
final class ZonePartCompiler {
  private static final int SHORT_ID = 12;
  private static final Pattern CONTAINER_ID = Pattern.compile("[0-9a-f]{" + SHORT_ID + "}");

  private final ClusterState state;
  private final String networkId;
  private final Zone.Builder names;
  private final ServiceNames services;

  /** {@code state}: with everything on the network. */
  ZonePartCompiler(ClusterState state, NetworkRecord network) {
    this.state = state;
    this.networkId = network.id();
    this.names = new Zone.Builder(network.name(), List.of());
    this.services = new ServiceNames(state, networkId);
  }

  /**
   * To be called once. The result depends only on these records, the network and the nodes.
   *
   * @param service null if it was removed, or the endpoint has none
   * @param tasks of the service that have a node and have not ended
   */
  ZonePart compile(
      @Nullable ServiceRecord service,
      List<TaskRecord> tasks,
      List<EndpointRecord> endpoints,
      NamedBackends named) {
    for (EndpointRecord endpoint : endpoints) {
      Failures.isolate("endpoint " + endpoint.name(), () -> endpoint(endpoint));
    }
    for (TaskRecord task : tasks) {
      Failures.isolate("service " + task.serviceName(), () -> task(task, tasks, named));
    }
    if (service != null) {
      Failures.isolate("service " + service.name(), () -> services.addTo(names, service));
    }
    return names.part();
  }

  private void endpoint(EndpointRecord endpoint) {
    int address = ReverseNames.ipv4(endpoint.attachment().address());
    EndpointRecord.Container container = endpoint.container();
    if (container != null) {
      container(endpoint, container, address);
      return;
    }
    if (isUp(endpoint.nodeId())) {
      names.name(endpoint.name(), List.of(address));
      if (endpoint.serviceId() != null) {
        services.add(endpoint, endpoint.serviceId());
      }
    }
    names.pointer(address, endpoint.name());
  }

  /** Names a container as Docker does; containers with the same name share it. */
  private void container(EndpointRecord endpoint, EndpointRecord.Container container, int address) {
    if (container.id().isEmpty()) {
      return;
    }
    if (isUp(endpoint.nodeId())) {
      names.name(endpoint.name(), List.of(address));
      container.aliases().forEach(alias -> names.name(alias, List.of(address)));
      names.taskName(shortId(container.id()), address);
    }
    names.pointer(address, endpoint.name());
  }

  private static String shortId(String id) {
    return id.substring(0, Math.min(SHORT_ID, id.length()));
  }

  private void task(TaskRecord task, List<TaskRecord> ofService, NamedBackends named) {
    for (Attachment attachment : task.attachments()) {
      if (!attachment.networkId().equals(networkId)) {
        continue;
      }
      int address = ReverseNames.ipv4(attachment.address());
      for (String name : taskNames(task)) {
        names.taskName(name, address);
      }
      names.pointer(address, task.name());
    }
    if (!isUp(task.nodeId())) {
      return;
    }
    if (named.include(task)) {
      services.add(task);
    } else if (task.running() || isBeingReplaced(task, ofService) || isNamedEarly(task)) {
      services.addFallback(task);
    }
  }

  /**
   * Whether the task has its service's names before it runs and between its runs, so that it can
   * bind to them. As under Compose, a container that stays stopped has none.
   */
  private static boolean isNamedEarly(TaskRecord task) {
    return ComposeLabels.hasOwnAddress(task.spec()) && !task.status().staysStopped();
  }

  /**
   * Whether the task drains after a start-first update. This node may learn that before it learns
   * that the replacement is ready.
   */
  private static boolean isBeingReplaced(TaskRecord task, List<TaskRecord> ofService) {
    return task.draining()
        && ofService.stream()
            .anyMatch(
                other -> other.sharesSlotWith(task) && other.desiredState() == TaskState.RUNNING);
  }

  /** The task's name, its hostnames, and its ID, full and as {@code ps} shows it. */
  private Set<String> taskNames(TaskRecord task) {
    Set<String> names = new LinkedHashSet<>();
    names.add(task.name());
    names.add(shortId(task.id()));
    names.add(task.id());
    String hostname = hostname(task);
    if (hostname != null && !hostname.isEmpty()) {
      names.add(hostname);
    }
    String containerId = task.status().containerId();
    // The task's node reports the ID, and must not choose a name such as example.com with it.
    if (containerId != null && CONTAINER_ID.matcher(containerId).lookingAt()) {
      names.add(shortId(containerId)); // Docker's hostname of a container without another
    }
    return names;
  }

  /** The task's hostname with its template filled in, or null if none is set. */
  private @Nullable String hostname(TaskRecord task) {
    String hostname = task.spec().containerSpec().hostname();
    if (hostname == null || !hostname.contains("{{")) {
      return hostname;
    }
    try {
      return new TaskTemplates(task, state).fill(task.spec()).containerSpec().hostname();
    } catch (IllegalArgumentException e) {
      return null; // the task's node rejects it for this
    }
  }

  /** Tasks on a dead node count as gone, even before they are replaced. */
  private boolean isUp(String node) {
    NodeRecord record = state.nodes().get(node);
    return record != null && record.status() != NodeState.DOWN;
  }
}
