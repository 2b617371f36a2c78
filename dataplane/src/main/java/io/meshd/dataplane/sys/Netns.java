package io.meshd.dataplane.sys;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs code in network namespaces. setns(2) moves one thread, and a socket belongs to the namespace
 * of the thread that created it. Code for a namespace therefore runs on threads that enter it first
 * and, but for {@link #socketIn}, never leave it. They are platform threads, because a virtual
 * thread would move its carrier too.
 */
public final class Netns {
  private static final Path OWN = Path.of("/proc/self/ns/net");

  private Netns() {}

  /**
   * Creates daemon threads that enter the namespace before they run their task. {@code newThread}
   * throws an {@link UncheckedIOException} that names the path if the namespace is missing. A
   * thread that is never started holds nothing.
   *
   * @param netns a namespace file, for example /run/netns/x or /proc/42/ns/net
   */
  public static ThreadFactory threadFactory(Path netns) {
    AtomicInteger count = new AtomicInteger();
    return task -> {
      try {
        Libc.close(open(netns));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return Thread.ofPlatform()
          .daemon()
          .name("netns-" + netns.getFileName() + "-" + count.getAndIncrement())
          .unstarted(
              () -> {
                try {
                  enter(netns);
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
                task.run();
              });
    };
  }

  /**
   * Runs a task on a new thread inside the namespace and waits for its result.
   *
   * @throws IOException if the namespace is missing
   * @throws Exception the task's own exception, unwrapped
   */
  public static <T> T call(Path netns, Callable<T> task) throws Exception {
    FutureTask<T> result =
        new FutureTask<>(
            () -> {
              enter(netns);
              return task.call();
            });
    Thread thread = ThreadShortage.start("netns-" + netns.getFileName(), result);
    thread.join(); // the namespace may be deleted afterwards
    try {
      return result.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Exception cause) {
        throw cause;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  /**
   * Runs a task as {@link #call} does, for callers that expect no exceptions but I/O's.
   *
   * @param netns null for this process's own namespace
   */
  public static <T> T callIo(@Nullable Path netns, Callable<T> task) throws IOException {
    try {
      return call(netns == null ? OWN : netns, task);
    } catch (IOException | RuntimeException e) {
      throw e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while working in a network namespace", e);
    } catch (Exception e) {
      throw new IOException(e);
    }
  }

  /**
   * Opens a socket in a namespace without another thread: the caller is there only meanwhile. For
   * event loops, which cannot wait for {@link #call}; not for virtual threads.
   *
   * @param opener must not block, or start or wake a thread
   * @throws UncheckedIOException if the namespace is missing
   */
  public static <T> T socketIn(Path netns, Supplier<T> opener) {
    try {
      int own = open(Path.of("/proc/thread-self/ns/net"));
      try {
        enter(netns);
        return opener.get();
      } finally {
        int result = Libc.setns(own, Libc.CLONE_NEWNET);
        Libc.close(own);
        Errno.check(result, "cannot return from network namespace " + netns);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /**
   * Creates a namespace that needs no process and lives until {@link #remove}.
   *
   * @param file an existing file, on which the namespace is mounted
   */
  public static void make(Path file) throws IOException, InterruptedException {
    Errno.check(inNewThread(() -> bindNew(file)), "cannot create network namespace " + file);
  }

  /**
   * Creates a namespace that lives as long as the descriptor that is returned, and what is made in
   * there.
   */
  public static int make() throws IOException, InterruptedException {
    return Errno.check(inNewThread(Netns::openNew), "cannot create a network namespace");
  }

  /**
   * The thread is left in the new namespace, so it does nothing else. It wakes no virtual thread
   * either: the JDK could create a carrier from it, which would be in the namespace too.
   */
  private static int inNewThread(IntSupplier work) throws InterruptedException {
    int[] result = {-Errno.EIO};
    Thread thread = ThreadShortage.start("netns-new", () -> result[0] = work.getAsInt());
    thread.join();
    return result[0];
  }

  private static int openNew() {
    int result = Libc.unshare(Libc.CLONE_NEWNET);
    return result < 0
        ? result
        : Libc.open("/proc/thread-self/ns/net", Libc.O_RDONLY | Libc.O_CLOEXEC);
  }

  private static int bindNew(Path file) {
    int result = Libc.unshare(Libc.CLONE_NEWNET);
    return result < 0
        ? result
        : Libc.mount("/proc/thread-self/ns/net", file.toString(), Libc.MS_BIND);
  }

  /**
   * Unmounts a namespace from its file. The kernel deletes it with the last thread and descriptor
   * in it.
   */
  public static void remove(Path file) throws IOException {
    Errno.check(
        Libc.umount2(file.toString(), Libc.MNT_DETACH), "cannot remove network namespace " + file);
  }

  private static int open(Path netns) throws IOException {
    int fd = Libc.open(netns.toString(), Libc.O_RDONLY | Libc.O_CLOEXEC);
    return Errno.check(fd, "cannot open network namespace " + netns);
  }

  /** Moves the calling thread to the process's own namespace. A thread begins in its creator's. */
  public static void enterOwn() throws IOException {
    enter(OWN);
  }

  private static void enter(Path netns) throws IOException {
    int fd = open(netns);
    int result = Libc.setns(fd, Libc.CLONE_NEWNET);
    Libc.close(fd);
    Errno.check(result, "cannot enter network namespace " + netns);
  }
}
