package io.meshd.api.http;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * HTTP/1.1 client (RFC 9112) over a unix socket, one connection per request. The JDK's client has
 * no unix sockets, and cannot give up its connection as the raw stream that {@code exec} needs.
 */
public final class UnixHttp {
  private final Path socket;
  private final String agent;

  /** {@code agent}: the User-Agent header, for the server's logs. */
  public UnixHttp(Path socket, String agent) {
    this.socket = socket;
    this.agent = agent;
  }

  /** An answer whose body is read from the connection; the caller closes it. */
  public record Answer(
      int status, Map<String, String> headers, InputStream body, UnixConnection wire)
      implements AutoCloseable {
    @Override
    public void close() throws IOException {
      wire.close();
    }
  }

  /**
   * Sends a request; {@code upgrade} asks for the connection as a raw stream (status 101 or 200).
   */
  public Answer send(String method, String path, byte @Nullable [] body, boolean upgrade)
      throws IOException {
    return send(method, path, Map.of(), body, upgrade);
  }

  /** Sends a request with additional headers. */
  public Answer send(
      String method,
      String path,
      Map<String, String> headers,
      byte @Nullable [] body,
      boolean upgrade)
      throws IOException {
    SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    UnixConnection wire = new UnixConnection(channel);
    try {
      channel.connect(UnixDomainSocketAddress.of(socket));
      wire.write(ByteBuffer.wrap(head(method, path, headers, body, upgrade)));
      if (body != null) {
        wire.write(ByteBuffer.wrap(body));
      }
      InputStream in = new BufferedInputStream(wire.input());
      HttpAnswer answer = HttpAnswer.read(in, upgrade);
      return new Answer(answer.status(), answer.headers(), answer.body(), wire);
    } catch (IOException | RuntimeException e) {
      wire.close();
      throw e;
    }
  }

  private byte[] head(
      String method,
      String path,
      Map<String, String> headers,
      byte @Nullable [] body,
      boolean upgrade) {
    StringBuilder head = new StringBuilder();
    head.append(method).append(' ').append(path).append(" HTTP/1.1\r\n");
    head.append("Host: localhost\r\nUser-Agent: ").append(agent).append("\r\n");
    headers.forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
    if (upgrade) {
      head.append("Connection: Upgrade\r\nUpgrade: tcp\r\n");
    } else {
      head.append("Connection: close\r\n");
    }
    if (body != null) {
      head.append("Content-Type: application/json\r\n");
    }
    if (body != null || method.equals("POST")) {
      head.append("Content-Length: ").append(body == null ? 0 : body.length).append("\r\n");
    }
    return head.append("\r\n").toString().getBytes(StandardCharsets.UTF_8);
  }
}
