package io.meshd.daemon.raft;

import io.meshd.daemon.host.disk.DataKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/** Managers on a {@link TestNetwork}, each with a client that writes and reads all the time. */
final class LoadedManagers implements AutoCloseable {
  static final Duration ELECTION_TIMEOUT = Duration.ofMillis(400);

  /** About 25 entries, so that the log is compacted several times a second. */
  private static final int SEGMENT_BYTES = 16 << 10;

  private static final int ENTRY_BYTES = 500;
  private static final Duration CLIENT_PAUSE = Duration.ofMillis(15);

  final TestNetwork network = new TestNetwork();
  private final Path root;
  private final RaftInvariants invariants;
  private final DataKeys keys = DataKeys.drawn();
  private final Map<String, Manager> running = new ConcurrentSkipListMap<>();
  private final AtomicInteger proposals = new AtomicInteger();

  private record Manager(AtomixLog log, RaftInvariants.Replica replica, Thread client) {}

  LoadedManagers(Path root, RaftInvariants invariants) {
    this.root = root;
    this.invariants = invariants;
  }

  void open(String node, AtomixLog.Start start) throws IOException {
    RaftInvariants.Replica replica = invariants.new Replica(node);
    AtomixLog.Settings settings =
        new AtomixLog.Settings(
            root.resolve(node),
            keys,
            SEGMENT_BYTES,
            SEGMENT_BYTES / 4,
            ELECTION_TIMEOUT,
            ELECTION_TIMEOUT.dividedBy(5),
            Duration.ofSeconds(5));
    AtomixLog log = AtomixLog.open(settings, network.node(node), replica, start);
    log.onBroken(reason -> invariants.violated(node + " failed: " + reason));
    if (Rejoin.isBegun(settings.directory())) {
      invariants.violated(node + " found its log corrupt");
    }
    running.put(
        node, new Manager(log, replica, Thread.ofVirtual().start(() -> work(log, replica))));
  }

  private void work(AtomixLog log, RaftInvariants.Replica replica) {
    for (int i = 0; ; i++) {
      try {
        Thread.sleep(CLIENT_PAUSE);
        (i % 8 == 0 ? read(log, replica) : propose(log)).get();
      } catch (ExecutionException _) {
        // no leader: the next request may find one
      } catch (InterruptedException _) {
        return;
      }
    }
  }

  CompletableFuture<Void> propose(AtomixLog log) {
    String id = "entry-" + proposals.incrementAndGet();
    return log.propose(RaftInvariants.entry(id, ENTRY_BYTES))
        .thenAccept(answer -> invariants.acknowledged(id, answer));
  }

  private CompletableFuture<Void> read(AtomixLog log, RaftInvariants.Replica replica) {
    int before = invariants.highestAcknowledged();
    return log.catchUp().thenRun(() -> invariants.read(replica, before));
  }

  /** Completes when the node has everything that is acknowledged now. */
  CompletableFuture<Void> read(String node) {
    return read(log(node), Objects.requireNonNull(running.get(node)).replica());
  }

  List<String> nodes() {
    return List.copyOf(running.keySet());
  }

  AtomixLog log(String node) {
    return Objects.requireNonNull(running.get(node), node).log();
  }

  Optional<String> leader() {
    return nodes().stream().filter(node -> log(node).isLeader()).findAny();
  }

  /** The last entry that the node's snapshot covers, or 0. */
  long snapshotIndex(String node) throws IOException {
    return Damage.all(root.resolve(node), "*.sealed").stream()
        .mapToLong(file -> Long.parseLong(file.getFileName().toString().replaceAll("\\D", "")))
        .max()
        .orElse(0);
  }

  void stop(String node) {
    Manager manager = Objects.requireNonNull(running.remove(node), node);
    manager.client().interrupt();
    manager.log().close();
  }

  void erase(String node) throws IOException {
    MemberFile.clear(root.resolve(node));
  }

  @Override
  public String toString() {
    return nodes().stream().map(node -> "\n" + log(node)).collect(Collectors.joining());
  }

  @Override
  public void close() {
    nodes().forEach(this::stop);
    network.close();
  }
}
