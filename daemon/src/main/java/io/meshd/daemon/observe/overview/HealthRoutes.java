package io.meshd.daemon.observe.overview;

import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.network.ingress.PortHealth;
import io.meshd.daemon.network.ingress.PortProblem;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code /healthz}: tells a load balancer whether to send to this node. Answered from this node's
 * own data, without a manager, so it is right even when there is none. It reads snapshots, and
 * waits for no other thread.
 *
 * <ul>
 *   <li>{@code GET /healthz}: 200 when the node is in a cluster and not drained, else 503
 *   <li>{@code GET /healthz/SERVICE}: 200 when the node has also bound all of the service's ports,
 *       and one of them would reach a task ({@link PortHealth}). The task must be on this node with
 *       {@code ?local=1}, or when the service has no port in ingress mode. Else 503, and 404 for an
 *       unknown service
 * </ul>
 */
public final class HealthRoutes {
  /** A service may have thousands of ports, and balancers ask every second. */
  private static final int MOST_PROBLEMS = 10;

  private final Supplier<Optional<Served>> node;

  /**
   * What a node serves.
   *
   * @param state the node's part of the state, as its tables and ports have it
   * @param whole for services that the node has nothing to do with
   */
  public record Served(ClusterState state, ClusterState whole, String nodeId, Ingress ingress) {}

  /**
   * @param node empty while the node is in no cluster, or its first forwarding pass is not complete
   */
  public HealthRoutes(Supplier<Optional<Served>> node) {
    this.node = node;
  }

  public void addTo(Routes routes) {
    for (String method : new String[] {"GET", "HEAD"}) {
      routes.add(Access.ANYONE, method, "/healthz", this::ofNode);
      routes.add(Access.ANYONE, method, "/healthz/{service}", this::ofService);
    }
  }

  private void ofNode(Exchange exchange) {
    Served served = node.get().orElse(null);
    Map<String, Object> answer = new LinkedHashMap<>();
    boolean ready = served != null && isActive(served);
    answer.put("ready", ready);
    answer.put("unanswered", served == null ? Map.of() : served.ingress.unbound());
    exchange.respond(ready ? 200 : 503, answer);
  }

  /** Whether the node is not drained. A paused node takes no new tasks, but serves. */
  private static boolean isActive(Served served) {
    NodeRecord record = served.state.nodes().get(served.nodeId);
    return record != null && !record.drained();
  }

  private void ofService(Exchange exchange) {
    String reference = exchange.param("service");
    Map<String, Object> answer = new LinkedHashMap<>();
    answer.put("service", reference);
    Served served = node.get().orElse(null);
    if (served == null) {
      exchange.respond(503, answer);
      return;
    }
    ClusterState state = find(served.state, reference) == null ? served.whole : served.state;
    ServiceRecord service = find(state, reference);
    if (service == null) {
      exchange.respond(404, answer);
      return;
    }
    boolean works =
        ServiceSpecs.publishesIngress(service.ports())
            ? judgePorts(service, served, exchange.flag("local"), answer)
            : judgeTasks(service, state, served.nodeId, answer);
    if (lacksHealthyTask(service, state)) {
      works = false;
      answer.put("problems", List.of("no task of the service is healthy"));
    }
    if (!isActive(served)) {
      answer.put("problems", List.of("this node is drained"));
    } else if (!works) {
      answer.putIfAbsent("problems", List.of("this node has no task that takes connections"));
    }
    exchange.respond(isActive(served) && works ? 200 : 503, answer);
  }

  private static boolean judgePorts(
      ServiceRecord service, Served served, boolean localOnly, Map<String, Object> answer) {
    Map<String, Boolean> isLocal = new HashMap<>();
    List<PortProblem> problems = new ArrayList<>();
    boolean reaches = false;
    for (PortHealth.Verdict port : served.ingress.health(service.name())) {
      port.usable().forEach(backend -> isLocal.put(backend.taskId(), backend.local()));
      if (port.problem() != null) {
        problems.add(port.problem());
      } else {
        reaches |= !localOnly || port.usable().stream().anyMatch(IngressPort.Backend::local);
      }
    }
    answer.put("localTasks", Collections.frequency(isLocal.values(), true));
    answer.put("readyTasks", isLocal.size());
    if (!problems.isEmpty()) {
      answer.put(
          "problems", problems.stream().limit(MOST_PROBLEMS).map(PortProblem::text).toList());
    }
    boolean inHostMode =
        service.ports().stream().anyMatch(ServiceSpecs::host)
            && ready(service, served.state).anyMatch(task -> task.nodeId().equals(served.nodeId));
    return (reaches || inHostMode)
        && problems.stream().noneMatch(problem -> problem.cause() == PortProblem.Cause.NOT_BOUND);
  }

  /** Connections in host mode do not pass through meshd, so only the node's own tasks tell. */
  private static boolean judgeTasks(
      ServiceRecord service, ClusterState state, String nodeId, Map<String, Object> answer) {
    List<TaskRecord> ready = ready(service, state).toList();
    long local = ready.stream().filter(task -> task.nodeId().equals(nodeId)).count();
    answer.put("localTasks", local);
    answer.put("readyTasks", ready.size());
    return local > 0;
  }

  /** Whether the service's tasks get traffic only because their health check merely reports. */
  private static boolean lacksHealthyTask(ServiceRecord service, ClusterState state) {
    List<TaskRecord> serving = ready(service, state).toList();
    return !serving.isEmpty() && serving.stream().noneMatch(TaskRecord::servesWell);
  }

  /** A task counts while its node restarts meshd and is disconnected: the task goes on. */
  private static Stream<TaskRecord> ready(ServiceRecord service, ClusterState state) {
    return state.tasks().values().stream()
        .filter(task -> task.serviceId().equals(service.id()) && task.serving())
        .filter(
            task -> {
              NodeRecord record = state.nodes().get(task.nodeId());
              return record != null && !record.lost();
            });
  }

  private static @Nullable ServiceRecord find(ClusterState state, String reference) {
    ServiceRecord byId = state.services().get(reference);
    if (byId != null) {
      return byId;
    }
    return state.services().values().stream()
        .filter(service -> service.name().equals(reference))
        .findFirst()
        .orElse(null);
  }
}
