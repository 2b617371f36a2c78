package io.meshd.dataplane.sys.thread;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Takes the realtime priority from a thread that uses the CPU without making progress.
 *
 * <p>The JVM and libraries sometimes spin until another thread has finished a step. For example, a
 * call is retried for as long as the JIT compiler is replacing its method. If a realtime thread has
 * preempted that thread and no other CPU is free, the whole node stalls until the kernel throttles
 * it, by default after 950 ms.
 *
 * <p>The watchdog's thread sleeps on the CPU clock of the watched one, so it rarely wakes on an
 * idle node. It would spin on the same method if it called it. Its loop therefore shares as little
 * code as possible: it avoids {@link Libc}, memory segments' accessors and logging.
 *
 * <p>Nothing watches the watchdog, so it gets its priority only when the JVM has linked its calls.
 * Linking waits for other threads in sleeps of a microsecond. These are too short for them to run,
 * and keep the kernel from throttling the thread, so a node with one CPU could hang for good.
 */
@SuppressWarnings("restricted") // FFM calls
public final class RealtimeWatchdog implements AutoCloseable {
  /** The watched thread's CPU time between two checks, in nanoseconds. */
  private static final long BUDGET = 20_000_000;

  /** A thread that takes longer to use its budget sleeps in between, as one that runs timers. */
  private static final long BUSY_PERIOD = 4 * BUDGET;

  /** The JVM links a method handle at its first call, and again after 127 calls. */
  private static final int WARM_UP_CHECKS = 130;

  private static final int SCHED_OTHER = 0;

  /** Interrupts a sleep, and has no other effect in a JVM. */
  private static final int SIGPIPE = 13;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final MethodHandle DOWNCALL =
      LINKER.downcallHandle(
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG));
  private static final MemorySegment CLOCK_NANOSLEEP =
      LINKER.defaultLookup().findOrThrow("clock_nanosleep");
  private static final MemorySegment SCHED_SETSCHEDULER =
      LINKER.defaultLookup().findOrThrow("sched_setscheduler");

  private volatile boolean progressed;
  private volatile boolean demoted;
  private volatile boolean warm;
  private volatile boolean closed;
  private volatile @Nullable Thread thread;
  private volatile int threadId;

  /** Starts to watch the calling thread, which must get its priority only afterwards. */
  public void watchCurrentThread() {
    int watched = Libc.gettid();
    Semaphore ready = new Semaphore(0);
    thread = Thread.ofPlatform().daemon().name("rt-watchdog").start(() -> run(watched, ready));
    ready.acquireUninterruptibly();
    if (Scheduling.set(threadId, Scheduling.Policy.WATCHDOG) != 0) {
      close(); // realtime policies are not permitted
    }
  }

  /** Tells that the watched thread is not stuck. */
  public void progress() {
    if (!progressed) { // a volatile read is cheaper than a write
      progressed = true;
    }
  }

  /** Whether the watched thread was given SCHED_OTHER since the last call. */
  public boolean takeDemotion() {
    if (!demoted) {
      return false;
    }
    demoted = false;
    return true;
  }

  private void run(int watched, Semaphore ready) {
    threadId = Libc.gettid();
    try (Arena arena = Arena.ofConfined()) {
      long priority = arena.allocateFrom(JAVA_INT, 0).address();
      long noTime = arena.allocateFrom(JAVA_LONG, 0, 0).address();
      long budget = arena.allocateFrom(JAVA_LONG, 0, BUDGET).address();
      for (int i = 0; i < WARM_UP_CHECKS; i++) {
        check(watched, noTime, priority);
      }
      warm = true;
      ready.release();
      boolean watching = true;
      while (watching && !closed) {
        watching = check(watched, budget, priority);
      }
      demote(threadId, priority); // the end of a thread also runs the JVM's code
    } finally {
      ready.release(); // also after an error
    }
  }

  /** Sleeps while the thread uses this CPU time. Returns false if it no longer exists. */
  private boolean check(int watched, long timespec, long priority) {
    int clock = ~watched << 3 | 6; // as pthread_getcpuclockid(3) computes it
    progressed = false;
    long start = System.nanoTime();
    int error = call(CLOCK_NANOSLEEP, clock, 0, timespec);
    if (error == 0 && !progressed && System.nanoTime() - start < BUSY_PERIOD) {
      demote(watched, priority);
      demoted = warm;
    }
    return error == 0 || error == Errno.EINTR;
  }

  private static void demote(int thread, long priority) {
    call(SCHED_SETSCHEDULER, thread, SCHED_OTHER | Scheduling.SCHED_RESET_ON_FORK, priority);
  }

  private static int call(MemorySegment function, int a, int b, long address) {
    try {
      return (int) DOWNCALL.invokeExact(function, a, b, address, 0L);
    } catch (Throwable e) {
      throw new AssertionError("a native call threw an exception", e);
    }
  }

  /** Ends the watchdog's thread, whose sleep would outlast the watched one. */
  @Override
  public void close() {
    closed = true;
    Thread running = thread;
    while (running != null && running.isAlive()) { // a signal can come just before the sleep
      Libc.tgkill(threadId, SIGPIPE);
      LockSupport.parkNanos(100_000);
    }
  }
}
