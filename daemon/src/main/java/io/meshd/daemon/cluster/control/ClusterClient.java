package io.meshd.daemon.cluster.control;

import io.meshd.api.http.HttpAnswer;
import io.meshd.api.http.HttpWire;
import io.meshd.api.http.RequestHead;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.daemon.state.NodeRecord;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP client for other nodes' :2377. Calls block; use virtual threads.
 *
 * <p>A TLS connection keeps the certificate that it began with, and so does one that resumes its
 * session (RFC 8446, 2.2); both are refused once that certificate has expired. So after a renewal
 * new calls use a new HTTP client, which shares neither connections nor sessions with the old one.
 */
public final class ClusterClient implements AutoCloseable {
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(2);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final Supplier<Object> certificate;
  private final TlsDialer dialer;
  private Connections current;

  /** The client from before the last renewal, whose calls may still run. */
  private @Nullable Connections previous;

  private boolean closed;

  private record Connections(Object certificate, HttpClient http) {}

  /** {@code certificate}: what new connections present; a change makes a new HTTP client. */
  ClusterClient(Supplier<SSLContext> contexts, Supplier<Object> certificate) {
    this(new TlsDialer(contexts, CONNECT_LIMIT, TlsDialer.HANDSHAKE_LIMIT), certificate);
  }

  /** The same with other limits, for machines where a handshake takes seconds. */
  ClusterClient(TlsDialer dialer, Supplier<Object> certificate) {
    this.certificate = certificate;
    this.dialer = dialer;
    this.current = new Connections(certificate.get(), open());
  }

  private HttpClient open() {
    return HttpClient.newBuilder()
        .sslContext(dialer.contexts().get())
        .version(HttpClient.Version.HTTP_1_1)
        .connectTimeout(dialer.connectLimit())
        .executor(Executors.newVirtualThreadPerTaskExecutor())
        .build();
  }

  /** A client that accepts only managers of the node's cluster as servers. */
  public static ClusterClient ofManagers(NodeCredentials credentials) {
    return new ClusterClient(
        () -> TlsContexts.clientOfManagers(credentials), credentials::certificate);
  }

  /** A client that accepts any node of the cluster as server. */
  public static ClusterClient ofNodes(NodeCredentials credentials) {
    return new ClusterClient(
        () -> TlsContexts.clientOfNodes(credentials), credentials::certificate);
  }

  private synchronized HttpClient http() {
    Object now = certificate.get();
    if (!closed && !now.equals(current.certificate)) {
      if (previous != null) {
        previous.http.shutdown();
      }
      previous = current;
      current = new Connections(now, open());
    }
    return current.http;
  }

  /**
   * @param address host:port
   * @param target path and query
   * @param limit time until the response's headers have arrived
   * @return the response; the caller closes its body
   */
  HttpResponse<InputStream> send(
      String address,
      String method,
      String target,
      Map<String, String> headers,
      byte[] body,
      Duration limit)
      throws IOException, InterruptedException {
    return http()
        .send(
            request(address, method, target, headers, body, limit),
            HttpResponse.BodyHandlers.ofInputStream());
  }

  /**
   * Sends like {@link #send}, but gives up once {@code worthWaiting} is false.
   *
   * @param worthWaiting checked while there is no response
   * @param request as {@link #request} makes it
   * @throws IOException also after giving up, when the request may have taken effect
   */
  HttpResponse<InputStream> sendWhile(BooleanSupplier worthWaiting, HttpRequest request)
      throws IOException, InterruptedException {
    CompletableFuture<HttpResponse<InputStream>> answer =
        http().sendAsync(request, HttpResponse.BodyHandlers.ofInputStream());
    try {
      while (worthWaiting.getAsBoolean()) {
        try {
          return answer.get(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
          // no response yet
        } catch (ExecutionException e) {
          throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        }
      }
    } finally {
      answer.cancel(true);
    }
    throw new IOException("request abandoned because the leader changed");
  }

  /** A request with the parameters of {@link #send}. */
  static HttpRequest request(
      String address,
      String method,
      String target,
      Map<String, String> headers,
      byte[] body,
      Duration limit)
      throws IOException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(TlsDialer.uri(address, target))
            .timeout(limit)
            .method(
                method,
                body.length == 0
                    ? HttpRequest.BodyPublishers.noBody()
                    : HttpRequest.BodyPublishers.ofByteArray(body));
    headers.forEach(request::setHeader);
    return request.build();
  }

  /**
   * The answer to {@link #stream}. Closing it ends a read on another thread: it closes the TCP
   * connection, because {@link SSLSocket#close} would wait for that read.
   */
  public record Stream(HttpAnswer answer, Socket tcp) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      tcp.close();
    }
  }

  /**
   * Sends a GET whose answer arrives bit by bit for hours, on a connection of its own. Each bit
   * costs a small part of what it costs in the JDK's HTTP client. Use a platform thread, as the
   * kernel wakes it directly; a virtual one is woken by way of the JDK's poller threads.
   *
   * @param silence reading fails after this time without data
   */
  public Stream stream(String address, String target, Duration silence) throws IOException {
    Socket tcp = new Socket();
    try {
      SSLSocket tls = dialer.open(tcp, address, TlsDialer.HTTP);
      tls.setSoTimeout((int) silence.toMillis());
      RequestHead head = new RequestHead("GET", target).header("Host", address);
      head.send(tls.getOutputStream(), StandardCharsets.US_ASCII, null);
      return new Stream(HttpAnswer.read(new BufferedInputStream(tls.getInputStream()), false), tcp);
    } catch (IOException | RuntimeException e) {
      tcp.close();
      throw e;
    }
  }

  /**
   * Opens connections to that very node, for requests that become raw streams.
   *
   * @param silence reading fails after this time without data
   */
  public HttpWire.Dialer dialer(NodeRecord node, Duration silence) {
    return new HttpWire.Dialer() {
      @Override
      public HttpWire connect() throws IOException {
        Socket tcp = new Socket();
        SSLSocket tls = dialer.open(tcp, authority(), TlsDialer.HTTP);
        if (!node.id().equals(TlsContexts.peerId(tls.getSession()))) {
          tcp.close();
          throw new SSLPeerUnverifiedException("another node responds at " + authority());
        }
        tls.setSoTimeout((int) silence.toMillis());
        return new HttpWire(tls.getInputStream(), tls.getOutputStream(), tls::shutdownOutput, tcp);
      }

      @Override
      public String authority() {
        return node.controlAddress();
      }
    };
  }

  /**
   * Opens a connection for another protocol than HTTP.
   *
   * @param protocol its name in ALPN
   * @return null when the other node does not speak it
   */
  @Nullable SSLSocket connect(String address, String protocol) throws IOException {
    // Versions that do not know the protocol choose HTTP.
    SSLSocket socket = dialer.open(new Socket(), address, protocol, TlsDialer.HTTP);
    if (protocol.equals(socket.getApplicationProtocol())) {
      return socket;
    }
    socket.close();
    return null;
  }

  /** Aborts running calls. */
  @Override
  public synchronized void close() {
    closed = true;
    current.http.shutdownNow();
    if (previous != null) {
      previous.http.shutdownNow();
    }
  }
}
