package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Raft thread blocks, as in a write to a hung disk. */
@Timeout(300)
@Tag("slow")
final class StalledManagerTest {
  @TempDir Path root;
  private final Semaphore disk = new Semaphore(0);

  private void stall(AtomixLog log) {
    var raft =
        (SealedContext) AtomixInternals.get(AtomixInternals.field(AtomixLog.class, "raft"), log);
    raft.getThreadContext().execute(disk::acquireUninterruptibly);
  }

  @Test
  void stalledLeaderStopsLeadingUnlessItIsAlone() throws Exception {
    try (ManagerGroup one = new ManagerGroup(root).begin("single");
        ManagerGroup three = new ManagerGroup(root).begin("n1", "n2", "n3")) {
      String old = three.awaitLeader();
      AtomixLog log = three.log(old);
      try {
        stall(one.log("single"));
        stall(log);
        await().until(() -> !log.isLeader() && log.leader() == null);
        assertNotEquals(old, three.awaitLeader());
        assertTrue(one.log("single").isLeader());
      } finally {
        disk.release(2);
      }
      await().until(() -> log.leader() != null);
      three.propose(old, "a");
    }
  }
}
