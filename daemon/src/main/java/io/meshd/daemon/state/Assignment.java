package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import io.meshd.api.Availability;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.SpecOutline;
import io.meshd.api.TaskState;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Mac;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The managers' statement that a task, an endpoint or a node had certain addresses in one version
 * of the state. Its node passes it on by gossip, so that nodes with an older state can follow
 * ({@code NewerAssignments}).
 *
 * <p>The JSON has arrays instead of objects, so that several assignments fit into a gossip packet.
 * New fields go to the end, where older versions ignore them.
 *
 * @param version of the state
 * @param id of the task or endpoint, or the {@link NodeAddress#key}
 * @param task null unless the addresses are a task's
 * @param endpoint null unless the address is an endpoint's
 */
@JsonFormat(shape = JsonFormat.Shape.ARRAY)
@JsonPropertyOrder({"version", "id", "node", "addresses", "task", "endpoint"})
public record Assignment(
    long version,
    String id,
    Owner node,
    List<Address> addresses,
    @Nullable OfTask task,
    @Nullable OfEndpoint endpoint) {
  /** Further ports keep the targets that the receiver knows. */
  private static final int MAX_PORTS = 32;

  private static final String LONG_AGO = Instant.EPOCH.toString();

  /** The node, for receivers whose state is older than its join. */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"id", "hostname", "vtep", "number"})
  public record Owner(String id, String hostname, String vtep, @Nullable Integer number) {
    public Owner {
      requireFields(id, hostname, vtep);
    }
  }

  /** {@code aliases}: further DNS names on that network. */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"network", "ip", "aliases"})
  public record Address(String network, String ip, List<String> aliases) {
    public Address {
      requireFields(network, ip, aliases);
    }

    Attachment attachment() {
      return new Attachment(network, ip, Mac.of(Ipv4.parse(ip)));
    }
  }

  /** {@code hostname}: as in the spec, perhaps a template. */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"serviceId", "serviceName", "slot", "specVersion", "hostname", "ports"})
  public record OfTask(
      String serviceId,
      String serviceName,
      long slot,
      long specVersion,
      @Nullable String hostname,
      List<Port> ports) {
    public OfTask {
      requireFields(serviceId, serviceName);
      ports = List.copyOf(ports);
    }

    /**
     * A version that no record of the state has, so that the task gets its own target ports and
     * aliases: ports can change without a new version.
     */
    public long ownSpecVersion() {
      return -specVersion;
    }
  }

  /** Where the task takes the connections to an ingress port, which an update may change. */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"protocol", "published", "target", "hostIp"})
  public record Port(String protocol, int published, int target, @Nullable String hostIp) {
    public Port {
      requireFields(protocol);
    }

    public PortConfig config() {
      return new PortConfig(null, protocol, target, published, "ingress", hostIp, null);
    }
  }

  /** {@code containerId}: null for an attached namespace. */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"name", "serviceId", "containerId"})
  public record OfEndpoint(String name, @Nullable String serviceId, @Nullable String containerId) {
    public OfEndpoint {
      requireFields(name);
    }
  }

  public Assignment {
    requireFields(id, node);
    addresses = List.copyOf(addresses);
  }

  /** Makes the decoding of an incomplete assignment fail, rather than each later use. */
  private static void requireFields(Object... fields) {
    for (Object field : fields) {
      Objects.requireNonNull(field, "a field of the assignment is missing");
    }
  }

  /** Null unless the state gives that node a task, an endpoint or an address with this ID. */
  public static @Nullable Assignment of(ClusterState state, String nodeId, String id) {
    NodeRecord node = state.nodes().get(nodeId);
    if (node == null) {
      return null;
    }
    Owner owner = new Owner(nodeId, node.hostname(), node.vtep(), node.number());
    TaskRecord task = state.tasks().get(id);
    if (task != null && task.nodeId().equals(nodeId) && !task.status().state().terminal()) {
      List<Address> addresses =
          task.attachments().stream().map(at -> address(at, aliases(task, at))).toList();
      return new Assignment(state.version(), id, owner, addresses, describe(task, state), null);
    }
    EndpointRecord endpoint = state.endpoints().get(id);
    if (endpoint != null && endpoint.nodeId().equals(nodeId)) {
      EndpointRecord.Container container = endpoint.container();
      return new Assignment(
          state.version(),
          id,
          owner,
          List.of(
              address(endpoint.attachment(), container == null ? List.of() : container.aliases())),
          null,
          new OfEndpoint(
              endpoint.name(), endpoint.serviceId(), container == null ? null : container.id()));
    }
    NodeAddress own = state.nodeAddresses().get(id);
    return own != null && own.nodeId().equals(nodeId)
        ? new Assignment(
            state.version(), id, owner, List.of(address(own.attachment(), List.of())), null, null)
        : null;
  }

  private static Address address(Attachment at, List<String> aliases) {
    return new Address(at.networkId(), at.address(), aliases);
  }

  private static List<String> aliases(TaskRecord task, Attachment at) {
    return Stream.ofNullable(task.spec().networks())
        .flatMap(List::stream)
        .filter(config -> config.target().equals(at.networkId()))
        .flatMap(config -> Stream.ofNullable(config.aliases()))
        .flatMap(List::stream)
        .toList();
  }

  private static OfTask describe(TaskRecord task, ClusterState state) {
    ServiceRecord service = state.services().get(task.serviceId());
    List<Port> ports = new ArrayList<>();
    if (service != null) {
      for (PortConfig port : service.ports()) {
        if (ServiceSpecs.ingress(port) && ports.size() < MAX_PORTS) {
          ports.add(
              new Port(
                  ServiceSpecs.protocol(port),
                  ServiceSpecs.publishedPort(port),
                  service.targetPort(task, port),
                  port.hostIp()));
        }
      }
    }
    return new OfTask(
        task.serviceId(),
        task.serviceName(),
        task.slot(),
        task.specVersion(),
        task.spec().containerSpec().hostname(),
        ports);
  }

  public List<Attachment> attachments() {
    return addresses.stream().map(Address::attachment).toList();
  }

  /** The task as a running one; its node announces whether it is. */
  public TaskRecord taskRecord(OfTask of) {
    List<NetworkAttachmentConfig> networks =
        addresses.stream()
            .map(at -> new NetworkAttachmentConfig(at.network, at.aliases, null))
            .toList();
    return new TaskRecord(
        id,
        version,
        LONG_AGO,
        LONG_AGO,
        of.serviceId,
        of.serviceName,
        of.slot,
        node.id,
        SpecOutline.ofNames(of.hostname, networks),
        of.ownSpecVersion(),
        TaskState.RUNNING,
        new TaskRecord.Status(TaskState.RUNNING, LONG_AGO, null, null, null, null),
        attachments(),
        null,
        null,
        null,
        null,
        null);
  }

  public EndpointRecord endpointRecord(OfEndpoint of) {
    Address at = addresses.getFirst();
    EndpointRecord.Container container =
        of.containerId == null ? null : new EndpointRecord.Container(of.containerId, at.aliases);
    return new EndpointRecord(
        id, version, LONG_AGO, of.name, of.serviceId, node.id, "", "", at.attachment(), container);
  }

  /** As much of the node as forwarding needs. Its control address is only a guess. */
  public NodeRecord nodeRecord() {
    return new NodeRecord(
        node.id,
        version,
        LONG_AGO,
        LONG_AGO,
        new Nodes.NodeSpec(null, Map.of(), NodeRole.WORKER.word(), Availability.ACTIVE.word()),
        new Nodes.NodeDescription(
            node.hostname,
            new Nodes.Platform("", "linux"),
            new Nodes.Resources(0, 0),
            new Nodes.Engine("", null)),
        node.vtep,
        new ControlAddress(node.vtep, 2377).toString(),
        NodeRecord.NodeState.READY,
        null,
        node.number,
        null,
        null,
        null,
        null,
        null);
  }
}
