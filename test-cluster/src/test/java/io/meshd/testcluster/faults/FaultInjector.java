package io.meshd.testcluster.faults;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Injects faults into nodes, one after the other, and ends each. A seed decides the faults, their
 * targets and lengths; which node leads at that moment is up to the cluster.
 */
public final class FaultInjector {
  /** Environment that lets the clock of every meshd jump, and no other clock (libfaketime). */
  public static final String FAKE_CLOCK =
      "LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1"
          + " FAKETIME_TIMESTAMP_FILE=/run/faketime FAKETIME_CACHE_DURATION=1"
          // Without the second of these settings every wait on the monotonic clock ends at once.
          + " FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0";

  private static final Duration API_TIMEOUT = Duration.ofSeconds(5);
  private static final String DATA = "/var/lib/meshd";

  enum Fault {
    KILL_LEADER,
    KILL_OTHER,
    KILL_ALL,
    FREEZE_LEADER,
    FREEZE_OTHER,
    CUT_LEADER,
    LEADER_HEARS_NOTHING,
    LEADER_IS_NOT_HEARD,
    CLOCK_JUMPS,
    DISK_FULL,
    TORN_WRITES,
    END_TASK,
    REPLACE_OTHER,
    POWER_OF_OTHER,
    ROTATE_KEYS,
    ROTATE_TOKENS,
    ROTATE_ROOT;

    /** Faults through which managers must keep every acknowledged write. */
    static final Set<Fault> MANAGER_FAULTS = EnumSet.range(KILL_LEADER, TORN_WRITES);
  }

  /**
   * A fault that was injected and has ended.
   *
   * @param nodes that it struck
   * @param from in milliseconds since 1970
   * @param ended when what was stopped ran again
   * @param until when the cluster had recovered from it
   * @param detail its length, or what was damaged
   */
  record InjectedFault(
      Fault fault, List<String> nodes, long from, long ended, long until, String detail) {
    @Override
    public String toString() {
      return "%tT.%<tL %s %s %s".formatted(from, fault, nodes, detail);
    }
  }

  private final Cluster cluster;
  private final List<String> managers;
  private final List<String> nodes;
  private final Random random;
  private final Set<Fault> kinds;
  private final Runnable awaitRecovery;
  private final List<Fault> faults = new ArrayList<>();

  /**
   * @param managers the managers among {@code nodes}, or those whose daemons may be ended; the
   *     daemons of managers that are left out live
   * @param kinds of faults; each is injected once before any is repeated
   * @param awaitRecovery waits after each fault until the cluster serves as before
   */
  FaultInjector(
      Cluster cluster,
      List<String> managers,
      List<String> nodes,
      Set<Fault> kinds,
      Runnable awaitRecovery,
      long seed) {
    this.cluster = cluster;
    this.managers = managers;
    this.nodes = nodes;
    this.kinds = kinds;
    this.awaitRecovery = awaitRecovery;
    this.random = new Random(seed);
  }

