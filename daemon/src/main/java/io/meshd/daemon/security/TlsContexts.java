package io.meshd.daemon.security;

import io.meshd.api.NodeRole;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * TLS 1.3 between the nodes of a cluster, both sides with certificates of its CA. Engines come from
 * the JDK, not from Netty's SslContext: that one refers to classes of OpenSSL, which the JVM would
 * look for in every JAR at each start.
 */
public final class TlsContexts {
  private static final String TLS = "TLSv1.3";
  private static final String HTTP = "http/1.1";
  private static final int RESUMED_SECONDS = 60;

  private TlsContexts() {}

  /**
   * For the server on :2377. Clients need no certificate, because joining nodes have none yet; one
   * that is sent must be of the cluster. The server also sends the root, which joining nodes check.
   *
   * @param protocols further ones besides HTTP (ALPN, RFC 7301). Clients that name none, or {@code
   *     http/1.1}, speak HTTP
   */
  public static Supplier<SSLEngine> server(NodeCredentials credentials, List<String> protocols) {
    SSLContext context = of(credentials, null);
    // A resumed session checks no certificate, so it must not outlive an expired one for long.
    context.getServerSessionContext().setSessionTimeout(RESUMED_SECONDS);
    context.getServerSessionContext().setSessionCacheSize(1024);
    List<String> all = new ArrayList<>(protocols);
    all.add(HTTP);
    return () -> {
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(false);
      engine.setEnabledProtocols(new String[] {TLS});
      engine.setWantClientAuth(true);
      if (!protocols.isEmpty()) {
        engine.setHandshakeApplicationProtocolSelector((_, offered) -> choice(all, offered));
      }
      return engine;
    };
  }

  /** The first of our protocols that the client offers, or "" (none) instead of a refusal. */
  private static String choice(List<String> ours, List<String> offered) {
    return ours.stream().filter(offered::contains).findFirst().orElse("");
  }

  /** Makes the client side of connections between managers, which speak this protocol (ALPN). */
  public static Supplier<SSLEngine> managerToManager(NodeCredentials credentials, String protocol) {
    SSLContext context = clientOfManagers(credentials);
    return () -> {
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(true);
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setProtocols(new String[] {TLS});
      parameters.setApplicationProtocols(new String[] {protocol});
      engine.setSSLParameters(parameters);
      return engine;
    };
  }

  /** For a node's calls to managers: sends its certificate, trusts only managers of the cluster. */
  public static SSLContext clientOfManagers(NodeCredentials credentials) {
    return of(credentials, NodeRole.MANAGER);
  }

  /** For a node's calls to any node of the cluster. */
  public static SSLContext clientOfNodes(NodeCredentials credentials) {
    return of(credentials, null);
  }

  private static SSLContext of(NodeCredentials credentials, @Nullable NodeRole required) {
    try {
      return context(
          new KeyManager[] {credentials.keyManager()},
          new ClusterTrust(
              credentials::roots,
              ClusterTrust.subjectPart(credentials.certificate(), "O"),
              required));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the node's key cannot be used for TLS", e);
    }
  }

  /** For joining: sends no certificate, trusts a manager whose root matches the token. */
  public static SSLContext joining(JoinToken token) {
    try {
      return context(new KeyManager[0], new JoinTrust(token));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM does not support TLS 1.3", e);
    }
  }

  private static SSLContext context(KeyManager[] keys, TrustManager trust)
      throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance(TLS);
    context.init(keys, new TrustManager[] {trust}, null);
    return context;
  }

  /** The node ID in the other side's certificate, or null without one. */
  public static @Nullable String peerId(SSLSession session) {
    CertifiedNode peer = peer(session);
    return peer == null ? null : peer.nodeId();
  }

  /** The node of the other side's certificate, or null without one. */
  public static @Nullable CertifiedNode peer(SSLSession session) {
    X509Certificate certificate = peerCertificate(session);
    try {
      return certificate == null ? null : CertifiedNode.of(certificate);
    } catch (CertificateException _) {
      return null;
    }
  }

  /** When the other side's certificate expires, or null without one. */
  public static @Nullable Instant peerExpiry(SSLSession session) {
    X509Certificate certificate = peerCertificate(session);
    return certificate == null ? null : certificate.getNotAfter().toInstant();
  }

  private static @Nullable X509Certificate peerCertificate(SSLSession session) {
    try {
      return session.getPeerCertificates()[0] instanceof X509Certificate certificate
          ? certificate
          : null;
    } catch (SSLPeerUnverifiedException _) {
      return null;
    }
  }
}
