package io.meshd.daemon.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.utils.concurrent.Scheduled;
import io.meshd.dataplane.sys.thread.Failures;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the Raft server at every heartbeat, on its thread. Reports changes of the members. Makes a
 * leader step down when no majority answers (Atomix decides this by the time of day), and hand over
 * when its disk is nearly full. Keeps a leader from contacting silent members less often. Closes
 * the log readers of former members, and drives the {@link LogCompactor}.
 */
final class ServerMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(ServerMonitor.class);

  /** Failures of a member after which Atomix would start to wait between attempts. */
  private static final int MAX_FAILURES = 4;

  /** Heartbeats between two checks of the disk, which is checked before each write anyway. */
  private static final int DISK_CHECK_INTERVAL = 5;

  /** Election timeouts without a check until {@link #isStalled}. */
  private static final int LEASE_TIMEOUTS = 2;

  /** Checks without progress until {@link #isBehind}. Unlike a time, they skip a suspension. */
  private static final int BEHIND_CHECKS = 20;

  private final SealedContext raft;
  private final FollowerContact contact;
  private final RemovedMembers removedMembers;
  private final RaftConfiguration membership;
  private final DiskSpace disk;
  private final ConfigurationChanges handover;
  private final LogCompactor compactor;
  private final Executor changes;
  private final MemberReaders readers;
  private final List<ReplicatedLog.MembersListener> listeners = new CopyOnWriteArrayList<>();
  private List<String> known;
  private RaftServer.Role role = RaftServer.Role.INACTIVE;
  private long roleSince = System.nanoTime();
  private volatile long checkedNanos = System.nanoTime();
  private int heartbeats;
  private long applied;
  private long checksWithoutProgress;
  private volatile boolean behind;
  private @Nullable Scheduled timer;

  ServerMonitor(
      SealedContext raft,
      FollowerContact contact,
      RemovedMembers removedMembers,
      RaftConfiguration membership,
      DiskSpace disk,
      ConfigurationChanges handover,
      LogCompactor compactor,
      Executor changes) {
    this.compactor = compactor;
    this.raft = raft;
    this.contact = contact;
    this.removedMembers = removedMembers;
    this.membership = membership;
    this.disk = disk;
    this.handover = handover;
    this.changes = changes;
    this.readers = new MemberReaders(raft);
    this.known = RaftConfiguration.names(raft);
  }

  void start(LongSupplier leaderCommit) {
    checkedNanos = System.nanoTime();
    Duration interval = raft.getHeartbeatInterval();
    timer =
        raft.getThreadContext()
            .schedule(
                interval,
                interval,
                () -> {
                  check();
                  checkProgress(leaderCommit.getAsLong());
                });
  }

  void stop() {
    if (timer != null) {
      timer.cancel();
    }
  }

  void add(ReplicatedLog.MembersListener listener) {
    changes.execute(
        () -> {
          listeners.add(listener);
          notifyListener(listener, RaftConfiguration.names(raft));
        });
  }

  /**
   * Whether the Raft thread has stood still, as on a hung disk, for so long that its role and its
   * leader are out of date. Each check renews this lease. A leader that sent no heartbeat for so
   * long steps down anyway once its thread runs, so the lease ends no leadership that would have
   * lasted. The only voter cannot be replaced, and needs none. Callable on any thread.
   */
  boolean isStalled() {
    return System.nanoTime() - checkedNanos > LEASE_TIMEOUTS * raft.electionTimeout().toNanos()
        && RaftConfiguration.voting(raft).size() > 1;
  }

  /** Whether committed entries have waited for seconds, and none was applied. On any thread. */
  boolean isBehind() {
    return behind;
  }

  private void checkProgress(long leaderCommit) {
    long before = applied;
    applied = raft.getLastApplied();
    long committed = raft.isLeader() ? raft.getCommitIndex() : leaderCommit;
    checksWithoutProgress =
        applied == before && applied < committed ? checksWithoutProgress + 1 : 0;
    behind = checksWithoutProgress >= BEHIND_CHECKS && known.size() > 1;
  }

  private void check() {
    checkedNanos = System.nanoTime();
    if (role != raft.getRole()) {
      role = raft.getRole();
      roleSince = System.nanoTime();
    }
    checkMembers();
    readers.closeUnused();
    LeaderHeartbeats.commitConfirmed(raft);
    compactor.check();
    raft.getThreadContext()
        .setAlone(
            role == RaftServer.Role.LEADER && raft.getCluster().getRemoteMemberStates().isEmpty());
    Duration twice = raft.electionTimeout().plus(raft.electionTimeout());
    if (role == RaftServer.Role.LEADER
        && inRoleLongerThan(twice)
        && !contact.majorityWithin(raft, twice)) {
      LOG.warn("lost contact with a quorum of managers: stepping down as leader");
      raft.setLeader(null);
      raft.transition(RaftServer.Role.FOLLOWER);
    }
    if (role == RaftServer.Role.LEADER) {
      raft.getCluster().getRemoteMemberStates().forEach(ServerMonitor::resetFailures);
    }
    if (role == RaftServer.Role.LEADER
        && ++heartbeats % DISK_CHECK_INTERVAL == 0
        && !disk.hasRoom()
        && inRoleLongerThan(twice)) {
      roleSince = System.nanoTime();
      var _ = handover.stepDown();
    }
  }

  /**
   * Resets a silent member's failures. Atomix would contact it ever more rarely, up to a minute
   * apart by the time of day, and a member that came back would have no leader for so long.
   */
  private static void resetFailures(RaftMemberContext member) {
    if (member.getFailureCount() >= MAX_FAILURES) {
      member.resetFailureCount();
    }
  }

  private boolean inRoleLongerThan(Duration time) {
    return System.nanoTime() - roleSince > time.toNanos();
  }

  private void checkMembers() {
    List<String> now = RaftConfiguration.names(raft);
    if (now.equals(known)) {
      return;
    }
    Set<String> left = new HashSet<>(known);
    now.forEach(left::remove);
    removedMembers.removed(left, raft.getCluster().getConfiguration().index());
    known = now;
    membership.store(raft);
    changes.execute(() -> listeners.forEach(listener -> notifyListener(listener, now)));
  }

  private static void notifyListener(ReplicatedLog.MembersListener listener, List<String> members) {
    try {
      listener.onMembers(members);
    } catch (RuntimeException e) {
      Failures.record("a Raft membership listener", e);
    }
  }
}
