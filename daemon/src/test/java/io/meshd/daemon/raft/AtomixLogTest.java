package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.CloseSessionRequest;
import io.atomix.protocols.raft.protocol.CloseSessionResponse;
import io.meshd.daemon.host.disk.DataKeys;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("slow")
final class AtomixLogTest {
  private static final DataKeys KEYS = CompactedLog.KEYS;

  @TempDir Path directory;
  private final ListMachine machine = new ListMachine();

  private AtomixLog open() throws IOException {
    return open(AtomixLog.Settings.of(directory, KEYS), machine);
  }

  private static AtomixLog open(AtomixLog.Settings settings, ListMachine machine)
      throws IOException {
    return AtomixLog.open(settings, new InProcessTransport("n1"), machine);
  }

  private static String propose(AtomixLog log, String entry) throws Exception {
    return new String(log.propose(entry.getBytes(UTF_8)).get(90, TimeUnit.SECONDS), UTF_8);
  }

  @Test
  void appliesInOrderAndReturnsMachinesAnswer() throws Exception {
    try (AtomixLog log = open()) {
      assertEquals("1", propose(log, "a"));
      assertEquals("2", propose(log, "b"));
      List<CompletableFuture<byte[]>> answers = new ArrayList<>();
      for (int i = 0; i < 200; i++) {
        answers.add(log.propose(("c" + i).getBytes(UTF_8)));
      }
      for (int i = 0; i < 200; i++) {
        assertEquals(
            Integer.toString(i + 3), new String(answers.get(i).get(90, TimeUnit.SECONDS), UTF_8));
      }
      log.catchUp().get(90, TimeUnit.SECONDS);
      assertEquals(202, machine.entries().size());
    }
  }

  @Test
  void singleMemberLeadsWithoutElection() throws Exception {
    // An election would take longer than a start may.
    AtomixLog.Settings slowElection =
        new AtomixLog.Settings(
            directory,
            KEYS,
            1 << 20,
            1 << 18,
            Duration.ofMinutes(10),
            Duration.ofMillis(200),
            Duration.ofSeconds(10));
    for (int start = 0; start < 2; start++) {
      try (AtomixLog log = open(slowElection, machine)) {
        assertTrue(log.isLeader());
      }
    }
  }

  /** On a busy machine the election timer fires while the member starts. */
  @Test
  void singleMemberStartsWhenItsElectionTimerComesFirst() throws Exception {
    for (int start = 0; start < 10; start++) {
      AtomixLog.Settings quickElection =
          new AtomixLog.Settings(
              directory.resolve("log" + start / 2),
              KEYS,
              1 << 20,
              1 << 18,
              Duration.ofMillis(2),
              Duration.ofMillis(1),
              Duration.ofSeconds(10));
      try (AtomixLog log = open(quickElection, new ListMachine())) {
        assertEquals(start % 2 == 0 ? "1" : "2", propose(log, "a"), "each log is opened twice");
      }
    }
  }

  @Test
  void tellsListenersThatItLeads() throws Exception {
    try (AtomixLog log = open()) {
      List<Boolean> roles = new ArrayList<>();
      log.onRole(
          leads -> {
            synchronized (roles) {
              roles.add(leads);
            }
          });
      await()
          .untilAsserted(
              () -> {
                synchronized (roles) {
                  assertEquals(List.of(true), roles);
                }
              });
    }
  }

  @Test
  void appliesEntryOnceAfterLossOfSession() throws Exception {
    InProcessTransport transport = new InProcessTransport("n1");
    try (AtomixLog log =
        AtomixLog.open(AtomixLog.Settings.of(directory, KEYS), transport, machine)) {
      assertEquals("1", propose(log, "a"));
      closeSessions(log, new RaftMessages(transport, log.member()));
      assertEquals("2", propose(log, "b"));
      assertEquals(List.of("a", "b"), machine.entries());
    }
  }

  /** Closes all sessions on the server alone. Their IDs are the indices of their first entries. */
  private static void closeSessions(AtomixLog log, RaftMessages messages) throws Exception {
    long last = log.status().last();
    for (long id = 1; id <= last; id++) {
      CloseSessionRequest close =
          CloseSessionRequest.builder().withSession(id).withDelete(false).build();
      assertTrue(
          messages
              .<CloseSessionRequest, CloseSessionResponse>request(
                  MemberId.from(log.member()), "closeSession", close)
              .handle((_, _) -> true) // an error where the entry has opened none
              .get(90, TimeUnit.SECONDS));
    }
  }

