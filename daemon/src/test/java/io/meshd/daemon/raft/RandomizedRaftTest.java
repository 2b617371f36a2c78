package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.raft.TestNetwork.Interference;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks {@link RaftInvariants} under random faults. Each round has one {@link Fault}, on a network
 * that also delays, duplicates and loses messages. The short form has each fault once, the long
 * form repeats them for 30 minutes. The seed fixes the faults and their order, not the threads'
 * timing.
 */
@Timeout(value = 45, unit = TimeUnit.MINUTES)
@Tag("slow")
final class RandomizedRaftTest {
  private static final Duration LENGTH =
      Duration.ofMinutes(Long.getLong("meshd.minutes", Boolean.getBoolean("meshd.long") ? 30 : 0));
  private static final Duration HANG = Duration.ofMinutes(2);
  private static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");

  private enum Fault {
    PARTITION_PAST_COMPACTION,
    LEADER_HEARS_SUCCESSOR,
    RANDOM_CUTS,
    BAD_NETWORK,
    RESTART_ONE,
    RESTART_ALL,
    HANDOVER,
    ADD_OR_REMOVE_MEMBER,
    REPLACE_MEMBER
  }

  /** {@code loss} and {@code duplicates}: probabilities per message. */
  private record Noise(double loss, double duplicates, int maxDelayMillis) {
    static final Noise NONE = new Noise(0, 0, 0);
  }

