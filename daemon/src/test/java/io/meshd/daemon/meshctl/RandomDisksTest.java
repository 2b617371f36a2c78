package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Gives each simulated node a disk, and checks among random events that no task starts on an empty,
 * old or partial copy of its data, unless a person has chosen that copy. Services without such data
 * must fail over immediately. {@code -Dmeshd.long=true} runs many more sequences.
 */
class RandomDisksTest extends MeshctlOnSimulation {
  private static final int STEPS = 80;
  private static final List<String> HOSTS = List.of("host1", "host2", "host3");

  /**
   * @param source what holds its slots, with # for the slot's number; null if nothing does
   * @param script says what the nodes find, where the spec does not
   */
  private record Kind(
      String name, String mount, int replicas, @Nullable String source, String script) {
    boolean hasNamedVolume() {
      return source != null && !source.startsWith("/");
    }

    String source(long slot) {
      return Objects.requireNonNull(source).replace("#", "" + slot);
    }
  }

  private static final List<Kind> KINDS =
      List.of(
          new Kind("volume", "src=a", 1, "a", ""),
          new Kind("slots", "src=b{{.Task.Slot}}", 2, "b#", ""),
          new Kind("plugin", "src=c", 1, "c", "data=plugin"),
          new Kind("bind", "type=bind,src=/d", 1, "/d", ""),
          new Kind("device", "src=e,volume-opt=type=ext4,volume-opt=device=/dev/e", 1, "/e", ""),
          new Kind("gluster", "type=bind,src=/g", 1, null, "data=shared"),
          new Kind("file", "type=bind,src=/h", 1, null, "data=no_data"),
          new Kind("replicas", "type=bind,src=/i", 2, null, "data=shared"),
          new Kind("nfs", "src=f,volume-opt=type=nfs", 1, null, ""),
          new Kind("cache", "src=g --label io.meshd.disposable-data=true", 1, null, ""));

  /** Jobs that use the volume of the first kind, by their names. */
  private static final Map<String, String> JOBS =
      Map.of("job-backup", "src=a,readonly", "job-migrate", "src=a");

  private final ModelDisks disks = new ModelDisks();

  /** The present name of each kind's service. */
  private final Map<Kind, String> names = new HashMap<>();

  /** The present node ID of each host. */
  private final Map<String, String> ids = new HashMap<>();

  private final Set<String> started = new HashSet<>();
  private final List<String> violations = new ArrayList<>();
  private final List<String> history = new ArrayList<>();
  private Random random = new Random(0);

  static IntStream sequences() {
    return IntStream.rangeClosed(1, Boolean.getBoolean("meshd.long") ? 200 : 4);
  }

  @ParameterizedTest
  @MethodSource("sequences")
  void noTaskStartsWithoutItsDataUnlessAPersonHasChosenThat(int sequence) {
    random = new Random(sequence);
    HOSTS.forEach(host -> ids.put(host, host.replace("host", "n")));
    machine.machine().subscribe(this::observe);
    simulation.scripts = this::script;

    command("swarm update --task-history-limit " + (1 + random.nextInt(3)));
    KINDS.forEach(kind -> create(kind, kind.name));
    pass(30);
    for (int step = 0; step < STEPS; step++) {
      // Half of the events concern the kinds with a named volume.
      Kind kind = KINDS.get(random.nextInt(random.nextBoolean() ? 3 : KINDS.size()));
      String host = HOSTS.get(random.nextInt(HOSTS.size()));
      if (random.nextInt(3) == 0) {
        disturbNode(host);
      } else {
        disturbService(kind, host);
      }
      int seconds = List.of(0, 1, 6, 30, 400).get(random.nextInt(5));
      history.add("pass " + seconds);
      pass(seconds);
      assertEquals(List.of(), violations, () -> String.join("\n", history));
    }
    recover();
    assertEquals(List.of(), violations, () -> String.join("\n", history));
  }

  private void command(String line) {
    history.add(line);
    meshctl(line);
  }

  private void create(Kind kind, String name) {
    names.put(kind, name);
    command(
        "service create -d --no-resolve-image --name %s --replicas %d --mount dst=/d,%s image"
            .formatted(name, kind.replicas, kind.mount));
  }

  private ServiceRecord service(Kind kind) {
    return machine.service(Objects.requireNonNull(names.get(kind)));
  }

  private NodeRecord node(String host) {
    return Objects.requireNonNull(machine.state().nodes().get(ids.get(host)));
  }

  private void update(Kind kind, String flags) {
    command("service update -d --no-resolve-image %s %s".formatted(flags, names.get(kind)));
  }

