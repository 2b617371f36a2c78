package io.meshd.daemon.cluster.control;

import io.meshd.api.NodeRole;
import io.meshd.daemon.http.PeerAuthorizer;
import io.meshd.daemon.http.RefusalReason;
import io.meshd.daemon.security.CertifiedNode;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * Accepts the certificates of nodes that are in this node's newest state. The certificate alone is
 * not enough: it stays valid for months after its node was removed.
 */
public final class NodeAuthorizer implements PeerAuthorizer {
  private static final int FORBIDDEN = 403;
  private static final int UNAVAILABLE = 503;

  private final Supplier<ClusterState> state;
  private final BooleanSupplier current;

  /**
   * @param state while it is empty, every certificate of the cluster is accepted
   * @param current whether the state is the cluster's newest. If it is, a node that is missing in
   *     it was removed; if not, that node may have joined since.
   */
  public NodeAuthorizer(Supplier<ClusterState> state, BooleanSupplier current) {
    this.state = state;
    this.current = current;
  }

  /** A listener that runs the action when nodes were added, changed or removed. */
  public static StateListener onChange(Runnable action) {
    return new StateListener() {
      private @Nullable PMap<String, NodeRecord> nodes;

      // Successive states share unchanged maps.
      @SuppressWarnings("ReferenceEquality")
      @Override
      public void onState(ClusterState state) {
        if (state.nodes() != nodes) {
          nodes = state.nodes();
          action.run();
        }
      }
    };
  }

  @Override
  public Verdict authorize(X509Certificate certificate) {
    CertifiedNode certified;
    try {
      // A resumed TLS session still presents a certificate that has expired meanwhile.
      certificate.checkValidity();
      certified = CertifiedNode.of(certificate);
    } catch (CertificateExpiredException | CertificateNotYetValidException e) {
      return new Verdict.Refused(
          RefusalReason.CERTIFICATE_EXPIRED,
          FORBIDDEN,
          "the certificate has expired or is not valid yet");
    } catch (CertificateException e) {
      return new Verdict.Refused(
          RefusalReason.CERTIFICATE_FOREIGN, FORBIDDEN, String.valueOf(e.getMessage()));
    }
    ClusterState now = state.get();
    ClusterRecord cluster = now.cluster();
    if (cluster == null) {
      return new Verdict.Member(certified.nodeId(), certified.role().word());
    }
    // swarmkit ca/auth.go
    if (!cluster.id().equals(certified.clusterId())) {
      return new Verdict.Refused(
          RefusalReason.CERTIFICATE_FOREIGN,
          FORBIDDEN,
          "Permission denied: remote certificate not part of organization: " + cluster.id());
    }
    NodeRecord node = now.nodes().get(certified.nodeId());
    if (node == null && !current.getAsBoolean()) {
      return new Verdict.Refused(
          RefusalReason.NOT_A_MEMBER,
          UNAVAILABLE,
          "node %s is not in the responding node's cluster state, which may be outdated"
              .formatted(certified.nodeId()));
    }
    if (node == null) {
      return new Verdict.Refused(
          RefusalReason.NOT_A_MEMBER,
          FORBIDDEN,
          RemovedNodeException.refusalOf(certified.nodeId()));
    }
    boolean manager = node.manager() && certified.role() == NodeRole.MANAGER;
    return new Verdict.Member(
        certified.nodeId(), (manager ? NodeRole.MANAGER : NodeRole.WORKER).word());
  }
}
