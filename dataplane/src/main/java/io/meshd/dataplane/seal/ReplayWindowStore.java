package io.meshd.dataplane.seal;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.PreallocatedFile;
import io.meshd.dataplane.ReplayMarks;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Keeps replay windows in a file, so that a restarted daemon knows which datagrams came before.
 * Without a file, or without room in it, they are in this process's memory. The file has no secrets
 * and uses the machine's byte order.
 *
 * <pre>
 *  0      magic "meshrply", layout version       one page
 *  4096   slots of 1064 bytes:
 *           0  in use: 1      8  network and node      16  key ID and epoch
 *          24  the window ({@link ReplayWindow})
 * </pre>
 *
 * <p>Saved {@link ReplayMarks} are 24 bytes for each epoch (network and node, key ID and epoch, the
 * window's {@code next}), and then their CRC-32 in 4 bytes, all with the highest byte first.
 *
 * <p>A slot has disk space from its first use on; most nodes have no encrypted network.
 * Thread-safe.
 */
public final class ReplayWindowStore implements ReplayMarks, AutoCloseable {
  private static final int SLOTS = 32_768;
  private static final long MAGIC = 0x6d65736872706c79L;

  /** Changes with every change of the layout above. */
  private static final int VERSION = 1;

  private static final long VERSION_AT = 8;
  private static final long FIRST = 4096;
  private static final long PEER = 8;
  private static final long TAG = 16;
  private static final long WINDOW = 24;
  private static final long SLOT = WINDOW + ReplayWindow.BYTES + 8;
  private static final long SIZE = FIRST + SLOTS * SLOT;

  /** The size that earlier versions gave the file. */
  private static final long LEAST_SIZE = FIRST + 8192 * SLOT;

  private static final int KEY_ID_SHIFT = 56;
  private static final int MARK = 3 * Long.BYTES;

  /** Slots whose disk space is allocated at once: 66 KiB. */
  private static final int RESERVE_STEP = 64;

  private final @Nullable Arena arena;
  private final @Nullable PreallocatedFile room;
  private final @Nullable MemorySegment file;
  private final Map<Epoch, Integer> slots = new HashMap<>();
  private final Map<Epoch, ReplayWindow> windows = new HashMap<>();
  private final BitSet used = new BitSet();

  /** Number of slots that may be touched, because their disk space is allocated. */
  private int reserved;

  /** The marks at the close, after which the windows cannot be read; null before. */
  private byte @Nullable [] lastMarks;

  private record Epoch(long peer, long tag) {}

  private ReplayWindowStore(
      @Nullable Arena arena, @Nullable PreallocatedFile room, @Nullable MemorySegment file) {
    this.arena = arena;
    this.room = room;
    this.file = file;
  }

  /** Creates a store in this process's memory. */
  public static ReplayWindowStore anonymous() {
    return new ReplayWindowStore(null, null, null);
  }

  /**
   * Opens a file, with the windows in it if it has this layout. If less than 17 MiB is free on the
   * disk, the store is in memory instead.
   */
  public static ReplayWindowStore map(Path path) throws IOException {
    PreallocatedFile room = null;
    try {
      room = PreallocatedFile.open(path);
      ReplayWindowStore store = open(path, room);
      if (store.room == null) {
        room.close();
      }
      return store;
    } catch (IOException e) {
      if (room != null) {
        room.close();
      }
      throw new IOException("cannot map the replay windows " + path + ": " + e.getMessage(), e);
    }
  }

  private static ReplayWindowStore open(Path path, PreallocatedFile room) throws IOException {
    boolean known = hasThisLayout(room);
    if (!known) {
      room.truncate();
      if (Files.getFileStore(path).getUsableSpace() < 2 * LEAST_SIZE) {
        return anonymous();
      }
    }
    if (!room.allocate(0, FIRST)) {
      room.truncate();
      return anonymous();
    }
    Arena arena = Arena.ofShared();
    MemorySegment file = room.map(SIZE, arena);
    file.set(JAVA_INT, VERSION_AT, VERSION);
    file.set(JAVA_LONG, 0, MAGIC);
    ReplayWindowStore store = new ReplayWindowStore(arena, room, file);
    if (known) {
      store.takeOver(room);
    }
    return store;
  }

  private static boolean hasThisLayout(PreallocatedFile room) throws IOException {
    ByteBuffer head = ByteBuffer.allocate(16).order(ByteOrder.nativeOrder());
    room.read(head, 0);
    return room.size() >= LEAST_SIZE
        && head.getLong(0) == MAGIC
        && head.getInt((int) VERSION_AT) == VERSION;
  }

  private void takeOver(PreallocatedFile room) throws IOException {
    ByteBuffer step =
        ByteBuffer.allocate((int) (RESERVE_STEP * SLOT)).order(ByteOrder.nativeOrder());
    for (int slot = 0; slot < SLOTS; slot++) {
      int at = (int) (slot % RESERVE_STEP * SLOT);
      if (at == 0) {
        room.read(step.clear(), at(slot));
      }
      if (step.getLong(at) == 1 && reserve(slot)) {
        used.set(slot);
        slots.put(new Epoch(step.getLong(at + (int) PEER), step.getLong(at + (int) TAG)), slot);
      }
    }
  }

  /** Makes sure that a slot has disk space; returns false if there is none. */
  private boolean reserve(int slot) {
    while (slot >= reserved) {
      int next = Math.min(reserved + RESERVE_STEP, SLOTS);
      if (room == null || !room.allocate(at(reserved), at(next))) {
        return false;
      }
      reserved = next;
    }
    return true;
  }

  /**
   * The window of an epoch: as an earlier process left it, or a new one.
   *
   * @param peer as {@link SealTable#peer}
   * @param tag epoch, and the key ID above it
   */
  synchronized ReplayWindow window(long peer, long tag) {
    return windows.computeIfAbsent(new Epoch(peer, tag), _ -> place(peer, tag));
  }

  private ReplayWindow place(long peer, long tag) {
    MemorySegment m = file;
    Integer known = slots.get(new Epoch(peer, tag));
    int slot = known == null ? used.nextClearBit(0) : known;
    if (m == null || slot >= SLOTS || !reserve(slot)) {
      return new ReplayWindow(Arena.ofAuto().allocate(ReplayWindow.BYTES, 8), 0);
    }
    long at = at(slot);
    if (known == null) {
      m.asSlice(at, SLOT).fill((byte) 0);
      m.set(JAVA_LONG, at + PEER, peer);
      m.set(JAVA_LONG, at + TAG, tag);
      m.set(JAVA_LONG, at, 1);
      used.set(slot);
      slots.put(new Epoch(peer, tag), slot);
    }
    return new ReplayWindow(m, at + WINDOW);
  }

  /** Forgets the epochs of keys that are not in this table; when no loop uses an older one. */
  public synchronized void keepOnly(SealTable table) {
    if (table.ring().isEmpty()) {
      return;
    }
    Predicate<Epoch> gone =
        epoch -> table.ring().stream().noneMatch(key -> key.id() == epoch.tag >>> KEY_ID_SHIFT);
    windows.keySet().removeIf(gone);
    for (Epoch epoch : slots.keySet().stream().filter(gone).toList()) {
      int slot = Objects.requireNonNull(slots.remove(epoch));
      Objects.requireNonNull(file).set(JAVA_LONG, at(slot), 0);
      used.clear(slot);
    }
  }

  private static long at(int slot) {
    return FIRST + slot * SLOT;
  }

  @Override
  public synchronized byte[] save() {
    if (lastMarks != null) {
      return lastMarks.clone();
    }
    for (Epoch epoch : List.copyOf(slots.keySet())) {
      var _ = window(epoch.peer, epoch.tag); // those of an earlier process
    }
    if (windows.isEmpty()) {
      return new byte[0];
    }
    ByteBuffer marks = ByteBuffer.allocate(windows.size() * MARK + Integer.BYTES);
    windows.forEach(
        (epoch, window) -> marks.putLong(epoch.peer).putLong(epoch.tag).putLong(window.next()));
    return marks.putInt(checksum(marks.array(), marks.position())).array();
  }

  @Override
  public synchronized boolean restore(byte[] saved) {
    ByteBuffer marks = ByteBuffer.wrap(saved);
    int end = saved.length - Integer.BYTES;
    if (saved.length % MARK != Integer.BYTES || marks.getInt(end) != checksum(saved, end)) {
      return saved.length == 0;
    }
    while (marks.position() < end) {
      window(marks.getLong(), marks.getLong()).skipTo(marks.getLong());
    }
    return true;
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32 crc = new CRC32();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  @Override
  public synchronized void close() {
    lastMarks = save();
    if (arena != null) {
      arena.close();
    }
    if (room != null) {
      room.close();
    }
  }
}
