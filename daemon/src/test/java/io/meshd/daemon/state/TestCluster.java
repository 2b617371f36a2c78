package io.meshd.daemon.state;

import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Drives a state machine through encoded entries, as the log does, with short IDs. */
public final class TestCluster {
  public static final String AT = "2026-01-02T03:04:05.000000000Z";

  private final StateMachine machine = new StateMachine();

  /** Creates a cluster with the ready nodes n1 (manager), n2, n3, ... */
  public static TestCluster of(int nodes) {
    return of(nodes, new Authority("ROOT", "KEY", null));
  }

  public static TestCluster of(int nodes, Authority authority) {
    TestCluster cluster = new TestCluster();
    cluster.done(
        new Command.InitCluster(
            AT, "cluster", "ingressid", List.of(), 0, 0, "WT", "MT", "GK", "DK", authority));
    for (int i = 1; i <= nodes; i++) {
      cluster.node(i);
    }
    return cluster;
  }

  /** Creates a cluster whose only node, the manager n1, supports log formats up to 10. */
  public static TestCluster withOlderManager() {
    TestCluster cluster = of(0);
    cluster.node(1, Map.of("meshd.log-format", "10"));
    return cluster;
  }

  public void node(int i) {
    node(i, CommandFormat.labels());
  }

  public void node(int i, Map<String, String> engineLabels) {
    done(
        new Command.UpsertNode(
            AT,
            "n" + i,
            new Nodes.NodeSpec(null, Map.of(), i == 1 ? "manager" : "worker", "active"),
            new Nodes.NodeDescription(
                "host" + i,
                new Nodes.Platform("x86_64", "linux"),
                new Nodes.Resources(1, 1),
                new Nodes.Engine("1", engineLabels)),
            "192.0.2." + i,
            "192.0.2." + i + ":2377"));
    status(i, NodeRecord.NodeState.READY);
  }

  /** Gives every node a Docker Engine. */
  public void engines() {
    for (NodeRecord node : state().nodes().values()) {
      Map<String, String> labels = new HashMap<>(CommandFormat.labels());
      labels.put(NodeRecord.DOCKER, "1.47");
      describe(node.id(), labels);
    }
  }

  /** Sets a node's engine labels. */
  public void describe(String nodeId, Map<String, String> labels) {
    NodeRecord node = Objects.requireNonNull(state().nodes().get(nodeId));
    Nodes.NodeDescription old = node.description();
    done(
        new Command.DescribeNode(
            AT,
            nodeId,
            new Nodes.NodeDescription(
                old.hostname(), old.platform(), old.resources(), new Nodes.Engine("1", labels))));
  }

  public void status(int i, NodeRecord.NodeState status) {
    done(new Command.SetNodeStatus(AT, "n" + i, status, null));
  }

  public StateMachine machine() {
    return machine;
  }

  public ClusterState state() {
    return machine.state();
  }

  public Outcome apply(Command command) {
    byte[] entry = StateCodec.encode(command, CommandFormat.agreed(state()));
    return StateCodec.decodeOutcome(machine.apply(entry));
  }

  /** A leader's proposer without a log, which gives each command to {@code apply}. */
  public Proposer proposer(Function<Command, Outcome> apply) {
    return new Proposer() {
      @Override
      public boolean confirm() {
        return true;
      }

      @Override
      public Outcome propose(Command command) {
        return apply.apply(command);
      }

      @Override
      public ClusterState state() {
        return machine.state();
      }
    };
  }

  public Outcome.Done done(Command command) {
    Outcome outcome = apply(command);
    if (outcome instanceof Outcome.Done done) {
      return done;
    }
    throw new AssertionError(command + " was refused: " + outcome);
  }

  public String refusal(Command command) {
    ClusterState before = state();
    Outcome outcome = apply(command);
    if (!(outcome instanceof Outcome.Refused refused)) {
      throw new AssertionError(command + " was not refused");
    }
    if (!before.equals(state())) {
      throw new AssertionError("a refused command changed the state: " + command);
    }
    return refused.message();
  }

  public ServiceRecord service(String name) {
    return state().services().values().stream()
        .filter(s -> s.name().equals(name))
        .findAny()
        .orElseThrow();
  }

  public NetworkRecord network(String name) {
    return state().networks().values().stream()
        .filter(n -> n.name().equals(name))
        .findAny()
        .orElseThrow();
  }

  public TaskRecord task(String id) {
    TaskRecord task = state().tasks().get(id);
    if (task == null) {
      throw new AssertionError("no task " + id);
    }
    return task;
  }

  public void report(TaskState state, String... taskIds) {
    report(AT, state, taskIds);
  }

  public void report(String at, TaskState state, String... taskIds) {
    for (String id : taskIds) {
      done(
          new Command.ReportTasks(
              at,
              List.of(
                  new Command.Report(
                      id, new TaskRecord.Status(state, at, state.word(), null, null, null)))));
    }
  }

