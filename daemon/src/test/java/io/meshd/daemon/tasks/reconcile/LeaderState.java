package io.meshd.daemon.tasks.reconcile;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.network.forwarding.ForwardingCompiler;
import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.Allocation;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;

/** The state of a cluster as a leader would keep it, changed by the test and by nodes' reports. */
public final class LeaderState {
  public static final String TIME = "2025-01-01T00:00:00Z";
  private final String idPrefix = String.format("mt%x", ProcessHandle.current().pid());
  private final List<StateListener> listeners = new ArrayList<>();
  private int count;
  private volatile boolean leader = true;
  private ClusterState state =
      new ClusterState(
          1,
          new ClusterRecord(
              "cluster",
              1,
              TIME,
              TIME,
              List.of("10.0.0.0/8"),
              24,
              4789,
              "",
              "",
              5,
              List.of(),
              0,
              List.of(),
              null,
              null,
              null,
              null,
              0,
              null,
              null,
              null,
              null),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          new Allocation(Map.of(), 4096, Map.of()),
          PayloadStore.EMPTY);

  public synchronized ClusterState state() {
    return state;
  }

  public synchronized void watch(StateListener listener) {
    listeners.add(listener);
    listener.onState(state);
  }

  public synchronized void unwatch(StateListener listener) {
    listeners.remove(listener);
  }

  public synchronized void change(UnaryOperator<ClusterState> change) {
    ClusterState next = change.apply(state);
    state =
        new ClusterState(
            state.version() + 1,
            next.cluster(),
            next.nodes(),
            next.networks(),
            next.services(),
            next.tasks(),
            next.endpoints(),
            next.nodeAddresses(),
            next.allocation(),
            PayloadStore.EMPTY);
    List.copyOf(listeners).forEach(l -> l.onState(state));
  }

  /** Sets whether a leader takes reports. */
  public void leader(boolean there) {
    leader = there;
  }

  public void report(List<Command.Report> reports) throws IOException {
    if (!leader) {
      throw new IOException("no leader");
    }
    for (Command.Report report : reports) {
      changeTask(report.taskId(), t -> t.with(t.desiredState(), report.status()));
    }
  }

  public void node(String id, String vtep) {
    Nodes.NodeSpec spec = new Nodes.NodeSpec(null, Map.of(), "worker", "active");
    NodeRecord node =
        new NodeRecord(
            id,
            1,
            TIME,
            TIME,
            spec,
            description(id),
            vtep,
            vtep + ":2377",
            NodeRecord.NodeState.READY,
            null,
            state.nodes().size(),
            null,
            null,
            null,
            null,
            null);
    change(s -> s.with(s.nodes().plus(id, node), s.tasks(), s.endpoints()));
  }

  public void nodeStatus(String id, NodeRecord.NodeState status) {
    changeNode(id, node -> node.withStatus(status));
  }

  public void changeNode(String id, UnaryOperator<NodeRecord> edit) {
    change(
        s -> {
          NodeRecord node = edit.apply(java.util.Objects.requireNonNull(s.nodes().get(id)));
          return s.with(s.nodes().plus(id, node), s.tasks(), s.endpoints());
        });
  }

  private static Nodes.NodeDescription description(String hostname) {
    return new Nodes.NodeDescription(
        hostname,
        new Nodes.Platform("x86_64", "linux"),
        new Nodes.Resources(0, 0),
        new Nodes.Engine("test", null));
  }

  /** The third byte is the number: network(1) is 10.0.1.0/24 with VNI 4097. */
  public String network(int number, Map<String, String> options) {
    String id = idPrefix + "net" + number + "xxxxxxxxxxxxxxxx";
    NetworkRecord network =
        new NetworkRecord(
            id,
            1,
            TIME,
            "net" + number,
            4096 + number,
            "10.0." + number + ".0/24",
            null,
            "10.0." + number + ".1",
            true,
            false,
            number == 0,
            options,
            Map.of(),
            null,
            null,
            null,
            null);
    change(
        s ->
            new ClusterState(
                s.version(),
                s.cluster(),
                s.nodes(),
                s.networks().plus(id, network),
                s.services(),
                s.tasks(),
                s.endpoints(),
                s.nodeAddresses(),
                s.allocation(),
                PayloadStore.EMPTY));
    return id;
  }

  /** Adds IPv6 to network 1: fd00:1::/64. */
  public void ipv6(String network) {
    change(
        s -> {
          NetworkRecord old = java.util.Objects.requireNonNull(s.networks().get(network));
          NetworkRecord both =
              new NetworkRecord(
                  old.id(),
                  old.version(),
                  old.createdAt(),
                  old.name(),
                  old.vni(),
                  old.subnet(),
                  old.ipRange(),
                  old.gateway(),
                  old.attachable(),
                  old.internal(),
                  old.ingress(),
                  old.options(),
                  old.labels(),
                  null,
                  new Ipv6Subnet("fd00:1::/64", null, "fd00:1::1"),
                  null,
                  null);
          return new ClusterState(
              s.version(),
              s.cluster(),
              s.nodes(),
              s.networks().plus(network, both),
              s.services(),
              s.tasks(),
              s.endpoints(),
              s.nodeAddresses(),
              s.allocation(),
              PayloadStore.EMPTY);
        });
  }

  /** Makes the network one of a Docker Swarm with these services. */
  public void swarm(String network, AdoptedNetwork.Service... services) {
    change(
        s ->
            new ClusterState(
                s.version(),
                s.cluster(),
                s.nodes(),
                s.networks()
                    .plus(
                        network,
                        java.util.Objects.requireNonNull(s.networks().get(network))
                            .withSwarm(1, new AdoptedNetwork("swarm", List.of(services)))),
                s.services(),
                s.tasks(),
                s.endpoints(),
                s.nodeAddresses(),
                s.allocation(),
                PayloadStore.EMPTY));
  }

