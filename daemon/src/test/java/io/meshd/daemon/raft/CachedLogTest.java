package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.StorageException;
import io.atomix.storage.StorageLevel;
import io.atomix.storage.journal.Indexed;
import io.atomix.storage.journal.JournalReader.Mode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Readers of a {@link CachedLog} find the entries that were written, in memory or in the files. */
@Timeout(300)
final class CachedLogTest {
  @TempDir Path root;
  private Path directory;
  private RaftLog files;
  private CachedLog log;
  private CheckedLogWriter writer;
  private long committed = Long.MAX_VALUE;

  @BeforeEach
  void open() {
    directory = root.resolve("log");
    files =
        RaftLog.builder()
            .withName("test")
            .withDirectory(directory.toFile())
            .withStorageLevel(StorageLevel.DISK)
            .withNamespace(LogFormat.STORAGE)
            .withMaxSegmentSize(16 << 10)
            .withMaxEntrySize(1024)
            .build();
    log = new CachedLog(files, () -> committed);
    writer = new CheckedLogWriter(log, new DiskSpace(root, 0, 0), _ -> {});
  }

  @AfterEach
  void close() {
    files.close();
  }

  private void appendAll(int count) {
    for (int i = 0; i < count; i++) {
      append(1);
    }
  }

  private void append(long term) {
    byte[] value = (term + " " + writer.getNextIndex()).getBytes(UTF_8);
    writer.append(
        new CommandEntry(term, 0, 1, 1, PrimitiveOperation.operation(MachineService.APPLY, value)));
  }

  private static void assertIsEntry(long term, long index, Indexed<RaftLogEntry> entry) {
    assertEquals(index, entry.index());
    assertEquals(
        term + " " + index, new String(((CommandEntry) entry.entry()).operation().value(), UTF_8));
  }

  /** A leader's readers for members that are in step, far behind, and asked to begin elsewhere. */
  @Test
  void readersFindEveryEntryWhereverTheyAre() {
    long seed = Long.getLong("meshd.seed", System.nanoTime());
    Random random = new Random(seed);
    append(1);
    RaftLogReader reader = log.openReader(1, Mode.ALL);
    long next = 1;
    for (int step = 0; step < 3000; step++) {
      switch (random.nextInt(10)) {
        case 0, 1, 2 -> appendAll(1 + random.nextInt(5));
        case 3 -> appendAll(random.nextInt(60) == 0 ? 1500 : 1);
        case 4 -> {
          long first = log.openReader(1, Mode.ALL).getFirstIndex();
          next = first + 1 + random.nextLong(writer.getNextIndex() - first);
          reader.reset(next);
        }
        case 5 -> {
          if (random.nextInt(20) == 0) {
            log.compact(next);
          }
        }
        default -> {
          for (int i = random.nextInt(20); i > 0 && reader.hasNext(); i--) {
            assertIsEntry(1, next, reader.next());
            assertIsEntry(1, next, reader.getCurrentEntry());
            next++;
          }
        }
      }
      assertEquals(next, reader.getNextIndex(), () -> "with -Dmeshd.seed=" + seed);
      assertEquals(next < writer.getNextIndex(), reader.hasNext(), () -> "meshd.seed=" + seed);
    }
  }

  @Test
  void readerOfCommittedEntriesStopsThere() {
    appendAll(5);
    committed = 3;
    RaftLogReader reader = log.openReader(1, Mode.COMMITS);
    writer.commit(3);
    for (int index = 1; index <= 3; index++) {
      assertIsEntry(1, index, reader.next());
    }
    assertFalse(reader.hasNext());
  }

  @Test
  void truncatedEntriesAreReplaced() {
    appendAll(6);
    RaftLogReader reader = log.openReader(1, Mode.ALL);
    assertIsEntry(1, 1, reader.next());
    writer.truncate(3);
    append(2);
    assertIsEntry(1, 2, reader.next());
    assertIsEntry(1, 3, reader.next());
    assertIsEntry(2, 4, reader.next());
    assertFalse(reader.hasNext());
  }

  @Test
  void readerGoesOnInResetLog() {
    appendAll(6);
    RaftLogReader reader = log.openReader(1, Mode.ALL);
    assertIsEntry(1, 1, reader.next());
    writer.reset(20);
    append(2);
    assertIsEntry(2, 20, reader.next());
  }

  /** The last entry has a file of its own, which breaks. */
  @Test
  void onlyForcedEntriesCountAfterFailure() {
    append(1);
    while (log.segmentsBefore(writer.getLastIndex()) == 0) {
      writer.flush();
      append(1);
    }
    long last = writer.getLastIndex();
    Thread.currentThread().interrupt(); // closes the file instead of forcing it
    assertThrows(StorageException.class, writer::flush);
    assertTrue(Thread.interrupted());
    assertThrows(StorageException.class, writer::flush);
    writer.dropUnforced();
    assertEquals(last - 1, writer.getLastIndex());
  }

  private void reopen() {
    close();
    open();
    writer.removeTornTail();
  }

  private void appendUntilNewSegment() {
    int before = log.segmentsBefore(Long.MAX_VALUE);
    while (log.segmentsBefore(Long.MAX_VALUE) == before) {
      append(1);
    }
  }

  @Test
  void failedFirstFsyncDropsOnlyEntriesOfThisProcess() {
    appendAll(3);
    reopen();
    appendUntilNewSegment();
    Thread.currentThread().interrupt();
    assertThrows(StorageException.class, writer::flush);
    assertTrue(Thread.interrupted());
    writer.dropUnforced();
    assertEquals(3, writer.getLastIndex());
  }

  /** A directory that cannot be opened shows when it is synced. */
  @Test
  void directoryIsSyncedOncePerSegment() throws Exception {
    Path away = root.resolve("away");
    append(1);
    writer.flush();
    append(1);
    Files.move(directory, away);
    writer.flush();
    Files.move(away, directory);
    appendUntilNewSegment();
    Files.move(directory, away);
    assertThrows(StorageException.class, writer::flush);
  }

  /** The new entries have the sizes of the old ones, so each ends where an old one begins. */
  @Test
  void truncatedEntriesDoNotReturnAfterRestart() {
    appendAll(200);
    writer.truncate(10);
    for (int i = 0; i < 100; i++) {
      append(2);
    }
    reopen();
    assertEquals(110, writer.getLastIndex());
  }

  @Test
  void lastEntryIsKnownAfterCrashInNewSegment() throws Exception {
    appendUntilNewSegment();
    long last = writer.getLastIndex() - 1;
    Damage.tear(directory.resolve("test-2.log"), 1);
    reopen();
    assertIsEntry(1, last, writer.getLastEntry());
  }

  @Test
  void resetKeepsNoEarlierEntries() {
    appendUntilNewSegment();
    writer.reset(10);
    append(2);
    assertIsEntry(2, 10, log.openReader(1, Mode.ALL).next());
  }
}
