package io.meshd.daemon.sim;

import io.meshd.api.Nodes;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.orchestrate.SimulatedLeader;
import io.meshd.daemon.cluster.watch.SimulatedWatch;
import io.meshd.daemon.network.forwarding.SimulatedNode;
import io.meshd.daemon.network.peers.Presence;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A whole cluster in one thread and in virtual time: state machine, leader, watches, gossip's
 * records and the tables that nodes derive are the product's; sockets, processes and the data plane
 * are left out. One manager leads and serves every other node's watch. Two of these nodes do all
 * that a worker does; of the others only the manager's part is there.
 *
 * <p>Ten services share a network, and each has three tasks. The tasks of a network are on 30 nodes
 * that follow each other, so that every node has 30 tasks.
 */
final class SimulatedCluster {
  static final int SERVICES_PER_NODE = 10;
  private static final int SERVICES_PER_NETWORK = 10;
  private static final int REPLICAS = 3;

  /** Time until a majority of managers has a change on disk. */
  private static final Duration COMMIT = Duration.ofMillis(5);

  /** A watch gathers changes for this time after each line. */
  private static final Duration GATHER = Duration.ofMillis(20);

  private static final String KEY = Base64.getEncoder().encodeToString(new byte[32]);

  /** Batches as those of the leader. */
  private static final int BATCH = 500;

  private final int size;
  private StateMachine machine = new StateMachine();
  private final ClusterState base;
  private SimulatedWatch.Manager manager = new SimulatedWatch.Manager();
  private final SimulatedLeader leader;
  private final SimulatedNode managersNode = new SimulatedNode(node(0));
  private final Map<String, SimulatedWatch> watches = new TreeMap<>();
  private final Map<String, Worker> workers = new HashMap<>();
  private final CostMeter meter = new CostMeter();
  private Instant now = Instant.parse("2026-01-02T03:04:05Z");
  private Instant nextLines = now;
  private long ids;

  /** A node that reads its watch and derives its tables. */
  private static final class Worker {
    final SimulatedNode node;
    ClusterState state = ClusterState.empty();
    ClusterState base = state;

    Worker(String id) {
      node = new SimulatedNode(id);
    }

    void goBack(long version) {
      state = atVersion(base, version);
      node.onState(state);
    }

