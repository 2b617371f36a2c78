package io.meshd.dataplane.sys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.dataplane.loop.EventLoopGuard;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code ProcessLimitTest} has a whole node at its limit. */
@Timeout(300)
final class ThreadShortageTest {
  /** More than a process can map, so the JDK fails as it does without a process ID. */
  private static final long REFUSED_STACK = 1L << 60;

  @Test
  void refusedWorkRunsOnceThereIsAThread() throws InterruptedException {
    AtomicInteger attempts = new AtomicInteger();
    CountDownLatch done = new CountDownLatch(1);
    ThreadShortage.runEventually(
        work ->
            Thread.ofPlatform()
                .stackSize(attempts.incrementAndGet() < 3 ? REFUSED_STACK : 0)
                .start(work),
        done::countDown);
    done.await();
    assertEquals(3, attempts.get());
  }

  @Test
  void refusedEventLoopRunsItsTasksLater() throws Exception {
    AtomicInteger attempts = new AtomicInteger();
    ThreadFactory threads =
        work ->
            Thread.ofPlatform()
                .stackSize(attempts.incrementAndGet() < 2 ? REFUSED_STACK : 0)
                .unstarted(work);
    EventLoopGroup loops =
        EventLoopGuard.newGroup("a test", 1, threads, EpollIoHandler.newFactory());
    try {
      assertEquals("done", loops.submit(() -> "done").get());
      assertEquals(2, attempts.get());
    } finally {
      loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();
    }
  }

  @Test
  void missingProgramIsNoShortage() {
    assertThrows(IOException.class, () -> ThreadShortage.start(new ProcessBuilder("/nonexistent")));
  }
}
