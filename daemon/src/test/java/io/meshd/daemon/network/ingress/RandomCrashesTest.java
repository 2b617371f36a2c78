package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.network.ingress.CrashingProxy.Pair;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills the proxy at random moments, also while it resumes. Every stream is intact or reset, never
 * wrong. {@code -Dmeshd.long=true} runs 40 rounds in place of two.
 */
@Timeout(1800)
@Tag("root")
class RandomCrashesTest {
  private static final int ROUNDS = Boolean.getBoolean("meshd.long") ? 40 : 2;
  private static final int CONNECTIONS = 30;
  private static final String EVERYBODY = "0.0.0.0/0,::/0";

  private final long seed = Long.getLong("meshd.seed", System.nanoTime());
  private final Random random = new Random(seed);

  /** The content of every stream, repeated. Its length is prime, so a gap always shows. */
  private final byte[] pattern = new byte[1_000_003];

  /** One direction of a connection. */
  private final class CheckedStream {
    private final Socket from;
    private final Socket to;
    private final int writeSize;
    private final int readPauseMillis = random.nextBoolean() ? 0 : 50;
    private final FutureTask<Void> writer = new FutureTask<>(this::write, null);
    private final FutureTask<Boolean> reader = new FutureTask<>(this::read);
    private volatile boolean ending;
    private volatile boolean hurrying;
    private volatile long length = -1;

    /**
     * The kernel reports a reset only once, so after a failed write the same socket reads an end.
     */
    private volatile boolean writeFailed;

    private volatile long received;

    CheckedStream(Socket from, Socket to, int writeSize) {
      this.from = from;
      this.to = to;
      this.writeSize = writeSize;
      Thread.ofPlatform().daemon().start(writer);
      Thread.ofPlatform().daemon().start(reader);
    }

    private void write() {
      long sent = 0;
      try {
        while (!ending) {
          int at = (int) (sent % pattern.length);
          int size = Math.min(writeSize, pattern.length - at);
          from.getOutputStream().write(pattern, at, size);
          sent += size;
          pause(20);
        }
        length = sent;
        from.shutdownOutput();
      } catch (IOException _) {
        writeFailed = true;
      }
    }

    /** Returns whether the stream had an orderly end. */
    private boolean read() {
      byte[] buffer = new byte[32_768];
      try {
        for (long total = 0; ; ) {
          int at = (int) (total % pattern.length);
          int size =
              to.getInputStream().read(buffer, 0, Math.min(buffer.length, pattern.length - at));
          if (size < 0) {
            received = total;
            return true;
          }
          assertTrue(
              Arrays.equals(buffer, 0, size, pattern, at, at + size), "wrong bytes, seed " + seed);
          total += size;
          pause(hurrying ? 0 : readPauseMillis);
        }
      } catch (IOException _) {
        return false;
      }
    }

    boolean isComplete(CheckedStream reverse) throws Exception {
      reverse.writer.get();
      boolean orderly = reader.get() && !reverse.writeFailed && !to.isClosed();
      if (orderly) {
        assertEquals(length, received, "length of a stream with an orderly end, seed " + seed);
      }
      return orderly;
    }
  }

  private static void pause(int millis) {
    LockSupport.parkNanos(millis * 1_000_000L);
  }

  @Test
  void streamsAreIntactOrReset(@TempDir Path directory) throws Exception {
    random.nextBytes(pattern);
    try (CrashingProxy proxy = new CrashingProxy(directory)) {
      proxy.start();
      int intact = 0;
      for (int i = 0; i < ROUNDS; i++) {
        intact += round(proxy);
        await().until(() -> proxy.held() == 0);
      }
      System.out.printf(
          "seed %d: %d of %d connections intact%n", seed, intact, ROUNDS * CONNECTIONS);
      assertTrue(intact > 0 && intact < ROUNDS * CONNECTIONS, intact + " intact, seed " + seed);
    }
  }

  private int round(CrashingProxy proxy) throws Exception {
    List<CheckedStream> streams = new ArrayList<>();
    for (int i = 0; i < CONNECTIONS; i++) {
      Pair pair =
          proxy.connect(
              random.nextBoolean() ? "127.0.0.1" : "::1",
              random.nextBoolean() ? CrashingProxy.PORT : CrashingProxy.PROXY_PROTOCOL_PORT);
      int largest = List.of(1, 3_000, 400_000).get(i % 3);
      streams.add(new CheckedStream(pair.client(), pair.task(), 1 + random.nextInt(largest)));
      streams.add(new CheckedStream(pair.task(), pair.client(), 1 + random.nextInt(largest)));
    }
    await().until(() -> proxy.held() == CONNECTIONS);
    pause(random.nextInt(2000));
    for (int i = 0; i < 2; i++) {
      disturb(streams);
      proxy.kill();
      // With one buffer, the proxy writes bytes before it removes them from their socket.
      proxy.launch(random.nextBoolean() ? 1 : 64, EVERYBODY);
      pause(random.nextInt(500));
    }
    System.out.println(proxy.nextReport());
    streams.forEach(stream -> stream.ending = stream.hurrying = true);
    int intact = 0;
    for (int i = 0; i < streams.size(); i += 2) {
      boolean up = streams.get(i).isComplete(streams.get(i + 1));
      boolean down = streams.get(i + 1).isComplete(streams.get(i));
      intact += up && down ? 1 : 0;
    }
    return intact;
  }

  /** Half-closes some streams, and resets others. */
  private void disturb(List<CheckedStream> streams) throws IOException {
    for (int i = 0; i < 2; i++) {
      streams.get(random.nextInt(streams.size())).ending = true;
      pause(random.nextInt(30));
      Socket aborted = streams.get(random.nextInt(streams.size())).from;
      if (!aborted.isClosed()) {
        aborted.setSoLinger(true, 0);
        aborted.close();
      }
    }
  }
}
