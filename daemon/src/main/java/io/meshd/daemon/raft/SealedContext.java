package io.meshd.daemon.raft;

import io.atomix.cluster.ClusterMembershipService;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.atomix.protocols.raft.session.RaftSessionRegistry;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.log.RaftLogWriter;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.protocols.raft.utils.LoadMonitor;
import io.atomix.utils.concurrent.ThreadContext;
import io.atomix.utils.concurrent.ThreadContextFactory;
import io.meshd.daemon.host.disk.DataKeys;
import java.lang.reflect.Field;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A Raft server with {@link SealedSnapshots}, {@link SynchronizedSessions}, a {@link CachedLog}, a
 * {@link CheckedLogWriter} and a {@link RaftThread}.
 */
final class SealedContext extends RaftContext {
  /** Atomix' own values. */
  private static final int LOAD_SECONDS = 5;

  private static final int HIGH_LOAD = 500;

  private final SealedSnapshots snapshots;
  private final SynchronizedSessions synchronizedSessions;

  /** Null during construction, when nothing is written. */
  private final @Nullable CheckedLogWriter writer;

  private volatile long committed;

  /** Whether the Raft thread is about to force entries to the disk. */
  private boolean forcing;

  private final LoadMonitor load;
  private final AppliedIndex applied = new AppliedIndex();

  /** Made at the first use, which is in the superclass's constructor. */
  private volatile @Nullable RaftThread thread;

  /** Made at the first use, too. */
  private volatile @Nullable CachedLog log;

  /** {@code onFailure}: see {@link CheckedLogWriter}. */
  SealedContext(
      MemberId self,
      ClusterMembershipService membership,
      RaftServerProtocol protocol,
      RaftStorage storage,
      DataKeys keys,
      MachineType type,
      ThreadContextFactory threads,
      DiskSpace disk,
      Consumer<String> onFailure) {
    super("meshd", self, membership, protocol, storage, type, threads, true);
    snapshots = new SealedSnapshots(storage, keys);
    synchronizedSessions = new SynchronizedSessions(this, threads);
    var _ = getThreadContext(); // before other threads use it
    endLoadThread();
    load = new LoadMonitor(LOAD_SECONDS, HIGH_LOAD, getThreadContext());
    writer = new CheckedLogWriter(getLog(), disk, onFailure);
  }

  @Override
  public CachedLog getLog() {
    CachedLog now = log;
    if (now == null) {
      now = new CachedLog(super.getLog(), this::getCommitIndex);
      log = now;
    }
    return now;
  }

  /**
   * Forces entries to the disk before they are committed. Atomix 3.1.12 has an option for that and
   * does not pass it on to its files.
   */
  @Override
  public long setCommitIndex(long index) {
    if (index > committed) {
      if (writer != null) {
        writer.force(index);
      }
      committed = index;
    }
    return super.setCommitIndex(index);
  }

  /** Callable on any thread, unlike Atomix' own. */
  @Override
  public long getCommitIndex() {
    return committed;
  }

  /**
   * Forces the leader's new entries to its disk while they are on their way to the other members.
   * Runs on the Raft thread, after the tasks that wait for it now.
   */
  void forceSoon() {
    if (!forcing) {
      forcing = true;
      getThreadContext()
          .execute(
              () -> {
                forcing = false;
                getLogWriter().flush();
              });
    }
  }

  /** See {@link CheckedLogWriter#dropUnforced}. */
  void dropUnforced() {
    if (writer != null) {
      writer.dropUnforced();
    }
  }

  @Override
  public void setLastApplied(long index) {
    super.setLastApplied(index);
    applied.raise(getLastApplied());
  }

  AppliedIndex applied() {
    return applied;
  }

  @Override
  public SnapshotStore getSnapshotStore() {
    return snapshots;
  }

  @Override
  public RaftSessionRegistry getSessions() {
    return synchronizedSessions;
  }

  /**
   * Ends the thread that Atomix has for its load monitor: it wakes every second. The monitor in its
   * place uses the server's thread.
   */
  private void endLoadThread() {
    try {
      Field field = RaftContext.class.getDeclaredField("loadContext");
      field.setAccessible(true);
      ((ThreadContext) field.get(this)).close();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("the Raft server has no thread for its load", e);
    }
  }

  @Override
  public LoadMonitor getLoadMonitor() {
    return load;
  }

  @Override
  public RaftThread getThreadContext() {
    RaftThread now = thread;
    if (now == null) {
      now = new RaftThread(super.getThreadContext(), () -> HeartbeatFutures.dropUnused(this));
      thread = now;
    }
    return now;
  }

  @Override
  public RaftLogWriter getLogWriter() {
    return writer == null ? super.getLogWriter() : writer;
  }
}
