package io.meshd.daemon.host.disk;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TimedFileCallsTest {
  @Test
  void hangingFileTakesOneThreadAndDelaysNoOtherCall(@TempDir Path directory) throws Exception {
    Path pipe = directory.resolve("pipe");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    TimedFileCalls<String> calls = new TimedFileCalls<>(Duration.ofMillis(50));
    AtomicInteger begun = new AtomicInteger();
    DiskThreads.FileCall<String> hanging =
        () -> {
          begun.incrementAndGet();
          return Files.readString(pipe);
        };

    for (int i = 0; i < 3; i++) {
      assertThrows(IOException.class, () -> calls.call(pipe, hanging));
    }
    await().ignoreExceptions().until(() -> calls.call("other", () -> "done"), "done"::equals);

    Files.writeString(pipe, "late");
    await().ignoreExceptions().until(() -> calls.call(pipe, () -> "again"), "again"::equals);
    assertEquals(1, begun.get());
  }
}
