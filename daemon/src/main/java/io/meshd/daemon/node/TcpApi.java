package io.meshd.daemon.node;

import io.meshd.api.HostAndPort;
import io.meshd.api.tls.CertifiedKey;
import io.meshd.api.tls.MutualTls;
import io.meshd.api.tls.PemFile;
import io.meshd.api.tls.TlsFiles;
import io.meshd.daemon.host.socket.PortConflict;
import io.meshd.daemon.host.socket.PortHolder;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.observe.doctor.host.TcpApiStatus;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the API over TCP in step with the user's files, which it reads every two seconds. The node
 * works without this listener, so a problem is only reported.
 *
 * <ul>
 *   <li>Without a valid CA the port is closed. If a CA is removed or expires, all connections are
 *       closed, because that is the only way to revoke a client's certificate.
 *   <li>An unusable certificate or key does not replace a working pair: a renewal writes one file
 *       after the other.
 *   <li>An expired certificate is served if there is no other, so that clients see the cause.
 * </ul>
 */
final class TcpApi implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TcpApi.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final ApiServer server;
  private final InetSocketAddress address;
  private final TlsFiles files;
  private final ControlLoop loop;

  private volatile @Nullable MutualTls tls;
  private volatile TcpApiStatus status;

  // Used by the loop only.
  private List<X509Certificate> trusted = List.of();
  private @Nullable CertifiedKey served;
  private List<PemFile> servedFiles = List.of();
  private boolean listening;

  TcpApi(ApiServer server, InetSocketAddress address, TlsFiles files) {
    this.server = server;
    this.address = address;
    this.files = files;
    status = new TcpApiStatus(address.getPort(), null, List.of());
    loop = new ControlLoop("tcp-api", "serve the API over TCP", this::pass).onPlatformThread();
  }

  void start() {
    loop.start();
  }

  TcpApiStatus status() {
    return status;
  }

  private void pass() throws IOException {
    loop.repeatIn(INTERVAL);
    update(Instant.now());
  }

  /** Applies the files as they are now, as far as they are usable. */
  void update(Instant now) throws IOException {
    try {
      apply(now);
      status = new TcpApiStatus(address.getPort(), null, inUse());
    } catch (IOException e) {
      status = new TcpApiStatus(address.getPort(), e.getMessage(), inUse());
      throw e;
    }
  }

  private void apply(Instant now) throws IOException {
    List<X509Certificate> authorities;
    try {
      authorities = PemFile.read(files.ca()).authorities(now);
    } catch (IOException e) {
      server.closeForClients();
      listening = false;
      throw e;
    }
    CertifiedKey before = served;
    IOException problem = null;
    try {
      readKey(now);
    } catch (IOException e) {
      problem = e;
    }
    CertifiedKey key = served;
    if (key != null) {
      if (!key.equals(before) || !authorities.equals(trusted)) {
        use(authorities, key);
      }
      listen();
    }
    if (problem != null) {
      throw problem;
    }
  }

  private void readKey(Instant now) throws IOException {
    CertifiedKey previous = served;
    List<PemFile> read = List.of();
    try {
      read = List.of(PemFile.read(files.cert()), PemFile.read(files.key()));
      CertifiedKey key =
          previous != null && read.equals(servedFiles)
              ? previous
              : CertifiedKey.of(read.getFirst(), read.getLast());
      key.requireForServers();
      if (previous != null) {
        key.requireValid(now);
      }
      served = key;
      servedFiles = read;
      key.requireValid(now);
    } catch (IOException e) {
      throw previous == null || read.equals(servedFiles)
          ? e
          : new IOException(e.getMessage() + "; the previous certificate stays in use", e);
    }
  }

  private void use(List<X509Certificate> authorities, CertifiedKey key) throws IOException {
    tls = new MutualTls(authorities, key);
    if (!authorities.containsAll(trusted)) {
      server.disconnectClients();
    }
    trusted = authorities;
    LOG.info(
        "the API over TCP uses the certificate in {}, valid until {}, and {} CA(s) of {}",
        files.cert(),
        key.chain().getFirst().getNotAfter().toInstant(),
        authorities.size(),
        files.ca());
  }

  private void listen() throws IOException {
    if (listening) {
      return;
    }
    try {
      server.openForClients(address, () -> Objects.requireNonNull(tls).server());
    } catch (IOException e) {
      throw PortConflict.isCauseOf(e) ? portInUse(e) : e;
    }
    listening = true;
    LOG.info(
        "the API listens on {}, for clients with a certificate",
        HostAndPort.join(address.getHostString(), address.getPort()));
  }

  private IOException portInUse(IOException error) {
    int port = address.getPort();
    PortHolder holder = PortHolder.find("tcp", port).orElse(null);
    String remedy;
    if (holder != null && holder.name().equals("dockerd")) {
      remedy = "remove tcp:// from its hosts (daemon.json, or -H in its unit) and restart Docker";
    } else if (holder != null && holder.pid() == ProcessHandle.current().pid()) {
      remedy = "move the published port or the other setting that has it";
    } else {
      return PortConflict.explain(error, port, "api-addr in meshd.yaml", "tcp");
    }
    return new IOException(
        "port %d/tcp is already in use by %s: %s, or choose another port with api-addr in meshd.yaml"
            .formatted(port, holder, remedy),
        error);
  }

  private List<TcpApiStatus.InUse> inUse() {
    List<X509Certificate> chain = served == null ? List.of() : served.chain();
    return Stream.concat(
            chain.stream().map(one -> new TcpApiStatus.InUse(files.cert(), one)),
            trusted.stream().map(one -> new TcpApiStatus.InUse(files.ca(), one)))
        .toList();
  }

  /** Stops following the files. The listener closes with the server. */
  @Override
  public void close() {
    loop.close();
  }
}