  /**
   * Injects the next fault, ends it and waits for the cluster's recovery. Each kind comes once, in
   * random order, then again.
   */
  InjectedFault injectNext() throws InterruptedException {
    if (faults.isEmpty()) {
      faults.addAll(kinds);
      Collections.shuffle(faults, random);
    }
    Fault fault = faults.removeFirst();
    String leader = leader();
    String other = other(leader);
    int millis = 500 + random.nextInt(3500);
    List<String> targets =
        switch (fault) {
          case KILL_LEADER, FREEZE_LEADER, CUT_LEADER, LEADER_HEARS_NOTHING, LEADER_IS_NOT_HEARD ->
              List.of(leader);
          case KILL_OTHER, FREEZE_OTHER, REPLACE_OTHER, POWER_OF_OTHER -> List.of(other);
          case CLOCK_JUMPS, DISK_FULL, TORN_WRITES ->
              List.of(random.nextBoolean() ? leader : other);
          case KILL_ALL -> managers;
          case END_TASK -> List.of(nodes.get(random.nextInt(nodes.size())));
          case ROTATE_KEYS, ROTATE_TOKENS, ROTATE_ROOT -> List.of();
        };
    long from = System.currentTimeMillis();
    String detail =
        switch (fault) {
          case KILL_LEADER, KILL_OTHER, KILL_ALL -> kill(targets, millis);
          case FREEZE_LEADER, FREEZE_OTHER -> freeze(targets.getFirst(), millis);
          case CUT_LEADER -> cutNetwork(leader, true, true, millis);
          case LEADER_HEARS_NOTHING -> cutNetwork(leader, true, false, millis);
          case LEADER_IS_NOT_HEARD -> cutNetwork(leader, false, true, millis);
          case CLOCK_JUMPS -> jumpClock(targets.getFirst(), millis);
          case DISK_FULL -> fillDisk(targets.getFirst(), millis);
          case TORN_WRITES -> damageDisk(targets.getFirst());
          case END_TASK -> endTask(targets.getFirst());
          case REPLACE_OTHER -> replaceDaemon(other);
          case POWER_OF_OTHER -> losePower(other, millis);
          case ROTATE_KEYS -> rotate("rotate-keys");
          case ROTATE_TOKENS -> rotate("join-token", "--rotate", "worker");
          case ROTATE_ROOT -> rotate("ca", "--rotate");
        };
    long ended = System.currentTimeMillis();
    awaitRecovery.run();
    return new InjectedFault(fault, targets, from, ended, System.currentTimeMillis(), detail);
  }

  /** The leader as any manager names it, or a random manager if none knows one. */
  private String leader() {
    for (String node : managers) {
      NodeApi.Answer answer =
          new NodeApi(cluster.state(), node).ask("GET", "/nodes", null, API_TIMEOUT);
      for (JsonNode each : answer.body()) {
        if (each.path("ManagerStatus").path("Leader").asBoolean()) {
          return each.path("Description").path("Hostname").asText();
        }
      }
    }
    return managers.get(random.nextInt(managers.size()));
  }

  private String other(String leader) {
    List<String> others =
        (managers.size() > 1 ? managers : nodes)
            .stream().filter(node -> !node.equals(leader)).toList();
    return others.get(random.nextInt(others.size()));
  }

  private String kill(List<String> which, int millis) throws InterruptedException {
    which.forEach(cluster::kill);
    Thread.sleep(millis); // the length of a fault is part of the test, here and below
    which.forEach(cluster::start);
    return millis + " ms";
  }

  private String freeze(String node, int millis) throws InterruptedException {
    cluster.signal(node, "STOP");
    try {
      Thread.sleep(2L * millis);
    } finally {
      cluster.signal(node, "CONT");
    }
    return 2 * millis + " ms";
  }

  /** Kills all processes of a random task of the node at once. */
  private String endTask(String node) {
    List<String> tasks = cluster.sh(node, "ls -d /sys/fs/cgroup/meshd/*/ || true").lines().toList();
    if (tasks.isEmpty()) {
      return "has none";
    }
    String task = tasks.get(random.nextInt(tasks.size()));
    cluster.run(node, "sh", "-c", "echo 1 >" + task + "cgroup.kill");
    return task.replaceFirst(".*/(.+)/", "$1");
  }

  private String replaceDaemon(String node) {
    cluster.script("stop", "--replaced", node).orFail();
    cluster.start(node);
    return "";
  }

  private String losePower(String node, int millis) throws InterruptedException {
    cluster.cutPower(node);
    Thread.sleep(millis);
    cluster.start(node);
    return millis + " ms";
  }

  private String rotate(String... what) {
    List<String> line = new ArrayList<>(List.of("swarm"));
    line.addAll(List.of(what));
    String leader = leader();
    return cluster.meshctl(leader, line.toArray(String[]::new)).ok() ? "" : "refused";
  }

  private String cutNetwork(String node, boolean in, boolean out, int millis)
      throws InterruptedException {
    List<String> others = nodes.stream().filter(other -> !other.equals(node)).toList();
    if (in) {
      drop(node, others);
    }
    if (out) {
      others.forEach(other -> drop(other, List.of(node)));
    }
    try {
      Thread.sleep(2L * millis);
    } finally {
      nodes.forEach(each -> cluster.run(each, "nft", "delete", "table", "netdev", "faults"));
    }
    return 2 * millis + " ms";
  }

