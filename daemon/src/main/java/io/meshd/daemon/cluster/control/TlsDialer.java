package io.meshd.daemon.cluster.control;

import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.time.Duration;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Opens TLS connections to other nodes' :2377.
 *
 * @param contexts the context for the next connection
 * @param connectLimit time for TCP's part
 * @param handshakeLimit the longest silence of the other node during the TLS handshake
 */
public record TlsDialer(
    Supplier<SSLContext> contexts, Duration connectLimit, Duration handshakeLimit) {
  /** HTTP/1.1 in ALPN. */
  public static final String HTTP = "http/1.1";

  public static final Duration HANDSHAKE_LIMIT = Duration.ofSeconds(4);

  /** The same with limits for that link. */
  TlsDialer over(RoundTrip link) {
    return new TlsDialer(contexts, link.extend(connectLimit, 1), link.extend(handshakeLimit, 1));
  }

  /**
   * Connects {@code tcp} and begins TLS on it.
   *
   * @param address host:port
   * @param protocols names in ALPN, the preferred one first
   * @throws ConnectException when there is no way to the other node or nobody listens, as the JDK's
   *     HTTP client does
   * @throws BusyNodeException when the handshake is not answered, or broken off
   * @throws IOException after it has closed {@code tcp}
   */
  public SSLSocket open(Socket tcp, String address, String... protocols) throws IOException {
    try {
      URI uri = uri(address, "");
      if (uri.getHost() == null || uri.getPort() < 1 || uri.getPort() > 65_535) {
        throw new IOException(
            "invalid address " + address + ": expected HOST:PORT, with a port from 1 to 65535");
      }
      connect(tcp, new InetSocketAddress(uri.getHost(), uri.getPort()));
      tcp.setTcpNoDelay(true);
      tcp.setSoTimeout((int) handshakeLimit.toMillis());
      SSLSocket socket =
          (SSLSocket)
              contexts
                  .get()
                  .getSocketFactory()
                  .createSocket(tcp, uri.getHost(), uri.getPort(), true);
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(protocols);
      socket.setSSLParameters(parameters);
      shakeHands(socket);
      return socket;
    } catch (IOException | RuntimeException e) {
      tcp.close();
      throw e;
    }
  }

  private void connect(Socket socket, InetSocketAddress address) throws IOException {
    try {
      socket.connect(address, (int) connectLimit.toMillis());
    } catch (SocketException e) {
      ConnectException refused = new ConnectException(e.getMessage());
      refused.initCause(e);
      throw refused;
    }
  }

  private static void shakeHands(SSLSocket socket) throws IOException {
    try {
      socket.startHandshake();
    } catch (IOException e) {
      throw BusyNodeException.isLikely(e)
          ? new BusyNodeException("the TLS handshake was aborted: " + ErrorText.of(e))
          : e;
    }
  }

  static URI uri(String address, String target) throws IOException {
    try {
      return URI.create("https://" + address + target);
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid address: " + address);
    }
  }
}
