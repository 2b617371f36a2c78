package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.api.Nodes;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.raft.AtomixLog.Start;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Managers of this version and the next one share a log. */
@Timeout(300)
@Tag("slow")
final class HaltTest {
  private static final String AT = "2026-01-02T03:04:05Z";
  private static final int NOW = CommandFormat.CURRENT;
  private static final int NEXT = NOW + 1;
  private static final String WHY =
      " has format "
          + NEXT
          + ", but this meshd supports only formats up to "
          + NOW
          + ": install the version that the other"
          + " managers run, or a later one";

  /** Long enough that only a hang reaches it. */
  private static final Duration HANG = Duration.ofSeconds(90);

  private static final DataKeys KEYS = DataKeys.drawn();

  @TempDir Path root;
  private final TestNetwork network = new TestNetwork();
  private final Map<String, AtomixLog> logs = new TreeMap<>();
  private final Map<String, StateMachine> machines = new HashMap<>();
  private final Map<String, String> halted = new ConcurrentHashMap<>();

  @AfterEach
  void close() {
    logs.values().forEach(AtomixLog::close);
    network.close();
  }

  /**
   * The machine of the next version. It knows one more command, {@code later}, which sets a node's
   * message, and writes snapshots of the next format.
   */
  private record NextVersion(StateMachine machine) implements ReplicatedLog.Machine {
    static byte[] entry(String message) {
      return ("{\"type\":\"later\",\"format\":" + NEXT + ",\"message\":\"" + message + "\"}")
          .getBytes(UTF_8);
    }

    @Override
    public byte[] apply(byte[] entry) {
      String text = new String(entry, UTF_8);
      if (!text.contains("\"later\"") || CommandFormat.agreed(machine.state()) < NEXT) {
        return machine.apply(entry);
      }
      String message = text.replaceAll(".*\"message\":\"|\"}", "");
      return StateCodec.encode(machine.apply(status(message)));
    }

    @Override
    public ReplicatedLog.Image image() {
      byte[] state = as(NEXT, machine.snapshot());
      return out -> out.write(state);
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
      machine.restore(as(NOW, snapshot.readAllBytes()));
    }

    private static byte[] as(int format, byte[] snapshot) {
      CRC32C crc = new CRC32C();
      crc.update(ByteBuffer.allocate(4).putInt(0, format));
      crc.update(snapshot, 16, snapshot.length - 16);
      byte[] other = snapshot.clone();
      ByteBuffer.wrap(other).putInt(4, format).putInt(8, (int) crc.getValue());
      return other;
    }
  }

  private static Command status(String message) {
    return new Command.SetNodeStatus(AT, "n1", NodeRecord.NodeState.READY, message);
  }

  private AtomixLog open(String node, boolean next, Start start) throws IOException {
    AtomixLog.Settings usual = AtomixLog.Settings.of(root.resolve(node), KEYS);
    StateMachine machine = new StateMachine();
    AtomixLog log =
        AtomixLog.open(
            new AtomixLog.Settings(
                usual.directory(),
                usual.keys(),
                1 << 16,
                1 << 14,
                usual.electionTimeout(),
                usual.heartbeat(),
                HANG),
            network.node(node),
            next ? new NextVersion(machine) : machine,
            start);
    halted.remove(node);
    log.onHalted(why -> halted.put(node, why));
    logs.put(node, log);
    machines.put(node, machine);
    return log;
  }

  private static Outcome propose(AtomixLog log, byte[] entry) throws Exception {
    return StateCodec.decodeOutcome(log.propose(entry).get(60, TimeUnit.SECONDS));
  }

  private static void done(AtomixLog log, byte[] entry) throws Exception {
    assertInstanceOf(Outcome.Done.class, propose(log, entry));
  }

  private static void cluster(AtomixLog log) throws Exception {
    done(
        log,
        StateCodec.encode(
            new Command.InitCluster(
                AT, "c", "ingress", List.of(), 0, 0, "WT", "MT", null, null, null)));
  }

  private static void manager(AtomixLog log, String id, int format) throws Exception {
    done(
        log,
        StateCodec.encode(
            new Command.UpsertNode(
                AT,
                id,
                new Nodes.NodeSpec(null, Map.of(), "manager", "active"),
                new Nodes.NodeDescription(
                    id,
                    new Nodes.Platform("x86_64", "linux"),
                    new Nodes.Resources(1, 1),
                    new Nodes.Engine("1", Map.of("meshd.log-format", "" + format))),
                "192.0.2.1",
                "192.0.2.1:2377")));
  }

