package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Containers;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Gives each simulated node a disk, and lets the {@link DataOracle} check among random commands and
 * failures that no slot starts without its data. Services without such data must fail over
 * immediately, and in the end the advised commands must get everything running. The nodes begin as
 * 0.9, and are upgraded at random steps. {@code -Dmeshd.long=true} runs more and longer sequences.
 */
class RandomDisksTest extends RandomNodes {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final int STEPS = LONG ? 80 : 40;
  private static final int UPGRADED_BEFORE = 20;
  private static final String UPDATE = "service update -d --no-resolve-image ";
  private static final Pattern REMOVAL = Pattern.compile("meshctl volume rm --node (\\S+) ([^`]+)");
  private static final Pattern NO_COPY =
      Pattern.compile("meshctl service move --no-copy (\\S+)\\.(\\d+) ([^` ]+)`");

  /** Jobs that use the volume of {@link DiskKind#VOLUME}, by their names. */
  private static final Map<String, String> JOBS =
      Map.of("job-backup", "src=a0,readonly", "job-migrate", "src=a0");

  /** The present name of each kind's service. */
  private final Map<DiskKind, String> names = new HashMap<>();

  /** Until when the tasks with these arguments crash. */
  private final Map<List<String>, Instant> crashing = new HashMap<>();

  private List<DiskKind> kinds = List.of();

  static IntStream sequences() {
    return IntStream.rangeClosed(1, LONG ? 200 : 7);
  }

  @ParameterizedTest
  @MethodSource("sequences")
  void noTaskStartsWithoutItsDataUnlessAPersonHasChosenThat(int sequence) throws IOException {
    begin(sequence, UPGRADED_BEFORE);
    simulation.scripts = this::script;
    mustSucceed("swarm update --task-history-limit " + (1 + random.nextInt(3)));
    kinds = DiskKind.ofSequence(sequence);
    for (DiskKind kind : kinds) {
      create(kind, kind.name(), "--mount " + kind.mountOf("/d", kind.source(), false));
    }
    pass(30);
    for (int step = 0; step < STEPS; step++) {
      upgradeNodes(step);
      // Most events are for the services with local data.
      DiskKind kind = any(random.nextInt(5) == 0 ? kinds : kinds.subList(0, kinds.size() - 1));
      if (random.nextInt(4) == 0) {
        disturbNode(any(HOSTS));
      } else {
        disturbService(kind, any(HOSTS));
      }
      int seconds = any(List.of(0, 1, 6, 30, 30, 400));
      history.add("pass " + seconds);
      pass(seconds);
      assertNoViolation();
    }
    recover();
    assertNoViolation();
  }

  /** Each kind has an image of its own, because meshd refuses a second writer with the same. */
  private void create(DiskKind kind, String name, String mounts) {
    names.put(kind, name);
    mustSucceed(
        "service create -d --no-resolve-image --name %s --replicas %d %s %s"
            .formatted(name, kind.replicas(), mounts, kind.name()));
  }

  private ServiceRecord service(DiskKind kind) {
    return machine.service(Objects.requireNonNull(names.get(kind)));
  }

  /** Only an update of a service with local data may be refused. */
  private void update(DiskKind kind, String flags) {
    MeshctlResult result = command(UPDATE + flags + " " + names.get(kind));
    assertTrue(kind.local() || result.exitCode() == 0, result::toString);
  }

  /** 0.9 lost a hold by more replicas and by other mounts, so those come after the upgrade. */
  private void disturbService(DiskKind kind, String host) throws IOException {
    String name = service(kind).name();
    switch (random.nextInt(22)) {
      case 0 -> update(kind, "--args v" + random.nextInt(9));
      case 1 -> update(kind, kind.local() ? "--reserve-cpu " + any(List.of(0, 1000)) : "--force");
      case 2, 3 -> command("service rollback -d " + name);
      case 4, 5, 6 ->
          command(
              "service scale -d %s=%d"
                  .formatted(name, random.nextInt(kind.replicas() + (upgraded() ? 3 : 1))));
      case 7 -> crash(task -> task.serviceName().equals(name) && isReady(task.nodeId()));
      case 8 -> recreate(kind);
      case 9 -> update(kind, "--force --update-order start-first --rollback-order start-first");
      case 10, 11 -> update(kind, constraintFlags(kind, kind.local() ? anyConstraint(host) : ""));
      case 12 -> runJob(kind, any(List.of("job-backup", "job-migrate")));
      case 13 -> copyByHand(kind, host);
      case 14, 15, 16 -> update(kind, mountFlags(kind));
      case 17 -> failUpdate(kind);
      default -> move(kind, host);
    }
  }

