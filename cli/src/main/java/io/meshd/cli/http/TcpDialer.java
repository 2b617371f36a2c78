package io.meshd.cli.http;

import io.meshd.api.HostAndPort;
import io.meshd.api.http.HttpWire;
import io.meshd.api.tls.MutualTls;
import io.meshd.api.tls.TlsFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilderException;
import java.time.Instant;
import java.util.Map;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/**
 * Connects to a daemon's {@code api-addr}, always with mutual TLS. The files are those of Docker's
 * client (docker/cli, cli/flags/options.go), and are read at the first connection.
 */
final class TcpDialer implements HttpWire.Dialer {
  private static final int DEFAULT_PORT = 2376;

  /** Time to connect, and for each response during the handshake. */
  private static final int CONNECT_MILLIS = 30_000;

  private final String host;
  private final int port;
  private final TlsFiles files;
  private @Nullable MutualTls tls;

  private TcpDialer(String host, int port, Path directory) {
    this.host = host;
    this.port = port;
    files =
        new TlsFiles(
            directory.resolve("ca.pem"),
            directory.resolve("cert.pem"),
            directory.resolve("key.pem"));
  }

  /** Returns null unless {@code address} is {@code HOST} or {@code HOST:PORT}. */
  static HttpWire.@Nullable Dialer of(String address, Map<String, String> environment) {
    if (!address.matches("([\\w.-]+|\\[[\\w:.%-]+])(:[0-9]{1,5})?/?")) {
      return null;
    }
    HostAndPort parts = HostAndPort.parse(address.replace("/", ""));
    int port = parts.port() == null ? DEFAULT_PORT : parts.portNumber();
    return port < 1 || port > 0xffff
        ? null
        : new TcpDialer(parts.host(), port, directory(environment));
  }

  private static Path directory(Map<String, String> environment) {
    for (String variable : new String[] {"DOCKER_CERT_PATH", "DOCKER_CONFIG"}) {
      String value = environment.getOrDefault(variable, "");
      if (!value.isEmpty()) {
        return Path.of(value);
      }
    }
    String home = environment.getOrDefault("HOME", "");
    return Path.of(home.isEmpty() ? System.getProperty("user.home") : home, ".docker");
  }

  @Override
  public String authority() {
    return HostAndPort.join(host, port);
  }

  @Override
  public HttpWire connect() throws IOException {
    MutualTls client = tls();
    Socket tcp = connectTcp();
    try {
      tcp.setTcpNoDelay(true);
      keepAlive(tcp);
      tcp.setSoTimeout(CONNECT_MILLIS);
      SSLSocket socket = client.client(tcp, host);
      tcp.setSoTimeout(0);
      return new HttpWire(
          socket.getInputStream(), socket.getOutputStream(), socket::shutdownOutput, tcp);
    } catch (IOException e) {
      tcp.close();
      throw explained(e);
    }
  }

  /** Ends a stream such as logs a minute after its daemon has vanished; Linux waits two hours. */
  private static void keepAlive(Socket tcp) throws IOException {
    tcp.setKeepAlive(true);
    tcp.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, 30);
    tcp.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, 10);
    tcp.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, 3);
  }

  /** Tries each address of the host. */
  private Socket connectTcp() throws IOException {
    IOException failure = new IOException("the host has no address");
    for (InetAddress address : InetAddress.getAllByName(host)) {
      Socket tcp = new Socket();
      try {
        tcp.connect(new InetSocketAddress(address, port), CONNECT_MILLIS);
        return tcp;
      } catch (IOException e) {
        tcp.close();
        failure = e;
      }
    }
    throw failure;
  }

  private synchronized MutualTls tls() throws IOException {
    if (tls == null) {
      try {
        tls = files.load(Instant.now());
      } catch (IOException e) {
        throw new IOException(
            e.getMessage()
                + " (DOCKER_CERT_PATH names the directory with ca.pem, cert.pem and key.pem)",
            e);
      }
    }
    return tls;
  }

  private IOException explained(IOException e) {
    if (!(e instanceof SSLException) || !(e.getCause() instanceof GeneralSecurityException)) {
      return e;
    }
    Throwable cause = e;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return new IOException(
        cause instanceof CertPathBuilderException
            ? "its certificate is not signed by a CA in " + files.ca()
            : "its certificate is not accepted: " + cause.getMessage(),
        e);
  }
}