  private String said(String node) {
    StateMachine machine = machines.get(node);
    NodeRecord record = machine == null ? null : machine.state().nodes().get("n1");
    return record == null ? "" : String.valueOf(record.statusMessage());
  }

  private void awaitSaid(String node, String message) {
    await().atMost(HANG).untilAsserted(() -> assertEquals(message, said(node)));
  }

  private void awaitHalted(String node, String what) {
    await().atMost(HANG).until(() -> halted.containsKey(node));
    assertEquals(what + WHY, halted.get(node));
  }

  /** The log's segment files. A missing one was replaced by a snapshot. */
  private Set<String> files(String node) throws IOException {
    try (Stream<Path> files = Files.list(root.resolve(node))) {
      return files
          .map(path -> path.getFileName().toString())
          .filter(name -> name.matches("meshd-\\d+\\.log"))
          .collect(Collectors.toSet());
    }
  }

  /** Proposes enough entries to fill several segments. */
  private static void fill(AtomixLog log) throws Exception {
    for (int i = 0; i < 40; i++) {
      done(log, StateCodec.encode(status(i + "x".repeat(8000))));
    }
  }

  @Test
  void laterFormatHaltsOnlyManagersThatDoNotKnowIt() throws Exception {
    AtomixLog first = open("n1", true, new Start.First());
    open("n2", true, new Start.Join(List.of(first.member())));
    AtomixLog old = open("n3", false, new Start.Join(List.of(first.member())));
    cluster(first);
    for (String node : List.of("n1", "n2", "n3")) {
      manager(first, node, NOW);
    }
    manager(first, "n1", NEXT);
    manager(first, "n2", NEXT);

    // While one manager does not announce the format, all refuse the command and continue.
    assertInstanceOf(Outcome.Refused.class, propose(first, NextVersion.entry("too early")));
    done(first, StateCodec.encode(status("a")));
    awaitSaid("n3", "a");

    // One manager has announced the format, and then its daemon is downgraded.
    manager(first, "n3", NEXT);
    fill(first);
    done(first, StateCodec.encode(status("b")));
    awaitSaid("n3", "b");
    done(first, NextVersion.entry("later"));
    Set<String> withIt = files("n1");
    Set<String> alsoWithIt = files("n2");
    awaitHalted("n3", "a Raft log entry");
    done(first, StateCodec.encode(status("c")));
    awaitSaid("n2", "c");
    assertEquals("b", said("n3"));
    ExecutionException refused =
        assertThrows(
            ExecutionException.class, () -> propose(old, StateCodec.encode(status("none"))));
    assertEquals(
        "a Raft log entry" + WHY, String.valueOf(refused.getCause()).replaceFirst("^[^:]*: ", ""));

    // The halted manager takes no snapshot while the others compact their logs.
    fill(first);
    await()
        .atMost(HANG)
        .until(
            () ->
                Collections.disjoint(withIt, files("n1"))
                    && Collections.disjoint(alsoWithIt, files("n2")));
    old.close();

    // A restart does not help it, and it does not hinder the others: it now gets a snapshot.
    AtomixLog again = open("n3", false, new Start.Again());
    awaitHalted("n3", "the cluster state snapshot");
    assertFalse(again.isLeader());
    assertThrows(TimeoutException.class, () -> again.catchUp().get(1, TimeUnit.SECONDS));
    done(first, StateCodec.encode(status("d")));
    again.close();

    // The newer version continues where the older one stopped.
    open("n3", true, new Start.Again());
    awaitSaid("n3", "d");
    assertEquals(digest("n1"), digest("n3"));
    try (Stream<Path> folders = Files.list(root)) {
      assertEquals(3, folders.count(), "none was set aside as damaged");
    }
  }

  private String digest(String node) {
    return StateCodec.digest(machines.getOrDefault(node, new StateMachine()).state());
  }

  @Test
  void olderVersionLeavesSingleManagersDiskUnchanged() throws Exception {
    AtomixLog log = open("n1", true, new Start.First());
    cluster(log);
    manager(log, "n1", NEXT);
    done(log, NextVersion.entry("later"));
    String digest = digest("n1");
    log.close();

    AtomixLog old = open("n1", false, new Start.Again());
    awaitHalted("n1", "a Raft log entry");
    assertFalse(old.isLeader());
    old.close();

    open("n1", true, new Start.Again()).close();
    assertEquals(digest, digest("n1"));
  }
}
