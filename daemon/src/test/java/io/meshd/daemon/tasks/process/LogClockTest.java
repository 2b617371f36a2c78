package io.meshd.daemon.tasks.process;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogClockTest {
  @TempDir Path folder;

  /** The times cannot be written for a while, as on a full disk. */
  @Test
  void timesAreNotedAgainAfterFailure() throws Exception {
    TaskFolder task = new TaskFolder(folder);
    TaskOutput output = new TaskOutput(task);
    Files.writeString(task.stdout(), "a\n");
    Path obstacle = Files.createFile(folder.resolve("times")); // where their folder has to be
    try (LogClock clock = new LogClock()) {
      CountDownLatch rearmed = new CountDownLatch(1);
      clock.follow("t1", output, rearmed::countDown);
      assertTrue(rearmed.await(60, TimeUnit.SECONDS));
      Files.delete(obstacle);
      clock.follow("t1", output, () -> {});
      await().atMost(Duration.ofSeconds(60)).until(() -> Files.exists(task.times(task.stdout())));
    }
  }
}
