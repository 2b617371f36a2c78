package io.meshd.cli.http;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.TunnelEnd;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.grammar.Failure;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** meshctl's end of forwarded connections. Each has its own connection to the API. */
public final class TaskTunnels {
  /** A burst waits in the listener's backlog, and leaves the API's handshakes to other clients. */
  private static final int MAX_OPENING = 8;

  /** A client closes right after its goodbye, but the server's reset may get here first. */
  private static final Duration CLOSE_GRACE = Duration.ofMillis(250);

  private final ApiClient api;
  private final String task;
  private final Semaphore opening = new Semaphore(MAX_OPENING, true);

  public TaskTunnels(ApiClient api, String task) {
    this.api = api;
    this.task = task;
  }

  /** Fails unless the task's node would forward to it. The task's servers see nothing. */
  public void check() {
    close(open(null));
  }

  /** Forwards a connection on threads of its own, and closes it. */
  void forward(SocketChannel client, int port, Consumer<String> errors) {
    opening.acquireUninterruptibly();
    Thread.ofVirtual()
        .start(
            () -> {
              try (client) {
                connect(client, port);
              } catch (Failure e) {
                errors.accept(e.text());
              } catch (IOException _) {
                // The local client has reset its connection, and so knows.
              }
            });
  }

  private void connect(SocketChannel client, int port) throws IOException {
    UnixHttp.Answer tunnel;
    try {
      client.setOption(StandardSocketOptions.SO_LINGER, 0); // a refusal becomes a reset
      tunnel = open(port);
    } finally {
      opening.release();
    }
    try (tunnel;
        TunnelEnd local = new TunnelEnd(client, tunnel.wire().out())) {
      Thread input = Thread.ofVirtual().start(() -> sendInput(local, tunnel));
      FrameReader frames = new FrameReader(tunnel.body());
      for (var frame = next(frames); frame != null; frame = next(frames)) {
        if (frame.stream() == TunnelEnd.DONE) {
          local.complete();
          return;
        }
        if (frame.stream() == TunnelEnd.ERROR) {
          if (hasClosed(input)) {
            return; // a client that still reads gets the reset
          }
          throw new Failure(PlainText.line(frame.text()));
        }
        local.deliver(frame);
      }
      if (client.isOpen()) {
        throw new Failure("the connection to the task's node was lost");
      }
    }
  }

  /**
   * Whether the client has ended its side. A server that then closes without reading the last
   * bytes, as PostgreSQL does with TLS, causes a reset that is no failure.
   */
  private static boolean hasClosed(Thread input) {
    try {
      return input.join(CLOSE_GRACE);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static FrameReader.@Nullable Frame next(FrameReader frames) {
    try {
      return frames.next();
    } catch (IOException _) {
      return null;
    }
  }

  private static void sendInput(TunnelEnd local, UnixHttp.Answer tunnel) {
    try {
      local.sendAll();
      local.send(TunnelEnd.END, "");
    } catch (TunnelEnd.SocketFailure _) {
      local.close();
      close(tunnel); // passes the reset on
    } catch (IOException _) {
      // The tunnel has failed, which its reader reports.
    }
  }

  private UnixHttp.Answer open(@Nullable Integer port) {
    String path = Paths.MESH + "/tasks/" + ApiClient.encode(task) + "/port-forward";
    return api.open("POST", path, new Mesh.PortForwardRequest(port), true);
  }

  private static void close(UnixHttp.Answer tunnel) {
    try {
      tunnel.close();
    } catch (IOException _) {
      // Nothing more is expected of it.
    }
  }
}
