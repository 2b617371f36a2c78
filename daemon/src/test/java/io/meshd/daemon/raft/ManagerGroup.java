package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.raft.AtomixLog.Start;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Several managers in one process on a {@link TestNetwork}, each with its own folder. */
final class ManagerGroup implements AutoCloseable {
  final TestNetwork network = new TestNetwork();
  private final Path root;
  private final Map<String, DataKeys> keys = new ConcurrentHashMap<>();
  private final Map<String, AtomixLog> logs = new TreeMap<>();
  private final Map<String, ListMachine> machines = new TreeMap<>();
  private int segmentBytes = 1 << 20;
  private @Nullable Duration electionTimeout;

  /** Only a hang reaches it: a busy machine may need several elections for one change. */
  private Duration proposalLimit = Duration.ofSeconds(90);

  ManagerGroup(Path root) {
    this.root = root;
  }

  /** Settings for managers that are opened later. */
  ManagerGroup segments(int bytes) {
    segmentBytes = bytes;
    return this;
  }

  /** Sets the time-out of managers that are opened later. */
  ManagerGroup electionTimeout(Duration timeout) {
    electionTimeout = timeout;
    return this;
  }

  /** Sets how long managers that are opened later wait for the answer to a change or read. */
  ManagerGroup proposalLimit(Duration limit) {
    proposalLimit = limit;
    return this;
  }

  Path folder(String node) {
    return root.resolve(node);
  }

  /** The data keys of a node. */
  DataKeys keysOf(String node) {
    return keys.computeIfAbsent(node, _ -> DataKeys.drawn());
  }

  AtomixLog open(String node, Start start) throws IOException {
    AtomixLog.Settings usual = AtomixLog.Settings.of(folder(node), keysOf(node));
    AtomixLog.Settings settings =
        new AtomixLog.Settings(
            usual.directory(),
            usual.keys(),
            segmentBytes,
            segmentBytes / 4,
            electionTimeout == null ? usual.electionTimeout() : electionTimeout,
            usual.heartbeat(),
            proposalLimit);
    ListMachine machine = new ListMachine();
    AtomixLog log = AtomixLog.open(settings, network.node(node), machine, start);
    synchronized (this) {
      logs.put(node, log);
      machines.put(node, machine);
    }
    return log;
  }

  /** Starts the first node's log, to which the others join one after the other. */
  ManagerGroup begin(String... nodes) throws IOException {
    open(nodes[0], new Start.First());
    for (int i = 1; i < nodes.length; i++) {
      join(nodes[i]);
    }
    return this;
  }

  AtomixLog join(String node) throws IOException {
    return open(node, new Start.Join(names()));
  }

  AtomixLog again(String node) throws IOException {
    return open(node, new Start.Again());
  }

  synchronized List<String> names() {
    return logs.values().stream().map(AtomixLog::member).toList();
  }

  synchronized AtomixLog log(String node) {
    AtomixLog log = logs.get(node);
    if (log == null) {
      throw new IllegalArgumentException(node + " does not run");
    }
    return log;
  }

  /** The node's log, or null while it is stopped. */
  synchronized @Nullable AtomixLog running(String node) {
    return logs.get(node);
  }

  synchronized ListMachine machine(String node) {
    ListMachine machine = machines.get(node);
    if (machine == null) {
      throw new IllegalArgumentException(node + " never ran");
    }
    return machine;
  }

  synchronized List<String> nodes() {
    return List.copyOf(logs.keySet());
  }

  synchronized @Nullable String leader() {
    for (Map.Entry<String, AtomixLog> each : logs.entrySet()) {
      if (each.getValue().isLeader()) {
        return each.getKey();
      }
    }
    return null;
  }

  String awaitLeader() {
    await().atMost(Duration.ofSeconds(60)).until(() -> leader() != null);
    return String.valueOf(leader());
  }

  /** A running manager that does not lead. */
  String follower() {
    String leader = awaitLeader();
    return nodes().stream().filter(node -> !node.equals(leader)).findFirst().orElseThrow();
  }

  /**
   * Makes a leader step down once all voters answer it. The leader refuses while their last answers
   * are older than the election timeout, as after a restart or on a busy machine.
   */
  void stepDown(String node) {
    await()
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(e -> e.getCause() instanceof ReplicatedLog.RefusedException)
        .untilAsserted(
            () -> {
              assertFalse(log(node).reachable().containsValue(false), "a voter is unreachable");
              log(node).stepDown().get();
            });
  }

  void stop(String node) {
    AtomixLog log;
    synchronized (this) {
      log = logs.remove(node);
    }
    if (log != null) {
      log.close();
    }
  }

  String propose(String node, String entry) throws Exception {
    try {
      return new String(log(node).propose(entry.getBytes(UTF_8)).get(90, TimeUnit.SECONDS), UTF_8);
    } catch (ExecutionException e) {
      e.addSuppressed(new AssertionError(nodes().stream().map(this::log).toList().toString()));
      throw e;
    }
  }

  void proposeAll(String node, String prefix, int count) throws Exception {
    List<CompletableFuture<byte[]>> answers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      answers.add(log(node).propose((prefix + i).getBytes(UTF_8)));
    }
    for (var answer : answers) {
      answer.get(90, TimeUnit.SECONDS);
    }
  }

  /** Compares what two members have applied, once both have all that was acknowledged. */
  void assertSameEntries(String one, String other) throws Exception {
    for (String node : List.of(one, other)) {
      log(node).catchUp().get(90, TimeUnit.SECONDS);
    }
    assertEquals(machine(one).entries(), machine(other).entries());
  }

  @Override
  public void close() {
    for (String node : nodes()) {
      stop(node);
    }
    network.close();
  }
}
