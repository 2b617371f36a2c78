package io.meshd.daemon.cluster.certs;

import io.meshd.daemon.cluster.control.Authorities;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.TrustedRoots;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import java.io.IOException;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this node trust the CAs in the state: stores them on disk first, then uses them for every
 * handshake. Must receive each state before {@link CertificateRenewal} does.
 *
 * <p>After a restart the state may be older than the node's certificate. The CA in it may have been
 * replaced since, and a node that trusted it again would reach no other node to learn that.
 */
public final class AuthorityFollower implements StateListener {
  private static final Logger LOG = LoggerFactory.getLogger(AuthorityFollower.class);

  private final NodeCredentials credentials;
  private final Store store;

  /** The CA that this node adopted last. Comparing it avoids reading its certificates again. */
  private volatile @Nullable Authority followed;

  /** Stores the trusted roots on disk. */
  @FunctionalInterface
  public interface Store {
    void keep(TrustedRoots roots) throws IOException;
  }

  public AuthorityFollower(NodeCredentials credentials, Store store) {
    this.credentials = credentials;
    this.store = store;
  }

  /** Whether {@link #onState} has something to do, which may include a write to disk. */
  public boolean hasNews(ClusterState state) {
    ClusterRecord cluster = state.cluster();
    Authority authority = cluster == null ? null : cluster.authority();
    return authority != null && !authority.equals(followed);
  }

  @Override
  public void onState(ClusterState state) {
    ClusterRecord cluster = state.cluster();
    Authority authority = cluster == null ? null : cluster.authority();
    if (authority == null || authority.equals(followed)) {
      return;
    }
    try {
      TrustedRoots roots = Authorities.roots(authority);
      if (isReplaced(roots)) {
        LOG.info(
            "ignoring an outdated CA in the cluster state: it was replaced before this node's"
                + " certificate was issued");
      } else if (!roots.equals(credentials.roots())) {
        store.keep(roots);
        credentials.trust(roots);
        LOG.info(
            authority.next() == null
                ? "trusting the cluster's CA"
                : "CA rotation in progress: trusting both the old and the new CA");
      }
      followed = authority;
    } catch (IOException e) {
      LOG.error("cannot use the CA in the cluster state: {}", e.getMessage());
    }
  }

  /**
   * Whether these roots are older than those that the node trusts, which signed its certificate.
   */
  private boolean isReplaced(TrustedRoots roots) {
    X509Certificate own = credentials.certificate();
    return !roots.haveIssued(own) && credentials.roots().haveIssued(own);
  }
}