  private void disturbService(Kind kind, String host) {
    String name = service(kind).name();
    boolean held = kind.source != null;
    switch (random.nextInt(13)) {
      case 0 -> update(kind, "--args v" + random.nextInt(9));
      case 1 -> update(kind, held ? "--reserve-cpu " + 1000 * random.nextInt(2) : "--force");
      case 2 -> history.add(run("service rollback -d " + name).toString());
      case 3 -> update(kind, "--replicas " + random.nextInt(kind.replicas + 1));
      case 4 -> crash(task -> task.serviceName().equals(name) && isReady(task.nodeId()));
      case 5, 6 -> recreate(kind);
      case 7 -> update(kind, "--force --update-order start-first --rollback-order start-first");
      case 8, 9 -> constrain(kind, held ? randomConstraint(host) : "");
      case 10 -> runJob(random.nextBoolean() ? "job-backup" : "job-migrate");
      case 11 -> copyByHand(kind, host);
      default -> move(kind, host);
    }
  }

  private String randomConstraint(String host) {
    return List.of("", "node.hostname==" + host, "node.hostname!=" + host, "node.labels.db==yes")
        .get(random.nextInt(4));
  }

  private void constrain(Kind kind, String constraint) {
    String removals =
        Constraint.of(service(kind).spec().taskTemplate()).stream()
            .filter(old -> !old.equals(constraint))
            .map(old -> "--constraint-rm " + old + " ")
            .collect(Collectors.joining());
    update(kind, removals + (constraint.isEmpty() ? "" : "--constraint-add " + constraint));
  }

  private void recreate(Kind kind) {
    ServiceRecord old = service(kind);
    command("service rm " + old.name());
    boolean renames = kind.hasNamedVolume() && kind.replicas == 1;
    create(kind, kind.name + (renames ? "-" + random.nextInt(3) : ""));
  }

  private void runJob(String name) {
    boolean exists =
        machine.state().services().values().stream().anyMatch(one -> one.name().equals(name));
    if (exists && random.nextInt(3) == 0) {
      command("service rm " + name);
      exists = false;
    }
    command(
        exists
            ? "service update -d --force " + name
            : "service create -d --no-resolve-image --mode replicated-job --name %s --mount dst=/d,%s image"
                .formatted(name, JOBS.get(name)));
  }

  /** As an operator does before a new constraint. The bytes are as old as that copy. */
  private void copyByHand(Kind kind, String host) {
    if (kind.source != null && !disks.has(kind.source(1), host)) {
      history.add("copy %s to %s by hand".formatted(kind.source(1), host));
      disks.choose(kind.source(1), host, true);
    }
  }

  /** Begins a move of the first slot, or ends the one that is copying. */
  private void move(Kind kind, String host) {
    ServiceRecord service = service(kind);
    VolumeHome home = service.homes().get(1L);
    SlotMove move = service.moves().get(1L);
    if (move != null) {
      endMove(service, move, random.nextInt(3) == 0);
    } else if (kind.source != null && home != null && !home.nodeId().equals(ids.get(host))) {
      boolean copies = kind.hasNamedVolume() && isReady(home.nodeId()) && random.nextInt(4) > 0;
      if (copies) {
        disks.beginCopy(kind.source(1), host);
      } else {
        disks.choose(kind.source(1), host, false);
      }
      beginMove(service, 1, host, copies ? List.of(kind.source(1)) : List.of());
    }
  }

  private void beginMove(ServiceRecord service, long slot, String host, List<String> volumes) {
    history.add("move %s.%d to %s with %s".formatted(service.name(), slot, host, volumes));
    VolumeHome home = service.homes().get(slot);
    SlotMove move =
        new SlotMove(
            "move" + history.size(),
            home == null ? "" : home.nodeId(),
            node(host).id(),
            volumes,
            volumes.isEmpty() ? SlotMove.Phase.DONE : SlotMove.Phase.COPYING,
            simulation.at());
    machine.done(new Command.BeginMove(simulation.at(), service.id(), slot, move));
    pass(5);
  }

  private void endMove(ServiceRecord service, SlotMove move, boolean cancel) {
    if (move.phase() != SlotMove.Phase.COPYING) {
      return;
    }
    boolean finishes = !cancel && isReady(move.from()) && isReady(move.to());
    history.add((finishes ? "finish " : "cancel ") + move);
    if (finishes) {
      ClusterState state = machine.state();
      disks.finishCopy(
          move.volumes().getFirst(), state.hostname(move.from()), state.hostname(move.to()));
    }
    machine.done(new Command.EndMove(simulation.at(), service.id(), 1, move.id(), !finishes));
    pass(5);
  }

