package io.meshd.daemon.raft;

import io.atomix.cluster.ClusterMembershipService;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.atomix.protocols.raft.session.RaftSessionRegistry;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.log.RaftLogWriter;
import io.atomix.protocols.raft.storage.system.MetaStore;
import io.atomix.protocols.raft.utils.LoadMonitor;
import io.atomix.utils.concurrent.ThreadContext;
import io.atomix.utils.concurrent.ThreadContextFactory;
import io.atomix.utils.serializer.Serializer;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A Raft server with {@link SealedSnapshots}, {@link SynchronizedSessions}, a {@link CachedLog}, a
 * {@link CheckedLogWriter}, a {@link ConfigurationFile} and a {@link RaftThread}.
 */
final class SealedContext extends RaftContext {
  /** Atomix' own values. */
  private static final int LOAD_SECONDS = 5;

  private static final int HIGH_LOAD = 500;

  private static final int QUICK_POLLS = 4;

  private final TaskGuard guard;
  private final ConfigurationFile configuration;
  private final SealedSnapshots snapshots;
  private final SynchronizedSessions synchronizedSessions;

  /** Null during construction, when nothing is written. */
  private final @Nullable CheckedLogWriter writer;

  private volatile long committed;

  /** When this member last saw an election begin; null if it has seen none. */
  private volatile @Nullable Long electionNanos;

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
      SealedSnapshots snapshots,
      MachineType type,
      ThreadContextFactory threads,
      DiskSpace disk,
      Consumer<String> onFailure) {
    // The superclass's constructor uses these.
    this.guard = new TaskGuard(onFailure);
    this.configuration = new ConfigurationFile(storage);
    this.snapshots = snapshots;
    super("meshd", self, membership, protocol, storage, type, threads, true);
    dropCopyOfVote(storage);
    guard.install(getServiceManager().executor());
    getLogReader().close(); // FollowerLog has its own
    synchronizedSessions = new SynchronizedSessions(this, threads);
    var _ = getThreadContext(); // before other threads use it
    endLoadThread();
    load = new LoadMonitor(LOAD_SECONDS, HIGH_LOAD, getThreadContext());
    writer = new CheckedLogWriter(getLog(), disk, onFailure);
  }

  /**
   * {@link PersistentVote} has each vote on disk before it counts, in earlier versions too. Atomix'
   * copy would cost three more syncs for each election.
   */
  private void dropCopyOfVote(RaftStorage storage) {
    Field field = AtomixInternals.field(RaftContext.class, "meta");
    try (MetaStore own = (MetaStore) AtomixInternals.get(field, this)) {
      if (own.loadVote() != null) {
        own.storeVote(null); // it would count for later terms
      }
    }
    MetaStore termOnly =
        new MetaStore(storage, Serializer.using(LogFormat.STORAGE)) {
          @Override
          public synchronized void storeVote(@Nullable MemberId vote) {}
        };
    AtomixInternals.set(field, this, termOnly);
  }

  /** The configured timeout. */
  Duration electionTimeout() {
    return super.getElectionTimeout();
  }

  /**
   * The timeout for Atomix' timers. It is long to protect a leader or a running election. Without
   * either, as after a start or a lost quorum, a follower polls more often: a poll changes nothing
   * while the others hear a leader.
   */
  @Override
  public Duration getElectionTimeout() {
    Duration timeout = electionTimeout();
    Long began = electionNanos;
    boolean electing = began != null && System.nanoTime() - began < 2 * timeout.toNanos();
    return getRole() == RaftServer.Role.FOLLOWER && getLeader() == null && !electing
        ? Duration.ofMillis(Math.ceilDiv(timeout.toMillis(), QUICK_POLLS))
        : timeout;
  }

  @Override
  public void setTerm(long term) {
    if (term > getTerm()) {
      electionNanos = System.nanoTime();
    }
    super.setTerm(term);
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

  /** See {@link CheckedLogWriter#removeTornTail}. */
  void removeTornTail() {
    if (writer != null) {
      writer.removeTornTail();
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
    // Atomix skips the entries of a snapshot, and restores it only before the one that follows.
    if (index > snapshots.index()) {
      applied.raise(index);
    }
  }

  Duration takeLongestSync() {
    return writer == null ? Duration.ZERO : writer.takeLongestSync();
  }

  AppliedIndex applied() {
    return applied;
  }

  TaskGuard guard() {
    return guard;
  }

  /** A role that has not started has no timers. Atomix often changes it in a future's callback. */
  @Override
  public void transition(RaftServer.Role role) {
    try {
      super.transition(role);
    } catch (RuntimeException | Error e) {
      guard.fail(e);
      throw e;
    }
  }

  @Override
  public MetaStore getMetaStore() {
    return configuration;
  }

  @Override
  public SealedSnapshots getSnapshotStore() {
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
    ((ThreadContext)
            AtomixInternals.get(AtomixInternals.field(RaftContext.class, "loadContext"), this))
        .close();
  }

  @Override
  public LoadMonitor getLoadMonitor() {
    return load;
  }

  @Override
  public RaftThread getThreadContext() {
    RaftThread now = thread;
    if (now == null) {
      now =
          new RaftThread(
              super.getThreadContext(), guard, () -> LeaderHeartbeats.dropUnusedFutures(this));
      thread = now;
    }
    return now;
  }

  @Override
  public RaftLogWriter getLogWriter() {
    return writer == null ? super.getLogWriter() : writer;
  }
}
