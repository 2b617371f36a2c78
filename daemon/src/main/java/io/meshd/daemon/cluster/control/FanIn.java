package io.meshd.daemon.cluster.control;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Runs the sources of one response, each on a virtual thread, until all end or the client
 * disconnects.
 */
public final class FanIn {
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private volatile boolean stopped;

  /** Writes one source's part of the response. */
  @FunctionalInterface
  public interface Source {
    void run() throws IOException, InterruptedException;
  }

  /** {@code onFailure}: called on the source's thread when it fails. */
  public void add(String name, Source source, Consumer<IOException> onFailure) {
    Thread thread =
        Thread.ofVirtual()
            .name(name)
            .start(
                () -> {
                  try {
                    source.run();
                  } catch (IOException e) {
                    onFailure.accept(e);
                  } catch (InterruptedException _) {
                    Thread.currentThread().interrupt();
                  }
                });
    threads.removeIf(earlier -> !earlier.isAlive());
    threads.add(thread);
    if (stopped) {
      thread.interrupt();
    }
  }

  /** Interrupts all sources, after the client has disconnected. */
  public void stop() {
    stopped = true;
    threads.forEach(Thread::interrupt);
  }

  public boolean stopped() {
    return stopped;
  }

  /** Waits until every source has ended. */
  public void await() throws InterruptedException {
    for (Thread thread : threads) {
      thread.join();
    }
  }
}
