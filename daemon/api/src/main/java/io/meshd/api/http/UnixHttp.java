package io.meshd.api.http;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * HTTP/1.1 client (RFC 9112) over a unix socket or another {@link HttpWire}, one connection per
 * request. The JDK's client has no unix sockets, and cannot give up its connection as the raw
 * stream that {@code exec} needs.
 */
public final class UnixHttp {
  private final HttpWire.Dialer dialer;
  private final String agent;

  /** {@code agent}: the User-Agent header, for the server's logs. */
  public UnixHttp(Path socket, String agent) {
    this(new UnixDialer(socket), agent);
  }

  public UnixHttp(HttpWire.Dialer dialer, String agent) {
    this.dialer = dialer;
    this.agent = agent;
  }

  private record UnixDialer(Path socket) implements HttpWire.Dialer {
    @Override
    public HttpWire connect() throws IOException {
      SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
      return new HttpWire(
          Channels.newInputStream(channel),
          Channels.newOutputStream(channel),
          channel::shutdownOutput,
          channel);
    }

    @Override
    public String authority() {
      return "localhost";
    }
  }

  /**
   * A response whose body is read from the connection; the caller closes it.
   *
   * @param wire after an upgrade, one thread may write to it while another reads the body
   */
  public record Answer(int status, Map<String, String> headers, InputStream body, HttpWire wire)
      implements AutoCloseable {
    /** Sends the stream after an upgrade, and then the end of output; reading still works. */
    public void send(InputStream input) throws IOException {
      input.transferTo(wire.out());
      wire.outputEnd().close();
    }

    @Override
    public void close() throws IOException {
      wire.socket().close();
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
    HttpWire wire = dialer.connect();
    try {
      RequestHead head =
          new RequestHead(method, path)
              .header("Host", dialer.authority())
              .header("User-Agent", agent);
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
      head.send(wire.out(), StandardCharsets.UTF_8, body);
      InputStream in = new BufferedInputStream(wire.in());
      HttpAnswer answer = HttpAnswer.read(in, upgrade);
      return new Answer(answer.status(), answer.headers(), answer.body(), wire);
    } catch (IOException | RuntimeException e) {
      wire.socket().close();
      throw e;
    }
  }
}
