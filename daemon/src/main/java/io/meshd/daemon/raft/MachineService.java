package io.meshd.daemon.raft;

import io.atomix.primitive.operation.OperationId;
import io.atomix.primitive.service.BackupInput;
import io.atomix.primitive.service.BackupOutput;
import io.atomix.primitive.service.Commit;
import io.atomix.primitive.service.PrimitiveService;
import io.atomix.primitive.service.ServiceContext;
import io.atomix.primitive.session.Session;
import io.atomix.primitive.session.SessionId;
import io.atomix.utils.serializer.Serializer;
import io.atomix.utils.time.WallClockTimestamp;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed entries to a {@link ReplicatedLog.Machine} on Atomix's state thread, and
 * records the position. It stops for good when a snapshot cannot be restored or an entry has a
 * later format. Atomix would continue, and come to another state than the other managers.
 */
final class MachineService implements PrimitiveService {
  static final OperationId APPLY = OperationId.command("apply");

  private static final byte ANSWERED = 0;
  private static final byte FAILED = 1;

  private static final Logger LOG = LoggerFactory.getLogger(MachineService.class);
  private static final Serializer SERIALIZER = Serializer.using(LogFormat.SERVICE);

  private final ReplicatedLog.Machine machine;
  private final AcknowledgedMark mark;
  private final Consumer<String> onFailure;
  private final Consumer<String> onHalt;
  private long lastApplied;
  private long restoredIndex;
  private volatile boolean restoring;
  private @Nullable String failure;

  /**
   * @param onFailure receives the reason when the state on disk cannot be used
   * @param onHalt receives the reason when the machine halts
   */
  MachineService(
      ReplicatedLog.Machine machine,
      AcknowledgedMark mark,
      Consumer<String> onFailure,
      Consumer<String> onHalt) {
    this.machine = machine;
    this.mark = mark;
    this.onFailure = onFailure;
    this.onHalt = onHalt;
  }

  @Override
  public byte[] apply(Commit<byte[]> commit) {
    requireSound();
    byte[] answer;
    if (commit.value().length == 0) {
      // Stands for a withdrawn entry. Older versions pass it to their machine, which refuses it, so
      // their state does not change either.
      advance(commit.index());
      return answer(FAILED, "withdrawn".getBytes(StandardCharsets.UTF_8));
    }
    try {
      answer = answer(ANSWERED, machine.apply(commit.value()));
    } catch (ReplicatedLog.HaltException e) {
      stop(e);
      onHalt.accept(String.valueOf(e.getMessage()));
      throw e;
    } catch (RuntimeException | StackOverflowError e) {
      // Becomes an answer, because Atomix would report an exception as a missing leader.
      LOG.error("cannot apply a Raft log entry", e);
      answer = answer(FAILED, String.valueOf(e.getMessage()).getBytes(StandardCharsets.UTF_8));
    } catch (Error e) {
      // Atomix would skip this entry and apply the next.
      stop(e);
      throw e;
    }
    advance(commit.index());
    return answer;
  }

  private synchronized void stop(Throwable why) {
    failure = String.valueOf(why.getMessage());
  }

  private static byte[] answer(byte kind, byte[] value) {
    return ByteBuffer.allocate(1 + value.length).put(kind).put(value).array();
  }

  /**
   * Extracts the machine's answer from the result of {@link #APPLY}.
   *
   * @throws IllegalStateException when the machine threw, with its message
   */
  static byte[] answerOf(byte[] result) {
    byte[] value = Arrays.copyOfRange(result, 1, result.length);
    if (result[0] == FAILED) {
      throw new IllegalStateException(
          "the change could not be applied: " + new String(value, StandardCharsets.UTF_8));
    }
    return value;
  }

  /** Records the position. Comes before the answer, so that every acknowledged entry is marked. */
  private void advance(long index) {
    try {
      mark.raise(index);
    } catch (IOException e) {
      LOG.error("cannot write the last acknowledged Raft index: {}", e.getMessage());
    }
    synchronized (this) {
      lastApplied = Math.max(lastApplied, index);
    }
  }

  synchronized long lastApplied() {
    return lastApplied;
  }

  /** Index of the last restored snapshot, or 0. */
  synchronized long restoredIndex() {
    return restoredIndex;
  }

  /** Why no more entries are applied, or null. */
  synchronized @Nullable String failure() {
    return failure;
  }

  /** Whether a snapshot is being restored, which takes long for a large state. */
  boolean isRestoring() {
    return restoring;
  }

  ReplicatedLog.Image image() {
    return machine.image();
  }

  @Override
  public void backup(BackupOutput output) {
    // CapturedSnapshot adds the state, on another thread.
  }

  @Override
  public void restore(BackupInput input) {
    if (failure() != null) {
      return;
    }
    restoring = true;
    try {
      SnapshotFrame.StateStream state = new SnapshotFrame.StateStream(input);
      machine.restore(new BufferedInputStream(state));
      state.transferTo(OutputStream.nullOutputStream());
      synchronized (this) {
        restoredIndex = state.index();
      }
      advance(state.index());
    } catch (ReplicatedLog.HaltException e) {
      stop(e);
      onHalt.accept(String.valueOf(e.getMessage()));
    } catch (IOException | RuntimeException e) {
      snapshotFailed(String.valueOf(e.getMessage()));
    } catch (Error e) {
      stop(e);
      throw e;
    } finally {
      restoring = false;
    }
  }

  /** Applies no more entries, because the snapshot cannot be read or restored. */
  void snapshotFailed(String reason) {
    synchronized (this) {
      if (failure != null) {
        return;
      }
      failure = reason;
    }
    onFailure.accept("the cluster state snapshot cannot be used: " + reason);
  }

  private void requireSound() {
    String why = failure();
    if (why != null) {
      throw new IllegalStateException("the cluster state is not available on this manager: " + why);
    }
  }

  @Override
  public Serializer serializer() {
    return SERIALIZER;
  }

  @Override
  public void init(ServiceContext context) {
    // Every commit has all that is needed.
  }

  @Override
  public void tick(WallClockTimestamp timestamp) {
    // The machine has no clock: times arrive in entries.
  }

  @Override
  @SuppressWarnings("rawtypes") // raw in the interface
  public void register(Session session) {
    // Sessions only carry proposals.
  }

  @Override
  public void expire(SessionId session) {
    // Sessions only carry proposals.
  }

  @Override
  public void close(SessionId session) {
    // Sessions only carry proposals.
  }
}
