package io.meshd.daemon.observe.trace;

import io.meshd.api.Services;
import io.meshd.api.Traces;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.TaskNetworks;
import io.meshd.ipam.Ipv6;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Finds the tasks, endpoints and nodes of a trace in the state. */
public final class TraceLookup {
  /** A documentation address (RFC 5737) for a client without one. */
  static final String SOME_CLIENT = "192.0.2.1";

  private static final String ENDPOINT = "endpoint";

  private final ClusterState state;

  public TraceLookup(ClusterState state) {
    this.state = state;
  }

  public sealed interface Source permits Workload, Client {
    String label();
  }

  /**
   * A task, a container or an attached namespace.
   *
   * @param owner of its port in the switch; a container or namespace on several networks has one
   *     port on each, see {@link TraceLookup#owner}
   * @param runs whether its node's switch has a port for it
   */
  public record Workload(
      String label, Traces.Owner owner, String nodeId, List<Attachment> attachments, boolean runs)
      implements Source {}

  /** A client outside the overlays. */
  public record Client(String label, String address) implements Source {}

  /**
   * Finds the sender that a user means.
   *
   * @param text a task's or endpoint's name, ID or part of it, the ID of a container, an address, a
   *     node, a service for one of its tasks, or {@code client}
   * @throws ApiException 404 if nothing matches, 400 if several match
   */
  public Source source(String text) {
    if (text.equals("client")) {
      return new Client("client", SOME_CLIENT);
    }
    if (isAddress(text)) {
      String ipv4 = ipv4Of(text);
      Workload place = ipv4 == null ? null : findByAddress(ipv4);
      return place == null ? new Client("client " + text, text) : place;
    }
    Workload named =
        workload(text, task -> isNamed(task, text), endpoint -> endpoint.name().equals(text));
    if (named != null) {
      return named;
    }
    NodeRecord node = node(text);
    if (node != null) {
      return new Client("node " + node.hostname(), node.address());
    }
    Optional<TaskRecord> ofService =
        state.tasks().values().stream()
            .filter(task -> task.serviceName().equals(text) && task.running() && !task.oneOff())
            .min(Comparator.comparing(TaskRecord::name));
    if (ofService.isPresent()) {
      return workload(ofService.get());
    }
    if (state.services().values().stream().anyMatch(service -> service.name().equals(text))) {
      throw new ApiException(404, "service " + text + " has no running task");
    }
    // Names come first: a short name may also be the beginning of an old task's ID.
    Workload byId =
        workload(
            text,
            task -> task.id().startsWith(text) || begins(task.status().containerId(), text),
            endpoint -> endpoint.id().startsWith(text) || begins(containerId(endpoint), text));
    if (byId != null) {
      return byId;
    }
    throw new ApiException(404, "no task, endpoint, address or node matches " + text);
  }

  /** Whether the text is the task's name, or that of its slot while the task is the current one. */
  private static boolean isNamed(TaskRecord task, String text) {
    String name = task.name();
    String slot = name.substring(0, name.length() - task.id().length() - 1);
    return name.equals(text) || (task.reachable() && slot.equals(text));
  }

  private static @Nullable String containerId(EndpointRecord endpoint) {
    EndpointRecord.Container container = endpoint.container();
    return container == null ? null : container.id();
  }

  private static boolean begins(@Nullable String id, String text) {
    return id != null && id.startsWith(text);
  }

  /** The only task, container or namespace that matches; null for none. */
  private @Nullable Workload workload(
      String text, Predicate<TaskRecord> task, Predicate<EndpointRecord> endpoint) {
    Set<Workload> found = new LinkedHashSet<>();
    state.tasks().values().stream().filter(task).forEach(each -> found.add(workload(each)));
    state.endpoints().values().stream().filter(endpoint).forEach(each -> found.add(workload(each)));
    if (found.size() > 1) {
      throw new ApiException(
          400, "source %s is ambiguous (%d matches found)".formatted(text, found.size()));
    }
    return found.stream().findFirst().orElse(null);
  }

  private Workload workload(TaskRecord task) {
    return new Workload(
        task.name(),
        new Traces.Owner("task", task.id()),
        task.nodeId(),
        TaskNetworks.attachments(state, task),
        task.reachable());
  }

