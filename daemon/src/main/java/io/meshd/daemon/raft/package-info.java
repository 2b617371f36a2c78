/**
 * The replicated log behind a narrow interface: entries as bytes in order, an apply callback and
 * snapshots. Must not know what the bytes mean. The only package that uses Atomix.
 *
 * <p>A member is not a node. Its name is {@code NODE-ID.RANDOM}, is stored beside its log
 * (MemberFile) and addresses every message. A manager that lost its disk returns under another
 * name, so nobody relies on the votes and acknowledgements that it lost.
 *
 * <p>ServerRules and its helpers add safety that Atomix lacks:
 *
 * <ul>
 *   <li>A follower's log matches the leader's also where that begins after a snapshot. It
 *       acknowledges entries only when they are on disk (FollowerLog), and records its last
 *       acknowledgement and vote (PersistentVote). At the start LogCheck compares the record with
 *       the log.
 *   <li>A leader or candidate follows every leader of its own or a later term, and nothing is taken
 *       from one of an earlier term (LeaderRequests).
 *   <li>A member that hears the leader does not vote for another one, a removed member gets no
 *       vote, and a candidate that was not elected must poll again (Elections).
 *   <li>A configuration is stored when it becomes known, not only when it is committed, and is
 *       replaced by a later leader's (RaftConfiguration). A member cannot be removed if the
 *       reachable others would be no majority.
 *   <li>The configuration is stored atomically (ConfigurationFile), and a member votes as soon as a
 *       candidate counts on it (PromotedVoter).
 *   <li>Snapshots are streamed to and from disk (LogCompactor, SealedSnapshots). A received one is
 *       checked as a whole before it replaces the log (IncomingSnapshot).
 *   <li>No failure of a task or timer of Atomix goes unnoticed (TaskGuard).
 *   <li>Nothing is written to a disk that is nearly full (DiskSpace). A leader without disk space
 *       hands over.
 *   <li>Readers of the log drop buffered entries when the log is truncated (CachedLogReader).
 *       Otherwise a restarted manager would apply the end of its old log instead of the new
 *       leader's entries.
 *   <li>A leader's threads update a session one at a time (SynchronizedSessions). Otherwise all its
 *       commands may wait for two seconds.
 *   <li>Timing uses the monotonic clock, and a leader keeps contacting a silent member at every
 *       heartbeat. It sends each heartbeat once, and commits on its response (LeaderHeartbeats).
 * </ul>
 *
 * <p>Reads do not use Atomix' queries. LeaderReads takes the leader's commit index, has a majority
 * confirm the term, and the reader waits until that entry is applied. So an isolated leader cannot
 * answer. A single manager is up to date and answers at once. A session numbers its proposals, so
 * that a repeated one is applied once.
 *
 * <p>A new member first gets the log and then its vote (Joining). If it stops before it has the
 * log, it has to join anew; if it stops after that, it asks for its vote again. A member with a
 * damaged log moves its folder to {@code raft.damaged-TIME}, of which two are kept, and joins under
 * a new name. A single manager refuses to start instead. One of two cannot rejoin, because the
 * other has no majority without it. After the permanent loss of the majority, ForceNewCluster
 * writes a configuration with one new member.
 */
@NullMarked
package io.meshd.daemon.raft;

import org.jspecify.annotations.NullMarked;