  public void nodeAddress(String node, String network, String address) {
    change(
        s ->
            new ClusterState(
                s.version(),
                s.cluster(),
                s.nodes(),
                s.networks(),
                s.services(),
                s.tasks(),
                s.endpoints(),
                s.nodeAddresses()
                    .plus(
                        NodeAddress.key(network, node),
                        new NodeAddress(node, attachment(network, address))),
                s.allocation(),
                PayloadStore.EMPTY));
  }

  /** Replaces the labels of a service. */
  void label(String serviceId, Map<String, String> labels) {
    ObjectNode service = Json.MAPPER.valueToTree(state().services().get(serviceId));
    service.withObject("/spec").set("Labels", Json.MAPPER.valueToTree(labels));
    put(Json.MAPPER.convertValue(service, ServiceRecord.class));
  }

  public void service(String id, Services.PortConfig... ports) {
    service(id, null, ports);
  }

  public void service(
      String id, Services.@Nullable EndpointSpec endpoint, Services.PortConfig... ports) {
    service(id, endpoint, List.of(), ports);
  }

  public void service(
      String id,
      Services.@Nullable EndpointSpec endpoint,
      List<Services.VirtualIp> virtualIps,
      Services.PortConfig... ports) {
    ServiceRecord service =
        new ServiceRecord(
            id,
            1,
            TIME,
            TIME,
            new Services.ServiceSpec(id, null, spec("process"), null, null, null, null, endpoint),
            null,
            0,
            1,
            List.of(ports),
            virtualIps,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null);
    put(service);
  }

  private void put(ServiceRecord service) {
    change(
        s ->
            new ClusterState(
                s.version(),
                s.cluster(),
                s.nodes(),
                s.networks(),
                s.services().plus(service.id(), service),
                s.tasks(),
                s.endpoints(),
                s.nodeAddresses(),
                s.allocation(),
                PayloadStore.EMPTY));
  }

  public static Services.PortConfig port(String protocol, int target, int published, String mode) {
    return new Services.PortConfig(null, protocol, target, published, mode);
  }

  public String task(String node, String service, List<Attachment> attachments, String... command) {
    return task(node, service, TaskState.RUNNING, spec("process", command), attachments);
  }

  public String task(
      String node,
      String service,
      TaskState desired,
      Services.TaskSpec spec,
      List<Attachment> attachments) {
    String id = String.format("%s%04dtaskxxxxxxxxxxxxxxxxx", idPrefix, count++).substring(0, 25);
    TaskRecord task =
        new TaskRecord(
            id,
            1,
            TIME,
            TIME,
            service,
            service,
            1,
            node,
            spec,
            1,
            desired,
            new TaskRecord.Status(TaskState.ASSIGNED, TIME, null, null, null, null),
            attachments,
            null,
            null,
            null,
            null,
            null);
    change(s -> withTask(s, task));
    return id;
  }

  public static Services.TaskSpec spec(String runtime, String... command) {
    return new Services.TaskSpec(
        io.meshd.daemon.state.TestCluster.container(null, List.of(command))
            .withStopGracePeriod(1_000_000_000L),
        null,
        null,
        null,
        null,
        null,
        null,
        runtime);
  }

  public void desire(String taskId, TaskState desired) {
    changeTask(taskId, t -> t.with(desired, t.status()));
  }

  public void status(String taskId, TaskState status) {
    changeTask(
        taskId,
        t -> t.with(t.desiredState(), new TaskRecord.Status(status, TIME, null, null, null, null)));
  }

  /** The task's process runs, and listens on these of its published ports so far. */
  public void opening(String taskId, String... ports) {
    changeTask(
        taskId,
        t ->
            t.with(
                t.desiredState(),
                new TaskRecord.Status(
                    TaskState.STARTING,
                    TIME,
                    null,
                    null,
                    7,
                    null,
                    null,
                    null,
                    null,
                    List.of(ports))));
  }

  public void removeTask(String taskId) {
    change(s -> s.with(s.nodes(), s.tasks().minus(taskId), s.endpoints()));
  }

  public @Nullable TaskRecord taskRecord(String taskId) {
    return state().tasks().get(taskId);
  }

  public void endpoint(String id, String node, Path netns, String device, Attachment attachment) {
    endpoint(id, null, node, netns, device, attachment);
  }

  public void endpoint(
      String id,
      @Nullable String service,
      String node,
      Path netns,
      String device,
      Attachment attachment) {
    EndpointRecord endpoint =
        new EndpointRecord(
            id, 1, TIME, id, service, node, netns.toString(), device, attachment, null);
    change(s -> s.with(s.nodes(), s.tasks(), s.endpoints().plus(id, endpoint)));
  }

  public void removeEndpoint(String id) {
    change(s -> s.with(s.nodes(), s.tasks(), s.endpoints().minus(id)));
  }

  public static Attachment attachment(String network, String address) {
    return new Attachment(
        network,
        address,
        ForwardingCompiler.macOf(io.meshd.dataplane.Ipv4Address.parse(address)).toString());
  }

  private void changeTask(String taskId, UnaryOperator<TaskRecord> change) {
    change(
        s -> {
          TaskRecord task = s.tasks().get(taskId);
          return task == null ? s : withTask(s, change.apply(task));
        });
  }

  private static ClusterState withTask(ClusterState s, TaskRecord task) {
    return s.with(s.nodes(), s.tasks().plus(task.id(), task), s.endpoints());
  }
}
