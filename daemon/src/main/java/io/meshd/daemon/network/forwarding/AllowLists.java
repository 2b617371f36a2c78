package io.meshd.daemon.network.forwarding;

import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.TaskSpec;
import io.meshd.daemon.host.firewall.AllowListFilter;
import io.meshd.daemon.host.firewall.AllowListFilter.Lists;
import io.meshd.daemon.host.firewall.AllowListFilter.Port;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Derives this node's allow-lists from the cluster's state. After a restart, the first state can be
 * older than the one that the previous daemon enforced; the stored lists hold until it has caught
 * up. Not thread-safe.
 */
final class AllowLists {
  private final AllowListFilter filter;

  /** The tasks whose lists were compiled last. */
  private Set<String> covered = Set.of();

  AllowLists(AllowListFilter filter) {
    this.filter = filter;
  }

  /**
   * Call it before tasks start and ports are published.
   *
   * @param taskIds this node's tasks that have not ended
   */
  void enforce(ClusterState state, List<String> taskIds, List<IngressPort> ingress)
      throws IOException {
    boolean behind = isBehind(state);
    Lists lists = behind ? filter.stored() : compile(state, taskIds, ingress);
    covered =
        behind
            ? Set.of()
            : taskIds.stream().filter(state.tasks()::containsKey).collect(Collectors.toSet());
    filter.enforce(lists);
  }

  /** False for a task whose list may not be in the kernel or on disk yet. */
  boolean mayStart(String taskId) {
    return covered.contains(taskId) && filter.protects(taskId);
  }

  /** The ports, with the stored lists if those are newer. */
  List<IngressPort> newest(ClusterState state, List<IngressPort> ports) {
    if (!isBehind(state)) {
      return ports;
    }
    Map<String, List<String>> stored = filter.stored().ingress();
    return ports.stream()
        .map(port -> port.withAllow(stored.getOrDefault(name(port), port.allow())))
        .toList();
  }

  private boolean isBehind(ClusterState state) {
    Lists stored = filter.stored();
    return state.version() < stored.version() && state.clusterId().equals(stored.cluster());
  }

  private Lists compile(ClusterState state, List<String> taskIds, List<IngressPort> ingress) {
    Map<String, List<Port>> before = filter.stored().tasks();
    Map<String, List<Port>> byTask = new HashMap<>();
    for (String id : taskIds) {
      List<Port> ports = portsOf(state, id, before.getOrDefault(id, List.of()));
      if (!ports.isEmpty()) {
        byTask.put(id, ports);
      }
    }
    Map<String, List<String>> byPort = new HashMap<>();
    for (IngressPort port : ingress) {
      List<String> allow = port.allow();
      if (allow != null) {
        byPort.put(name(port), allow);
      }
    }
    return new Lists(state.clusterId(), state.version(), byTask, byPort);
  }

  /**
   * A task holds its host-mode ports until it ends; one that its service gave up keeps its list.
   */
  private static List<Port> portsOf(ClusterState state, String taskId, List<Port> before) {
    TaskRecord task = state.tasks().get(taskId);
    ServiceRecord service = task == null ? null : state.services().get(task.serviceId());
    if (task == null || service == null) {
      return before;
    }
    boolean container = !TaskSpec.PROCESS.equals(task.spec().runtime());
    List<Port> ports = new ArrayList<>();
    for (PortConfig port : service.ports()) {
      List<String> allow = port.allow();
      boolean host = ServiceSpecs.host(port);
      if (allow != null && (host || container)) {
        ports.add(
            new Port(
                ServiceSpecs.protocol(port),
                port.hostIp(),
                host ? ServiceSpecs.publishedPort(port) : 0,
                service.targetPort(task, port),
                container,
                allow));
      }
    }
    for (Port old : before) {
      if (old.published() != 0 && service.ports().stream().noneMatch(now -> isSame(old, now))) {
        ports.add(old);
      }
    }
    return ports;
  }

  private static boolean isSame(Port old, PortConfig now) {
    return ServiceSpecs.host(now)
        && ServiceSpecs.publishedPort(now) == old.published()
        && ServiceSpecs.protocol(now).equals(old.protocol())
        && Objects.equals(now.hostIp(), old.hostIp());
  }

  private static String name(IngressPort port) {
    String address = port.hostIp() == null ? "" : port.hostIp() + ":";
    return address + port.publishedPort() + "/" + port.protocol().label();
  }
}
