package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.http.Routes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a Docker plugin's socket. Each call is {@code POST /TYPE.METHOD} with JSON in both
 * directions. An error is a sentence in {@code Err} (networks) and {@code Error} (addresses).
 */
final class PluginServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PluginServer.class);
  private static final Map<String, Object> DONE = Map.of();

  private final ApiServer server =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.0", "1.99", Duration.ofMinutes(5)));

  private final Map<String, Call<byte[]>> calls = new ConcurrentHashMap<>();
  private volatile Consumer<String> refusals = _ -> {};
  private volatile @Nullable HeldCalls held;

  /** {@code listener}: gets the error of each refused call, before Docker does. */
  void reportRefusalsTo(Consumer<String> listener) {
    refusals = listener;
  }

  /** Handles a call. */
  @FunctionalInterface
  interface Call<T> {
    Object answer(T request) throws IOException, InterruptedException;
  }

  /** Handles a call whose answer is empty. */
  @FunctionalInterface
  interface Action<T> {
    void run(T request) throws IOException;
  }

  /** Adds a call that always gets the same answer. */
  void add(String method, Map<String, ?> always) {
    put(method, _ -> always);
  }

  /** Adds calls that need no action. */
  void ignore(String... methods) {
    for (String method : methods) {
      add(method, DONE);
    }
  }

  <T> void run(String method, Class<T> type, Action<T> action) {
    add(
        method,
        type,
        request -> {
          action.run(request);
          return DONE;
        });
  }

  <T> void add(String method, Class<T> type, Call<T> call) {
    put(
        method,
        body -> {
          if (body.length == 0) { // dockerd repeats a call that was cut off without its body
            throw new IOException(
                MissedStarts.NOT_READY + "meshd has restarted during this request");
          }
          return call.answer(JsonBody.read(body, type));
        });
  }

  /** Adds a call, or replaces its handler. */
  private void put(String method, Call<byte[]> call) {
    if (calls.put(method, call) == null) {
      server
          .routes()
          .add(
              Routes.Access.LOCAL,
              "POST",
              "/" + method,
              exchange -> exchange.respond(200, answer(method, exchange.body(), held)));
    }
  }

  private void runDeferred(String method, byte[] body) {
    try {
      var _ = answer(method, body, null);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private Object answer(String method, byte[] body, @Nullable HeldCalls gate)
      throws InterruptedException {
    try {
      if (gate != null && gate.defer(method, () -> runDeferred(method, body))) {
        return DONE;
      }
      return Objects.requireNonNull(calls.get(method)).answer(body);
    } catch (IOException | ApiException e) {
      LOG.info("network plugin request {} refused: {}", method, e.getMessage());
      refusals.accept(String.valueOf(e.getMessage()));
      return refusal(e.getMessage());
    } catch (RuntimeException e) {
      LOG.error("network plugin request {} failed", method, e);
      return refusal("internal error, see the meshd log");
    }
  }

  private static Map<String, String> refusal(@Nullable String text) {
    String said = text == null ? "I/O error" : text;
    return Map.of("Err", said, "Error", said);
  }

  /**
   * Starts to answer. Makes the socket's folder, if Docker has not made it yet.
   *
   * @throws IOException in one sentence
   */
  void open(Path socket) throws IOException {
    HeldCalls waiting = held;
    if (waiting == null) {
      listen(socket);
    } else {
      Thread.ofVirtual().name("held-plugin-calls").start(waiting::release);
    }
  }

  /** Listens, but leaves most calls to the handlers that are set at the time of {@link #open}. */
  void hold(Path socket, Duration limit) throws IOException {
    held = new HeldCalls(limit);
    listen(socket);
  }

  boolean isHolding() {
    return held != null;
  }

  private void listen(Path socket) throws IOException {
    DurableFiles.createFolder(Objects.requireNonNull(socket.getParent()));
    server.openUnix(socket);
  }

  @Override
  public void close() {
    try {
      server.close();
    } catch (IOException e) {
      LOG.warn("cannot close the network plugin's socket: {}", e.getMessage());
    }
  }
}
