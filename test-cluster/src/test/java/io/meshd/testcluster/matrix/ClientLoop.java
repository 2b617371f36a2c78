package io.meshd.testcluster.matrix;

import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A thread in a network namespace that repeats one request, and records each result. */
final class ClientLoop {
  @FunctionalInterface
  interface Request {
    void send() throws IOException;
  }

  /**
   * @param began as {@link System#nanoTime}
   * @param effect null if the request succeeded
   */
  record Sample(long began, long ended, @Nullable Effect effect, String error) {}

  /** What it means if a request times out, and if it fails in another way. */
  record Meaning(Effect ofTimeout, Effect ofError) {}

  /** The pause between new connections. The short form must leave CPU time on a slow machine. */
  private static final int PAUSE_MILLIS = Boolean.getBoolean("meshd.long") ? 300 : 700;

  final String name;
  private final Meaning meaning;
  private final List<Sample> samples = new CopyOnWriteArrayList<>();
  private volatile boolean stopped;

  ClientLoop(String name, Meaning meaning) {
    this.name = name;
    this.meaning = meaning;
  }

  /**
   * @param oneConnection whether the loop ends at the first error other than a timeout
   */
  void start(Path namespace, boolean oneConnection, Request request) {
    Netns.threadFactory(namespace).newThread(() -> repeat(oneConnection, request)).start();
  }

  private void repeat(boolean oneConnection, Request request) {
    while (!stopped) {
      long began = System.nanoTime();
      try {
        request.send();
        samples.add(new Sample(began, System.nanoTime(), null, ""));
      } catch (SocketTimeoutException _) {
        samples.add(new Sample(began, System.nanoTime(), meaning.ofTimeout(), "timeout"));
      } catch (IOException | RuntimeException e) {
        samples.add(new Sample(began, System.nanoTime(), meaning.ofError(), e.toString()));
        if (oneConnection) {
          stop();
        }
      }
      LockSupport.parkNanos(Duration.ofMillis(oneConnection ? 1000 : PAUSE_MILLIS).toNanos());
    }
  }

  /** Returns the requests that ended after this time. */
  List<Sample> since(long nanoTime) {
    return samples.stream().filter(sample -> sample.ended() - nanoTime > 0).toList();
  }

  /** Whether the loop has ended, or its requests of the last two seconds have succeeded. */
  boolean isSettled() {
    List<Sample> recent = since(System.nanoTime() - Duration.ofSeconds(2).toNanos());
    return stopped || (!recent.isEmpty() && recent.stream().allMatch(s -> s.effect() == null));
  }

  void stop() {
    stopped = true;
  }
}
