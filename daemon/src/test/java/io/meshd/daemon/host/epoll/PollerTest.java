package io.meshd.daemon.host.epoll;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.sys.EpollEvents;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class PollerTest {
  /** A handler that throws, even when it is closed. */
  private static final class Faulty implements Poller.Ready {
    private final CountDownLatch broken = new CountDownLatch(1);

    @Override
    public void ready(int side, int events) {
      throw new OutOfMemoryError("made by the test");
    }

    @Override
    public void broken() {
      broken.countDown();
      throw new StackOverflowError("made by the test");
    }
  }

  @Test
  void errorEndsOneConnectionNotLoop() throws Exception {
    CompletableFuture<Poller> made = new CompletableFuture<>();
    try (MultiThreadIoEventLoopGroup group =
        new MultiThreadIoEventLoopGroup(
            1,
            executor -> {
              Poller poller = new Poller(executor);
              made.complete(poller);
              return poller;
            })) {
      Poller poller = made.join();
      Faulty byEvent = new Faulty();
      Faulty byTask = new Faulty();
      CountDownLatch served = new CountDownLatch(1);
      var _ =
          group.submit(
              () -> {
                poller.again(byEvent);
                poller.again((_, _) -> served.countDown());
                Poller.guard(byTask, () -> byTask.ready(0, 0));
              });
      assertTrue(served.await(90, TimeUnit.SECONDS));
      assertEquals(0, byEvent.broken.getCount());
      assertEquals(0, byTask.broken.getCount());
      assertEquals("alive", group.submit(() -> "alive").get(90, TimeUnit.SECONDS));
    }
  }

  /** Connections that have much to do ask for one more call after the other. */
  @Test
  void newEventWaitsForFewOfMany() throws Exception {
    CompletableFuture<Poller> made = new CompletableFuture<>();
    try (MultiThreadIoEventLoopGroup group =
        new MultiThreadIoEventLoopGroup(
            1,
            executor -> {
              Poller poller = new Poller(executor);
              made.complete(poller);
              return poller;
            })) {
      Poller poller = made.join();
      int readable = Errno.check(Libc.eventfd(1, Libc.EFD_NONBLOCK), "eventfd");
      AtomicInteger calls = new AtomicInteger();
      CompletableFuture<Integer> callsBefore = new CompletableFuture<>();
      var _ =
          group.submit(
              () -> {
                int slot = poller.slot((_, _) -> callsBefore.complete(calls.get()));
                poller.again((_, _) -> poller.add(readable, EpollEvents.IN, slot, 0));
                for (int i = 0; i < 1000; i++) {
                  poller.again((_, _) -> work(calls));
                }
              });
      assertTrue(callsBefore.get(90, TimeUnit.SECONDS) < 100);
      Libc.close(readable);
    }
  }

  /** A closed descriptor stays in epoll while a child process has a copy of it. */
  @Test
  void newOwnerOfSlotGetsNoEventOfTheFormer() throws Exception {
    CompletableFuture<Poller> made = new CompletableFuture<>();
    try (MultiThreadIoEventLoopGroup group =
        new MultiThreadIoEventLoopGroup(
            1,
            executor -> {
              made.complete(new Poller(executor));
              return made.join();
            })) {
      Poller poller = made.join();
      int former = Errno.check(Libc.eventfd(1, Libc.EFD_NONBLOCK), "eventfd");
      int own = Errno.check(Libc.eventfd(1, Libc.EFD_NONBLOCK), "eventfd");
      CompletableFuture<Integer> firstSide = new CompletableFuture<>();
      group
          .submit(
              () -> {
                int slot = poller.slot((_, _) -> {});
                poller.add(former, EpollEvents.IN | EpollEvents.ET, slot, 0);
                poller.release(slot);
                assertEquals(slot, poller.slot((side, _) -> firstSide.complete(side)));
                poller.add(own, EpollEvents.IN | EpollEvents.ET, slot, 1);
              })
          .sync();

      assertEquals(1, firstSide.get());
      Libc.close(former);
      Libc.close(own);
    }
  }

  private static void work(AtomicInteger calls) {
    calls.incrementAndGet();
    for (long from = System.nanoTime(); System.nanoTime() - from < 100_000; ) {
      Thread.onSpinWait();
    }
  }
}
