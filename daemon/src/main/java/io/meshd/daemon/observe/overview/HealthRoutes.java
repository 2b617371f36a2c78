package io.meshd.daemon.observe.overview;

import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.IpAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * {@code /healthz}: tells a load balancer whether to send to this node. Answered from this node's
 * own data, without a manager, so it is right even when there is none.
 *
 * <ul>
 *   <li>{@code GET /healthz}: 200 when the node is in a cluster and not drained, else 503
 *   <li>{@code GET /healthz/SERVICE}: 200 when the node also answers the service's ports and the
 *       service has a ready task that the node reaches. The task must be on this node with {@code
 *       ?local=1}, or when the service has no port in ingress mode. Else 503, and 404 for an
 *       unknown service
 * </ul>
 */
public final class HealthRoutes {
  private final Supplier<@Nullable Served> node;

  /**
   * What a node serves.
   *
   * @param state the node's part of the state, as its tables and ports have it
   * @param whole for services that the node has nothing to do with
   * @param unanswered by service name, why the node cannot bind some of its ports
   * @param silent the VTEPs that do not respond to the data plane's probes
   */
  public record Served(
      ClusterState state,
      ClusterState whole,
      String nodeId,
      Map<String, List<String>> unanswered,
      Set<IpAddress> silent) {}

  /**
   * @param node null while the node is in no cluster, or its first forwarding pass is not complete
   */
  public HealthRoutes(Supplier<@Nullable Served> node) {
    this.node = node;
  }

  public void addTo(Routes routes) {
    for (String method : new String[] {"GET", "HEAD"}) {
      routes.add(Access.ANYONE, method, "/healthz", this::ofNode);
      routes.add(Access.ANYONE, method, "/healthz/{service}", this::ofService);
    }
  }

  private void ofNode(Exchange exchange) {
    Served served = node.get();
    Map<String, Object> answer = new LinkedHashMap<>();
    boolean ready = served != null && isActive(served);
    answer.put("ready", ready);
    answer.put("unanswered", served == null ? Map.of() : served.unanswered);
    exchange.respond(ready ? 200 : 503, answer);
  }

  /** Whether the node is not drained. A paused node takes no new tasks, but serves. */
  private static boolean isActive(Served served) {
    NodeRecord record = served.state.nodes().get(served.nodeId);
    return record != null && !record.spec().availability().equals("drain");
  }

  private void ofService(Exchange exchange) {
    String reference = exchange.param("service");
    Map<String, Object> answer = new LinkedHashMap<>();
    answer.put("service", reference);
    Served served = node.get();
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
    List<TaskRecord> ready =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()) && task.serving())
            .filter(task -> takesConnections(task, state, served))
            .toList();
    long local = ready.stream().filter(task -> task.nodeId().equals(served.nodeId)).count();
    boolean localOnly = exchange.flag("local") || !ServiceSpecs.publishesIngress(service.ports());
    boolean answered = !served.unanswered.containsKey(service.name());
    boolean healthy = isActive(served) && answered && (localOnly ? local : ready.size()) > 0;
    answer.put("localTasks", local);
    answer.put("readyTasks", ready.size());
    exchange.respond(healthy ? 200 : 503, answer);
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

  /**
   * Whether published ports connect to the task. They do while its node restarts meshd and is
   * disconnected: the task goes on.
   */
  private static boolean takesConnections(TaskRecord task, ClusterState state, Served served) {
    NodeRecord record = state.nodes().get(task.nodeId());
    return record != null
        && !record.lost()
        && !task.isAheadOf(state, served.nodeId)
        && (!record.up() || !served.silent.contains(IpAddress.parse(record.vtep())));
  }
}
