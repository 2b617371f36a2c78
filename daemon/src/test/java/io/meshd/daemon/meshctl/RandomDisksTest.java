package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Gives each simulated node a disk, and checks among random events that a slot leaves its data only
 * if its node is lost or a person has asked for that, and never silently. The model knows only
 * where the bytes are. {@code -Dmeshd.long=true} runs many more sequences.
 */
class RandomDisksTest extends MeshctlOnSimulation {
  private static final int STEPS = 60;
  private static final Duration VOLUME_WAIT = Duration.ofMinutes(5);

  /**
   * @param onDisk whether what it writes is on its node's disk, and matters
   * @param waits whether it has to wait for a lost node
   */
  private record Kind(String name, String flags, int replicas, boolean onDisk, boolean waits) {}

  private static final List<Kind> KINDS =
      List.of(
          new Kind("volume", "--mount src=a,dst=/d", 1, true, true),
          new Kind("slots", "--mount src=b{{.Task.Slot}},dst=/d", 2, true, true),
          new Kind("replicas", "--mount src=c,dst=/d", 2, true, false),
          new Kind("bind", "--mount type=bind,src=/d,dst=/d", 1, true, false),
          new Kind(
              "device",
              "--mount src=e,dst=/d,volume-opt=type=ext4,volume-opt=device=/dev/e",
              1,
              true,
              false),
          new Kind(
              "backed",
              "--mount src=h,dst=/d,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=/h",
              1,
              true,
              false),
          new Kind("socket", "--mount type=bind,src=/run/docker.sock,dst=/d", 1, false, false),
          new Kind("nfs", "--mount src=f,dst=/d,volume-opt=type=nfs", 1, false, false),
          new Kind("tmpfs", "--mount type=tmpfs,dst=/d", 1, false, false),
          new Kind(
              "cache",
              "--mount src=g,dst=/d --label io.meshd.disposable-data=true",
              1,
              false,
              false));

  /** The node with each slot's newest bytes. */
  private final Map<String, String> bytes = new HashMap<>();

  /** The slots for which, since they last started, something has happened that allows a move. */
  private final Set<String> excused = new HashSet<>();

  private final Set<String> started = new HashSet<>();
  private final Map<String, Instant> downSince = new HashMap<>();
  private final Set<String> drained = new HashSet<>();
  private final Set<String> paused = new HashSet<>();
  private final Map<String, String> unreported = new HashMap<>();
  private final List<String> violations = new ArrayList<>();
  private final List<String> history = new ArrayList<>();

  static IntStream sequences() {
    return IntStream.rangeClosed(1, Boolean.getBoolean("meshd.long") ? 100 : 3);
  }

  @ParameterizedTest
  @MethodSource("sequences")
  void slotLeavesItsDataOnlyForAReason(int sequence) {
    Random random = new Random(sequence);
    machine.machine().subscribe(this::observe);
    command("swarm update --volume-wait 5m --task-history-limit " + (1 + random.nextInt(3)));
    KINDS.forEach(this::create);
    pass(30);
    for (int step = 0; step < STEPS; step++) {
      disturb(random, KINDS.get(random.nextInt(KINDS.size())), 1 + random.nextInt(3));
      int seconds = List.of(0, 1, 6, 30, 200).get(random.nextInt(5));
      history.add("pass " + seconds);
      pass(seconds);
      check();
    }
    for (int node = 1; node <= 3; node++) {
      boot(node);
      setAvailability(node, "active");
    }
    for (Kind kind : KINDS) {
      command(
          "service update -d --no-resolve-image --reserve-cpu 0 --force --replicas %d %s"
              .formatted(kind.replicas, kind.name));
    }
    pass(600);
    check();
    KINDS.forEach(
        kind -> assertEquals(kind.replicas, running(kind.name).size(), () -> kind + " " + history));
  }

  private void command(String line) {
    history.add(line);
    meshctl(line);
  }

  private void create(Kind kind) {
    command(
        "service create -d --no-resolve-image --name %s --replicas %d %s image"
            .formatted(kind.name, kind.replicas, kind.flags));
  }

