package io.meshd.daemon.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftClusterEvent;
import io.atomix.protocols.raft.cluster.RaftClusterEventListener;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/**
 * Closes the log readers of former members, and all of them when this member stops leading. A
 * leader has a reader for each other member, with an open file and a buffer of twice the largest
 * entry while that member is behind. Atomix never closes them. Runs on the Raft thread.
 */
final class MemberReaders implements RaftClusterEventListener {
  private final RaftContext raft;
  private final Set<RaftLogReader> open = new HashSet<>();

  MemberReaders(RaftContext raft) {
    this.raft = raft;
    raft.getCluster().addListener(this);
    raft.addRoleChangeListener(
        role -> {
          if (role != RaftServer.Role.LEADER) {
            used().forEach(RaftLogReader::close);
          }
        });
  }

  /** Notes the reader of a new member, which may be removed before the next check. */
  @Override
  public void event(RaftClusterEvent change) {
    open.addAll(used());
  }

  /** Closes the readers that no member has any more. */
  void closeUnused() {
    Set<RaftLogReader> used = used();
    open.stream().filter(reader -> !used.contains(reader)).forEach(RaftLogReader::close);
    open.clear();
    open.addAll(used);
  }

  private Set<RaftLogReader> used() {
    Set<RaftLogReader> readers = new HashSet<>();
    for (RaftMemberContext member : raft.getCluster().getRemoteMemberStates()) {
      readers.add(member.getLogReader());
    }
    readers.removeIf(Objects::isNull);
    return readers;
  }
}