  private String anyConstraint(String host) {
    return any(
        List.of(
            "",
            "",
            "node.hostname==" + host,
            "node.id==" + node(host).id(),
            "node.hostname!=" + host,
            "node.labels.db==yes",
            "node.role==manager",
            "node.role==worker"));
  }

  /** Replaces the service's constraints by this one, or by none. */
  private String constraintFlags(DiskKind kind, String constraint) {
    Services.Placement placement = service(kind).spec().taskTemplate().placement();
    List<String> old = placement == null ? null : placement.constraints();
    return Objects.requireNonNullElse(old, List.<String>of()).stream()
            .filter(one -> !one.equals(constraint))
            .map(one -> "--constraint-rm " + one + " ")
            .collect(Collectors.joining())
        + (constraint.isEmpty() ? "" : "--constraint-add " + constraint);
  }

  /** Replaces, adds or removes one of two mounts, whose source or flag may be all that changes. */
  private String mountFlags(DiskKind kind) {
    if (!kind.local() || !upgraded()) {
      return "--force";
    }
    String target = any(List.of("/d", "/d", "/d", "/e"));
    return random.nextInt(6) == 0
        ? "--mount-rm " + any(List.of("/d", "/e"))
        : "--mount-add " + kind.mountOf(target, any(kind.sources()), random.nextInt(3) == 0);
  }

  /** An update whose tasks crash for a minute, so that the leader rolls it back. */
  private void failUpdate(DiskKind kind) {
    String version = "v" + history.size();
    crashing.put(List.of(version), simulation.now().plusSeconds(60));
    update(
        kind,
        "--update-failure-action rollback --update-monitor 30s --args %s %s"
            .formatted(version, mountFlags(kind)));
  }

  private void recreate(DiskKind kind) {
    ServiceRecord old = service(kind);
    StringBuilder mounts = new StringBuilder();
    for (Containers.Mount mount : ServiceSpecs.mounts(old.spec().taskTemplate())) {
      String target = String.valueOf(mount.target());
      mounts.append(" --mount ").append(kind.mountOf(target, "" + mount.source(), false));
    }
    mustSucceed("service rm " + old.name());
    oracle.removed(old);
    boolean renames = kind.hasNamedVolume() && kind.replicas() == 1;
    create(kind, kind.name() + (renames ? "-" + random.nextInt(3) : ""), mounts.toString());
  }

  private void runJob(DiskKind kind, String name) {
    if (!kind.equals(DiskKind.VOLUME)) {
      return;
    }
    boolean exists =
        machine.state().services().values().stream().anyMatch(one -> one.name().equals(name));
    if (exists && random.nextInt(3) == 0) {
      mustSucceed("service rm " + name);
      exists = false;
    }
    command(
        exists
            ? "service update -d --force " + name
            : "service create -d --no-resolve-image --mode replicated-job --name %s --mount dst=/d,%s job"
                .formatted(name, JOBS.get(name)));
  }

  /** Nobody tells meshd of this copy, and the next write makes it an old one. */
  private void copyByHand(DiskKind kind, String host) {
    String source = DiskKind.filled(any(kind.sources()), 1);
    history.add("copy %s of %s to %s by hand".formatted(source, names.get(kind), host));
    disks.copy(source, oracle.lastHost(kind, source, host), host);
  }

  private void move(DiskKind kind, String host) throws IOException {
    long slot = random.nextInt(3) == 0 ? 2 : 1;
    ServiceRecord service = service(kind);
    slot = Math.min(slot, Math.max(1, ServiceSpecs.replicas(service.spec())));
    String name = service.name() + "." + slot;
    if (service.moves().containsKey(slot) && random.nextBoolean()) {
      command("service move -d --cancel " + name);
    } else if (!kind.hasNamedVolume() || random.nextInt(3) == 0) {
      var _ = moveWithoutCopy(kind, slot, host, random.nextInt(4) == 0);
    } else {
      for (String source : kind.sources()) {
        String volume = DiskKind.filled(source, slot);
        // A move overwrites nothing, so a person often clears the way.
        if (random.nextInt(4) > 0 && !oracle.isNeeded(volume, host)) {
          disks.remove(volume, host);
        }
      }
      moveWithCopy(name, host);
    }
  }