  private final long seed = Long.getLong("meshd.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final Random messages = new Random(seed + 1);
  private final RaftInvariants invariants = new RaftInvariants();
  private final LoadedManagers managers;
  private volatile Noise noise = Noise.NONE;

  /** Requests to lose, given the term of a leader's request or 0. */
  private volatile BiPredicate<TestNetwork.Request, Long> lost = (_, _) -> false;

  private String round = "the start";

  RandomizedRaftTest(@TempDir Path root) {
    managers = new LoadedManagers(root, invariants);
  }

  @Test
  void invariantsHoldUnderRandomFaults() throws Exception {
    System.out.println("RandomizedRaftTest: -Dmeshd.seed=" + seed);
    long end = System.nanoTime() + LENGTH.toNanos();
    int rounds = 0;
    try (managers) {
      managers.network.interfere(this::copies);
      managers.open("n1", new AtomixLog.Start.First());
      join("n2");
      join("n3");
      do {
        List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
        Collections.shuffle(faults, random);
        for (Fault fault : faults) {
          rounds++;
          round = "round " + rounds + " (" + fault + ")";
          noise = new Noise(random.nextDouble(0.002), random.nextDouble(0.1), random.nextInt(4));
          inject(fault, new Random(random.nextLong()));
          heal();
          if (random.nextBoolean()) { // otherwise the next fault hits members that are recovering
            awaitRecovery();
          }
        }
      } while (System.nanoTime() - end < 0);
      awaitRecovery();
      assertTrue(invariants.installs() > 0, "no snapshot was sent");
    } finally {
      System.out.printf("RandomizedRaftTest: seed %d, %d rounds, %s%n", seed, rounds, invariants);
    }
    requireNoViolation();
  }

  private List<Duration> copies(TestNetwork.Request request, boolean response) {
    Noise now = noise;
    if ((!response && lost.test(request, invariants.sent(request)))
        || messages.nextDouble() < now.loss()) {
      return Interference.LOST;
    }
    Duration delay = Duration.ofMillis(messages.nextInt(now.maxDelayMillis() + 1));
    return messages.nextDouble() < now.duplicates()
        ? List.of(delay, Duration.ofMillis(messages.nextInt(1500)))
        : List.of(delay);
  }

  private void inject(Fault fault, Random choice) throws Exception {
    List<String> nodes = new ArrayList<>(managers.nodes());
    Collections.shuffle(nodes, choice);
    switch (fault) {
      case PARTITION_PAST_COMPACTION -> isolateLeaderPastCompaction(choice);
      case LEADER_HEARS_SUCCESSOR -> {
        // The old leader often steps down by itself before its successor is elected.
        for (int tries = 0, hits = 0; tries < 8 && hits < 2; tries++) {
          hits += letLeaderHearSuccessor() ? 1 : 0;
        }
      }
      case RANDOM_CUTS -> {
        cutSome(nodes, choice);
        last(choice, 1500);
      }
      case BAD_NETWORK -> {
        noise = new Noise(choice.nextDouble(0.3), choice.nextDouble(0.5), choice.nextInt(200));
        last(choice, 2000);
      }
      case RESTART_ONE -> restart(nodes.subList(0, 1), choice);
      case RESTART_ALL -> restart(nodes, choice);
      case HANDOVER -> {
        var _ = managers.log(awaitLeader()).stepDown();
        last(choice, 500);
      }
      case ADD_OR_REMOVE_MEMBER -> {
        if (nodes.size() == NODES.size() || (nodes.size() > 3 && choice.nextBoolean())) {
          remove(nodes.getFirst(), choice);
        } else {
          join(NODES.stream().filter(node -> !nodes.contains(node)).findFirst().orElseThrow());
        }
      }
      case REPLACE_MEMBER -> {
        remove(nodes.getFirst(), choice);
        join(nodes.getFirst());
      }
    }
  }

  /** The leader returns with entries of its own, and hears heartbeats before anything else. */
  private void isolateLeaderPastCompaction(Random choice) throws Exception {
    awaitRecovery();
    String old = awaitLeader();
    managers.network.isolate(old);
    for (int i = 1 + choice.nextInt(60); i > 0; i--) {
      var _ = managers.propose(managers.log(old));
    }
    for (String node : managers.nodes()) {
      until(
          node + " compacts its log",
          () ->
              node.equals(old)
                  || managers.snapshotIndex(node) > managers.log(old).status().last() + 60);
    }
    AtomicInteger fromLeader = new AtomicInteger();
    lost =
        (request, term) -> {
          if (term > 0 && request.to().equals(old)) {
            fromLeader.incrementAndGet();
          }
          return request.to().equals(old) && !request.kind().equals("append");
        };
    managers.network.heal();
    until("the new leader calls", () -> fromLeader.get() >= 6);
  }

  /**
   * Lets only configure requests reach the leader, and nothing leave it. Returns whether it still
   * led when the first one of its successor arrived.
   */
  private boolean letLeaderHearSuccessor() throws Exception {
    awaitRecovery();
    String old = awaitLeader();
    AtomixLog log = managers.log(old);
    CompletableFuture<Boolean> stillLed = new CompletableFuture<>();
    lost =
        (request, term) -> {
          if (request.to().equals(old) && term > 0) {
            stillLed.complete(log.isLeader());
          }
          return request.from().equals(old)
              || (request.to().equals(old) && !request.kind().equals("configure"));
        };
    until("a successor is elected", stillLed::isDone);
    Thread.sleep(LoadedManagers.ELECTION_TIMEOUT.dividedBy(2));
    heal();
    return stillLed.join();
  }

  private void cutSome(List<String> nodes, Random choice) {
    for (String from : nodes) {
      for (String to : nodes) {
        if (!from.equals(to) && choice.nextInt(3) == 0) {
          managers.network.cut(from, to);
        }
      }
    }
  }

  /** The nodes stop without a word to the others. */
  private void restart(List<String> nodes, Random choice) throws Exception {
    nodes.forEach(managers.network::isolate);
    nodes.parallelStream().forEach(managers::stop);
    managers.network.heal();
    for (String node : nodes) {
      last(choice, 1000 / nodes.size());
      managers.open(node, new AtomixLog.Start.Again());
    }
  }

  /** The first attempt meets a partition, which may leave the change uncommitted. */
  private void remove(String node, Random choice) throws Exception {
    String member = managers.log(node).member();
    List<String> others = managers.nodes().stream().filter(each -> !each.equals(node)).toList();
    AtomixLog through = managers.log(others.get(choice.nextInt(others.size())));
    cutSome(managers.nodes(), choice);
    var _ = through.remove(member);
    last(choice, 1000);
    managers.network.heal();
    until(member + " is removed", () -> succeeds(through.remove(member)));
    managers.stop(node);
    managers.erase(node);
  }

  private void join(String node) {
    until(
        node + " joins",
        () -> {
          try {
            managers.open(node, new AtomixLog.Start.Join(managers.log(awaitLeader()).members()));
            return true;
          } catch (IOException _) {
            return false;
          }
        });
  }

  /** Keeps a fault for a random time, which is part of the scenario. */
  private static void last(Random choice, int maxMillis) throws InterruptedException {
    Thread.sleep(choice.nextInt(maxMillis / 4, maxMillis));
  }

  private void heal() {
    managers.network.heal();
    lost = (_, _) -> false;
    noise = Noise.NONE;
  }

  /** Waits until every member has all acknowledged entries, and can add one. */
  private void awaitRecovery() {
    for (String node : managers.nodes()) {
      until(node + " writes", () -> succeeds(managers.propose(managers.log(node))));
      until(node + " reads", () -> succeeds(managers.read(node)));
    }
  }

  private String awaitLeader() {
    AtomicReference<Optional<String>> leader = new AtomicReference<>(Optional.empty());
    until("a leader is elected", () -> leader.updateAndGet(_ -> managers.leader()).isPresent());
    return Objects.requireNonNull(leader.get()).orElseThrow();
  }

  private static boolean succeeds(CompletableFuture<?> request) {
    return request.handle((_, error) -> error == null).join();
  }

  /** Ends early at a violation. */
  private void until(String what, Callable<Boolean> condition) {
    try {
      await()
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(20))
          .atMost(HANG)
          .until(() -> !invariants.violations().isEmpty() || condition.call());
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("waited in vain until " + what + ", " + where(), e);
    }
    requireNoViolation();
  }

  private void requireNoViolation() {
    assertEquals(List.of(), invariants.violations(), this::where);
  }

  private String where() {
    return "in " + round + " of -Dmeshd.seed=" + seed + managers;
  }
}
