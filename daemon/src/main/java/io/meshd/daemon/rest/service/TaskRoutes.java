package io.meshd.daemon.rest.service;

import com.google.common.collect.Lists;
import io.meshd.api.ApiEnum;
import io.meshd.api.OneOffs;
import io.meshd.api.Paths;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.AwaitedNode;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskRuns;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code /tasks}, except their logs. */
final class TaskRoutes {
  private static final Set<String> FILTERS =
      Set.of("id", "name", "service", "node", "label", "desired-state", "_up-to-date", "runtime");
  private static final List<String> STATES = ApiEnum.words(TaskState.values());

  private final ClusterAccess cluster;

  TaskRoutes(ClusterAccess cluster) {
    this.cluster = cluster;
  }

  void addTo(Routes routes) {
    cluster.add(
        routes,
        "GET",
        Paths.TASKS,
        (exchange, proposer) -> exchange.respond(200, list(exchange, proposer)));
    cluster.add(routes, "GET", Paths.TASKS + "/{id}", this::inspect);
  }

  List<Tasks.Task> list(Exchange exchange, Proposer proposer) {
    Filters filters = Filters.of(exchange, FILTERS);
    Set<String> desired = filters.words("desired-state", STATES);
    ClusterState state = proposer.state();
    Set<String> services =
        filters.get("service").stream()
            .map(reference -> Lookup.service(state, reference))
            .flatMap(
                service ->
                    exchange.flag("one-off")
                        ? Stream.of(service.id(), OneOffs.serviceId(service.name()))
                        : Stream.of(service.id()))
            .collect(Collectors.toSet());
    String requestingNode = cluster.requestingNode(exchange);
    Set<String> nodes =
        filters.get("node").stream()
            .map(reference -> node(state, reference, requestingNode))
            .collect(Collectors.toSet());
    Boolean upToDate = filters.flag("_up-to-date");
    boolean meshctl = isMeshctl(exchange);
    List<TaskRecord> tasks =
        state.tasks().values().stream()
            .filter(task -> services.isEmpty() || services.contains(task.serviceId()))
            .filter(task -> nodes.isEmpty() || nodes.contains(AwaitedNode.shownNodeId(task)))
            .filter(
                task ->
                    desired.isEmpty()
                        || desired.contains(
                            TaskView.desiredState(TaskRuns.present(task, state), meshctl).word()))
            .filter(task -> upToDate == null || upToDate == upToDate(task, state))
            .filter(task -> matches(task, filters, state.services().get(task.serviceId())))
            .sorted(Comparator.comparing(TaskRecord::createdAt).thenComparing(TaskRecord::id))
            .toList();
    // Each view exists only while it is sent.
    List<Tasks.Task> views = Lists.transform(tasks, task -> TaskView.of(task, state, meshctl));
    if (meshctl || !isProgressQuery(filters)) {
      return views;
    }
    Stream<Tasks.Task> awaited =
        services.stream()
            .flatMap(id -> Stream.ofNullable(state.services().get(id)))
            .flatMap(service -> AwaitedTasks.of(service, state));
    return Stream.concat(views.stream(), awaited).toList();
  }

  /** Whether these are the filters with which Docker's client follows a service. */
  private static boolean isProgressQuery(Filters filters) {
    return Boolean.TRUE.equals(filters.flag("_up-to-date"))
        && Stream.of("id", "name", "node", "label", "desired-state")
            .allMatch(other -> filters.get(other).isEmpty());
  }

  private static boolean isMeshctl(Exchange exchange) {
    return Tasks.keepsDesiredState(exchange.header("User-Agent"));
  }

  private static String node(ClusterState state, String reference, String requestingNode) {
    return reference.equals("self") ? requestingNode : Lookup.node(state, reference).id();
  }

  private static boolean upToDate(TaskRecord task, ClusterState state) {
    ServiceRecord service = state.services().get(task.serviceId());
    return service != null
        && service.isUpToDate(task)
        && !Constraint.newlyExclude(state, service, task);
  }

  private static boolean matches(
      TaskRecord task, Filters filters, @Nullable ServiceRecord service) {
    return filters.any("id", task.id()::startsWith)
        && filters.any("name", task.name()::startsWith)
        // Process tasks are shown as containers too; plugin tasks do not exist.
        && filters.any("runtime", "container"::equals)
        && filters.swarmLabels("label", labels(task, service));
  }

  /**
   * The labels of the task's service. After the service was removed, a task that has not ended is
   * still found by its container's labels, where {@code stack deploy} writes the stack's name too.
   * An ended one is not: {@code stack rm --detach=false} waits until no task is found.
   */
  private static @Nullable Map<String, String> labels(
      TaskRecord task, @Nullable ServiceRecord service) {
    if (service != null) {
      return service.spec().labels();
    }
    return task.status().state().terminal() ? null : task.spec().containerSpec().labels();
  }

  private void inspect(Exchange exchange, Proposer proposer) {
    ClusterState state = proposer.state();
    exchange.respond(
        200, TaskView.of(Lookup.task(state, exchange.param("id")), state, isMeshctl(exchange)));
  }
}
