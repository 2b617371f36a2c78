package io.meshd.daemon.network.forwarding;

import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.link.ReplyRoutes.Port;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Target ports of services that preserve their clients' addresses. A port stays for some seconds
 * after its service stops doing so: every node then resets the connections that it made with
 * clients' addresses, and those resets must still reach the tasks. The ports of a removed service
 * stay until its tasks have ended, as their connections do.
 *
 * <p>A port that has only changed to {@code snat} or {@code overlay} also stays for the {@link
 * UninformedNodes}. After any other change, those could admit clients that the port now refuses, or
 * pass on a client's own PROXY protocol header. Not thread-safe.
 */
public final class PreservedPorts {
  /** Time in which every node learns of a change and sends its resets. */
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** When each port was last published with this setting, or had such tasks, by service. */
  private final Map<String, Map<Port, Long>> seen = new HashMap<>();

  /** When each port last had this setting, or an uninformed node may have thought so. */
  private Map<Published, Long> used = Map.of();

  /** Which clients reach which target port, whatever address the task sees. */
  private record Published(
      String serviceId,
      int number,
      Port target,
      @Nullable String hostIp,
      @Nullable List<String> allow,
      @Nullable List<String> floatingIps) {
    static Published of(ServiceRecord service, PortConfig port) {
      return new Published(
          service.id(),
          ServiceSpecs.publishedPort(port),
          new Port(ServiceSpecs.protocol(port), port.targetPort()),
          port.hostIp(),
          port.allow(),
          port.floatingIps());
    }
  }

  /** The ports of this state alone. */
  public static PreservedPorts of(ClusterState state) {
    PreservedPorts ports = new PreservedPorts();
    ports.update(state, /* uninformed= */ false, 0);
    return ports;
  }

  /** {@code uninformed}: whether {@link UninformedNodes} exist. */
  public void update(ClusterState state, boolean uninformed, long nowNanos) {
    Map<Published, Long> before = used;
    used = new HashMap<>();
    for (ServiceRecord service : state.services().values()) {
      for (PortConfig port : service.ports()) {
        if (!ServiceSpecs.ingress(port) || "proxy-v2".equals(port.clientAddress())) {
          continue;
        }
        Published published = Published.of(service, port);
        Long at = before.get(published);
        if (ServiceSpecs.preserves(port) || (at != null && uninformed)) {
          used.put(published, nowNanos);
        } else if (at != null && nowNanos - at < UninformedNodes.NOTICE_NANOS) {
          used.put(published, at);
        } else {
          continue;
        }
        see(service, port, port.targetPort(), nowNanos);
      }
    }
    if (seen.isEmpty()) {
      return;
    }
    for (TaskRecord task : state.tasks().values()) {
      Map<Port, Long> known = seen.get(task.serviceId());
      if (known == null || task.status().state().terminal()) {
        continue;
      }
      ServiceRecord service = state.services().get(task.serviceId());
      if (service == null) {
        known.replaceAll((_, _) -> nowNanos);
      } else if (!service.isUpToDate(task)) {
        // Tasks from before an update may have other target ports, and drain long after it.
        for (PortConfig port : service.ports()) {
          if (ServiceSpecs.ingress(port) && used.containsKey(Published.of(service, port))) {
            see(service, port, service.targetPort(task, port), nowNanos);
          }
        }
      }
    }
    seen.values().forEach(ports -> ports.values().removeIf(at -> nowNanos - at > LINGER_NANOS));
    seen.values().removeIf(Map::isEmpty);
  }

  private void see(ServiceRecord service, PortConfig port, int target, long nowNanos) {
    seen.computeIfAbsent(service.id(), id -> new HashMap<>())
        .put(new Port(ServiceSpecs.protocol(port), target), nowNanos);
  }

  /** The ports by service. */
  Map<String, Set<Port>> all() {
    Map<String, Set<Port>> all = new HashMap<>();
    seen.forEach((service, ports) -> all.put(service, Set.copyOf(ports.keySet())));
    return all;
  }

  /** A service's ports; empty for none. */
  public Set<Port> ofService(@Nullable String serviceId) {
    Map<Port, Long> ports = serviceId == null ? null : seen.get(serviceId);
    return ports == null ? Set.of() : new HashSet<>(ports.keySet());
  }
}
