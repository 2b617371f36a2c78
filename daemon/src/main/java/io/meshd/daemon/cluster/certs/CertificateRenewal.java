package io.meshd.daemon.cluster.certs;

import com.google.common.collect.Comparators;
import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.security.RenewalTime;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews a node's certificate, with a new key, before half of its life is over ({@link
 * RenewalTime}), or at once when the cluster changes to another root. Stores both before using
 * them. While no manager signs, it tries again with the old certificate in use.
 *
 * <p>A certificate that was issued while the clock was ahead opens no connection once the clock is
 * right, so the node returns to its previous one. The only manager can also issue itself another.
 * One of several must not: if its clock is behind instead, it would get an expired one.
 */
public final class CertificateRenewal implements StateListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateRenewal.class);

  /** Longest wait without a look at the clock, which may be set meanwhile. */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  private static final Duration SHORTEST_PAUSE = Duration.ofSeconds(1);
  private static final Duration LONGEST_PAUSE = Duration.ofHours(1);

  /** Pause between tries while a replacement of the CA waits for this node. */
  private static final Duration AWAITED_PAUSE = Duration.ofSeconds(2);

  private static final int TRIES_PER_LIFE = 20;

  private final NodeCredentials credentials;
  private final Issuer issuer;
  private final Store store;
  private final boolean manager;
  private Duration life = Duration.ofNanos(ClusterRecord.DEFAULT_CERT_EXPIRY);
  private RenewalHold hold = new RenewalHold(Instant.now(), System.nanoTime());
  private boolean onlyManager;
  private final ControlLoop loop =
      new ControlLoop("certificate-renewal", "renew the node certificate", this::renewIfDue)
          .when(this::validityChanged);

  /** Whether the certificate was valid at the end of the last pass. */
  private volatile boolean wasValid;

  /** Signs a certificate request, PKCS #10 as PEM. */
  @FunctionalInterface
  public interface Issuer {
    X509Certificate sign(String request) throws IOException, InterruptedException;
  }

  /** Stores key and certificate on disk. */
  @FunctionalInterface
  public interface Store {
    void keep(PrivateKey key, X509Certificate certificate) throws IOException;
  }

  public CertificateRenewal(NodeCredentials credentials, Issuer issuer, Store store) {
    this.credentials = credentials;
    this.issuer = issuer;
    this.store = store;
    this.manager = NodeCredentials.roleOf(credentials.certificate()) == NodeRole.MANAGER;
  }

  /** When the renewal of a certificate is due, in a cluster with this state. */
  public static Instant dueAt(X509Certificate certificate, ClusterState state) {
    ClusterRecord cluster = state.cluster();
    return RenewalTime.of(
        certificate,
        cluster == null
            ? Duration.ofNanos(ClusterRecord.DEFAULT_CERT_EXPIRY)
            : cluster.certificateLife());
  }

  public void start() {
    loop.start();
  }

  /** Notices a changed lifetime or root. */
  @Override
  public synchronized void onState(ClusterState state) {
    onlyManager =
        manager && state.nodes().values().stream().filter(NodeRecord::manager).count() == 1;
    ClusterRecord cluster = state.cluster();
    if (cluster != null
        && (!cluster.certificateLife().equals(life) || !credentials.ofNewestRoot())) {
      life = cluster.certificateLife();
      hold = new RenewalHold(Instant.now(), System.nanoTime()); // an operator asks for the renewal

      loop.wake();
    }
  }

  private void renewIfDue() throws IOException, InterruptedException {
    Duration left = untilDue();
    try {
      if (!left.isPositive()) {
        renew();
      }
    } finally {
      wasValid = credentials.invalidity().isEmpty();
      loop.repeatIn(left.isPositive() ? Comparators.min(left, CHECK_INTERVAL) : pause());
    }
  }

  private boolean validityChanged() {
    return wasValid != credentials.invalidity().isEmpty();
  }

  /** The time until a renewal is due; zero or less if it is. */
  private synchronized Duration untilDue() {
    if (!credentials.ofNewestRoot()
        || credentials.fallback() != null
        || (onlyManager && credentials.isFromFuture())) {
      return Duration.ZERO;
    }
    X509Certificate certificate = credentials.certificate();
    return hold.holds(Instant.now(), System.nanoTime(), certificate.getNotAfter().toInstant())
        ? CHECK_INTERVAL
        : Duration.between(Instant.now(), RenewalTime.of(certificate, life));
  }

  private void renew() throws IOException, InterruptedException {
    try {
      NodeCredentials.Certified fallback = credentials.fallback();
      if (fallback != null) {
        store.keep(fallback.key(), fallback.certificate());
        credentials.renew(fallback.key(), fallback.certificate());
        LOG.warn("the clock was changed: returned to the previous node certificate");
        return;
      }
      KeyPair keys = NodeKeys.generate();
      X509Certificate certificate = issuer.sign(NodeKeys.request(keys));
      credentials.check(keys, certificate);
      store.keep(keys.getPrivate(), certificate);
      credentials.renew(keys.getPrivate(), certificate);
      LOG.info(
          "renewed the node certificate, valid until {}", certificate.getNotAfter().toInstant());
    } catch (IOException e) {
      Instant expiry = credentials.certificate().getNotAfter().toInstant();
      throw new IOException("%s (it is valid until %s)".formatted(ErrorText.of(e), expiry), e);
    }
  }

  /** The pause between renewals, also after a success, as the nodes' clocks differ. */
  private synchronized Duration pause() {
    Duration longest = credentials.ofNewestRoot() ? LONGEST_PAUSE : AWAITED_PAUSE;
    return Comparators.min(
        Comparators.max(life.dividedBy(TRIES_PER_LIFE), SHORTEST_PAUSE), longest);
  }

  @Override
  public void close() {
    loop.stop();
  }
}