  private void drop(String node, List<String> from) {
    String sources = from.stream().map(Cluster::address).collect(Collectors.joining(", "));
    cluster.sh(
        node,
        "nft -f - <<'END'\ntable netdev faults { chain in {"
            + " type filter hook ingress device eth0 priority 0;"
            + " ip saddr { "
            + sources
            + " } drop; }; }\nEND");
  }

  private String jumpClock(String node, int millis) throws InterruptedException {
    int seconds = (random.nextBoolean() ? 1 : -1) * (1 + random.nextInt(100_000));
    cluster.sh(node, "echo %+d >/run/faketime".formatted(seconds));
    Thread.sleep(2L * millis);
    cluster.sh(node, "echo +0 >/run/faketime");
    return "%+d s".formatted(seconds);
  }

  private String fillDisk(String node, int millis) throws InterruptedException {
    cluster.sh(node, "dd if=/dev/zero of=" + DATA + "/filled bs=64k 2>/dev/null; true");
    Thread.sleep(millis);
    cluster.sh(node, "rm " + DATA + "/filled");
    boolean ended = !cluster.run(node, "pgrep", "-f", "io.meshd.daemon.Meshd").ok();
    if (ended) {
      cluster.start(node);
    }
    return millis + " ms" + (ended ? ", meshd ended" : "");
  }

  /**
   * Kills a manager and damages the newest file of its log or its newest snapshot: the file is cut
   * short, or some bytes near the last writes are changed. The manager may start and find
   * everything; otherwise it must say why it does not, and gets back a copy of the files from
   * before the damage.
   */
  private String damageDisk(String node) throws InterruptedException {
    // No majority survives damage to two of three disks, so earlier damage is repaired first.
    await()
        .alias("managers whose log was damaged before have a vote again")
        .atMost(Duration.ofSeconds(90))
        .until(() -> managers.stream().noneMatch(this::isRejoining));
    cluster.kill(node);
    if (!managers.contains(node)) {
      cluster.start(node);
      return "is no manager";
    }
    cluster.sh(node, "rm -rf /run/copy; cp -a " + DATA + "/raft /run/copy");
    String suffix = random.nextInt(3) == 0 ? "sealed" : "log";
    String damage = damage(node, suffix);
    if (cluster.script("start", node).ok()) {
      return damage + ", found whole";
    }
    String reason = lastLogLine(node);
    if (!reason.contains("Raft")) {
      throw new AssertionError(damage + ", and " + node + " says: " + reason);
    }
    cluster.sh(node, "rm -r " + DATA + "/raft; cp -a /run/copy " + DATA + "/raft");
    cluster.start(node);
    return damage + ", not started: " + reason;
  }

  private boolean isRejoining(String manager) {
    return cluster.run(manager, "test", "-e", DATA + "/raft/rejoin").ok();
  }

  private String lastLogLine(String node) {
    try {
      List<String> lines = Files.readAllLines(cluster.state().resolve(node).resolve("meshd.log"));
      return lines.getLast();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  private String damage(String node, String suffix) {
    String file =
        cluster.sh(node, "ls -t " + DATA + "/raft/*." + suffix + " 2>/dev/null | head -1");
    if (file.isEmpty()) {
      return "no " + suffix;
    }
    Path path = cluster.inside(node, file.strip());
    try {
      byte[] bytes = Files.readAllBytes(path);
      int used = bytes.length;
      while (used > 0 && bytes[used - 1] == 0) {
        used--;
      }
      int at = Math.max(64, used - 1 - random.nextInt(4096));
      String name = path.getFileName() + " at " + at + " of " + used;
      if (random.nextBoolean()) {
        Files.write(path, Arrays.copyOf(bytes, Math.min(at, bytes.length)));
        return "cut " + name;
      }
      int many = 1 + random.nextInt(8);
      for (int i = at; i < Math.min(at + many, bytes.length); i++) {
        bytes[i] ^= (byte) (1 + random.nextInt(255));
      }
      Files.write(path, bytes);
      return many + " bytes changed in " + name;
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