  /** The endpoint's task, container or namespace, with all its networks. */
  private Workload workload(EndpointRecord endpoint) {
    TaskRecord task = TaskNetworks.taskOf(state, endpoint);
    if (task != null) {
      return workload(task);
    }
    List<EndpointRecord> all =
        state.endpoints().values().stream()
            .filter(other -> other.nodeId().equals(endpoint.nodeId()))
            .filter(other -> other.namespaceKey().equals(endpoint.namespaceKey()))
            .sorted(Comparator.comparing(EndpointRecord::id))
            .toList();
    return new Workload(
        endpoint.name().isEmpty() ? endpoint.id() : endpoint.name(),
        new Traces.Owner(ENDPOINT, all.getFirst().id()),
        endpoint.nodeId(),
        all.stream().map(EndpointRecord::attachment).toList(),
        true);
  }

  /** The owner of the source's port on one of its networks: a container has an endpoint on each. */
  Traces.Owner owner(Workload place, Attachment at) {
    return state.endpoints().values().stream()
        .filter(endpoint -> endpoint.attachment().equals(at))
        .findFirst()
        .map(endpoint -> new Traces.Owner(ENDPOINT, endpoint.id()))
        .orElse(place.owner());
  }

  /** The ID of the task that has the owner's port; null if it is no task's. */
  @Nullable String taskId(Traces.Owner owner) {
    EndpointRecord endpoint = state.endpoints().get(owner.id());
    TaskRecord task =
        endpoint == null ? state.tasks().get(owner.id()) : TaskNetworks.taskOf(state, endpoint);
    return task == null ? null : task.id();
  }

  /** The task or endpoint with an address on any network; null for none. */
  private @Nullable Workload findByAddress(String address) {
    for (TaskRecord task : state.tasks().values()) {
      if (task.reachable() && hasAddress(task.attachments(), address)) {
        return workload(task);
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (hasAddress(List.of(endpoint.attachment()), address)) {
        return workload(endpoint);
      }
    }
    return null;
  }

  private static boolean hasAddress(List<Attachment> attachments, String address) {
    return attachments.stream().anyMatch(attachment -> attachment.address().equals(address));
  }

  /** The name of a task or endpoint; null if the state does not have it. */
  @Nullable String name(String id) {
    TaskRecord task = state.tasks().get(id);
    EndpointRecord endpoint = state.endpoints().get(id);
    return task != null ? task.name() : endpoint == null ? null : endpoint.name();
  }

  /** Finds a node by hostname, ID or address; null for none. */
  public @Nullable NodeRecord node(String text) {
    return node(
        node ->
            node.id().equals(text) || node.hostname().equals(text) || node.address().equals(text));
  }

  @Nullable NodeRecord nodeOfVtep(String vtep) {
    return node(node -> node.vtep().equals(vtep));
  }

  /** A node that left and joined again has two records, of which the old one stays down. */
  private @Nullable NodeRecord node(Predicate<NodeRecord> meant) {
    List<NodeRecord> found = state.nodes().values().stream().filter(meant).toList();
    return NodeRecord.preferUp(found, NodeRecord::up).stream().findFirst().orElse(null);
  }

  String hostname(String nodeId) {
    return state.hostname(nodeId);
  }

  NetworkRecord network(String id) {
    return Objects.requireNonNull(state.networks().get(id));
  }

  /** The attachment whose network contains the address; null for none. */
  public @Nullable Attachment onLink(List<Attachment> attachments, String address) {
    return attachments.stream()
        .filter(attachment -> isIn(network(attachment.networkId()), address))
        .findFirst()
        .orElse(null);
  }

  static boolean isIn(NetworkRecord network, String address) {
    return network.subnets().stream().anyMatch(subnet -> subnet.contains(address));
  }

  /**
   * The IPv4 address of the endpoint that has this IPv4 or IPv6 address. Switches know endpoints by
   * their IPv4 address.
   *
   * @return null if the text is no address, or an IPv6 address of no network
   */
  public @Nullable String ipv4Of(String text) {
    if (isIpv4(text)) {
      return text;
    }
    if (isAddress(text)) {
      for (NetworkRecord network : state.networks().values()) {
        String found = network.ipv4Of(text);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
  }

  /** Whether the text is an IPv4 or IPv6 address, without brackets. */
  static boolean isAddress(String text) {
    if (isIpv4(text)) {
      return true;
    }
    try {
      var _ = Ipv6.parse(text);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static boolean isIpv4(String text) {
    try {
      return InetAddress.ofLiteral(text) instanceof Inet4Address;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  boolean isContainer(Workload place) {
    TaskRecord task = state.tasks().get(place.owner().id());
    EndpointRecord endpoint = state.endpoints().get(place.owner().id());
    return task == null
        ? endpoint != null && endpoint.container() != null
        : !Services.TaskSpec.PROCESS.equals(task.spec().runtime());
  }
}
