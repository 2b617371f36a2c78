package io.meshd.api.http;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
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

  /**
   * A response whose body is read from the connection; the caller closes it.
   *
   * @param wire after an upgrade, one thread may write to it while another reads the body
   */
  public record Answer(
      int status, Map<String, String> headers, InputStream body, SocketChannel wire)
      implements AutoCloseable {
    /** Sends the stream after an upgrade, and then the end of output; reading still works. */
    public void send(InputStream input) throws IOException {
      input.transferTo(Channels.newOutputStream(wire));
      wire.shutdownOutput();
    }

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
    SocketChannel wire = SocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      wire.connect(UnixDomainSocketAddress.of(socket));
      RequestHead head =
          new RequestHead(method, path).header("Host", "localhost").header("User-Agent", agent);
      headers.forEach(head::header);
      head.header("Connection", upgrade ? "Upgrade" : "close");
      if (upgrade) {
        head.header("Upgrade", "tcp");
      }
      if (body != null) {
        head.header("Content-Type", "application/json");
      }
      if (body != null || method.equals("POST")) {
        head.header("Content-Length", body == null ? 0 : body.length);
      }
      head.send(Channels.newOutputStream(wire), StandardCharsets.UTF_8, body);
      InputStream in = new BufferedInputStream(Channels.newInputStream(wire));
      HttpAnswer answer = HttpAnswer.read(in, upgrade);
      return new Answer(answer.status(), answer.headers(), answer.body(), wire);
    } catch (IOException | RuntimeException e) {
      wire.close();
      throw e;
    }
  }
}
