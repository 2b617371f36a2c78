package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftClusterContext;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.JoinRequest;
import io.atomix.protocols.raft.protocol.JoinResponse;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.LeaveResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks changes of the members before Atomix makes them, and stores the configuration. Runs on the
 * Raft thread unless a method says otherwise.
 *
 * <p>A configuration is in force as soon as it is known (Raft thesis 4.1), but Atomix stores it
 * only when it is committed. This class stores it at once.
 */
final class RaftConfiguration {
  /** Swarm's words (swarmkit manager/state/raft, ErrCannotRemoveMember). */
  static final String LOSES_QUORUM =
      "raft: member cannot be removed, because removing it may result in loss of quorum";

  private final FollowerContact contact;
  private final Duration recent;
  private long storedIndex = -1;

  /** Members that asked this leader for a vote, with the configuration in which they had none. */
  private final Map<MemberId, Long> promoted = new ConcurrentHashMap<>();

  /** The last term in which a removal was refused for the quorum, and when that began. */
  private long refusedTerm = -1;

  private long refusedSince;

  /** {@code recent}: a member that answered within this time counts as reachable. */
  RaftConfiguration(FollowerContact contact, Duration recent) {
    this.contact = contact;
    this.recent = recent;
  }

  /** Names of all members, sorted. Callable on any thread. */
  static List<String> names(RaftContext raft) {
    List<String> names = new ArrayList<>();
    raft.getCluster().getMembers().forEach(member -> names.add(member.memberId().id()));
    names.sort(null);
    return List.copyOf(names);
  }

  /**
   * Whether each member with a vote is reachable; empty if this one does not lead. Callable on any
   * thread.
   */
  Map<String, Boolean> reachable(RaftContext raft) {
    if (!raft.isLeader()) {
      return Map.of();
    }
    MemberId self = raft.getCluster().getMember().memberId();
    Map<String, Boolean> all = new LinkedHashMap<>();
    for (MemberId member : voting(raft)) {
      all.put(
          member.id(),
          member.equals(self) || (contact.within(member, recent) && knowsOfVote(raft, member)));
    }
    return all;
  }

  /** Notes a member that asks for its vote. It is reachable once it has stored that it votes. */
  void promoting(RaftContext raft, MemberId member) {
    RaftMember known = raft.getCluster().getMember(member);
    promoted.keySet().removeIf(earlier -> knowsOfVote(raft, earlier));
    if (known != null && known.getType() != RaftMember.Type.ACTIVE) {
      promoted.put(member, raft.getCluster().getConfiguration().index());
    }
  }

  private boolean knowsOfVote(RaftContext raft, MemberId member) {
    Long without = promoted.get(member);
    RaftMemberContext state = raft.getCluster().getMemberState(member);
    return without == null || state == null || state.getConfigIndex() > without;
  }

  /**
   * Refuses an unknown member that claims to have a vote: it was removed while it was unreachable.
   * Returns null to let Atomix answer.
   */
  @Nullable JoinResponse refusal(RaftContext raft, JoinRequest request) {
    boolean known = raft.getCluster().getMember(request.member().memberId()) != null;
    if (known
        || raft.getRole() != RaftServer.Role.LEADER
        || request.member().getType() == RaftMember.Type.PROMOTABLE) {
      return null;
    }
    return JoinResponse.builder()
        .withStatus(RaftResponse.Status.ERROR)
        .withError(RaftError.Type.ILLEGAL_MEMBER_STATE, RemovedMembers.TAKEN_OUT)
        .build();
  }