    void read(byte[] line) {
      try {
        state = SimulatedWatch.read(line, state);
        node.onState(state);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  SimulatedCluster(int size) {
    this.size = size;
    apply(
        new Command.InitCluster(
            at(),
            "cluster",
            "ingressid",
            List.of("10.0.0.0/8"),
            19,
            0,
            "WT",
            "MT",
            KEY,
            KEY,
            new Authority("ROOT", "KEY", null)));
    for (int i = 0; i < size; i++) {
      addNode(i);
    }
    int services = size * SERVICES_PER_NODE;
    for (int i = 0; i < services; i++) {
      if (i % SERVICES_PER_NETWORK == 0) {
        apply(TestCluster.createNetwork(network(i), network(i)));
      }
      addService(i);
    }
    runAll();
    base = machine.state();
    leader = new SimulatedLeader(this::nextId);
    for (String id : List.of(near(), far())) {
      Worker worker = new Worker(id);
      workers.put(id, worker);
      hearAll(worker);
    }
    goBack();
    workers.forEach((id, worker) -> worker.read(Objects.requireNonNull(watches.get(id)).first()));
    workers.values().forEach(worker -> worker.base = worker.state);
    if (!leader.decide(machine.state(), now).isEmpty()) {
      throw new AssertionError("the cluster is not at rest");
    }
  }

  /** Brings every part back to the state before all changes, which counts for nothing. */
  private void goBack() {
    machine = new StateMachine(base);
    // A new machine groups all records for its first commands, as after a daemon's start.
    String first = nextId();
    apply(newService(first));
    apply(new Command.RemoveService(at(), first));
    ClusterState start = machine.state();
    manager = new SimulatedWatch.Manager();
    machine.subscribe(manager.feed());
    machine.subscribe(leader.listener());
    leader.decide(start, now);
    managersNode.onState(start);
    for (int i = 1; i < size; i++) {
      watches.put(node(i), manager.watch(node(i)));
    }
    workers.values().forEach(worker -> worker.goBack(start.version()));
    nextLines = now;
  }

  static String node(int number) {
    return "node%05d".formatted(number);
  }

  private static String network(int service) {
    return "stack%05d".formatted(service / SERVICES_PER_NETWORK);
  }

  private String nextId() {
    return "id%023d".formatted(ids++);
  }

  private String at() {
    return now.toString();
  }

  /** A worker on the network that changes. */
  String near() {
    return node(2);
  }

  /** A worker that is not on the network that changes, if the cluster has more than 30 nodes. */
  String far() {
    return node(size - 1 - size / 4);
  }

  private void addNode(int number) {
    apply(
        new Command.UpsertNode(
            at(),
            node(number),
            new Nodes.NodeSpec(null, Map.of(), number == 0 ? "manager" : "worker", "active"),
            new Nodes.NodeDescription(
                "host" + number,
                new Nodes.Platform("x86_64", "linux"),
                new Nodes.Resources(2_000_000_000L, 1L << 32),
                new Nodes.Engine("1", CommandFormat.labels())),
            "172.16.%d.%d".formatted(number / 250, number % 250 + 1),
            "172.16.%d.%d:2377".formatted(number / 250, number % 250 + 1)));
    apply(new Command.SetNodeStatus(at(), node(number), NodeState.READY, null));
  }

  private void addService(int number) {
    String id = "service%05d".formatted(number);
    apply(new Command.CreateService(at(), id, TestCluster.spec(id, REPLICAS, network(number))));
    List<Command.NewTask> tasks = new ArrayList<>();
    for (int slot = 1; slot <= REPLICAS; slot++) {
      String on = node((REPLICAS * number + slot - 1) % size);
      tasks.add(new Command.NewTask(nextId(), slot, on, TaskState.RUNNING, null));
    }
    apply(new Command.CreateTasks(at(), id, tasks));
  }

  private Outcome.Done apply(Command command) {
    byte[] outcome = machine.apply(StateCodec.encode(command));
    if (StateCodec.decodeOutcome(outcome) instanceof Outcome.Done done) {
      return done;
    }
    throw new AssertionError(command + " was refused");
  }

  private void runAll() {
    List<Command.Report> reports =
        machine.state().tasks().values().stream()
            .map(task -> report(task, TaskState.RUNNING))
            .toList();
    for (int from = 0; from < reports.size(); from += BATCH) {
      List<Command.Report> batch = reports.subList(from, Math.min(from + BATCH, reports.size()));
      apply(new Command.ReportTasks(at(), batch));
    }
  }

  private Command.Report report(TaskRecord task, TaskState state) {
    return new Command.Report(
        task.id(), new TaskRecord.Status(state, at(), state.word(), null, null, null));
  }

  private static Presence presence(Attachment at) {
    return new Presence(at.address(), at.mac(), Presence.Answers.NEW_FLOWS, 1);
  }

  /** Gossip of all nodes that share a network with the worker. */
  private void hearAll(Worker worker) {
    Map<String, Map<String, Map<String, Presence>>> all = new TreeMap<>();
    for (TaskRecord task : machine.state().tasks().values()) {
      for (Attachment at : task.attachments()) {
        all.computeIfAbsent(at.networkId(), id -> new TreeMap<>())
            .computeIfAbsent(task.nodeId(), id -> new TreeMap<>())
            .put(task.id(), presence(at));
      }
    }
    for (Map.Entry<String, Map<String, Map<String, Presence>>> network : all.entrySet()) {
      if (network.getValue().containsKey(worker.node.id())) {
        network
            .getValue()
            .forEach((owner, here) -> worker.node.peers().hearAll(owner, network.getKey(), here));
      }
    }
  }

  /** A change on the manager, with all that the leader decides because of it. */
  private void change(Command command) {
    propose(command);
    List<Command> commands = meter.manager(() -> leader.decide(machine.state(), now));
    while (!commands.isEmpty()) {
      commands.forEach(this::propose);
      commands = meter.manager(() -> leader.decide(machine.state(), now));
    }
    now = nextLines;
    sendLines();
    beat();
  }

  private void propose(Command command) {
    now = now.plus(COMMIT);
    meter.manager(() -> apply(command));
    sendLines();
  }

  /** Sends the nodes that a change concerns what they lack, if the time for a line has come. */
  private void sendLines() {
    if (now.isBefore(nextLines)) {
      return;
    }
    nextLines = now.plus(GATHER);
    watches.forEach(
        (id, watch) -> {
          if (meter.manager(watch::hasNews)) {
            meter.woken(id);
            sendLine(id, watch);
          }
        });
    meter.manager(() -> managersNode.onState(machine.state()));
  }

  /** Sends every node what it lacks, as the beat of each second does. */
  private void beat() {
    watches.forEach(
        (id, watch) -> {
          if (!watch.isNewest()) {
            sendLine(id, watch);
          }
        });
  }

  private void sendLine(String id, SimulatedWatch watch) {
    byte[] line = meter.manager(watch::next);
    meter.sent(line.length);
    Worker worker = workers.get(id);
    if (worker != null) {
      meter.received(id, line.length);
      long before = worker.node.networksCompiled();
      meter.worker(id, () -> worker.read(line));
      meter.compiled(id, worker.node.networksCompiled() - before);
    }
  }

  private ChangeCost measure(Runnable change) {
    ChangeCost cost = meter.measure(near(), far(), change);
    goBack();
    return cost;
  }

  private Command.CreateService newService(String id) {
    return new Command.CreateService(at(), id, TestCluster.spec(id, REPLICAS, network(0)));
  }

  /** A service of three tasks is created, and its tasks get their nodes. */
  ChangeCost createService() {
    return measure(() -> change(newService(nextId())));
  }

  /** A new task begins to run: its node tells the others by gossip, and the leader. */
  ChangeCost runTask() {
    String id = nextId();
    change(newService(id));
    TaskRecord task =
        machine.state().tasks().values().stream()
            .filter(each -> each.serviceId().equals(id))
            .findAny()
            .orElseThrow();
    return measure(
        () -> {
          workers.forEach((node, worker) -> hear(node, worker, task));
          change(new Command.ReportTasks(at(), List.of(report(task, TaskState.RUNNING))));
        });
  }

  private void hear(String node, Worker worker, TaskRecord task) {
    for (Attachment at : task.attachments()) {
      boolean follows =
          worker.state.tasks().values().stream()
              .anyMatch(
                  other ->
                      other.nodeId().equals(node)
                          && other.attachments().stream()
                              .anyMatch(own -> own.networkId().equals(at.networkId())));
      if (follows && !task.nodeId().equals(node)) {
        meter.worker(
            node,
            () -> {
              worker.node.peers().hear(task.nodeId(), at.networkId(), task.id(), presence(at));
              worker.node.onState(worker.state);
            });
      }
    }
  }

  /** A node is declared dead, and its 30 tasks get other nodes. */
  ChangeCost loseNode() {
    return measure(() -> change(new Command.SetNodeStatus(at(), node(1), NodeState.DOWN, "dead")));
  }

  ClusterState state() {
    return machine.state();
  }

  private static ClusterState atVersion(ClusterState state, long version) {
    return new ClusterState(
        version,
        state.cluster(),
        state.nodes(),
        state.networks(),
        state.services(),
        state.tasks(),
        state.endpoints(),
        state.nodeAddresses(),
        state.allocation(),
        state.payloads());
  }
}
