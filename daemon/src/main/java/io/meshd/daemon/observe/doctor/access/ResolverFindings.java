package io.meshd.daemon.observe.doctor.access;

import io.meshd.api.Access;
import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reports services whose {@code --dns} resolver is a service that denies their queries. */
final class ResolverFindings {
  private static final int DNS_PORT = 53;

  private ResolverFindings() {}

  /** Adds a warning for each such task. {@code ways}: into all services. */
  static void report(ClusterState state, List<Access.Way> ways, Notes notes) {
    for (TaskRecord task : state.tasks().values()) {
      if (task.reachable()) {
        task.resolvers().forEach(resolver -> check(state, ways, task, resolver, notes));
      }
    }
  }

  private static void check(
      ClusterState state, List<Access.Way> ways, TaskRecord task, String resolver, Notes notes) {
    String client = task.serviceName();
    for (Attachment at : task.attachments()) {
      NetworkRecord network = state.networks().get(at.networkId());
      String address = network == null ? null : ipv4Of(network, resolver);
      if (network == null || address == null || address.equals(at.address())) {
        continue;
      }
      List<String> servers = servicesAt(state, network.id(), address);
      ways.stream()
          .filter(way -> way.kind() == Access.Kind.OVERLAY && servers.contains(way.service()))
          .filter(way -> way.networks().contains(network.name()))
          .filter(way -> way.admitted().stream().noneMatch(rule -> admitsQueries(rule, client)))
          .forEach(
              way ->
                  notes
                      .about("service", client)
                      .warning(
                          FindingCode.RESOLVER_DENIED,
                          "service %s: its DNS resolver %s is service %s, whose policy denies it 53/udp"
                              .formatted(client, resolver, way.service()),
                          "add %1$s:53/udp and %1$s:53/tcp to allow-from of service %2$s"
                              .formatted(client, way.service())));
    }
  }

  private static @Nullable String ipv4Of(NetworkRecord network, String resolver) {
    try {
      return resolver.contains(":") ? network.ipv4Of(resolver) : resolver;
    } catch (IllegalArgumentException _) {
      return null; // an address with a zone, for example, is on no overlay
    }
  }

  /** The name of the service that has the address as its virtual IP or on a task, if any. */
  private static List<String> servicesAt(ClusterState state, String networkId, String address) {
    Stream<String> byVirtualIp =
        state.services().values().stream()
            .filter(
                service ->
                    service.virtualIps().stream()
                        .anyMatch(
                            ip ->
                                ip.networkId().equals(networkId)
                                    && ip.addr().startsWith(address + "/")))
            .map(ServiceRecord::name);
    Stream<String> byTask =
        state.tasks().values().stream()
            .filter(TaskRecord::reachable)
            .filter(
                task ->
                    task.attachments().stream()
                        .anyMatch(
                            at -> at.networkId().equals(networkId) && at.address().equals(address)))
            .map(TaskRecord::serviceName);
    return Stream.concat(byVirtualIp, byTask).limit(1).toList();
  }

  private static boolean admitsQueries(Access.Admission rule, String client) {
    return (rule.client().equals(client) || rule.client().equals(Access.EVERYBODY))
        && rule.protocol().matches("udp|any")
        && rule.firstPort() <= DNS_PORT
        && DNS_PORT <= rule.lastPort();
  }
}