  /** Answers a request to remove a member, or returns null to let Atomix answer. */
  @Nullable LeaveResponse refusal(RaftContext raft, LeaveRequest request) {
    MemberId leaving = request.member().memberId();
    if (raft.getRole() == RaftServer.Role.LEADER
        && raft.getCluster().getMember(leaving) == null
        && raft.getCluster().getConfiguration().index() <= raft.getCommitIndex()) {
      return alreadyRemoved(raft.getCluster().getConfiguration());
    }
    if (raft.getRole() != RaftServer.Role.LEADER
        || !voting(raft).stream().anyMatch(leaving::equals)) {
      return null;
    }
    if (leaving.equals(raft.getCluster().getMember().memberId())) {
      return refused(RaftError.Type.ILLEGAL_MEMBER_STATE, "the leader has to step down first");
    }
    Map<String, Boolean> reachable = reachable(raft);
    long remaining = voting(raft).size() - 1L;
    long reachableOthers =
        voting(raft).stream()
            .filter(member -> !member.equals(leaving))
            .filter(member -> reachable.getOrDefault(member.id(), false))
            .count();
    if (reachableOthers > remaining / 2) {
      return null;
    }
    return refused(
        hadTimeToAnswer(raft)
            ? RaftError.Type.CONFIGURATION_ERROR
            : RaftError.Type.ILLEGAL_MEMBER_STATE, // the requester tries again
        LOSES_QUORUM);
  }

  /**
   * Whether enough time has passed for all members to answer a new leader. Before that, reachable
   * members would count as unreachable.
   */
  private boolean hadTimeToAnswer(RaftContext raft) {
    if (raft.getTerm() != refusedTerm) {
      refusedTerm = raft.getTerm();
      refusedSince = System.nanoTime();
    }
    return System.nanoTime() - refusedSince > recent.toNanos();
  }

  /**
   * Confirms a removal that is already done: Atomix' own answer fails its check and is not sent.
   */
  private static LeaveResponse alreadyRemoved(Configuration known) {
    return LeaveResponse.builder()
        .withStatus(RaftResponse.Status.OK)
        .withIndex(known.index())
        .withTerm(known.term())
        .withTime(known.time())
        .withMembers(known.members())
        .build();
  }

  private static LeaveResponse refused(RaftError.Type type, String message) {
    return LeaveResponse.builder()
        .withStatus(RaftResponse.Status.ERROR)
        .withError(type, message)
        .build();
  }

  /** The members with a vote. Callable on any thread. */
  static Collection<MemberId> voting(RaftContext raft) {
    return raft.getCluster().getMembers().stream()
        .filter(member -> member.getType() == RaftMember.Type.ACTIVE)
        .map(RaftMember::memberId)
        .toList();
  }

  /**
   * Drops the configuration of an earlier leader when a later leader sends one with a lower index.
   * Atomix would keep the one with the higher index. The commit index does not matter: a later
   * leader may commit the entry of a change that it has abandoned.
   */
  void dropSuperseded(RaftContext raft, ConfigureRequest request) {
    Configuration known = raft.getCluster().getConfiguration();
    if (known == null
        || request.term() < raft.getTerm()
        || known.term() >= request.term()
        || !supersedes(known, request)) {
      return;
    }
    AtomixInternals.set(
        AtomixInternals.field(RaftClusterContext.class, "configuration"),
        raft.getCluster(),
        new Configuration(request.index() - 1, known.term(), known.time(), known.members()));
    // Atomix reloads the stored configuration whenever it learns of a new leader.
    raft.getMetaStore()
        .storeConfiguration(
            new Configuration(
                request.index(), request.term(), request.timestamp(), request.members()));
    storedIndex = request.index();
  }

  private static boolean supersedes(Configuration known, ConfigureRequest request) {
    return request.index() < known.index()
        || (request.index() == known.index()
            && !Set.copyOf(request.members()).equals(Set.copyOf(known.members())));
  }

  /** Writes the current configuration to disk if it is not stored yet. */
  void store(RaftContext raft) {
    Configuration known = raft.getCluster().getConfiguration();
    if (known != null && known.index() > storedIndex) {
      Configuration stored = raft.getMetaStore().loadConfiguration();
      if (stored == null || stored.index() < known.index()) {
        raft.getMetaStore().storeConfiguration(known);
      }
      storedIndex = known.index();
    }
  }
}
