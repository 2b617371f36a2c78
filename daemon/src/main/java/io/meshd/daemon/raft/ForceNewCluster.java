package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.protocols.raft.storage.system.MetaStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes a member of a lost majority the only member of its log. The new configuration names it
 * alone, under a new name, so that messages of the former members do not reach it. All entries of
 * its log stay, and uncommitted ones become committed.
 */
final class ForceNewCluster {
  private ForceNewCluster() {}

  /** Writes the configuration and returns the member's new name. Can be repeated after a crash. */
  static String of(Path directory, RaftStorage storage) throws IOException {
    MetaStore meta = storage.openMetaStore();
    try {
      ConfigurationFile file = new ConfigurationFile(storage);
      Configuration known = file.loadConfiguration();
      if (known == null) {
        throw new IOException("there is no Raft log in " + directory);
      }
      String old = MemberFile.read(directory);
      String name =
          MemberFile.newName(
              RaftTransport.nodeOf(
                  old == null ? known.members().iterator().next().memberId().id() : old));
      long last = lastIndex(storage);
      MemberFile.write(directory, name);
      Instant now = Instant.now();
      meta.storeTerm(meta.loadTerm() + 1);
      meta.storeVote(null);
      file.storeConfiguration(
          new Configuration(
              Math.max(known.index(), last) + 1,
              meta.loadTerm(),
              now.toEpochMilli(),
              // ArrayList, because LogFormat has no number for the class of List.of().
              new ArrayList<>(
                  List.of(
                      new DefaultRaftMember(MemberId.from(name), RaftMember.Type.ACTIVE, now)))));
      return name;
    } finally {
      meta.close();
    }
  }

  private static long lastIndex(RaftStorage storage) {
    RaftLog log = storage.openLog();
    try {
      return log.writer().getLastIndex();
    } finally {
      log.close();
    }
  }
}
