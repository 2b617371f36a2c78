package io.meshd.daemon.cluster.certs;

import io.meshd.api.Nodes;
import io.meshd.daemon.cluster.command.AuditedProposer;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.WhileLeading;
import io.meshd.daemon.cluster.control.Authorities;
import io.meshd.daemon.cluster.control.SelfDescription;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.JoinToken;
import io.meshd.daemon.security.Pem;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the cluster's CA without interruption, as swarmkit's ca/reconciler.go does:
 *
 * <pre>
 *   1. The state gets the new root beside the old one, with its key signed by the old.
 *   2. Every node trusts both roots                                 {@link AuthorityFollower}
 *   3. Every node gets a certificate of the new root                {@link CertificateRenewal}
 *   4. Every node reports that                                      {@link SelfDescription}
 *   5. The leader makes the new root the only one, with new join tokens (this class).
 *   6. Every node trusts only the new root.
 * </pre>
 *
 * Step 5 waits for every node, also for one that is down. A node that will not come back has to be
 * removed.
 */
public final class AuthorityRotation implements StateListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuthorityRotation.class);

  private final WhileLeading proposer;
  private final ControlLoop loop =
      new ControlLoop("authority-rotation", "finish the CA rotation", this::finish).quiet();

  /** {@code proposer}: null while this node does not lead. */
  public AuthorityRotation(WhileLeading proposer) {
    this.proposer = proposer;
  }

  /**
   * Prepares the CA that is to replace the present one.
   *
   * @param old as in the state, with its key
   * @param certificate PEM, with its {@code key}; null to create a new CA
   * @throws ApiException 400 with a complete sentence when certificate or key cannot be used
   */
  public static Authority.Next next(
      Authority old, @Nullable String certificate, @Nullable String key) {
    String oldKey = old.key();
    if (oldKey == null) {
      throw new ApiException(500, "this node does not have the cluster's CA key");
    }
    try {
      ClusterCa signing = ClusterCa.of(old.root(), oldKey);
      ClusterCa next;
      if (certificate == null) {
        next = ClusterCa.create();
      } else if (key == null) {
        throw new ApiException(400, "a CA certificate requires the matching key: add --ca-key");
      } else {
        next = ClusterCa.given(certificate, key);
      }
      return new Authority.Next(next.rootPem(), next.keyPem(), Pem.of(signing.crossSign(next)));
    } catch (IOException e) {
      throw new ApiException(400, "invalid CA: " + e.getMessage());
    }
  }

  @Override
  public void onState(ClusterState state) {
    if (isComplete(state)) {
      loop.wake();
    }
  }

  public void start() {
    loop.start();
  }

  /** Continues the last leader's replacement; call it when this manager has become the leader. */
  public void lead() {
    loop.wake();
  }

  private static boolean isComplete(ClusterState state) {
    ClusterRecord cluster = state.cluster();
    Authority authority = cluster == null ? null : cluster.authority();
    Authority.Next next = authority == null ? null : authority.next();
    if (next == null) {
      return false;
    }
    String issuer = Authorities.info(next.root(), next.root()).certIssuerPublicKey();
    return state.nodes().values().stream()
        .filter(node -> !node.is(NodeCondition.LEFT))
        .map(node -> node.description().tlsInfo())
        .allMatch(info -> info != null && info.certIssuerPublicKey().equals(issuer));
  }

  /** Finishes a replacement that every node is ready for. */
  private void finish() throws IOException {
    Proposer leading = proposer.find();
    ClusterState state = leading == null ? ClusterState.empty() : leading.state();
    ClusterRecord cluster = state.cluster();
    if (leading == null || cluster == null || !isComplete(state)) {
      return;
    }
    ClusterCa ca = Authorities.signing(state);
    AuditedProposer.byLeader(leading)
        .commit(
            new Command.FinishAuthority(
                Instant.now().toString(),
                cluster.version(),
                JoinToken.create(ca.root()).toString(),
                JoinToken.create(ca.root()).toString()));
    LOG.info("finished the CA rotation: all nodes have a certificate from the new CA");
  }

  /** The CA and issuer that every node reports once the replacement is complete. */
  public static Nodes.TlsInfo wanted(Authority authority) {
    Authority.Next next = authority.next();
    String root = next == null ? authority.root() : next.root();
    return Authorities.info(root, root);
  }

  @Override
  public void close() {
    loop.stop();
  }
}
