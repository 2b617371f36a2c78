package io.meshd.daemon.rest.service;

import io.meshd.api.Services;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.Services.TaskSpec;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites the parts of a service update that mean the same as before in the words of the old spec.
 * The state compares specs literally, and would replace the tasks when their template or a
 * host-mode port is only written in another way. A stop would likewise count as a new version.
 */
final class ServiceEdit {
  private ServiceEdit() {}

  /** The requested spec, with the parts of {@code old} that mean the same. */
  static ServiceSpec of(ServiceSpec requested, ServiceSpec old, ClusterState state) {
    boolean sameTasks =
        meanSame(withoutPlacement(requested.taskTemplate()), withoutPlacement(old.taskTemplate()))
            && networks(requested, state).equals(networks(old, state));
    Services.EndpointSpec endpoint = requested.endpointSpec();
    return new ServiceSpec(
        requested.name(),
        requested.labels(),
        sameTasks ? withPlacement(old.taskTemplate(), requested) : requested.taskTemplate(),
        requested.mode(),
        config(requested.updateConfig(), old.updateConfig()),
        config(requested.rollbackConfig(), old.rollbackConfig()),
        sameTasks ? old.networks() : requested.networks(),
        endpoint == null
            ? null
            : endpoint.with(endpoint.mode(), ports(endpoint.ports(), ServiceSpecs.ports(old))));
  }

  /** Clients read these settings with defaults filled in, and send them back that way. */
  private static Services.@Nullable UpdateConfig config(
      Services.@Nullable UpdateConfig requested, Services.@Nullable UpdateConfig old) {
    boolean same = Objects.equals(ServiceView.completed(requested), ServiceView.completed(old));
    return same ? old : requested;
  }

  /** Compares with what clients read first: most edits send the template back as it was. */
  private static boolean meanSame(TaskSpec requested, TaskSpec old) {
    return requested.equals(ProcessImage.toRuntime(ProcessImage.toImage(old)))
        || CanonicalTaskTemplate.of(requested).equals(CanonicalTaskTemplate.of(old));
  }

  private static TaskSpec withPlacement(TaskSpec task, ServiceSpec requested) {
    return ServiceSpecs.with(task, requested.taskTemplate().placement(), task.networks());
  }

  /** Without placement, which replaces no task, and networks, which are compared by ID. */
  private static TaskSpec withoutPlacement(TaskSpec task) {
    return ServiceSpecs.with(task, null, null).withRestrictedEgress(false); // the state derives it
  }

  /** ID, aliases and driver options of each network. */
  private static List<Services.NetworkAttachmentConfig> networks(
      ServiceSpec spec, ClusterState state) {
    return ServiceSpecs.attachments(spec).stream()
        .map(
            one ->
                new Services.NetworkAttachmentConfig(
                    id(one.target(), state),
                    Objects.requireNonNullElse(one.aliases(), List.of()),
                    Objects.requireNonNullElse(one.driverOpts(), Map.of())))
        .toList();
  }

  private static String id(String reference, ClusterState state) {
    NodeLocalNetwork local = NodeLocalNetwork.find(state, reference);
    if (local != null && local.isExactly(reference)) {
      return local.id();
    }
    return state.networks().containsKey(reference)
        ? reference
        : state.networks().values().stream()
            .filter(network -> network.name().equals(reference))
            .map(NetworkRecord::id)
            .findFirst()
            .orElse(reference);
  }

  /** Keeps the old order and spelling of unchanged host-mode ports. */
  private static @Nullable List<PortConfig> ports(
      @Nullable List<PortConfig> requested, List<PortConfig> old) {
    List<PortConfig> before = old.stream().filter(ServiceSpecs::host).toList();
    if (requested == null || before.isEmpty() || !hostPorts(requested).equals(hostPorts(before))) {
      return requested;
    }
    List<PortConfig> unmatched = new ArrayList<>(requested);
    Iterator<PortConfig> next = before.iterator();
    return requested.stream()
        .map(port -> ServiceSpecs.host(port) ? withNewSettings(next.next(), unmatched) : port)
        .toList();
  }

  /** An old port with the settings of the same requested one, which it takes from the list. */
  private static PortConfig withNewSettings(PortConfig old, List<PortConfig> requested) {
    PortConfig same =
        requested.stream()
            .filter(port -> ServiceSpecs.host(port) && identity(port).equals(identity(old)))
            .findFirst()
            .orElseThrow();
    requested.remove(same);
    // In host mode, snat and no value mean the same. The state refuses all other values.
    boolean plain = same.clientAddress() == null || same.clientAddress().equals("snat");
    return old.with(
        plain ? old.clientAddress() : same.clientAddress(), same.allow(), same.floatingIps());
  }

  private static List<String> hostPorts(List<PortConfig> ports) {
    return ports.stream().filter(ServiceSpecs::host).map(ServiceEdit::identity).sorted().toList();
  }

  private static String identity(PortConfig port) {
    return String.join(
        "/",
        Objects.requireNonNullElse(port.name(), ""),
        ServiceSpecs.protocol(port),
        Integer.toString(port.targetPort()),
        Integer.toString(ServiceSpecs.publishedPort(port)),
        isAnyAddress(port.hostIp()) ? "" : port.hostIp());
  }

  private static boolean isAnyAddress(@Nullable String address) {
    return address == null || address.isEmpty() || address.equals("0.0.0.0");
  }
}
