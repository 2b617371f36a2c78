package io.meshd.testcluster.matrix;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An HTTP connection from the calling thread's network namespace, which never retries. */
final class ClientSocket implements Closeable {
  /** A request that takes longer has failed. */
  static final int LIMIT_MILLIS = 4000;

  /** Added to that limit while a link is slow. Such faults run in the long tier, one at a time. */
  static final AtomicInteger PATIENCE_MILLIS = new AtomicInteger();

  private static final Pattern HEAD =
      Pattern.compile("(?is)HTTP/1.1 (\\d+).*?content-length: (\\d+).*?\r\n\r\n");

  private final Socket socket = new Socket();
  private final StringBuilder received = new StringBuilder();
  private boolean waiting;

  ClientSocket(String address, int port) throws IOException {
    this("0.0.0.0", address, port);
  }

  ClientSocket(String source, String address, int port) throws IOException {
    socket.bind(new InetSocketAddress(InetAddress.ofLiteral(source), 0));
    socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port), limitMillis());
  }

  private static int limitMillis() {
    return LIMIT_MILLIS + PATIENCE_MILLIS.get();
  }

  static void getOnce(String address, int port, String path) throws IOException {
    try (ClientSocket connection = new ClientSocket(address, port)) {
      connection.get(path);
    }
  }

  /** Returns the body of a 200. After a timeout, the next call waits for the same response. */
  String get(String path) throws IOException {
    socket.setSoTimeout(limitMillis());
    if (!waiting) {
      received.setLength(0);
      socket
          .getOutputStream()
          .write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(US_ASCII));
      waiting = true;
    }
    byte[] buffer = new byte[1024];
    Matcher head = HEAD.matcher(received);
    while (!head.reset().lookingAt()
        || received.length() < head.end() + Integer.parseInt(head.group(2))) {
      int length = socket.getInputStream().read(buffer);
      if (length < 0) {
        throw new EOFException("closed without a response");
      }
      received.append(new String(buffer, 0, length, US_ASCII));
    }
    waiting = false;
    String body = received.substring(head.end()).strip();
    if (!head.group(1).equals("200")) {
      throw new IOException("status " + head.group(1) + " " + body);
    }
    return body;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