  @Test
  void keepsAllEntriesAfterRestart() throws Exception {
    try (AtomixLog log = open()) {
      for (int i = 0; i < 50; i++) {
        propose(log, "x" + i);
      }
    }
    ListMachine again = new ListMachine();
    try (AtomixLog log = open(AtomixLog.Settings.of(directory, KEYS), again)) {
      assertEquals(machine.entries(), again.entries());
      assertEquals("51", propose(log, "y"));
    }
  }

  @Test
  void deletesSnapshotsThatCrashLeftUnfinished() throws Exception {
    List<String> filled = CompactedLog.copyTo(directory);
    Path draft =
        Files.copy(Damage.only(directory, "*.sealed"), directory.resolve("received.draft"));
    Damage.truncate(draft);
    ListMachine again = new ListMachine();
    open(CompactedLog.settings(directory), again).close();
    assertEquals(filled, again.entries());
    assertEquals(List.of(), Damage.all(directory, "received.*"));
  }

  @Test
  void restoresSnapshotAfterCompaction() throws Exception {
    List<String> filled = CompactedLog.copyTo(directory);
    ListMachine again = new ListMachine();
    try (AtomixLog log = open(CompactedLog.settings(directory), again)) {
      assertEquals(filled, again.entries());
      propose(log, "after");
    }
    ListMachine third = new ListMachine();
    open(CompactedLog.settings(directory), third).close();
    assertEquals(again.entries(), third.entries());
  }

  @Test
  void refusesASnapshotWithAFlippedByte() throws Exception {
    CompactedLog.copyTo(directory);
    Damage.flipMiddle(Damage.only(directory, "*.sealed"));
    assertRefused(CompactedLog.settings(directory), "cannot be used: it is corrupt");
  }

  @Test
  void refusesTruncatedOrMissingSnapshot() throws Exception {
    CompactedLog.copyTo(directory);
    Path snapshot = Damage.only(directory, "*.sealed");
    Damage.truncate(snapshot);
    assertRefused(CompactedLog.settings(directory), "cannot be used");
    Files.delete(snapshot);
    assertRefused(CompactedLog.settings(directory), "there is no snapshot of the earlier entries");
  }

  @Test
  void refusesLogWithoutAcknowledgedEntries() throws Exception {
    try (AtomixLog log = open()) {
      for (int i = 0; i < 100; i++) {
        propose(log, "entry-" + i);
      }
    }
    Damage.flip(Damage.only(directory, "*.log"), 50);
    assertRefused(AtomixLog.Settings.of(directory, KEYS), "was acknowledged: the log is corrupt");
  }

  @Test
  void refusesCorruptOrErasedConfiguration() throws Exception {
    try (AtomixLog log = open()) {
      propose(log, "kept");
    }
    Path file = directory.resolve("meshd.conf");
    Damage.flipMiddle(file);
    assertRefused(AtomixLog.Settings.of(directory, KEYS), "meshd.conf is corrupt");
    Files.write(file, new byte[(int) Files.size(file)]);
    assertRefused(AtomixLog.Settings.of(directory, KEYS), "meshd.conf is corrupt");
  }

  @Test
  void readsConfigurationOfOlderVersionWithoutChecksum() throws Exception {
    open().close();
    Path file = directory.resolve("meshd.conf");
    byte[] bytes = Files.readAllBytes(file);
    Arrays.fill(bytes, bytes.length - 8, bytes.length, (byte) 0);
    Files.write(file, bytes);
    try (AtomixLog log = open()) {
      assertEquals(List.of(log.member()), log.members());
    }
  }

  @Test
  void termDoesNotFallWhenItsFileIsLost() throws Exception {
    open().close();
    long term;
    try (AtomixLog log = open()) {
      term = log.status().term();
    }
    Files.delete(directory.resolve("meshd.meta"));
    try (AtomixLog log = open()) {
      assertTrue(log.status().term() > term, log.toString());
    }
  }

