package io.meshd.daemon.host.disk;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
final class HungWritesTest {
  @Test
  void hungWritesLeaveOtherVirtualThreadsRunning(@TempDir Path folder) throws Exception {
    // Opening a FIFO blocks in the kernel until it has a reader, as a call to a hung disk does.
    Path fifo = folder.resolve("fifo");
    assertEquals(0, new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor());
    int count = Runtime.getRuntime().availableProcessors() + 2;
    CountDownLatch begun = new CountDownLatch(count);
    List<FutureTask<Path>> writes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Path file = folder.resolve("file" + i);
      writes.add(
          new FutureTask<>(
              () -> {
                DurableFiles.write(
                    file,
                    _ -> {
                      begun.countDown();
                      Files.write(fifo, new byte[0]);
                    });
                return file;
              }));
      Thread.ofVirtual().start(writes.getLast());
    }

    boolean allRan = begun.await(60, TimeUnit.SECONDS);

    try (FileChannel _ =
        FileChannel.open(fifo, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      for (FutureTask<Path> write : writes) {
        assertTrue(Files.exists(write.get()));
      }
    }
    assertTrue(allRan);
  }

  @Test
  void onlyTheLatestWriteFollowsAHungOne() {
    Semaphore disk = new Semaphore(0);
    List<String> written = new CopyOnWriteArrayList<>();
    LatestWrite file = new LatestWrite();
    file.submit(disk::acquireUninterruptibly);
    await().until(disk::hasQueuedThreads);
    file.submit(() -> written.add("second"));
    file.submit(() -> written.add("third"));
    disk.release();

    await().until(() -> !written.isEmpty());
    assertEquals(List.of("third"), written);
  }
}
