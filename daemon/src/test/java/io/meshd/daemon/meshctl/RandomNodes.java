package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The nodes of {@link RandomDisksTest}: their disks, their upgrades, and what happens to them. */
abstract class RandomNodes extends MeshctlOnSimulation {
  static final List<String> HOSTS = List.of("host1", "host2", "host3");

  /** The log format of 0.9. */
  private static final int OLD_FORMAT = 17;

  final List<String> history = new ArrayList<>();
  final ModelDisks disks = new ModelDisks();
  final DataOracle oracle = new DataOracle(disks, history::add);
  Random random = new Random(0);

  /** The present node ID of each host. */
  private final Map<String, String> ids = new HashMap<>();

  /** The step at which each host is upgraded, until it is. */
  private final Map<String, Integer> upgrades = new HashMap<>();

  RandomNodes() {
    super(Long.getLong("meshd.seed", 1), OLD_FORMAT);
  }

  /** Each node is to be upgraded before that step. */
  void begin(int sequence, int upgradedBefore) {
    // The first numbers of consecutive seeds are alike.
    random = new Random(new Random(sequence).nextLong());
    for (String host : HOSTS) {
      ids.put(host, host.replace("host", "n"));
      upgrades.put(host, random.nextInt(upgradedBefore));
    }
    machine.machine().subscribe(oracle::observe);
  }

  void upgradeNodes(int step) {
    for (String host : HOSTS) {
      if (upgrades.remove(host, step)) {
        history.add("upgrade " + host);
        machine.describe(node(host).id(), engineLabels(CommandFormat.CURRENT));
      }
    }
  }

  /** Whether no manager is of 0.9. */
  boolean upgraded() {
    return machine.state().nodes().values().stream()
        .allMatch(node -> !node.manager() || isUpgraded(node.id()));
  }

  boolean isUpgraded(String nodeId) {
    return !upgrades.containsKey(machine.state().hostname(nodeId));
  }

  @Override
  protected InputStream fromNode(NodeRecord node, String path, Duration limit) throws IOException {
    if (!isReady(node.id()) || !path.contains("/volumes")) {
      return super.fromNode(node, path, limit);
    }
    Object response = disks.respond(machine.state(), node.hostname(), path, oracle);
    String line = Json.MAPPER.writeValueAsString(response) + "\n";
    return new ByteArrayInputStream(line.getBytes(StandardCharsets.UTF_8));
  }

  <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** A command may be refused, but must then leave the specs as they are. */
  MeshctlResult command(String line) {
    ClusterState before = machine.state();
    int copies = disks.finishedCopies;
    int entry = history.size();
    history.add(line);
    MeshctlResult result = run(line);
    if (result.exitCode() != 0) {
      history.set(entry, line + "  FAILS: " + result.err().replace('\n', ' '));
      assertEquals(1, result.exitCode(), result::toString);
      assertTrue(
          copies != disks.finishedCopies || hasSameSpecs(before, machine.state()),
          () -> report(line + " has failed, but has changed a spec"));
    }
    return result;
  }

  /** The leader may roll an update back while the command runs. */
  private static boolean hasSameSpecs(ClusterState before, ClusterState after) {
    for (ServiceRecord old : before.services().values()) {
      ServiceRecord now = after.services().get(old.id());
      if (now == null
          || !(now.spec().equals(old.spec())
              || (old.runningUpdate() != null && now.rolledBack()))) {
        return false;
      }
    }
    return before.services().size() == after.services().size()
        && before.nodes().values().stream()
            .allMatch(old -> old.spec().equals(node(after, old.id()).spec()));
  }

  void mustSucceed(String line) {
    assertEquals(0, command(line).exitCode(), () -> report(line + " has failed"));
  }

  void assertNoViolation() {
    assertTrue(oracle.violations.isEmpty(), () -> report(oracle.violations.getFirst()));
  }

  String report(String problem) {
    return problem + ", after:\n" + String.join("\n", history);
  }

  NodeRecord node(String host) {
    return node(machine.state(), Objects.requireNonNull(ids.get(host)));
  }

  private static NodeRecord node(ClusterState state, String id) {
    return Objects.requireNonNull(state.nodes().get(id));
  }

  boolean isReady(String nodeId) {
    NodeRecord node = machine.state().nodes().get(nodeId);
    return node != null && node.status() == NodeRecord.NodeState.READY;
  }

  void disturbNode(String host) {
    String id = node(host).id();
    switch (random.nextInt(14)) {
      case 0, 1 -> mustSucceed("node update --availability drain " + id);
      case 2 -> mustSucceed("node update --availability pause " + id);
      case 3 -> cutPower(host, null);
      case 4 -> rejoin(host);
      case 5, 6 ->
          command(
              "node update %s %s"
                  .formatted(any(List.of("--label-add db=yes", "--label-rm db")), id));
      case 7 -> {
        // The simulated leader stays on host1.
        NodeRecord other = node(any(HOSTS.subList(1, 3)));
        command("node %s %s".formatted(other.manager() ? "demote" : "promote", other.id()));
      }
      case 8 -> {
        history.add("new leader");
        simulation.newLeader();
      }
      default -> boot(host);
    }
  }

  void crash(Predicate<TaskRecord> which) {
    for (TaskRecord task : simulation.tasks(which.and(one -> one.status().started()))) {
      history.add("crash " + task.serviceName() + "." + task.slot());
      machine.report(simulation.at(), TaskState.FAILED, task.id());
    }
  }

  /** Tasks without data on the disk must run elsewhere as soon as on Swarm. */
  private void cutPower(String host, @Nullable String message) {
    String id = node(host).id();
    pass(0);
    history.add("lose " + id);
    List<TaskRecord> stateless =
        simulation.tasks(
            task ->
                isReady(id)
                    && task.nodeId().equals(id)
                    && task.running()
                    && task.status().started()
                    && !DiskKind.of(task.serviceName()).local());
    machine.done(
        new Command.SetNodeStatus(simulation.at(), id, NodeRecord.NodeState.DOWN, message));
    pass(2);
    boolean hasNode = HOSTS.stream().map(this::node).anyMatch(n -> isReady(n.id()) && n.active());
    for (TaskRecord lost : hasNode ? stateless : List.<TaskRecord>of()) {
      if (simulation
          .tasks(task -> task.sharesSlotWith(lost) && task.running() && !task.nodeId().equals(id))
          .isEmpty()) {
        oracle.violations.add(lost.name() + " does not fail over");
      }
    }
  }

  void boot(String host) {
    String id = node(host).id();
    if (!isReady(id)) {
      history.add("boot " + id);
      crash(task -> task.nodeId().equals(id));
      machine.done(
          new Command.SetNodeStatus(simulation.at(), id, NodeRecord.NodeState.READY, null));
    }
    mustSucceed("node update --availability active " + id);
  }

  /** A worker leaves, and joins again with another ID. Its old record may be removed. */
  private void rejoin(String host) {
    NodeRecord old = node(host);
    if (old.manager()) {
      return;
    }
    cutPower(host, NodeCondition.LEFT.text());
    crash(task -> task.nodeId().equals(old.id()));
    if (random.nextBoolean()) {
      mustSucceed("node rm " + old.id());
    }
    String id = "r" + history.size() + host;
    ids.put(host, id);
    machine.done(
        new Command.UpsertNode(
            simulation.at(), id, old.spec(), old.description(), old.vtep(), old.controlAddress()));
    boot(host);
  }
}