  private void disturbNode(String host) {
    String id = node(host).id();
    switch (random.nextInt(10)) {
      case 0 -> command("node update --availability drain " + id);
      case 1 -> command("node update --availability pause " + id);
      case 2 -> cutPower(host, null);
      case 3 -> rejoin(host);
      case 4 ->
          command(
              "node update --label-add db=%s %s"
                  .formatted(random.nextBoolean() ? "yes" : "no", id));
      case 5 -> {
        history.add("new leader");
        simulation.newLeader();
      }
      default -> boot(host);
    }
  }

  private boolean isReady(String nodeId) {
    NodeRecord node = machine.state().nodes().get(nodeId);
    return node != null && node.status() == NodeRecord.NodeState.READY;
  }

  private void crash(Predicate<TaskRecord> which) {
    for (TaskRecord task : simulation.tasks(which.and(one -> one.status().started()))) {
      history.add("crash " + task.name());
      machine.report(simulation.at(), TaskState.FAILED, task.id());
    }
  }

  /** Tasks without data on the disk must run elsewhere as soon as on Swarm. */
  private void cutPower(String host, @Nullable String message) {
    String id = node(host).id();
    history.add("lose " + id);
    List<TaskRecord> stateless =
        simulation.tasks(
            task ->
                isReady(id) && task.nodeId().equals(id) && task.running() && source(task) == null);
    machine.done(
        new Command.SetNodeStatus(simulation.at(), id, NodeRecord.NodeState.DOWN, message));
    pass(2);
    boolean hasNode = HOSTS.stream().map(this::node).anyMatch(n -> isReady(n.id()) && n.active());
    for (TaskRecord lost : hasNode ? stateless : List.<TaskRecord>of()) {
      if (simulation
          .tasks(task -> task.sharesSlotWith(lost) && task.running() && !task.nodeId().equals(id))
          .isEmpty()) {
        violations.add(lost.name() + " does not fail over");
      }
    }
  }

  private void boot(String host) {
    String id = node(host).id();
    if (!isReady(id)) {
      history.add("boot " + id);
      crash(task -> task.nodeId().equals(id));
      machine.done(
          new Command.SetNodeStatus(simulation.at(), id, NodeRecord.NodeState.READY, null));
    }
    command("node update --availability active " + id);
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
      command("node rm " + old.id());
    }
    String id = "r" + history.size() + host;
    ids.put(host, id);
    machine.done(
        new Command.UpsertNode(
            simulation.at(), id, old.spec(), old.description(), old.vtep(), old.controlAddress()));
    boot(host);
  }

  /** Repairs the nodes, and chooses the newest data for each slot that still waits. */
  private void recover() {
    HOSTS.forEach(this::boot);
    for (Kind kind : KINDS) {
      ServiceRecord service = service(kind);
      service.moves().values().forEach(move -> endMove(service, move, true));
      constrain(kind, "");
      update(kind, "--reserve-cpu 0 --force --replicas " + kind.replicas);
    }
    pass(600);
    for (Kind kind : KINDS) {
      String name = service(kind).name();
      for (TaskRecord task :
          simulation.tasks(one -> one.serviceName().equals(name) && one.wanted())) {
        if (task.nodeId().isEmpty()) {
          assertTrue(String.valueOf(task.status().err()).contains("--no-copy"), task::toString);
          String source = kind.source(task.slot());
          String host = Objects.requireNonNullElse(disks.holder(source), "host1");
          beginMove(service(kind), task.slot(), host, List.of());
        }
      }
      pass(60);
      assertEquals(kind.replicas, running(name).size(), () -> kind + " " + history);
    }
  }

  private static Kind kindOf(TaskRecord task) {
    return KINDS.stream()
        .filter(kind -> task.serviceName().startsWith(kind.name))
        .findFirst()
        .orElse(KINDS.getFirst());
  }

  private static @Nullable String source(TaskRecord task) {
    Kind kind = kindOf(task);
    return kind.source == null ? null : kind.source(task.slot());
  }

  private TaskScript script(TaskRecord task) {
    return TaskScript.parse(task.jobIteration() == null ? kindOf(task).script : "run=1s");
  }

  /** Each task of a service writes to its node's disk as soon as it runs. Jobs only check it. */
  private void observe(ClusterState state) {
    for (TaskRecord task : state.tasks().values()) {
      String source = source(task);
      if (source != null && task.status().started() && started.add(task.id())) {
        String host = state.hostname(task.nodeId());
        history.add("  %s starts on %s".formatted(task.name(), host));
        if (!disks.isCurrent(source, host) && !disks.isChosen(source, host)) {
          violations.add(
              "%s starts on %s, but its data is on %s"
                  .formatted(task.name(), host, disks.holder(source)));
        }
        if (task.jobIteration() == null) {
          disks.write(source, host);
        }
      }
    }
  }
}
