package io.meshd.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Sends random bytes by TCP from one namespace to another and compares their checksums. */
final class Transfer {
  private static final int TIMEOUT_MILLIS = 60_000;

  /** Transfers above this size send a tenth, but at least this much, unless the tests are long. */
  private static final long SHORT = 2_000_000;

  private Transfer() {}

  static void check(String from, String to, String address, long bytes) throws Exception {
    check(from, to, address, address, bytes);
  }

  /** Number of bytes to send for a size that a test asks for. */
  private static long sent(long bytes) {
    return bytes <= SHORT || Boolean.getBoolean("meshd.long") ? bytes : Math.max(SHORT, bytes / 10);
  }

  /**
   * @param dialed address that the sender connects to: the bound one, or a virtual IP
   */
  static void check(String from, String to, String address, String dialed, long bytes)
      throws Exception {
    check(from, null, to, new InetSocketAddress(address, 0), dialed, bytes);
  }

  /**
   * @param source what the sender binds to; null for any address and port
   * @param bound what the receiver binds to
   */
  static void check(
      String from,
      @Nullable InetSocketAddress source,
      String to,
      InetSocketAddress bound,
      String dialed,
      long bytes)
      throws Exception {
    ServerSocket server =
        Netns.call(
            TestNamespaces.path(to),
            () -> {
              ServerSocket socket = new ServerSocket();
              socket.bind(bound);
              socket.setSoTimeout(TIMEOUT_MILLIS);
              return socket;
            });
    try (server;
        ExecutorService receiver = Executors.newSingleThreadExecutor()) {
      Future<Long> received = receiver.submit(() -> receive(server));
      long sent =
          Netns.call(
              TestNamespaces.path(from),
              () ->
                  send(source, new InetSocketAddress(dialed, server.getLocalPort()), sent(bytes)));
      assertEquals(sent, received.get());
    }
  }

  private static long send(@Nullable InetSocketAddress from, InetSocketAddress to, long bytes)
      throws IOException {
    try (Socket socket = new Socket()) {
      if (from != null) {
        socket.bind(from);
      }
      socket.connect(to, TIMEOUT_MILLIS);
      OutputStream out = socket.getOutputStream();
      SplittableRandom random = new SplittableRandom(bytes);
      CRC32C checksum = new CRC32C();
      byte[] chunk = new byte[256 * 1024];
      for (long left = bytes; left > 0; left -= chunk.length) {
        random.nextBytes(chunk);
        int length = (int) Math.min(left, chunk.length);
        checksum.update(chunk, 0, length);
        out.write(chunk, 0, length);
      }
      return checksum.getValue();
    }
  }

  private static long receive(ServerSocket server) throws IOException {
    try (Socket socket = server.accept()) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      InputStream in = socket.getInputStream();
      CRC32C checksum = new CRC32C();
      byte[] chunk = new byte[256 * 1024];
      for (int n = in.read(chunk); n >= 0; n = in.read(chunk)) {
        checksum.update(chunk, 0, n);
      }
      return checksum.getValue();
    }
  }
}
