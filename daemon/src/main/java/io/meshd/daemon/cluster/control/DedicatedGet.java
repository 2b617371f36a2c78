package io.meshd.daemon.cluster.control;

import io.meshd.api.http.HttpAnswer;
import io.meshd.api.http.RequestHead;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import jdk.net.ExtendedSocketOptions;

/**
 * A GET on a connection of its own, whose response may pause for any time. TCP keepalive, which the
 * JDK's HTTP client cannot set, fails a read 22 s after the path has died. It needs nothing from
 * the other daemon, and does not mistake a quiet or busy one for a dead one.
 */
final class DedicatedGet {
  private static final int KEEP_IDLE_SECONDS = 10;
  private static final int KEEP_INTERVAL_SECONDS = 2;
  private static final int KEEP_PROBES = 6;

  private DedicatedGet() {}

  /** {@code tls} runs on {@code tcp}, which a failure or the body's close closes. */
  static NodeResponse send(Socket tcp, SSLSocket tls, HttpRequest request) throws IOException {
    try {
      tcp.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_IDLE_SECONDS);
      tcp.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, KEEP_INTERVAL_SECONDS);
      tcp.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, KEEP_PROBES);
      tcp.setKeepAlive(true);
      tls.setSoTimeout((int) request.timeout().orElseThrow().toMillis());
      head(request).send(tls.getOutputStream(), StandardCharsets.ISO_8859_1, null);
      HttpAnswer answer = HttpAnswer.read(new BufferedInputStream(tls.getInputStream()), false);
      tls.setSoTimeout(0);
      Map<String, List<String>> headers = new HashMap<>();
      answer.headers().forEach((name, value) -> headers.put(name, List.of(value)));
      return new NodeResponse(
          request,
          answer.status(),
          HttpHeaders.of(headers, (_, _) -> true),
          tls.getSession(),
          closing(answer.body(), tcp));
    } catch (IOException | RuntimeException e) {
      tcp.close();
      throw e;
    }
  }

  private static RequestHead head(HttpRequest request) {
    URI uri = request.uri();
    String query = uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery();
    RequestHead head = new RequestHead("GET", uri.getRawPath() + query);
    request.headers().map().forEach((name, values) -> head.header(name, values.getFirst()));
    return head.header("Host", uri.getRawAuthority());
  }

  /** Closes the TCP connection, because {@link SSLSocket#close} would wait for a blocked read. */
  private static InputStream closing(InputStream body, Socket tcp) {
    return new FilterInputStream(body) {
      @Override
      public void close() throws IOException {
        tcp.close();
      }
    };
  }
}
