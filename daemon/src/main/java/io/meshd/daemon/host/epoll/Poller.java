package io.meshd.daemon.host.epoll;

import io.meshd.dataplane.loop.LoopScheduler;
import io.meshd.dataplane.switching.ConcurrencyCounter;
import io.meshd.dataplane.sys.EpollEvents;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.util.concurrent.ThreadAwareExecutor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An event loop's epoll for plain descriptors, which also serves Netty's handles ({@link
 * EpollIoHandle}). Netty's own handler spends three epoll_ctl calls, a future, a registration and a
 * map entry on each descriptor; this one spends one epoll_ctl, and closing the descriptor removes
 * it.
 *
 * <p>All methods but {@link #wakeup} are for the loop's thread. A {@link Ready} gets a slot, under
 * which any number of descriptors may report. An event is a hint: it may be late, or meant for a
 * descriptor that was closed meanwhile. It is never meant for a slot's former owner, whose
 * descriptors go on reporting while another process has a copy: each event has its slot's
 * generation.
 */
public final class Poller implements IoHandler {
  private static final int BATCH = 64;

  /** How long the calls that {@link #again} asked for keep new events waiting. */
  private static final long AGAIN_NANOS = 200_000;

  /** Receives the events of a slot. */
  public interface Ready {
    /**
     * @param side as given with the descriptor, or {@link #AGAIN}
     * @param events of {@link EpollEvents}; 0 with {@link #AGAIN}
     */
    void ready(int side, int events);

    /** Called after {@link #ready} threw; the error is logged already. */
    default void broken() {}
  }

  private static final Logger LOG = LoggerFactory.getLogger(Poller.class);

  /** The side that {@link Ready#ready} gets when {@link #again} asked for the call. */
  public static final int AGAIN = -1;

  private static final int SIDE_BITS = 2;
  private static final long WAKEUP = -1;

  private final ThreadAwareExecutor executor;
  private final int epoll;
  private final int wakeup;
  private final EpollEvents events = new EpollEvents(BATCH);
  private final EpollEvents change = new EpollEvents(1);
  private final EpollEvents one = new EpollEvents(1);
  private final AtomicBoolean sleeping = new AtomicBoolean();

  private @Nullable Ready[] slots = new Ready[64];
  private int[] generations = new int[64];
  private int[] free = new int[64];
  private int freeCount;

  private int used;
  private final ConcurrencyCounter concurrency = new ConcurrencyCounter();
  private @Nullable LoopScheduler scheduler;

  private final Deque<Ready> again = new ArrayDeque<>();

  /**
   * @throws UncheckedIOException when no descriptor is left
   */
  public Poller(ThreadAwareExecutor executor) {
    this.executor = executor;
    try {
      epoll = Errno.check(Libc.epollCreate1(Libc.EPOLL_CLOEXEC), "cannot create an epoll instance");
      wakeup =
          Errno.check(
              Libc.eventfd(0, Libc.EFD_CLOEXEC | Libc.EFD_NONBLOCK), "cannot create an eventfd");
      one.set(0, 1, 0);
      change.set(0, EpollEvents.IN | EpollEvents.ET, WAKEUP);
      Errno.check(
          Libc.epollCtl(epoll, Libc.EPOLL_CTL_ADD, wakeup, change.address()),
          "cannot register an eventfd with epoll");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Schedules the thread as a proxy loop from now on, with each batch of events as a turn.
   *
   * @param onWindow see {@link LoopScheduler#onWindow}
   */
  public void schedule(ScheduledExecutorService loop, IntConsumer onWindow) {
    scheduler = LoopScheduler.ofProxyLoop(loop, concurrency);
    scheduler.onWindow(onWindow);
  }

  /** Tells the scheduler that this turn relays a large piece of a stream. */
  public void countBulk() {
    concurrency.addLargeFrame();
  }

  /** Reserves a slot for {@code ready}, until {@link #release}. */
  public int slot(Ready ready) {
    int slot = freeCount > 0 ? free[--freeCount] : used++;
    if (slot == slots.length) {
      slots = Arrays.copyOf(slots, 2 * slot);
      generations = Arrays.copyOf(generations, 2 * slot);
      free = Arrays.copyOf(free, 2 * slot);
    }
    slots[slot] = ready;
    return slot;
  }

  /** Frees a slot; its owner gets no further event. */
  public void release(int slot) {
    slots[slot] = null;
    generations[slot]++;
    free[freeCount++] = slot;
  }

  /**
   * Starts to report a descriptor's events.
   *
   * @param side 0-3, handed back with each event
   * @return 0 or {@code -errno}
   */
  public int add(int fd, int mask, int slot, int side) {
    return control(Libc.EPOLL_CTL_ADD, fd, mask, slot, side);
  }

  /** Changes which events of a descriptor are reported; pending ones are reported again. */
  public int modify(int fd, int mask, int slot, int side) {
    return control(Libc.EPOLL_CTL_MOD, fd, mask, slot, side);
  }

  /** Stops to report a descriptor's events, as closing it does. */
  public int remove(int fd) {
    return control(Libc.EPOLL_CTL_DEL, fd, 0, 0, 0);
  }

  private int control(int operation, int fd, int mask, int slot, int side) {
    change.set(
        0, mask, ((long) generations[slot] << Integer.SIZE) | ((long) slot << SIDE_BITS) | side);
    return Libc.epollCtl(epoll, operation, fd, change.address());
  }

  /**
   * Calls {@code ready} once more, in turn with others that asked for it. New events come first, so
   * that whoever has much to do makes nobody else wait.
   */
  public void again(Ready ready) {
    again.add(ready);
  }

  @Override
  public int run(IoHandlerContext context) {

    int timeout = 0;
    if (again.isEmpty()) {
      sleeping.set(true);
      // Checked after the flag is set: a task that is added now sees it and wakes this thread.
      if (context.canBlock()) {
        timeout = timeoutMillis(context);
      }
    }
    int count = Libc.epollWait(epoll, events.address(), BATCH, timeout);
    sleeping.set(false);
    long from = System.nanoTime();
    for (int i = 0; i < count; i++) {
      long data = events.data(i);
      int slot = (int) data >>> SIDE_BITS;
      Ready ready = data == WAKEUP ? null : slots[slot];
      if (ready != null && generations[slot] == (int) (data >>> Integer.SIZE)) {
        concurrency.add(slot);
        tell(ready, (int) data & ((1 << SIDE_BITS) - 1), events.mask(i));
      }
    }
    runAgain();
    if (scheduler != null) {
      scheduler.turn(from, System.nanoTime());
    }
    return Math.max(count, 0);
  }

  private void runAgain() {
    long from = again.isEmpty() ? 0 : System.nanoTime();
    for (int due = again.size(); due > 0; due--) {
      tell(again.remove(), AGAIN, 0);
      if (System.nanoTime() - from >= AGAIN_NANOS) {
        return;
      }
    }
  }

  private static void tell(Ready ready, int side, int events) {
    try {
      ready.ready(side, events);
    } catch (Throwable e) {
      fail(ready, e);
    }
  }

  /** Runs work for {@code ready}; an error ends only that one. */
  public static void guard(Ready ready, Runnable work) {
    try {
      work.run();
    } catch (Throwable e) {
      fail(ready, e);
    }
  }

  /** Ends the connection whose handler failed, even with an {@link Error}; the loop goes on. */
  private static void fail(Ready ready, Throwable fault) {
    log("cannot handle an epoll event", fault);
    try {
      ready.broken();
    } catch (Throwable e) {
      log("cannot close a failed connection", e);
    }
  }

  private static void log(String message, Throwable fault) {
    try {
      LOG.error(message, fault);
    } catch (Throwable e) {
      // No memory may be left for the log line; the loop goes on without it.
    }
  }

  private static int timeoutMillis(IoHandlerContext context) {
    if (context.deadlineNanos() == -1) {
      return -1;
    }
    long nanos = context.delayNanos(System.nanoTime());
    long millis = TimeUnit.NANOSECONDS.toMillis(nanos + 999_999);
    return Math.clamp(millis, 0, Integer.MAX_VALUE);
  }

  @Override
  public void wakeup() {
    if (!executor.isExecutorThread(Thread.currentThread()) && sleeping.getAndSet(false)) {
      Libc.write(wakeup, one.address(), Long.BYTES);
    }
  }

  @Override
  public IoRegistration register(IoHandle handle) throws IOException {
    return new HandleRegistration(this, (EpollIoHandle) handle);
  }

  @Override
  public boolean isCompatible(Class<? extends IoHandle> type) {
    return EpollIoHandle.class.isAssignableFrom(type);
  }

  /** Closes Netty's handles with the loop. */
  @Override
  public void prepareToDestroy() {
    for (Ready ready : slots) {
      if (ready instanceof HandleRegistration registration) {
        registration.close();
      }
    }
  }

  @Override
  public void destroy() {
    Libc.close(epoll);
    Libc.close(wakeup);
  }
}
