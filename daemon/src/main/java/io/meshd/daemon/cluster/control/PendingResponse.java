package io.meshd.daemon.cluster.control;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** The first outcome of the attempts at one request. Closing it aborts those that still run. */
final class PendingResponse implements AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final CompletableFuture<HttpResponse<InputStream>> first = new CompletableFuture<>();
  private final List<Thread> threads = new ArrayList<>();
  private boolean taken;

  /** Blocks until the response's headers have arrived. */
  @FunctionalInterface
  interface Attempt {
    HttpResponse<InputStream> send() throws IOException, InterruptedException;
  }

  /** Starts the attempt whose failure is that of the request. */
  void start(Attempt attempt) {
    threads.add(Thread.ofVirtual().name("node-call").start(() -> run(attempt, true)));
  }

  /** Starts an attempt that counts only if it gets a response. */
  void startSpare(Attempt attempt) {
    threads.add(Thread.ofVirtual().name("node-call-spare").start(() -> run(attempt, false)));
  }

  private void run(Attempt attempt, boolean decides) {
    try {
      HttpResponse<InputStream> response = attempt.send();
      if (!first.complete(response)) {
        response.body().close();
      }
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      if (decides) {
        first.completeExceptionally(e);
      }
    }
  }

  /**
   * @param worthWaiting checked while there is no response
   * @throws IOException also after giving up, when the request may have taken effect
   */
  HttpResponse<InputStream> await(BooleanSupplier worthWaiting)
      throws IOException, InterruptedException {
    while (worthWaiting.getAsBoolean()) {
      try {
        HttpResponse<InputStream> response =
            first.get(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        taken = true;
        return response;
      } catch (TimeoutException _) {
        // no response yet
      } catch (ExecutionException e) {
        throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
      }
    }
    throw new IOException("request abandoned because the leader changed");
  }

  @Override
  public void close() throws IOException {
    first.cancel(false);
    threads.forEach(Thread::interrupt);
    if (!taken && !first.isCompletedExceptionally()) {
      first.resultNow().body().close();
    }
  }
}