  /** The copy may fail, or meshctl may be killed before it. Any advice to remove one is taken. */
  private void moveWithCopy(String slot, String host) throws IOException {
    if (random.nextInt(6) == 0) {
      String path = Paths.SLOT.replace("{id}", slot) + "move";
      int status = call("POST", path, "{\"Node\":\"%s\"}".formatted(host)).status();
      history.add("killed service move %s %s: %d".formatted(slot, host, status));
      return;
    }
    disks.copiesFail = random.nextInt(6) == 0;
    MeshctlResult result =
        command("service move %s %s %s".formatted(any(List.of("-d", "-q")), slot, host));
    for (MatchResult advice : REMOVAL.matcher(result.out() + result.err()).results().toList()) {
      history.add("  %s: %s".formatted(slot, advice.group()));
      for (String volume : advice.group(2).split(" ", -1)) {
        disks.remove(volume, advice.group(1));
      }
    }
  }

  /** {@code --all} chooses for each service that shares a source with the slot. */
  private boolean moveWithoutCopy(DiskKind kind, long slot, String host, boolean all) {
    List<Runnable> withdrawals = new ArrayList<>();
    for (DiskKind other : kinds) {
      if (other.equals(kind) || (all && other.source().equals(kind.source()))) {
        withdrawals.add(oracle.choose(other, slot, host));
      }
    }
    String line =
        "service move -d --no-copy %s %s.%d %s"
            .formatted(all ? "--all" : "", names.get(kind), slot, host);
    if (command(line).exitCode() != 0) {
      withdrawals.forEach(Runnable::run);
      return false;
    }
    return true;
  }

  /** Repairs the nodes and the specs, and takes the advice of each slot that still waits. */
  private void recover() {
    HOSTS.forEach(this::boot);
    for (DiskKind kind : kinds) {
      String name = service(kind).name();
      for (long slot : service(kind).moves().keySet()) {
        command("service move -d --cancel %s.%d".formatted(name, slot));
      }
      String repair =
          UPDATE
              + "%s --reserve-cpu 0 --force --update-failure-action continue --replicas %d %s"
                  .formatted(constraintFlags(kind, ""), kind.replicas(), name);
      for (int refusals = 0; refusals <= kind.replicas(); refusals++) {
        MeshctlResult result = command(repair);
        if (result.exitCode() == 0) {
          break;
        }
        takeAdvice(kind, result.err());
      }
    }
    pass(600);
    for (DiskKind kind : kinds) {
      String name = service(kind).name();
      for (int round = 0; round < kind.replicas(); round++) {
        List<TaskRecord> waiting =
            simulation.tasks(
                one -> one.serviceName().equals(name) && one.wanted() && one.nodeId().isEmpty());
        if (!waiting.isEmpty()) {
          takeAdvice(kind, String.valueOf(waiting.getFirst().status().err()));
        }
      }
      assertEquals(kind.replicas(), running(name).size(), () -> report(name + " does not run"));
    }
  }

  /** Runs a message's last {@code --no-copy}. If the node is open, it takes the data's. */
  private void takeAdvice(DiskKind kind, String message) {
    history.add("  %s: %s".formatted(names.get(kind), message));
    List<MatchResult> all = NO_COPY.matcher(message).results().toList();
    assertTrue(!all.isEmpty(), () -> report(names.get(kind) + " gets no advice"));
    long slot = Long.parseLong(all.getLast().group(2));
    String host =
        all.getLast()
            .group(3)
            .replace("NODE", oracle.lastHost(kind, DiskKind.filled(kind.source(), slot), "host1"));
    assertTrue(
        moveWithoutCopy(kind, slot, host, false) || moveWithoutCopy(kind, slot, host, true),
        () -> report(names.get(kind) + " cannot take the advice"));
    pass(60);
  }

  /** A node of 0.9 reports a file as no data, and so does any node to a manager of 0.9. */
  private TaskScript script(TaskRecord task) {
    DiskKind kind = DiskKind.of(task.serviceName());
    String found = kind.found();
    if (found.equals("file") && !(upgraded() && isUpgraded(task.nodeId()))) {
      found = "no_data";
    } else if (found.equals("file") && !task.status().started()) {
      oracle.withReportedFile.add(task.id());
    }
    Instant fixed = crashing.getOrDefault(task.spec().containerSpec().args(), Instant.MIN);
    TaskScript plain =
        TaskScript.parse(
            task.jobIteration() != null
                ? "run=1s"
                : simulation.now().isBefore(fixed) ? "run=10s exit=1" : "");
    List<String> mounts = Collections.nCopies(ServiceSpecs.mounts(task.spec()).size(), found);
    return new TaskScript(
        false,
        plain.start(),
        plain.run(),
        plain.exitCode(),
        plain.stop(),
        plain.unhealthy(),
        mounts.isEmpty() ? null : mounts);
  }
}
