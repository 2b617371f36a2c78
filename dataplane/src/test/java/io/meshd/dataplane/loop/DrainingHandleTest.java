package io.meshd.dataplane.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.switching.ConcurrencyCounter;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Tag("root")
class DrainingHandleTest {
  private final MultiThreadIoEventLoopGroup group =
      new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
  private final IoEventLoop loop = group.next();
  private final LoopScheduler scheduler = LoopScheduler.ofDataLoop(loop, new ConcurrencyCounter());

  @AfterEach
  void end() {
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    scheduler.close();
  }

  /** An eventfd(2), which is readable until it is read. */
  private static final class Counter extends DrainingHandle {
    private final int descriptor;
    private final IntSupplier drain;

    Counter(DrainingHandleTest test, int initial, IntSupplier drain) throws IOException {
      this(
          test,
          drain,
          Errno.check(Libc.eventfd(initial, Libc.EFD_CLOEXEC | Libc.EFD_NONBLOCK), "eventfd"));
    }

    private Counter(DrainingHandleTest test, IntSupplier drain, int descriptor) {
      super(test.loop, test.scheduler, descriptor);
      this.descriptor = descriptor;
      this.drain = drain;
    }

    @Override
    int drain() {
      return drain.getAsInt();
    }

    @Override
    int producer() {
      return -1;
    }

    void add() {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment one = arena.allocateFrom(ValueLayout.JAVA_LONG, 1);
        assertEquals(8, Libc.write(descriptor, one.address(), 8));
      }
    }
  }

  @Test
  void endlessDescriptorLeavesOthersTheirTurns() throws Exception {
    int[] turns = new int[1];
    CompletableFuture<Integer> served = new CompletableFuture<>();
    Counter other =
        new Counter(
            this,
            0,
            () -> {
              served.complete(turns[0]);
              return 1;
            });
    Counter flood =
        new Counter(
            this,
            1,
            () -> {
              if (++turns[0] == 10) {
                other.add();
              }
              return DrainingHandle.BUDGET;
            });
    other.register();
    flood.register();
    int turn = served.get();
    assertTrue(turn >= 10 && turn <= 12, "after the turn " + turn);
    flood.unregister();
    other.unregister();
    Libc.close(flood.descriptor);
    Libc.close(other.descriptor);
  }

  /** A turn that just used up its budget is followed by no event, and yet by another turn. */
  @Test
  void descriptorIsReadAgainUntilNothingIsLeft() throws Exception {
    CompletableFuture<Integer> ended = new CompletableFuture<>();
    int[] turns = new int[1];
    Counter[] itself = new Counter[1];
    Counter handle =
        new Counter(
            this,
            1,
            () -> {
              read(itself[0].descriptor);
              if (++turns[0] < 3) {
                return DrainingHandle.BUDGET;
              }
              ended.complete(turns[0]);
              return 0;
            });
    itself[0] = handle;
    handle.register();
    assertEquals(3, ended.get());
    handle.unregister();
    Libc.close(handle.descriptor);
  }

  @Test
  void errorInFrameDoesNotEndLoop() throws Exception {
    CompletableFuture<Integer> after = new CompletableFuture<>();
    int[] turns = new int[1];
    Counter handle =
        new Counter(
            this,
            1,
            () -> {
              if (++turns[0] == 1) {
                throw new InternalError("a fault occurred in an unsafe memory access operation");
              }
              after.complete(turns[0]);
              return 0;
            });
    handle.register();
    assertEquals(2, after.get());
    handle.unregister();
    Libc.close(handle.descriptor);
  }

  @Test
  void readingGoesOnAfterFailedExchange() throws Exception {
    CompletableFuture<Integer> after = new CompletableFuture<>();
    boolean[] failed = new boolean[1];
    Counter handle =
        new Counter(
            this,
            0,
            () -> {
              if (failed[0]) {
                after.complete(1);
              }
              return 0;
            });
    handle.register();
    assertThrows(
        IllegalStateException.class,
        () ->
            handle.exchange(
                () -> {
                  failed[0] = true;
                  throw new IllegalStateException("no other file");
                }));
    handle.add();
    assertEquals(1, after.get());
    handle.unregister();
    Libc.close(handle.descriptor);
  }

  private static void read(int descriptor) {
    try (Arena arena = Arena.ofConfined()) {
      Libc.read(descriptor, arena.allocate(8).address(), 8);
    }
  }
}
