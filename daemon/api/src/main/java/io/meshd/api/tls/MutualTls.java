package io.meshd.api.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * One side of connections on which both sides must present a certificate of the given CAs. Like
 * dockerd, it speaks TLS 1.3, and TLS 1.2 with ECDHE and AEAD ciphers (docker/go-connections,
 * tlsconfig/config.go).
 */
public final class MutualTls {
  /** A resumed session checks no certificate, so it must not outlive an expired one for long. */
  private static final int RESUMED_SECONDS = 60;

  private static final String CIPHER_SUITES = "TLS_(ECDHE_.*_WITH_)?(AES_..._GCM|CHACHA20)_.*";

  private final SSLContext context;
  private final String[] cipherSuites;

  public MutualTls(List<X509Certificate> authorities, CertifiedKey own) throws IOException {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (X509Certificate authority : authorities) {
        store.setCertificateEntry("ca" + store.size(), authority);
      }
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      PKIXBuilderParameters paths = new PKIXBuilderParameters(store, null);
      paths.setRevocationEnabled(false);
      paths.addCertPathChecker(new RootNameConstraints(authorities));
      trust.init(new CertPathTrustManagerParameters(paths));
      context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {new OnlyKey(own)}, trust.getTrustManagers(), null);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot set up TLS: " + e.getMessage(), e);
    }
    context.getServerSessionContext().setSessionTimeout(RESUMED_SECONDS);
    context.getServerSessionContext().setSessionCacheSize(1024);
    cipherSuites =
        Arrays.stream(context.getDefaultSSLParameters().getCipherSuites())
            .filter(suite -> suite.matches(CIPHER_SUITES))
            .toArray(String[]::new);
  }

  /** The server's side of a new connection. */
  public SSLEngine server() {
    SSLParameters parameters = parameters();
    parameters.setNeedClientAuth(true);
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(false);
    engine.setSSLParameters(parameters);
    return engine;
  }

  /** Runs the client's handshake. The server's certificate must have the name or address. */
  public SSLSocket client(Socket connected, String host) throws IOException {
    SSLParameters parameters = parameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    SSLSocket socket =
        (SSLSocket)
            context.getSocketFactory().createSocket(connected, host, connected.getPort(), true);
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  private SSLParameters parameters() {
    return new SSLParameters(cipherSuites, new String[] {"TLSv1.3", "TLSv1.2"});
  }

  /** Offers the key whichever CAs the peer names, so that the peer can tell why it refuses. */
  private static final class OnlyKey extends X509ExtendedKeyManager {
    private static final String ALIAS = "own";

    private final CertifiedKey own;

    OnlyKey(CertifiedKey own) {
      this.own = own;
    }

    private @Nullable String aliasFor(String... keyTypes) {
      return Arrays.asList(keyTypes).contains(own.key().getAlgorithm()) ? ALIAS : null;
    }

    @Override
    public @Nullable String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      return aliasFor(types);
    }

    @Override
    public @Nullable String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      return aliasFor(type);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        String type, Principal[] issuers, SSLEngine engine) {
      return aliasFor(type);
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return own.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return own.key();
    }
  }
}
