package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A second manager joins, and something prevents it from finishing. */
@Timeout(300)
@Tag("slow")
final class JoiningTest {
  @TempDir Path root;

  private ManagerGroup managers;

  @BeforeEach
  void start() throws Exception {
    // On a busy machine, leader and new member may hear of each other only after seconds.
    managers = new ManagerGroup(root).electionTimeout(Duration.ofSeconds(5)).begin("n1");
    managers.proposeAll("n1", "a", 10);
  }

  @AfterEach
  void stop() {
    managers.close();
  }

  private List<String> members() {
    return managers.log("n1").members();
  }

  /** Lets n2 join until the condition is true; its log is open then, or the join has failed. */
  private void joinUntil(Callable<Boolean> condition) throws Exception {
    Thread joining =
        Thread.ofVirtual()
            .start(
                () -> {
                  try {
                    managers.join("n2");
                  } catch (IOException _) {
                    // interrupted
                  }
                });
    await().atMost(Duration.ofSeconds(90)).until(condition);
    joining.interrupt();
    joining.join();
  }

  @Test
  void memberWithClosedPortIsTakenOutAgain() throws Exception {
    long open = openFiles();
    managers.network.refuse((to, subject) -> to.equals("n2"));
    managers.electionTimeout(Duration.ofMillis(1500)); // the join gives up after three of them
    IOException failed = assertThrows(IOException.class, () -> managers.join("n2"));
    assertTrue(failed.toString().contains("its control port (TCP 2377)"), failed.toString());
    await().untilAsserted(() -> assertEquals(List.of(managers.log("n1").member()), members()));
    await().atMost(Duration.ofSeconds(90)).until(() -> openFiles() <= open);
    assertFalse(AtomixLog.holds(managers.folder("n2")));
  }

  @Test
  void nextJoinRemovesMemberOfInterruptedOne() throws Exception {
    managers.network.refuse((to, subject) -> to.equals("n2") || subject.endsWith("leave"));
    joinUntil(() -> members().size() == 2);
    assertFalse(AtomixLog.holds(managers.folder("n2")));
    assertEquals(2, members().size());
    managers.network.heal();
    managers.open("n2", new AtomixLog.Start.Join(members()));
    assertEquals(managers.names(), members());
    managers.assertSameEntries("n1", "n2");
  }

  /** The files that n1's log has open. Each of its readers has one, and a large buffer. */
  private long openFiles() throws IOException {
    try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
      return files
          .filter(
              file -> {
                try {
                  return Files.readSymbolicLink(file).startsWith(managers.folder("n1"));
                } catch (IOException _) {
                  return false;
                }
              })
          .count();
    }
  }

  /** Lets n2 receive the log, and ask in vain for its vote. */
  private void joinWithoutVote() throws Exception {
    AtomicBoolean asked = new AtomicBoolean();
    managers.network.refuse(
        (to, subject) -> {
          boolean vote = subject.endsWith("reconfigure");
          asked.compareAndSet(false, vote);
          return vote;
        });
    joinUntil(asked::get);
    assertTrue(AtomixLog.holds(managers.folder("n2")));
  }

  @Test
  void memberStoppedBeforeItsVoteGetsItAfterRestart() throws Exception {
    joinWithoutVote();
    assertEquals(1, managers.log("n1").reachable().size());
    managers.stop("n2");
    managers.network.heal();
    managers.again("n2");
    await().atMost(Duration.ofSeconds(90)).until(() -> managers.log("n1").reachable().size() == 2);
    managers.stepDown("n1");
    assertEquals("11", managers.propose("n2", "b"));
  }

  @Test
  void memberRemovedBeforeItsVoteJoinsAgainAfterRestart() throws Exception {
    joinWithoutVote();
    String former = managers.log("n2").member();
    managers.stop("n2");
    managers.log("n1").remove(former).get(90, TimeUnit.SECONDS);
    managers.network.heal();
    managers.again("n2");
    await().atMost(Duration.ofSeconds(90)).until(() -> managers.log("n1").reachable().size() == 2);
    managers.assertSameEntries("n1", "n2");
  }
}