  @Test
  void startsWithEmptySegment() throws Exception {
    try (AtomixLog log = open()) {
      propose(log, "kept");
    }
    Files.write(directory.resolve("meshd-2.log"), new byte[1 << 20]);
    ListMachine again = new ListMachine();
    open(AtomixLog.Settings.of(directory, KEYS), again).close();
    assertEquals(List.of("kept"), again.entries());
  }

  @Test
  void refusesASecondProcessOnTheSameLog() throws Exception {
    try (AtomixLog log = open()) {
      assertTrue(log.isLeader());
      assertRefused(
          AtomixLog.Settings.of(directory, KEYS), "another process is using the Raft log");
    }
  }

  @Test
  void refusesEntryLargerThanSegment() throws Exception {
    try (AtomixLog log = open()) {
      ExecutionException refused =
          assertThrows(
              ExecutionException.class,
              () -> log.propose(new byte[1 << 18]).get(90, TimeUnit.SECONDS));
      assertInstanceOf(IllegalArgumentException.class, refused.getCause());
      assertEquals("1", propose(log, "still works"));
    }
  }

  @Test
  void capturedStateIsFreedOnceItsSnapshotIsWritten() throws Exception {
    try (AtomixLog log = open(CompactedLog.settings(directory), machine)) {
      await()
          .atMost(Duration.ofSeconds(60))
          .pollInterval(Duration.ofMillis(1))
          .until(
              () -> {
                var _ = propose(log, "-".repeat(1000));
                return !Files.exists(directory.resolve("meshd-1.log"));
              });

      await()
          .atMost(Duration.ofSeconds(30))
          .until(
              () -> {
                System.gc();
                return machine.lastImageIsFreed();
              });
    }
  }

  @Test
  void machineExceptionFailsOneEntryOnly() throws Exception {
    ReplicatedLog.Machine moody =
        new ReplicatedLog.Machine() {
          @Override
          public byte[] apply(byte[] entry) {
            if (entry.length == 1) {
              throw new IllegalArgumentException("no");
            }
            return entry;
          }

          @Override
          public ReplicatedLog.Image image() {
            return _ -> {};
          }

          @Override
          public void restore(InputStream snapshot) {}
        };
    try (AtomixLog log =
        AtomixLog.open(
            AtomixLog.Settings.of(directory, KEYS), new InProcessTransport("n1"), moody)) {
      ExecutionException failed =
          assertThrows(
              ExecutionException.class, () -> log.propose(new byte[1]).get(90, TimeUnit.SECONDS));
      assertInstanceOf(
          IllegalStateException.class, failed.getCause(), String.valueOf(failed.getCause()));
      assertEquals(2, log.propose(new byte[2]).get(90, TimeUnit.SECONDS).length);
    }
  }

  @Test
  void readOfSingleMemberDoesNotWaitForRunningChange() throws Exception {
    CompletableFuture<Boolean> running = new CompletableFuture<>();
    CompletableFuture<byte[]> answer = new CompletableFuture<>();
    ReplicatedLog.Machine slow =
        new ReplicatedLog.Machine() {
          @Override
          public byte[] apply(byte[] entry) {
            running.complete(true);
            return answer.join();
          }

          @Override
          public ReplicatedLog.Image image() {
            return _ -> {};
          }

          @Override
          public void restore(InputStream snapshot) {}
        };
    try (AtomixLog log =
        AtomixLog.open(
            AtomixLog.Settings.of(directory, KEYS), new InProcessTransport("n1"), slow)) {
      // It notices at a heartbeat that it is alone, and the change would hold the heartbeats up.
      await().during(Duration.ofSeconds(1)).until(() -> log.catchUp().isDone());
      CompletableFuture<byte[]> change = log.propose(new byte[2]);
      try {
        assertTrue(running.get(90, TimeUnit.SECONDS));
        assertTrue(log.catchUp().isDone());
        assertFalse(change.isDone());
      } finally {
        answer.complete(new byte[3]);
      }
      assertEquals(3, change.get(90, TimeUnit.SECONDS).length);
    }
  }

  private static void assertRefused(AtomixLog.Settings settings, String words) {
    IOException refused =
        assertThrows(IOException.class, () -> open(settings, new ListMachine()).close());
    assertTrue(String.valueOf(refused.getMessage()).contains(words), refused.getMessage());
  }
}
