package io.meshd.daemon.cluster.control;

import io.meshd.api.http.HttpAnswer;
import io.meshd.api.http.HttpWire;
import io.meshd.api.http.RequestHead;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.RoundTrip;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP client for other nodes' :2377. Calls block; use virtual threads.
 *
 * <p>A TLS connection keeps the certificate that it began with, and so does one that resumes its
 * session (RFC 8446, 2.2); both are refused once that certificate has expired. So after a renewal
 * new calls use a new HTTP client, which shares neither connections nor sessions with the old one.
 *
 * <p>A pooled connection dies silently when a firewall on the path forgets it. So a GET that has no
 * response after five seconds is also sent on a new connection, and the first response counts. A
 * call that is slow by design, or must not run twice, uses {@link #sendDedicated}.
 *
 * <p>Callers give time limits for a fast link, and this class extends them by the round trip to the
 * node ({@link ControlRoundTrips}).
 */
public final class ClusterClient implements AutoCloseable {
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(2);

  private static final Duration REPEAT_AFTER = Duration.ofSeconds(5);
  private static final Duration BODY_SILENCE = Duration.ofSeconds(30);

  /** Round trips of a request on a new connection: TCP, TLS and HTTP. */
  public static final int REQUEST_TRIPS = 3;

  private final ControlRoundTrips roundTrips = new ControlRoundTrips();
  private final Supplier<Object> certificate;
  private final TlsDialer dialer;
  private final Duration repeatAfter;
  private final Set<Socket> dedicated = Collections.newSetFromMap(new WeakHashMap<>());
  private Connections current;

  /** The client from before the last replacement, whose calls may still run. */
  private @Nullable Connections previous;

  private boolean closed;

  private record Connections(Object certificate, ClientsByLimit clients) {}

  /** {@code certificate}: what new connections present; a change makes a new HTTP client. */
  ClusterClient(Supplier<SSLContext> contexts, Supplier<Object> certificate) {
    this(
        new TlsDialer(contexts, CONNECT_LIMIT, TlsDialer.HANDSHAKE_LIMIT),
        REPEAT_AFTER,
        certificate);
  }

  /** The same with other limits, for machines where a handshake takes seconds. */
  ClusterClient(TlsDialer dialer, Duration repeatAfter, Supplier<Object> certificate) {
    this.repeatAfter = repeatAfter;
    this.certificate = certificate;
    this.dialer = dialer;
    this.current = connections(certificate.get());
  }

  private Connections connections(Object presented) {
    return new Connections(
        presented, new ClientsByLimit(dialer.connectLimit(), this::open, System::nanoTime));
  }

  private HttpClient open(Duration connectLimit) {
    return HttpClient.newBuilder()
        .sslContext(dialer.contexts().get())
        .version(HttpClient.Version.HTTP_1_1)
        .connectTimeout(connectLimit)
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

  /** Sets the source of the measured round trip to a control address. It must not block. */
  public void useRoundTrips(Function<String, RoundTrip> source) {
    roundTrips.use(source);
  }

  /** {@code address}: host:port. */
  public RoundTrip roundTrip(String address) {
    return roundTrips.to(address);
  }

  private synchronized void replaceConnections(Object presented) {
    Connections next = connections(presented);
    if (previous != null) {
      previous.clients.all().forEach(HttpClient::shutdown);
    }
    previous = current;
    current = next;
  }

  private synchronized HttpClient http(RoundTrip link) {
    Object now = certificate.get();
    if (!closed && !now.equals(current.certificate)) {
      replaceConnections(now);
    }
    return current.clients.over(closed ? RoundTrip.NONE : link); // opens no client once closed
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
    RoundTrip link = roundTrip(address);
    HttpRequest request =
        request(address, method, target, headers, body, link.extend(limit, REQUEST_TRIPS));
    try {
      return method.equals("GET") ? sendWhile(() -> true, request) : pooled(http(link), request);
    } catch (HttpConnectTimeoutException e) {
      roundTrips.timedOut(address);
      throw e;
    }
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
    RoundTrip link = roundTrip(request.uri().getAuthority());
    HttpClient pool = http(link);
    try (PendingResponse response = new PendingResponse()) {
      if (request.method().equals("GET")) {
        response.start(() -> getOrRepeat(pool, request));
        response.startSpare(
            () -> {
              Thread.sleep(link.extend(repeatAfter, REQUEST_TRIPS));
              return repeat(pool, request);
            });
      } else {
        response.start(() -> pooled(pool, request));
      }
      return response.await(worthWaiting);
    }
  }

  /**
   * Sends a GET like {@link #sendWhile}, but only once, and as a {@link DedicatedGet}: for a
   * response that is slow to begin, or may pause.
   */
  HttpResponse<InputStream> sendDedicated(BooleanSupplier worthWaiting, HttpRequest request)
      throws IOException, InterruptedException {
    try (PendingResponse response = new PendingResponse()) {
      response.start(() -> dedicated(request));
      return response.await(worthWaiting);
    }
  }

  private NodeResponse dedicated(HttpRequest request) throws IOException {
    Socket tcp = new Socket();
    synchronized (this) {
      if (closed) {
        throw new IOException("the client is closed");
      }
      dedicated.add(tcp);
    }
    return DedicatedGet.send(tcp, dial(tcp, request.uri().getAuthority(), TlsDialer.HTTP), request);
  }

  private static NodeResponse pooled(HttpClient pool, HttpRequest request)
      throws IOException, InterruptedException {
    HttpResponse<InputStream> answer =
        pool.send(request, HttpResponse.BodyHandlers.ofInputStream());
    return NodeResponse.of(answer, TimedBody.of(answer.body(), BODY_SILENCE));
  }

  /** The JDK repeats a GET once after a reset, but may take another dead connection for that. */
  private NodeResponse getOrRepeat(HttpClient pool, HttpRequest request)
      throws IOException, InterruptedException {
    try {
      return pooled(pool, request);
    } catch (HttpTimeoutException | SSLHandshakeException e) {
      throw e;
    } catch (IOException e) {
      if (!BusyNodeException.isLikely(e)) {
        throw e;
      }
      return repeat(pool, request);
    }
  }

  /** If a new connection does better than one of the pool, its others are probably dead too. */
  private NodeResponse repeat(HttpClient pool, HttpRequest request) throws IOException {
    NodeResponse response = dedicated(request);
    synchronized (this) {
      if (!closed && current.clients.all().contains(pool)) {
        replaceConnections(current.certificate);
      }
    }
    return response;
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
      SSLSocket tls = dial(tcp, address, TlsDialer.HTTP);
      tls.setSoTimeout((int) roundTrip(address).extend(silence, 2).toMillis());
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
        SSLSocket tls = dial(tcp, authority(), TlsDialer.HTTP);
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
    SSLSocket socket = dial(new Socket(), address, protocol, TlsDialer.HTTP);
    if (protocol.equals(socket.getApplicationProtocol())) {
      return socket;
    }
    socket.close();
    return null;
  }

  private SSLSocket dial(Socket tcp, String address, String... protocols) throws IOException {
    try {
      return dialer.over(roundTrip(address)).open(tcp, address, protocols);
    } catch (SocketTimeoutException e) {
      roundTrips.timedOut(address);
      throw e;
    }
  }

  /** Aborts running calls. */
  @Override
  public synchronized void close() {
    closed = true;
    for (Socket tcp : dedicated) {
      try {
        tcp.close();
      } catch (IOException _) {
        // The descriptor is released all the same.
      }
    }
    current.clients.all().forEach(HttpClient::shutdownNow);
    if (previous != null) {
      previous.clients.all().forEach(HttpClient::shutdownNow);
    }
  }
}
