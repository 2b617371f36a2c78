package io.meshd.daemon.raft;

import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotDescriptor;
import io.atomix.protocols.raft.storage.snapshot.SnapshotReader;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.storage.snapshot.SnapshotWriter;
import io.atomix.storage.StorageException;
import io.meshd.daemon.host.disk.DataKeys;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a member's newest snapshot in a {@link SealedFile} {@code meshd-<index>.sealed}. Atomix
 * and other members see it in plaintext. A snapshot is written as a {@link Draft}, which gets its
 * final name when it is complete. No snapshot is held in memory.
 */
final class SealedSnapshots extends SnapshotStore {
  private static final Logger LOG = LoggerFactory.getLogger(SealedSnapshots.class);
  private static final String SUFFIX = ".sealed";
  private static final String DRAFT_SUFFIX = ".draft";

  private final Path directory;
  private final DataKeys keys;
  private final Consumer<String> onUnreadable;
  private volatile @Nullable Stored current;

  /**
   * Opens the store, and converts a snapshot of an earlier version.
   *
   * @param onUnreadable receives the reason when the snapshot cannot be read later
   * @throws StorageException when the snapshot is corrupt
   * @throws IOException when it cannot be converted, for example on a full disk
   */
  SealedSnapshots(RaftStorage storage, DataKeys keys, Consumer<String> onUnreadable)
      throws IOException {
    super(storage);
    this.directory = storage.directory().toPath();
    this.keys = keys;
    this.onUnreadable = onUnreadable;
    for (Path draft : files(DRAFT_SUFFIX)) {
      Files.delete(draft);
    }
    Snapshot plaintext = super.getCurrentSnapshot();
    if (plaintext != null) {
      convertPlaintext(plaintext);
    }
    for (Path file : files(SUFFIX)) {
      if (Files.exists(file)) { // unless a newer one has replaced it
        load(file);
      }
    }
  }

  private List<Path> files(String suffix) throws IOException {
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(file -> file.toString().endsWith(suffix)).toList();
    }
  }

  private void load(Path file) throws IOException {
    try {
      if (!isInBlocks(file)) {
        convertSinglePiece(file);
        return;
      }
      try (SealedFile sealed = SealedFile.open(file, keys)) {
        keepNewest(new Stored(sealed, file));
      }
    } catch (EOFException | IllegalArgumentException e) {
      throw new StorageException(unusable(directory), e);
    }
  }

  /** Describes a corrupt snapshot. */
  static String unusable(Path directory) {
    return "the Raft snapshot in " + directory + " cannot be used: it is corrupt or truncated";
  }

  private static boolean isInBlocks(Path file) throws IOException {
    try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
      return in.readLong() == SealedFile.MAGIC;
    }
  }

  /** Converts Atomix' own file, which versions without data keys wrote. */
  private void convertPlaintext(Snapshot plaintext) throws IOException {
    byte[] bytes;
    try (SnapshotReader reader = plaintext.openReader()) {
      bytes = new byte[reader.remaining()];
      reader.read(bytes);
    } catch (RuntimeException e) {
      throw new StorageException(unusable(directory), e);
    }
    convert(plaintext.index(), plaintext.timestamp().unixTimestamp(), bytes);
    plaintext.delete();
  }

  /** Converts a file of index and time (8 bytes each) and one encrypted piece. */
  private void convertSinglePiece(Path file) throws IOException {
    try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
      long index = in.readLong();
      long time = in.readLong();
      if (index <= index()) {
        Files.delete(file);
      } else {
        convert(index, time, keys.open("snapshot " + index + " " + time, in.readAllBytes()));
      }
    }
  }

  private void convert(long index, long time, byte[] bytes) throws IOException {
    try (Draft draft = draft("converted", index, time)) {
      draft.file().append(bytes, 0, bytes.length);
      draft.file().endAppending();
      draft.complete();
    } catch (IOException e) {
      throw new IOException(
          "cannot convert the Raft snapshot in " + directory + ": " + e.getMessage(), e);
    }
  }

  @Override
  public @Nullable Snapshot getCurrentSnapshot() {
    return current;
  }

  /** The last entry that the snapshot covers; 0 without a snapshot. */
  long index() {
    Stored now = current;
    return now == null ? 0 : now.index();
  }

  /** The snapshot's size; 0 without a snapshot. */
  long bytes() {
    Stored now = current;
    return now == null ? 0 : now.bytes;
  }

  /** Reads the whole snapshot, if there is one, and checks it. */
  boolean isIntact() {
    Stored now = current;
    if (now == null) {
      return true;
    }
    try (SealedFile file = SealedFile.open(now.path, keys)) {
      SnapshotFrame.Check check = new SnapshotFrame.Check();
      file.readFrom(0, check::update);
      return check.isIntact();
    } catch (IOException e) {
      LOG.error("cannot read {}: {}", now.path, e.getMessage());
      return false;
    }
  }

  /** Begins a snapshot. {@code origin} names its file; there is one draft per origin at a time. */
  Draft draft(String origin, long index, long time) throws IOException {
    Path path = directory.resolve(origin + DRAFT_SUFFIX);
    return new Draft(path, SealedFile.create(path, keys, index, time));
  }

  private void keepNewest(Stored added) throws IOException {
    Stored other = current;
    if (other == null || added.index() >= other.index()) {
      current = added;
    }
    if (other != null && added.index() != other.index()) {
      Files.delete(added.index() > other.index() ? other.path : added.path);
    }
  }

  /** A snapshot that is being written. Closing it deletes it, unless it was completed. */
  final class Draft implements AutoCloseable {
    private final Path path;
    private final SealedFile file;

    private Draft(Path path, SealedFile file) {
      this.path = path;
      this.file = file;
    }

    SealedFile file() {
      return file;
    }

    /** Makes this the member's snapshot, unless it has a newer one. Runs on the Raft thread. */
    void complete() throws IOException {
      if (file.index() <= index()) {
        return;
      }
      file.force();
      Path name = directory.resolve("meshd-" + file.index() + SUFFIX);
      Files.move(path, name, StandardCopyOption.ATOMIC_MOVE);
      SegmentFiles.syncDirectory(directory);
      keepNewest(new Stored(file, name));
    }

    @Override
    public void close() {
      try (file) {
        Files.deleteIfExists(path);
      } catch (IOException e) {
        LOG.warn("cannot delete {}: {}", path, e.getMessage());
      }
    }
  }

  private final class Stored extends Snapshot {
    private final Path path;
    private final long bytes;

    Stored(SealedFile file, Path path) {
      super(
          SnapshotDescriptor.builder().withIndex(file.index()).withTimestamp(file.time()).build(),
          SealedSnapshots.this);
      this.path = path;
      this.bytes = file.length();
    }

    @Override
    public SnapshotReader openReader() {
      try {
        return new SealedFileReader(SealedFile.open(path, keys), this, this::unreadable);
      } catch (IOException e) {
        if (equals(current)) { // otherwise a newer snapshot has just replaced it
          unreadable(e);
        }
        throw new StorageException(e);
      }
    }

    private void unreadable(IOException e) {
      onUnreadable.accept("cannot read " + path + ": " + e.getMessage());
    }

    @Override
    public SnapshotWriter openWriter() {
      throw new UnsupportedOperationException("snapshots are written as drafts");
    }

    @Override
    public boolean isPersisted() {
      return true;
    }
  }
}
