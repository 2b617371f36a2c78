package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Managers whose disks fill up. Each has a small file system of its own, which needs root. */
@Timeout(300)
@Tag("root")
final class FullDiskTest {
  private static final int SEGMENT = 1 << 18;
  private static final int DISK_MIB = 24;

  /** Long enough that only a hang reaches it. */
  private static final Duration HANG = Duration.ofSeconds(60);

  @TempDir Path root;

  private ManagerGroup managers;

  @BeforeEach
  void mount() throws Exception {
    // A change that finds no space anywhere is refused at this limit.
    managers = new ManagerGroup(root).segments(SEGMENT).proposalLimit(Duration.ofSeconds(10));
    for (String node : new String[] {"n1", "n2", "n3"}) {
      Files.createDirectories(managers.folder(node));
      run("mount", "-t", "tmpfs", "-o", "size=" + DISK_MIB + "m", "tmpfs", folder(node));
    }
    managers.begin("n1", "n2", "n3");
  }

  @AfterEach
  void unmount() throws Exception {
    managers.close();
    for (String node : new String[] {"n1", "n2", "n3"}) {
      run("umount", "-l", folder(node));
    }
  }

  private String folder(String node) {
    return managers.folder(node).toString();
  }

  private static void run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).inheritIO().start();
    assertTrue(process.waitFor(90, TimeUnit.SECONDS) && process.exitValue() == 0, command[0]);
  }

  private void fill(String node) throws IOException {
    fill(node, 2L * SEGMENT);
  }

  private void fill(String node, long left) throws IOException {
    Path folder = managers.folder(node);
    long free = folder.toFile().getUsableSpace();
    Files.write(folder.resolve("ballast"), new byte[(int) (free - left)]);
  }

  private void free(String node) throws IOException {
    Files.delete(managers.folder(node).resolve("ballast"));
  }

  @Test
  void leaderWithFullDiskHandsOverAndReturns() throws Exception {
    managers.proposeAll("n2", "a", 20);
    fill("n1");
    await().atMost(HANG).until(() -> !managers.log("n1").isLeader());
    await().atMost(HANG).ignoreExceptions().until(() -> "21".equals(managers.propose("n2", "b")));
    managers.proposeAll("n3", "c", 20);
    assertEquals(20, managers.machine("n1").entries().size());
    await().atMost(HANG).until(() -> managers.log("n1").problem().contains("no space left"));
    assertEquals("", managers.log("n2").problem());
    free("n1");
    await().atMost(HANG).until(() -> managers.machine("n1").entries().size() == 41);
    managers.assertSameEntries("n2", "n1");
    await().atMost(HANG).until(() -> managers.log("n1").problem().isEmpty());
  }

  /** No entry may be written partially, and none applied after its refusal. */
  @Test
  void fullDiskUnderLoadLosesNothing() throws Exception {
    managers.proposeAll("n2", "a", 20);
    Path ballast = managers.folder("n1").resolve("ballast");
    Map<String, CompletableFuture<byte[]>> under = new LinkedHashMap<>();
    try (OutputStream out = Files.newOutputStream(ballast)) {
      while (true) {
        String entry = "b" + under.size();
        under.put(entry, managers.log("n2").propose(entry.getBytes(UTF_8)));
        out.write(new byte[1 << 16]);
      }
    } catch (IOException full) {
      assertTrue(String.valueOf(full.getMessage()).contains("No space left"), full.getMessage());
    }
    await().atMost(HANG).ignoreExceptions().until(() -> managers.propose("n2", "c") != null);
    Map<String, Throwable> failed = new LinkedHashMap<>();
    for (var proposal : under.entrySet()) {
      Throwable error = proposal.getValue().handle((_, e) -> e).get(60, TimeUnit.SECONDS);
      if (error != null) {
        failed.put(proposal.getKey(), error);
      }
    }
    free("n1");
    managers.stop("n1"); // as a node does when its log fails
    managers.again("n1");
    managers.propose("n2", "d");
    await()
        .atMost(HANG)
        .untilAsserted(
            () -> assertEquals(managers.machine("n2").entries(), managers.machine("n1").entries()));
    Set<String> made = Set.copyOf(managers.machine("n1").entries());
    under.keySet().stream()
        .filter(entry -> !failed.containsKey(entry))
        .forEach(entry -> assertTrue(made.contains(entry), entry + " was acknowledged"));
    failed.forEach(
        (entry, error) ->
            assertTrue(
                !made.contains(entry) || error instanceof ReplicatedLog.UnknownOutcomeException,
                entry + " was made after " + error));
  }

  @Test
  void fullDisksEverywhereRefuseEntriesWithReason() throws Exception {
    managers.proposeAll("n1", "a", 20);
    // The leader comes last. A successor that cannot commit would wait for its log to be reopened.
    for (String node : List.of("n3", "n2", "n1")) {
      fill(node);
    }
    await()
        .atMost(HANG)
        .untilAsserted(
            () -> {
              ExecutionException refused =
                  assertThrows(ExecutionException.class, () -> managers.propose("n1", "b"));
              assertTrue(refused.toString().contains("no space left"), refused.toString());
            });
    int before = managers.machine("n2").entries().size();
    for (String node : managers.nodes()) {
      free(node);
    }
    await().atMost(HANG).ignoreExceptions().until(() -> managers.propose("n1", "c") != null);
    managers.log("n2").catchUp().get(60, TimeUnit.SECONDS);
    List<String> after = managers.machine("n2").entries();
    assertTrue(after.contains("c"));
    assertFalse(after.contains("b"), "made after its refusal");
    assertEquals(before + 1, after.size());
  }

  @Test
  void onlyManagerStartsWithFullDiskAndLeadsLater() throws Exception {
    managers.propose("n1", "a");
    for (String other : new String[] {"n2", "n3"}) {
      managers.log("n1").remove(managers.log(other).member()).get(60, TimeUnit.SECONDS);
      managers.stop(other);
    }
    managers.stop("n1");
    fill("n1", 0);
    managers.again("n1");
    assertFalse(managers.log("n1").isLeader());
    free("n1");
    await().atMost(HANG).until(() -> managers.log("n1").isLeader());
    assertEquals("2", managers.propose("n1", "b"));
  }
}
