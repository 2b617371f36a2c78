package io.meshd.daemon.rest.container;

import io.meshd.api.http.FrameReader;
import io.meshd.api.http.TunnelEnd;
import io.meshd.daemon.cluster.control.FanIn;
import io.meshd.daemon.http.Exchange;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The node's end of a forwarded connection. The node sends the last frame, and then waits until the
 * client closes: closing with unread input would discard the last output.
 */
final class ForwardedConnection {
  private static final Duration HEARTBEAT = Duration.ofSeconds(2);

  private final TunnelEnd server;
  private final Exchange.Upgraded client;
  private final AtomicInteger openDirections = new AtomicInteger(2);
  private final AtomicBoolean finished = new AtomicBoolean();
  private volatile @Nullable String failure;

  ForwardedConnection(SocketChannel socket, Exchange.Upgraded client) throws IOException {
    server = new TunnelEnd(socket, client.out());
    this.client = client;
  }

  void run(TaskPermission permission) {
    FanIn threads = new FanIn();
    threads.add("forward-out", this::copyOutput, _ -> server.close());
    // A failed heartbeat also frees an input that waits for a server which does not read.
    threads.add("forward-heartbeat", this::beat, _ -> server.close());
    threads.add("forward-check", () -> check(permission), _ -> {});
    try (server) {
      FrameReader frames = new FrameReader(client.in());
      for (var frame = frames.next(); frame != null; frame = frames.next()) {
        if (failure == null) {
          copyInput(frame);
        }
      }
    } catch (IOException _) {
      // The client has gone, and the server gets a reset.
    } finally {
      threads.stop();
    }
  }

  private void copyInput(FrameReader.Frame frame) throws IOException {
    try {
      server.deliver(frame);
    } catch (IOException e) {
      fail(e); // what the server has sent until now is still passed on
      endDirection();
      return;
    }
    if (frame.stream() == TunnelEnd.END) {
      endDirection();
    }
  }

  private void copyOutput() throws IOException {
    try {
      server.sendAll();
    } catch (TunnelEnd.SocketFailure e) {
      fail(e);
    }
    if (failure != null) {
      finish();
      return;
    }
    server.send(TunnelEnd.END, "");
    endDirection();
  }

  private void beat() throws IOException, InterruptedException {
    while (true) {
      Thread.sleep(HEARTBEAT);
      server.send(TunnelEnd.DATA, "");
    }
  }

  private void check(TaskPermission permission) throws IOException, InterruptedException {
    failure = permission.awaitWithdrawal();
    finish();
  }

  private void fail(IOException cause) {
    if (failure == null) {
      failure = "the connection to the task failed: " + cause.getMessage();
    }
  }

  private void endDirection() throws IOException {
    if (openDirections.decrementAndGet() == 0) {
      finish();
    }
  }

  private void finish() throws IOException {
    if (finished.getAndSet(true)) {
      return;
    }
    String reason = failure;
    if (reason == null) {
      server.complete();
      server.send(TunnelEnd.DONE, "");
    } else {
      server.close();
      server.send(TunnelEnd.ERROR, reason);
    }
  }
}
