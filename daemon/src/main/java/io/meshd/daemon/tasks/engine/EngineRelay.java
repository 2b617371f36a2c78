package io.meshd.daemon.tasks.engine;

import io.meshd.api.http.RequestHead;
import io.meshd.daemon.http.Exchange;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Relays one client's connection to the Engine, byte by byte. The Engine is asked to close its
 * connection after the answer, so that the end of the answer need not be recognised. Upgraded
 * connections (attach, exec, build sessions) are relayed the same way. When one direction ends, the
 * end is passed on and the other direction continues:
 *
 * <pre>
 *   open -> client has ended -> Engine has ended -> closed
 *        -> Engine has ended -> client has ended, or LINGER is over -> closed
 *        -> client has gone  -> closed
 * </pre>
 */
final class EngineRelay {
  /** Headers of the client's connection, which are not passed on; an upgrade gets its own. */
  private static final Set<String> CONNECTION_HEADERS =
      Set.of("connection", "keep-alive", "proxy-connection");

  private static final Set<String> BODY_HEADERS =
      Set.of("content-length", "transfer-encoding", "expect");

  /** Time for the client to close after the answer; some keep connections and see no end. */
  private static final Duration LINGER = Duration.ofSeconds(5);

  private static final int CHUNK = 64 << 10;

  private final Exchange exchange;
  private final EngineSocket engine;
  private final @Nullable CommandOutput command;
  private final AttachedRuns runs;

  /** {@code command}: copies the response if that is a command's output. */
  EngineRelay(
      Exchange exchange, EngineSocket engine, @Nullable CommandOutput command, AttachedRuns runs) {
    this.runs = runs;
    this.command = command;
    this.exchange = exchange;
    this.engine = engine;
  }

  /**
   * @param target path with version, and query
   * @param body all of the request's body, or nothing if it was not read yet
   * @param onEnd learns whether the response is whole
   */
  void run(String target, byte[] body, Consumer<Boolean> onEnd)
      throws IOException, InterruptedException {
    head(target, body).send(engine.out(), StandardCharsets.ISO_8859_1, body);
    Exchange.RawConnection client = exchange.takeOver();
    exchange.onDisconnect(engine::close);
    Thread out = Thread.ofVirtual().name("to-engine", 0).start(() -> toEngine(client.in()));
    Runnable sent = runs.note(exchange.path());
    try {
      if (command == null) {
        runs.holdExitCode(exchange, engine.in(), client.out());
        copy(engine.in(), client.out());
      } else {
        onEnd.accept(command.copy(engine.in(), client.out()));
      }
      client.endOutput().run();
      sent.run();
      out.join(LINGER);
    } catch (IOException _) {
      // One side is gone; the other one notices when its connection closes.
    } finally {
      sent.run();
      client.out().close();
      engine.close();
      out.join();
    }
  }

  private void toEngine(InputStream client) {
    try {
      copy(client, engine.out());
      engine.endOutput();
    } catch (IOException _) {
      drain(client);
    }
  }

  /** Reads the request's rest, which the Engine refused, so that the client reads the answer. */
  private static void drain(InputStream client) {
    try {
      copy(client, OutputStream.nullOutputStream());
    } catch (IOException _) {
      // the client is gone
    }
  }

  private static void copy(InputStream from, OutputStream to) throws IOException {
    byte[] chunk = new byte[CHUNK];
    for (int count = from.read(chunk); count >= 0; count = from.read(chunk)) {
      to.write(chunk, 0, count);
    }
  }

  private RequestHead head(String target, byte[] body) {
    RequestHead head = new RequestHead(exchange.method(), target);
    boolean upgrade = false;
    for (Map.Entry<String, String> header : exchange.headers()) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      upgrade |= name.equals("upgrade");
      if (!CONNECTION_HEADERS.contains(name)
          && (exchange.bodyUnread() || !BODY_HEADERS.contains(name))) {
        head.header(header.getKey(), header.getValue());
      }
    }
    if (!exchange.bodyUnread()) {
      // The body is sent in one piece.
      head.header("Content-Length", body.length);
    }
    return head.header("Connection", upgrade ? "Upgrade" : "close");
  }
}
