package io.meshd.daemon.observe.access;

import io.meshd.api.Access;
import io.meshd.daemon.network.forwarding.ClusterTables;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Lists the ways into services, with their flags. Pure. */
public final class AccessReport {
  private AccessReport() {}

  public static Access.Report of(ClusterState state, Collection<ServiceRecord> services) {
    ClusterTables tables = new ClusterTables(state);
    Map<String, List<TaskRecord>> tasks = tasksByService(state);
    WorkerEndpoints endpoints = new WorkerEndpoints(state, tables);
    List<Access.Way> all = new ArrayList<>();
    List<Access.Outbound> egress = new ArrayList<>();
    for (ServiceRecord service : services) {
      EgressPolicy policy = EgressPolicy.of(service.spec());
      if (policy != null) {
        egress.add(outbound(service.name(), policy, tasks.getOrDefault(service.id(), List.of())));
      }
      ServiceWays found =
          new ServiceWays(state, tables, service, tasks.getOrDefault(service.id(), List.of()));
      List<Access.Way> ways = found.list();
      Bypasses bypasses = new Bypasses(state, service, ways, found.connected());
      for (Access.Way way : ways) {
        List<Access.Flag> flags = new ArrayList<>(bypasses.of(way));
        flags.addAll(endpoints.flags(service, way));
        all.add(way.with(flags));
      }
    }
    all.sort(Comparator.comparing(Access.Way::service));
    egress.sort(Comparator.comparing(Access.Outbound::service));
    return new Access.Report(
        all,
        state.nodes().values().stream()
            .filter(node -> node.status() != NodeRecord.NodeState.READY)
            .map(NodeRecord::hostname)
            .sorted()
            .toList(),
        egress.isEmpty() ? null : egress);
  }

  private static Access.Outbound outbound(
      String service, EgressPolicy policy, List<TaskRecord> tasks) {
    Access.Flag outdated =
        new Access.Flag(
            "policy",
            "allow-to does not restrict the tasks that were created before it was set",
            "let the update replace them: see `meshctl service ps " + service + "`");
    boolean complete = tasks.stream().allMatch(task -> task.spec().hasRestrictedEgress());
    return new Access.Outbound(
        service, policy.items(), policy.audit(), complete ? List.of() : List.of(outdated));
  }

  /** The tasks that have not ended, by service ID. */
  static Map<String, List<TaskRecord>> tasksByService(ClusterState state) {
    return state.tasks().values().stream()
        .filter(task -> !task.status().state().terminal())
        .sorted(Comparator.comparing(TaskRecord::id))
        .collect(Collectors.groupingBy(TaskRecord::serviceId));
  }
}
