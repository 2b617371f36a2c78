package io.meshd.daemon.tasks.engine;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Copies a command's output to a client that does not read until {@link #reads} is complete. */
class CommandOutputTest {
  private static final Duration HANG = Duration.ofMinutes(2);

  private final CompletableFuture<Boolean> reads = new CompletableFuture<>();
  private final ByteArrayOutputStream client =
      new ByteArrayOutputStream() {
        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
          reads.join();
          super.write(bytes, offset, length);
        }
      };

  private static ByteArrayInputStream response(int length) {
    String head =
        "HTTP/1.1 101 UPGRADED\r\nContent-Type: application/vnd.docker.multiplexed-stream\r\n\r\n";
    return new ByteArrayInputStream(
        Arrays.copyOf(head.getBytes(StandardCharsets.US_ASCII), length));
  }

  private FutureTask<Boolean> copy(ByteArrayInputStream engine, CommandOutput.PidLookup lookup) {
    FutureTask<Boolean> copy =
        new FutureTask<>(() -> new CommandOutput(lookup).copy(engine, client));
    Thread.ofVirtual().start(copy);
    return copy;
  }

  @Test
  void readsTheRestOnceTheCommandHasExited() throws Exception {
    Process command = new ProcessBuilder("cat").start();
    ByteArrayInputStream engine = response(3_000_000);
    FutureTask<Boolean> copy = copy(engine, command::pid);

    command.getOutputStream().close();
    await().atMost(HANG).until(() -> engine.available() == 0);
    reads.complete(true);

    var _ = copy.get();
    assertTrue(client.size() >= 3_000_000);
  }

  @Test
  void readsOnWhileTheEngineDoesNotTellTheProcess() throws Exception {
    ByteArrayInputStream engine = response(3_000_000);
    FutureTask<Boolean> copy = copy(engine, () -> reads.join() ? 0 : 1);

    await().atMost(HANG).until(() -> engine.available() == 0);
    reads.complete(true);
    var _ = copy.get();
  }

  @Test
  void reportsOutputThatWasStillWaitingWhenTheEngineGaveUp() throws Exception {
    ByteArrayInputStream engine = response(20_000_000);
    FutureTask<Boolean> copy = copy(engine, () -> 0);

    await()
        .atMost(HANG)
        .during(Duration.ofMillis(2100))
        .until(() -> engine.available() < 19_000_000);
    reads.complete(true);

    assertFalse(copy.get());
    byte[] sent = client.toByteArray();
    assertEquals(3, sent[20_000_000], "the stream of the last frame");
  }
}
