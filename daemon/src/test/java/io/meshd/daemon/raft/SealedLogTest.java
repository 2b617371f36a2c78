package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotReader;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.storage.snapshot.SnapshotWriter;
import io.atomix.storage.StorageLevel;
import io.atomix.utils.serializer.Namespace;
import io.meshd.daemon.host.disk.DataKeys;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Protection of a manager's log against reading and changes on its disk. */
@Timeout(300)
final class SealedLogTest {
  private static final String SECRET = CompactedLog.SECRET;

  @TempDir Path root;
  private final DataKeys keys = CompactedLog.KEYS;
  private List<String> entries = List.of();

  private static AtomixLog open(Path folder, DataKeys with, ListMachine into) throws IOException {
    return AtomixLog.open(CompactedLog.settings(folder, with), new InProcessTransport("n1"), into);
  }

  /** A log with a snapshot and later entries, all of which must stay secret. */
  private Path filled() throws Exception {
    Path folder = Files.createDirectory(root.resolve("raft"));
    entries = CompactedLog.copyTo(folder);
    return folder;
  }

  private static boolean isRead(Path folder, String text) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) {
        if (Files.readString(file, ISO_8859_1).contains(text)) {
          return true;
        }
      }
    }
    return false;
  }

  @Test
  void diskHoldsNoPlainState() throws Exception {
    Path folder = filled();
    assertFalse(isRead(folder, SECRET));
    ListMachine again = new ListMachine();
    open(folder, keys, again).close();
    assertEquals(entries, again.entries());
  }

  @Test
  void wrongKeyIsReportedAndNotTakenForDamage() throws Exception {
    Path folder = filled();
    IOException refused =
        assertThrows(
            IOException.class, () -> open(folder, DataKeys.drawn(), new ListMachine()).close());
    assertFalse(refused instanceof DamagedLogException);
    assertTrue(
        String.valueOf(refused.getMessage()).contains("encrypted with a key that this node"),
        refused.getMessage());
    ListMachine again = new ListMachine();
    open(folder, keys, again).close();
    assertEquals(entries, again.entries());
  }

  /** An attacker can compute Atomix' checksum, but not the encryption's. */
  @Test
  void refusesChangedEntryWithValidChecksum() throws Exception {
    Path folder = root.resolve("raft");
    try (AtomixLog log = open(folder, keys, new ListMachine())) {
      IntStream.range(0, 20).forEach(i -> log.propose((i + SECRET).getBytes(UTF_8)).join());
    }
    Path segment = Damage.only(folder, "*.log");
    int at = Damage.contentOf(segment, 10);
    byte[] all = Files.readAllBytes(segment);
    int length = ByteBuffer.wrap(all).getInt(at - 8);
    all[at + length - 1] ^= 1;
    CRC32 checksum = new CRC32();
    checksum.update(all, at, length);
    ByteBuffer.wrap(all).putInt(at - 4, (int) checksum.getValue());
    Files.write(segment, all);
    assertThrows(DamagedLogException.class, () -> open(folder, keys, new ListMachine()).close());
  }

  @Test
  void readsPlainLogOfOlderVersionAndEncryptsIt() throws Exception {
    Path clear = inClear(filled());
    assertTrue(isRead(clear, SECRET));
    ListMachine again = new ListMachine();
    try (AtomixLog log = open(clear, keys, again)) {
      assertEquals(entries, again.entries());
      log.propose("news".getBytes(UTF_8)).join();
    }
    assertFalse(isRead(clear, "news"));
    assertEquals(List.of(), Damage.all(clear, "*.snapshot"));
    ListMachine third = new ListMachine();
    open(clear, keys, third).close();
    assertEquals(again.entries(), third.entries());
  }

  @Test
  void readsSnapshotThatOlderVersionEncryptedInOnePiece() throws Exception {
    Path folder = filled();
    Path file = Damage.only(folder, "*.sealed");
    byte[] old;
    try (SealedFile blocks = SealedFile.open(file, keys)) {
      byte[] content = new byte[(int) blocks.length()];
      blocks.read(0, content, 0, content.length);
      byte[] piece = keys.seal("snapshot " + blocks.index() + " " + blocks.time(), content);
      old =
          ByteBuffer.allocate(16 + piece.length)
              .putLong(blocks.index())
              .putLong(blocks.time())
              .put(piece)
              .array();
    }
    Files.write(file, old);
    for (int start = 0; start < 2; start++) {
      ListMachine again = new ListMachine();
      open(folder, keys, again).close();
      assertEquals(entries, again.entries());
    }
  }

  /** Writes the folder in plain text, as versions without data keys did. */
  private Path inClear(Path sealed) throws IOException {
    Path clear = Files.createDirectory(root.resolve("clear"));
    for (String name : List.of("member", "meshd.conf", "meshd.meta", "promises", "acknowledged")) {
      Files.copy(sealed.resolve(name), clear.resolve(name));
    }
    RaftStorage from = storage(sealed, LogFormat.sealed(keys));
    RaftStorage to = storage(clear, LogFormat.STORAGE);
    try (RaftLog in = from.openLog();
        RaftLog out = to.openLog();
        RaftLogReader reader = in.openReader(1, RaftLogReader.Mode.ALL)) {
      out.writer().reset(reader.getFirstIndex());
      while (reader.hasNext()) {
        out.writer().append(reader.next().entry());
      }
      out.writer().flush();
    }
    Snapshot snapshot =
        Objects.requireNonNull(new SealedSnapshots(from, keys, _ -> {}).getCurrentSnapshot());
    try (SnapshotReader reader = snapshot.openReader()) {
      byte[] bytes = new byte[reader.remaining()];
      reader.read(bytes);
      Snapshot copy = new SnapshotStore(to).newSnapshot(snapshot.index(), snapshot.timestamp());
      try (SnapshotWriter writer = copy.openWriter()) {
        writer.write(bytes);
      }
      copy.complete();
    }
    return clear;
  }

  private static RaftStorage storage(Path folder, Namespace namespace) {
    return RaftStorage.builder()
        .withPrefix("meshd")
        .withDirectory(folder.toFile())
        .withStorageLevel(StorageLevel.DISK)
        .withNamespace(namespace)
        .withMaxSegmentSize(CompactedLog.SEGMENT_BYTES)
        .withMaxEntrySize(1 << 14)
        .build();
  }
}
