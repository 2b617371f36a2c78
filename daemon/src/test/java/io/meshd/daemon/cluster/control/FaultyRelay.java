package io.meshd.daemon.cluster.control;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Relays connections to a manager. Once frozen, it lets nothing through, as if the manager hung. It
 * can also break off new connections, as a busy manager does.
 */
final class FaultyRelay implements AutoCloseable {
  private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final int target;
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final AtomicInteger refusals = new AtomicInteger();
  private final List<Socket> forgotten = new CopyOnWriteArrayList<>();
  private volatile boolean frozen;

  /** {@code target}: host:port on loopback. */
  FaultyRelay(String target) throws IOException {
    this.target = Integer.parseInt(target.substring(target.lastIndexOf(':') + 1));
    // An earlier test may have left a carrier of virtual threads in another network namespace.
    Thread.ofPlatform().daemon().start(this::accept);
  }

  String address() {
    return "127.0.0.1:" + server.getLocalPort();
  }

  void freeze() {
    frozen = true;
  }

  /** Lets nothing through on the open connections, as a firewall does after its restart. */
  void forget() {
    forgotten.addAll(sockets);
  }

  /** Resets the next {@code count} connections once the client has begun its handshake. */
  void refuse(int count) {
    refusals.set(count);
  }

  /** The number of connections that are still to be reset. */
  int refusalsLeft() {
    return refusals.get();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = server.accept();
        if (refusals.get() > 0) {
          refusals.decrementAndGet();
          int _ = client.getInputStream().read();
          client.setSoLinger(true, 0);
          client.close();
          continue;
        }
        Socket manager = new Socket(InetAddress.getLoopbackAddress(), target);
        sockets.addAll(List.of(client, manager));
        Thread.ofVirtual().start(() -> pass(client, manager));
        Thread.ofVirtual().start(() -> pass(manager, client));
      }
    } catch (IOException e) {
      if (!server.isClosed()) {
        throw new UncheckedIOException("the relay has stopped", e);
      }
    }
  }

  private void pass(Socket from, Socket to) {
    byte[] bytes = new byte[4096];
    try (to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int count = in.read(bytes); count >= 0; count = in.read(bytes)) {
        if (!frozen && !forgotten.contains(from)) {
          out.write(bytes, 0, count);
        }
      }
    } catch (IOException _) {
      // one of them was closed
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
