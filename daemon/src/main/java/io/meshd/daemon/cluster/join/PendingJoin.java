package io.meshd.daemon.cluster.join;

import io.meshd.daemon.http.ApiException;
import io.meshd.dataplane.sys.thread.Backoff;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A join that is tried again for as long as the managers do not respond, as in Docker. Its caller
 * waits only for a while. Any other error ends it, and it does not survive a restart.
 */
public final class PendingJoin {
  private static final Logger LOG = LoggerFactory.getLogger(PendingJoin.class);

  /** moby daemon/cluster/errors.go. */
  private static final String TIMEOUT =
      "Timeout was reached before node joined. The attempt to join the swarm will continue in the"
          + " background. Use the \"docker info\" command to see the current swarm status of your"
          + " node.";

  private final CompletableFuture<List<String>> response = new CompletableFuture<>();
  private final Thread thread;
  private volatile boolean pending = true;
  private volatile String status = "still joining it";

  /** One try of the whole join. */
  @FunctionalInterface
  public interface Attempt {
    /** Returns warnings for the user. */
    List<String> run() throws IOException, InterruptedException;
  }

  /** {@code patience}: after this time, an attempt without a response ends {@link #await}. */
  public PendingJoin(Attempt attempt, Duration patience) {
    thread = Thread.ofVirtual().name("join").unstarted(() -> run(attempt, patience));
  }

  public void start() {
    thread.start();
  }

  private void run(Attempt attempt, Duration patience) {
    try {
      List<String> warnings = repeat(attempt, patience);
      pending = false;
      if (!response.complete(warnings)) {
        warnings.forEach(warning -> LOG.warn("{}", warning));
      }
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      boolean cancelled = !pending;
      pending = false;
      if (!cancelled && !response.completeExceptionally(e)) {
        LOG.error("the pending join has failed, and this node is in no swarm: {}", e.getMessage());
      }
    }
  }

  private List<String> repeat(Attempt attempt, Duration patience)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    Backoff pauses = new Backoff();
    while (true) {
      try {
        return attempt.run();
      } catch (JoinClient.NoResponseException e) {
        status = "still joining it (%s); \"swarm leave\" cancels that".formatted(e.getMessage());
        if (System.nanoTime() - began >= patience.toNanos()
            && response.completeExceptionally(
                new ApiException(503, TIMEOUT + " Last error: " + e.getMessage()))) {
          LOG.warn("{}; the join continues in the background", e.getMessage());
        }
      }
      Thread.sleep(pauses.next());
    }
  }

  /**
   * Waits for the join, and returns its warnings.
   *
   * @throws ApiException the attempt's, or 503 if the join goes on or was cancelled
   */
  public List<String> await() throws IOException, InterruptedException {
    try {
      return response.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ApiException refusal) {
        throw refusal;
      }
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException("the join has failed", e);
    }
  }

  public boolean isPending() {
    return pending;
  }

  /** What the node does, to follow "This node is part of a swarm, but is". */
  public String status() {
    return status;
  }

  /** Interrupts the attempt, and makes no other. Does not wait. */
  public void cancel() {
    pending = false;
    response.completeExceptionally(new ApiException(503, "the join was cancelled"));
    thread.interrupt();
  }
}
