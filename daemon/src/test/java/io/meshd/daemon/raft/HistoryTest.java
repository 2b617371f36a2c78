package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.raft.AtomixLog.Start;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients write and read through all members while random faults (from a seed) isolate, stop,
 * replace and hand over members. Every member must have each acknowledged entry once, in the order
 * of its client's acknowledgements, and a read must see everything acknowledged before it.
 */
@Timeout(900)
@Tag("slow")
final class HistoryTest {
  private static final int ROUNDS = Boolean.getBoolean("meshd.long") ? 100 : 6;

  @TempDir Path root;

  /** The acknowledged writes of one client, which writes one entry at a time. */
  private static final class History {
    final List<String> acknowledged = new ArrayList<>();

    synchronized void add(String entry) {
      acknowledged.add(entry);
    }

    synchronized List<String> all() {
      return List.copyOf(acknowledged);
    }
  }

  private final Map<String, History> histories = new HashMap<>();
  private final AtomicInteger reads = new AtomicInteger();
  private final List<String> stale = Collections.synchronizedList(new ArrayList<>());
  private volatile boolean over;

  @Test
  void acknowledgedEntriesAreAppliedOnceAndInOrder() throws Exception {
    long seed = Long.getLong("meshd.seed", System.nanoTime());
    Random random = new Random(seed);
    List<Thread> clients = new ArrayList<>();
    try (ManagerGroup managers =
        new ManagerGroup(root)
            .segments(1 << 16)
            .proposalLimit(Duration.ofSeconds(10))
            .begin("n1", "n2", "n3")) {
      try {
        for (String node : List.of("n1", "n2", "n3")) {
          History history = new History();
          histories.put(node, history);
          clients.add(Thread.ofVirtual().start(() -> write(managers, node, history)));
        }
        for (int round = 0; round < ROUNDS || (round < 10 * ROUNDS && !haveDoneEnough()); round++) {
          disturb(managers, random);
        }
      } finally {
        over = true;
        managers.network.heal();
      }
      for (Thread client : clients) {
        client.join();
      }
      check(managers, "seed " + seed);
    }
  }

  /** Whether the clients have done enough for the checks. A busy machine needs more rounds. */
  private boolean haveDoneEnough() {
    int acknowledged = histories.values().stream().mapToInt(history -> history.all().size()).sum();
    return acknowledged > 50 && reads.get() > 3;
  }

  private void write(ManagerGroup managers, String node, History history) {
    for (int i = 0; !over; i++) {
      String entry = node + ":" + i;
      AtomixLog log = managers.running(node);
      if (log == null) {
        pause();
        continue;
      }
      try {
        // Ends by itself. An entry that is given up before that may be applied after the check.
        log.propose(entry.getBytes(UTF_8)).get(90, TimeUnit.SECONDS);
        history.add(entry);
        if (i % 8 == 0) {
          read(managers, node);
        }
        pause();
      } catch (Exception _) {
        pause();
      }
    }
  }

  /** Checks that a read on this member sees every entry acknowledged before. */
  private void read(ManagerGroup managers, String node) throws Exception {
    Set<String> before = new HashSet<>();
    histories.values().forEach(history -> before.addAll(history.all()));
    ListMachine machine = managers.machine(node);
    managers.log(node).catchUp().get(12, TimeUnit.SECONDS);
    if (managers.machine(node) != machine) {
      return; // the member was reopened meanwhile
    }
    machine.entries().forEach(before::remove);
    reads.incrementAndGet();
    if (!before.isEmpty()) {
      stale.add(node + " does not have " + before);
    }
  }

  /** Keeps a fault for a fixed time, which is part of the scenario. */
  private static void lasts(int millis) throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(millis);
  }

  private static void disturb(ManagerGroup managers, Random random) throws Exception {
    List<String> nodes = List.of("n1", "n2", "n3");
    String node = nodes.get(random.nextInt(3));
    String other = nodes.get((nodes.indexOf(node) + 1 + random.nextInt(2)) % 3);
    int millis = 300 + random.nextInt(2500);
    switch (random.nextInt(6)) {
      case 0 -> {
        managers.network.isolate(node);
        lasts(millis);
        managers.network.heal();
      }
      case 1 -> {
        managers.network.cut(node, other);
        lasts(millis);
        managers.network.heal();
      }
      case 2 -> {
        managers.network.delay(Duration.ofMillis(random.nextInt(60)));
        lasts(millis);
        managers.network.delay(Duration.ZERO);
      }
      case 3 -> {
        managers.stop(node);
        lasts(millis);
        managers.again(node);
      }
      case 4 -> {
        try {
          managers.log(managers.awaitLeader()).stepDown().get(10, TimeUnit.SECONDS);
        } catch (Exception _) {
          lasts(millis);
        }
      }
      default -> exchange(managers, node);
    }
  }

  /** Removes a member for good; its node then joins as a new member. */
  private static void exchange(ManagerGroup managers, String node) throws Exception {
    String gone = managers.log(node).member();
    String other = managers.nodes().stream().filter(n -> !n.equals(node)).findFirst().orElseThrow();
    await()
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptions()
        .until(
            () -> {
              managers.log(other).remove(gone).get(12, TimeUnit.SECONDS);
              return true;
            });
    managers.stop(node);
    MemberFile.clear(managers.folder(node));
    // Joins again, as a user would, where a busy leader contacts the new member too late.
    await()
        .atMost(Duration.ofMinutes(5))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> managers.open(node, new Start.Join(managers.names())), Objects::nonNull);
  }

  private void check(ManagerGroup managers, String what) throws Exception {
    for (String node : managers.nodes()) {
      await(what + ", on " + node)
          .conditionEvaluationListener(
              condition -> {
                if (!condition.isSatisfied() && condition.getRemainingTimeInMS() < 20_000) {
                  managers.nodes().forEach(each -> System.out.println(managers.log(each)));
                }
              })
          .atMost(Duration.ofSeconds(60))
          .ignoreExceptions()
          .until(
              () -> {
                managers.log(node).catchUp().get(12, TimeUnit.SECONDS);
                return true;
              });
    }
    List<String> entries = managers.machine("n1").entries();
    for (String node : managers.nodes()) {
      assertEquals(entries, managers.machine(node).entries(), what + ", on " + node);
    }
    assertEquals(new HashSet<>(entries).size(), entries.size(), what + ": applied twice");
    int acknowledged = 0;
    for (Map.Entry<String, History> each : histories.entrySet()) {
      List<String> theirs =
          entries.stream().filter(entry -> entry.startsWith(each.getKey() + ":")).toList();
      List<String> known = each.getValue().all();
      Set<String> there = Set.copyOf(known);
      assertEquals(known, theirs.stream().filter(there::contains).toList(), what);
      acknowledged += known.size();
    }
    assertEquals(List.of(), stale, what);
    assertTrue(acknowledged > 50 && reads.get() > 3, what + ": " + acknowledged + " writes");
    System.out.println(what + ": " + acknowledged + " acknowledged writes, " + reads + " reads");
  }

  private static void pause() {
    CompletableFuture.runAsync(
            () -> {}, CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS))
        .join();
  }
}
