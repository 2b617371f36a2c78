package io.meshd.daemon.cluster.certs;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.meshd.api.Nodes;
import io.meshd.daemon.cluster.certs.KeyRotator.NodeRings;
import io.meshd.daemon.cluster.command.AuditLines;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.TestManager;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.KeyRotation;
import io.meshd.daemon.state.KeyRotation.Step;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@Timeout(300)
@Tag("slow")
final class KeyRotatorTest {
  private static final Instant CREATED = Instant.parse("2026-01-01T00:00:00Z");

  private final StateMachine machine = new StateMachine();
  private final Map<String, NodeRings> rings = new ConcurrentHashMap<>();
  private volatile Instant now = CREATED;
  private volatile boolean leads = true;

  /** Applies commands to the state machine, as a log with one member does. */
  private final Proposer log =
      new Proposer() {
        @Override
        public boolean confirm() {
          return true;
        }

        @Override
        public synchronized Outcome propose(Command command) {
          return StateCodec.decodeOutcome(machine.apply(StateCodec.encode(command)));
        }

        @Override
        public ClusterState state() {
          return machine.state();
        }
      };

  private final KeyRotator rotator = new KeyRotator(() -> leads ? log : null, () -> now);

  @AfterEach
  void close() {
    rotator.close();
  }

  private void cluster(@Nullable String gossipKey, @Nullable String dataKey) {
    log.propose(
        new Command.InitCluster(
            CREATED.toString(),
            "cluster",
            "ingressid",
            List.of(),
            0,
            0,
            "WT",
            "MT",
            gossipKey,
            dataKey,
            null));
    rotator.observe(id -> rings.getOrDefault(id, new NodeRings(false, null)));
    rotator.start();
  }

  private void node(String id) {
    log.propose(
        new Command.UpsertNode(
            CREATED.toString(),
            id,
            new Nodes.NodeSpec(null, Map.of(), "worker", "active"),
            TestManager.description("host-" + id),
            "10.0.0." + id.length(),
            "10.0.0." + id.length() + ":2377"));
  }

  private void status(String id, NodeState status) {
    log.propose(new Command.SetNodeStatus(CREATED.toString(), id, status, null));
  }

  private ClusterRecord cluster() {
    return requireNonNull(machine.state().cluster());
  }

  private @Nullable Step step() {
    KeyRotation rotation = cluster().keyRotation();
    return rotation == null ? null : rotation.step();
  }

  /** Makes the node report the key rings of the state. */
  private void reportsRings(String id) {
    rings.put(id, new NodeRings(true, cluster().ringsDigest()));
  }

  @Test
  void createsMissingKeysOfOlderCluster() {
    cluster(KeyRotator.newKey(), null);
    List<String> gossip = cluster().gossipKeys();
    await().until(() -> !cluster().dataKeys().isEmpty());
    assertEquals(gossip, cluster().gossipKeys());
    assertEquals(32, Base64.getDecoder().decode(cluster().dataKeys().getFirst()).length);
    assertNull(step());
  }

  @Test
  void sendsWithNewKeyOnlyWhenReachableNodesHaveIt() {
    cluster(KeyRotator.newKey(), KeyRotator.newKey());
    node("a");
    node("bb");
    node("ccc");
    status("a", NodeState.READY);
    status("bb", NodeState.DOWN); // down for the leader, alive in gossip
    status("ccc", NodeState.DOWN);
    rings.put("bb", new NodeRings(true, "other"));
    List<String> gossip = cluster().gossipKeys();
    List<String> data = cluster().dataKeys();
    now = CREATED.plus(KeyRotator.INTERVAL);

    await().until(() -> step() == Step.READABLE);
    assertEquals(gossip.getFirst(), cluster().gossipKeys().getFirst());
    assertEquals(data.getFirst(), cluster().dataKeys().getFirst());
    assertEquals(2, cluster().dataKeys().size());
    String next = cluster().dataKeys().get(1);
    reportsRings("a");
    assertStaysIn(Step.READABLE);
    reportsRings("bb");
    await().until(() -> step() == Step.SENDING);
    assertEquals(List.of(next, data.getFirst()), cluster().dataKeys());
    assertEquals(gossip.getFirst(), cluster().gossipKeys().get(1));
    assertStaysIn(Step.SENDING);
    reportsRings("a");
    reportsRings("bb");
    await().until(() -> step() == null);
    assertEquals(List.of(next, data.getFirst()), cluster().dataKeys());
    assertEquals(now.toString(), cluster().keysRotatedAt());
  }