  private void disturb(Random random, Kind kind, int node) {
    String update = "service update -d --no-resolve-image %s " + kind.name;
    switch (random.nextInt(12)) {
      case 0 -> command(update.formatted("--args v" + random.nextInt(9)));
      case 1 ->
          command(
              update.formatted(
                  kind.onDisk ? "--reserve-cpu " + 1000 * random.nextInt(2) : "--force"));
      case 2 -> history.add(run("service rollback -d " + kind.name).toString());
      case 3 -> command(update.formatted("--replicas " + random.nextInt(kind.replicas + 1)));
      case 4 ->
          crash(
              task ->
                  task.serviceName().equals(kind.name) && !downSince.containsKey(task.nodeId()));
      case 5 -> {
        command("service rm " + kind.name);
        unreported.keySet().removeIf(slot -> slot.startsWith(kind.name));
        create(kind);
      }
      case 6 -> {
        history.add("new leader");
        simulation.newLeader();
      }
      case 7 -> setAvailability(node, random.nextBoolean() ? "pause" : "drain");
      case 8 -> cutPower(node);
      default -> {
        boot(node);
        setAvailability(node, "active");
      }
    }
  }

  private void crash(Predicate<TaskRecord> which) {
    for (TaskRecord task : simulation.tasks(which.and(one -> one.status().started()))) {
      history.add("crash " + task.name());
      machine.report(simulation.at(), TaskState.FAILED, task.id());
    }
  }

  private void setAvailability(int node, String value) {
    String id = "n" + node;
    if (value.equals("drain")) {
      drained.add(id);
    }
    excuse();
    command("node update --availability " + value + " host" + node);
    excuse();
    var _ = value.equals("drain") || drained.remove(id);
    var _ = value.equals("pause") ? paused.add(id) : paused.remove(id);
  }

  /** Tasks without data on the disk must run elsewhere as soon as on Swarm. */
  private void cutPower(int node) {
    String id = "n" + node;
    if (downSince.putIfAbsent(id, simulation.now()) != null) {
      return;
    }
    history.add("lose " + id);
    List<TaskRecord> stateless =
        simulation.tasks(
            task ->
                task.nodeId().equals(id) && task.running() && !kindOf(task.serviceName()).onDisk);
    excuse();
    loseNode(node);
    pass(2);
    boolean hasNode =
        Stream.of("n1", "n2", "n3")
            .anyMatch(
                one ->
                    !downSince.containsKey(one) && !drained.contains(one) && !paused.contains(one));
    for (TaskRecord lost : stateless) {
      if (hasNode
          && simulation
              .tasks(
                  task -> task.sharesSlotWith(lost) && task.running() && !task.nodeId().equals(id))
              .isEmpty()) {
        violations.add(lost.name() + " does not fail over");
      }
    }
  }

  private void boot(int node) {
    String id = "n" + node;
    excuse();
    if (downSince.remove(id) != null) {
      history.add("boot " + id);
      crash(task -> task.nodeId().equals(id));
      returnNode(node);
    }
  }

  private static Kind kindOf(String slot) {
    return KINDS.stream().filter(kind -> slot.startsWith(kind.name)).findFirst().orElseThrow();
  }

  private void excuse() {
    bytes.forEach(
        (slot, node) -> {
          Instant down = downSince.get(node);
          if (drained.contains(node)
              || (down != null
                  && !(kindOf(slot).waits && simulation.now().isBefore(down.plus(VOLUME_WAIT))))) {
            excused.add(slot);
          }
        });
  }

  /** Each task writes to its node's disk as soon as it runs. */
  private void observe(ClusterState state) {
    for (TaskRecord task : state.tasks().values()) {
      if (task.status().started() && kindOf(task.serviceName()).onDisk && started.add(task.id())) {
        String slot = task.serviceName() + "." + task.slot();
        excuse();
        String before = bytes.put(slot, task.nodeId());
        if (before != null && !before.equals(task.nodeId())) {
          unreported.put(slot, before.replace("n", "host"));
          if (!excused.contains(slot)) {
            violations.add(
                "%s has left its data on %s for %s".formatted(slot, before, task.nodeId()));
          }
        }
        excused.remove(slot);
      }
    }
  }

  private void check() {
    String findings = findings();
    unreported.forEach(
        (slot, node) -> {
          if (!Pattern.compile(slot + " has moved to \\w+, [^\\]]* is still on " + node)
              .matcher(findings)
              .find()) {
            violations.add(slot + " has left " + node + " silently");
          }
        });
    unreported.clear();
    assertEquals(List.of(), violations, () -> String.join("\n", history));
  }
}
