package io.meshd.daemon.rest.network;

import io.meshd.api.Networks.ServiceInfo;
import io.meshd.api.Networks.ServiceTask;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The services of a network with their tasks on all nodes, as {@code network inspect --verbose}
 * shows them (moby libnetwork/agent.go, Network.Services).
 *
 * <p>Unlike in Docker, the ingress network lacks the tasks that published ports reach over another
 * overlay, because they have no address on it.
 */
final class NetworkServices {
  /**
   * The VIP of a service without one. Docker's client parses it from version 29 on, and fails at
   * {@code <nil>}.
   */
  private static final String NO_ADDRESS = "";

  private final NetworkRecord network;
  private final ClusterState state;
  private final Map<String, List<ServiceTask>> tasks = new TreeMap<>();

  NetworkServices(NetworkRecord network, ClusterState state) {
    this.network = network;
    this.state = state;
  }

  /** The services by name, or null for none. */
  @Nullable Map<String, ServiceInfo> view() {
    for (TaskRecord task : state.tasks().values()) {
      if (task.status().state() == TaskState.RUNNING && !task.oneOff()) {
        // A service that only publishes ports here is shown without its tasks.
        if (publishesHere(task.serviceId())) {
          tasks.computeIfAbsent(task.serviceName(), name -> new ArrayList<>());
        }
        for (Attachment attachment : task.attachments()) {
          add(task.serviceName(), task.name(), task.id(), task.nodeId(), attachment);
        }
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      ServiceRecord service = service(endpoint.serviceId());
      add(
          service == null ? "" : service.name(),
          endpoint.name(),
          endpoint.id(),
          endpoint.nodeId(),
          endpoint.attachment());
    }
    for (NodeAddress address : state.nodeAddresses().values()) {
      add(
          "",
          network.name() + "-endpoint",
          "lb-" + address.nodeId(),
          address.nodeId(),
          address.attachment());
    }
    Map<String, ServiceInfo> services = new TreeMap<>();
    tasks.forEach((name, found) -> services.put(name, info(name, found)));
    return services.isEmpty() ? null : services;
  }

  private void add(String service, String name, String id, String nodeId, Attachment attachment) {
    if (attachment.networkId().equals(network.id())) {
      NodeRecord node = state.nodes().get(nodeId);
      tasks
          .computeIfAbsent(service, key -> new ArrayList<>())
          .add(
              new ServiceTask(
                  name,
                  NetworkView.hexId(network.id(), id),
                  attachment.address(),
                  node == null ? Map.of() : Map.of("Host IP", node.vtep())));
    }
  }

  private @Nullable ServiceRecord service(@Nullable String id) {
    return id == null ? null : state.services().get(id);
  }

  private boolean publishesHere(String serviceId) {
    ServiceRecord service = service(serviceId);
    return network.ingress() && service != null && ServiceSpecs.publishesIngress(service.ports());
  }

  private ServiceInfo info(String name, List<ServiceTask> found) {
    found.sort(Comparator.comparing(ServiceTask::name).thenComparing(ServiceTask::endpointIp));
    ServiceRecord service =
        state.services().values().stream()
            .filter(one -> one.name().equals(name))
            .findAny()
            .orElse(null);
    return service == null
        ? new ServiceInfo(NO_ADDRESS, List.of(), 0, found)
        : new ServiceInfo(vip(service), ports(service), 0, found);
  }

  private String vip(ServiceRecord service) {
    return service.virtualIps().stream()
        .filter(vip -> vip.networkId().equals(network.id()))
        .map(Services.VirtualIp::addr)
        .map(address -> address.substring(0, address.indexOf('/')))
        .findAny()
        .orElse(NO_ADDRESS);
  }

  private List<String> ports(ServiceRecord service) {
    return service.ports().stream()
        .filter(port -> network.ingress() && ServiceSpecs.ingress(port))
        .map(
            port ->
                "Target: %d, Publish: %d"
                    .formatted(port.targetPort(), ServiceSpecs.publishedPort(port)))
        .toList();
  }
}