  @Test
  void scheduledRotationLeavesAuditLine() {
    try (AuditLines audit = new AuditLines()) {
      cluster(KeyRotator.newKey(), KeyRotator.newKey());
      now = CREATED.plus(KeyRotator.INTERVAL);

      await().atMost(Duration.ofMinutes(1)).until(() -> cluster().keysRotatedAt() != null);

      assertEquals(List.of("accepted verb=rotate kind=keys id=cluster by=leader"), audit.all());
    }
  }

  /** Waits for several checks of the rotator. */
  private void assertStaysIn(Step expected) {
    await()
        .during(Duration.ofMillis(600))
        .atMost(Duration.ofSeconds(60))
        .until(() -> step() == expected);
  }

  @Test
  void replacesAllKeysOfRemovedNode() {
    cluster(KeyRotator.newKey(), KeyRotator.newKey());
    node("a");
    node("bb");
    status("a", NodeState.READY);
    List<String> known = List.copyOf(cluster().dataKeys());
    log.propose(new Command.RemoveNode(CREATED.toString(), "bb", true));
    await().until(() -> step() == Step.READABLE);
    // Another node is removed that has seen the new keys, so these must be replaced too.
    node("ccc");
    String seen = cluster().dataKeys().get(1);
    log.propose(new Command.RemoveNode(CREATED.toString(), "ccc", true));
    await()
        .until(
            () -> {
              reportsRings("a");
              return step() == null;
            });
    assertEquals(1, cluster().dataKeys().size());
    assertEquals(1, cluster().gossipKeys().size());
    assertNotEquals(known.getFirst(), cluster().dataKeys().getFirst());
    assertNotEquals(seen, cluster().dataKeys().getFirst());
  }

  /** The rotator's clock advances by a third of the limit with each look at it. */
  @ParameterizedTest
  @CsvSource({"false, 600", "true, 30"})
  void eachStepWaitsALimitedTimeForNodeWithoutKeys(boolean removal, int limitSeconds) {
    leads = false;
    cluster(KeyRotator.newKey(), KeyRotator.newKey());
    node("a");
    node("bb");
    status("a", NodeState.READY);
    log.propose(
        removal
            ? new Command.RemoveNode(CREATED.toString(), "bb", true)
            : new Command.RequestKeyRotation(CREATED.toString()));
    long third = Duration.ofSeconds(limitSeconds).dividedBy(3).toNanos();
    AtomicLong looks = new AtomicLong();
    ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    Logger logger = (Logger) LoggerFactory.getLogger(KeyRotator.class);
    warnings.start();
    logger.addAppender(warnings);

    try (KeyRotator other =
        new KeyRotator(() -> log, () -> now, () -> third * looks.incrementAndGet())) {
      other.start();
      await().atMost(Duration.ofMinutes(1)).until(() -> step() == null);
    } finally {
      logger.detachAppender(warnings);
    }

    String end = " although nodes [host-a] have not confirmed the new keys after " + limitSeconds;
    synchronized (warnings) {
      assertEquals(
          2,
          warnings.list.stream().filter(line -> line.getFormattedMessage().contains(end)).count());
    }
  }

  @Test
  void newLeaderContinuesRotation() {
    cluster(KeyRotator.newKey(), KeyRotator.newKey());
    node("a");
    status("a", NodeState.READY);
    log.propose(new Command.RequestKeyRotation(CREATED.toString()));
    await().until(() -> step() == Step.READABLE);
    leads = false;
    reportsRings("a");
    assertStaysIn(Step.READABLE);
    try (KeyRotator other = new KeyRotator(() -> log, () -> now)) {
      other.observe(id -> new NodeRings(true, cluster().ringsDigest()));
      other.start();
      await().until(() -> step() == null);
    }
  }

  @Test
  void repeatedRequestsDoNotGrowRings() {
    cluster(KeyRotator.newKey(), KeyRotator.newKey());
    node("a"); // each step waits for its report, so that none is over before the test looks
    status("a", NodeState.READY);
    for (int round = 0; round < 2; round++) {
      List<String> before = cluster().dataKeys();
      log.propose(new Command.RequestKeyRotation(CREATED.toString()));
      log.propose(new Command.RequestKeyRotation(CREATED.toString()));
      await().until(() -> step() == Step.READABLE);
      reportsRings("a");
      await().until(() -> step() == Step.SENDING);
      assertEquals(before.getFirst(), cluster().dataKeys().get(1));
      assertEquals(2, cluster().dataKeys().size());
      reportsRings("a");
      await().until(() -> step() == null);
    }
  }
}