  public void tasks(String serviceId, String nodeId, String... ids) {
    long slot = 1;
    for (String id : ids) {
      done(
          new Command.CreateTasks(
              AT,
              serviceId,
              List.of(new Command.NewTask(id, slot++, nodeId, TaskState.RUNNING, null))));
    }
  }

  /** Lets the task run as a container, and does what {@code docker network connect} does to it. */
  public void connectContainer(String taskId, String endpointId, String network) {
    TaskRecord task = task(taskId);
    String id = "container-" + taskId;
    TaskRecord.Status running =
        new TaskRecord.Status(TaskState.RUNNING, AT, null, null, null, null, null, id, null, null);
    done(new Command.ReportTasks(AT, List.of(new Command.Report(taskId, running))));
    done(new Command.AttachContainer(AT, endpointId, task.nodeId(), network, null));
    var name = new Command.ContainerName(endpointId, id, task.name(), List.of());
    done(new Command.NameContainers(AT, task.nodeId(), List.of(name)));
  }

  public void createInternalNetwork(String name) {
    done(
        createNetwork(
            name,
            new Networks.CreateRequest(
                name, "overlay", null, null, null, null, null, true, true, null, null, null,
                Map.of(), null)));
  }

  public static Command.CreateNetwork createNetwork(String id, String name) {
    return createNetwork(id, request(name, null, null, null, true, Map.of()));
  }

  public static Command.CreateNetwork createNetwork(String id, Networks.CreateRequest request) {
    return new Command.CreateNetwork(AT, id, request);
  }

  public static Networks.CreateRequest request(
      String name,
      @Nullable String subnet,
      @Nullable String range,
      @Nullable String gateway,
      boolean attachable,
      Map<String, String> options) {
    return new Networks.CreateRequest(
        name,
        "overlay",
        null,
        null,
        null,
        null,
        new Networks.Ipam(
            null, null, List.of(new Networks.IpamConfig(subnet, range, gateway, null))),
        null,
        attachable,
        null,
        null,
        null,
        options,
        null);
  }

  /** The spec of a process service; the methods below set further fields. */
  public static Services.ServiceSpec spec(String name, long replicas, String... networks) {
    List<Services.NetworkAttachmentConfig> attachments =
        Arrays.stream(networks)
            .map(n -> new Services.NetworkAttachmentConfig(n, null, null))
            .toList();
    return new Services.ServiceSpec(
        name,
        null,
        task(List.of("sleep", "1"), null, null, attachments),
        new Services.ServiceMode(new Services.Replicated(replicas), null),
        null,
        null,
        null,
        null);
  }

  /** The program of a task: an image, or a command. */
  public static Services.ContainerSpec container(
      @Nullable String image, @Nullable List<String> command) {
    Map<String, @Nullable Object> fields = new HashMap<>();
    fields.put("Image", image);
    fields.put("Command", command);
    return Json.MAPPER.convertValue(fields, Services.ContainerSpec.class);
  }

  public static Services.TaskSpec task(
      List<String> command,
      Services.@Nullable RestartPolicy restart,
      Services.@Nullable Placement placement,
      @Nullable List<Services.NetworkAttachmentConfig> networks) {
    return new Services.TaskSpec(
        container(null, command), null, restart, placement, networks, null, null, "process");
  }

  public static Services.ServiceSpec with(Services.ServiceSpec spec, Services.TaskSpec task) {
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels(),
        task,
        spec.mode(),
        spec.updateConfig(),
        spec.rollbackConfig(),
        spec.networks(),
        spec.endpointSpec());
  }

  public static Services.ServiceSpec with(Services.ServiceSpec spec, Services.ServiceMode mode) {
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels(),
        spec.taskTemplate(),
        mode,
        spec.updateConfig(),
        spec.rollbackConfig(),
        spec.networks(),
        spec.endpointSpec());
  }

  public static Services.ServiceSpec with(Services.ServiceSpec spec, Services.UpdateConfig update) {
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels(),
        spec.taskTemplate(),
        spec.mode(),
        update,
        spec.rollbackConfig(),
        spec.networks(),
        spec.endpointSpec());
  }

  public static Services.ServiceSpec with(
      Services.ServiceSpec spec, @Nullable String mode, Services.PortConfig... ports) {
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels(),
        spec.taskTemplate(),
        spec.mode(),
        spec.updateConfig(),
        spec.rollbackConfig(),
        spec.networks(),
        new Services.EndpointSpec(mode, List.of(ports)));
  }

  /** {@code published}: 0 to let the cluster allocate a number. */
  public static Services.PortConfig port(int published, int target) {
    return new Services.PortConfig(null, null, target, published, null);
  }

  public static Services.PortConfig hostPort(int published, int target) {
    return new Services.PortConfig(null, "udp", target, published, "host");
  }

  public static Command.CreateService createService(String id, Services.ServiceSpec spec) {
    return new Command.CreateService(AT, id, spec);
  }

  public Command.UpdateService update(String name, Services.ServiceSpec spec) {
    return new Command.UpdateService(AT, name, service(name).version(), spec, null);
  }
}
