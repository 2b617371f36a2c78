package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.daemon.network.ingress.PortProblem;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports the bound ports of this node that reach no task, as {@code /healthz} does. */
public record PortHealthCheck(List<PortStatus> ports, ClusterState state, Instant now)
    implements Check {
  /** By then every node has heard of a task that runs. */
  private static final Duration SETTLED = Duration.ofSeconds(10);

  private static final int MOST_NODES = 5;

  @Override
  public void run(Notes notes) {
    Set<String> working =
        ports.stream()
            .filter(port -> port.problem() == null)
            .map(PortStatus::service)
            .collect(Collectors.toSet());
    Set<String> withTasks =
        state.tasks().values().stream()
            .filter(task -> task.serving() && task.status().runsWell() && !task.oneOff())
            .filter(
                task ->
                    Times.parse(task.status().timestamp(), Instant.MIN)
                        .isBefore(now.minus(SETTLED)))
            .map(task -> task.serviceName())
            .collect(Collectors.toSet());
    Map<String, String> nodes = new HashMap<>();
    for (PortStatus port : ports) {
      PortProblem problem = port.problem();
      // Other checks report ports that are not bound, and services without tasks.
      if (problem != null
          && (port.failure() != null
              || (problem.cause() == PortProblem.Cause.NO_TASK
                  && withTasks.contains(port.service())))) {
        notes
            .about("service", port.service())
            .port(port.port())
            .add(
                working.contains(port.service()) ? Result.WARNING : Result.ERROR,
                code(problem.cause()),
                "service %s: %s".formatted(port.service(), problem.text()),
                fix(
                    problem.cause(),
                    port.service(),
                    nodes.computeIfAbsent(port.service(), name -> nodesOf(name, state))));
      }
    }
    if (notes.isEmpty()) {
      notes.ok("no ingress port keeps failing its connections");
    }
  }

  private static String nodesOf(String service, ClusterState state) {
    return state.tasks().values().stream()
        .filter(task -> task.serviceName().equals(service) && task.serving() && !task.oneOff())
        .flatMap(task -> Stream.ofNullable(state.nodes().get(task.nodeId())))
        .map(NodeRecord::hostname)
        .distinct()
        .sorted()
        .limit(MOST_NODES)
        .collect(Collectors.joining(", ", "the tasks' nodes (", ")"));
  }

  private static FindingCode code(PortProblem.Cause cause) {
    return switch (cause) {
      case NO_SERVER -> FindingCode.PORT_WITHOUT_SERVER;
      case EXHAUSTED -> FindingCode.PORT_EXHAUSTED;
      case NOT_BOUND, STOPPING, NO_TASK, UNREACHABLE -> FindingCode.PORT_REACHES_NO_TASK;
    };
  }

  private static String fix(PortProblem.Cause cause, String service, String nodes) {
    return switch (cause) {
      case NO_SERVER ->
          "see `meshctl service logs "
              + service
              + "`; the server must listen on 0.0.0.0 at the target port. If it"
              + " listens only now and then, add the label io.meshd.endpoint-eject=false, which"
              + " keeps the port open and ends this check";
      case EXHAUSTED ->
          "list the clients with `meshctl flows`, and spread them over more nodes; more replicas"
              + " give more source ports, and LimitNOFILE= in meshd.service more descriptors";
      case NO_TASK ->
          "see the findings about %s, and check that the service's weights are not all 0"
              .formatted(nodes);
      case NOT_BOUND, STOPPING, UNREACHABLE ->
          ("see the findings about %s; if there are none, the server hangs or the task's firewall"
                  + " drops the connections, which `meshctl doctor` tests")
              .formatted(nodes);
    };
  }
}
