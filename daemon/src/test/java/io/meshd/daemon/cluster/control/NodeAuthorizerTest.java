package io.meshd.daemon.cluster.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.meshd.api.NodeRole;
import io.meshd.daemon.http.PeerAuthorizer.Verdict;
import io.meshd.daemon.http.RefusalReason;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.state.TestCluster;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Certificates of a trusted CA, in a cluster with the manager n1 and the worker n2. */
final class NodeAuthorizerTest {
  private final ClusterCa ca = ClusterCa.create();
  private final NodeAuthorizer authorizer =
      new NodeAuthorizer(TestCluster.of(2)::state, () -> true);

  private Verdict verdict(String node, NodeRole role, String cluster) {
    return authorizer.authorize(
        ca.issue(NodeKeys.generate().getPublic(), node, role, cluster, Duration.ofDays(1)));
  }

  private static void assertForeign(Verdict verdict) {
    assertEquals(
        RefusalReason.CERTIFICATE_FOREIGN,
        assertInstanceOf(Verdict.Refused.class, verdict).reason());
  }

  @Test
  void managerNeedsTheRoleInCertificateAndState() {
    assertEquals(new Verdict.Member("n1", "manager"), verdict("n1", NodeRole.MANAGER, "cluster"));
    assertEquals(new Verdict.Member("n1", "worker"), verdict("n1", NodeRole.WORKER, "cluster"));
    assertEquals(new Verdict.Member("n2", "worker"), verdict("n2", NodeRole.MANAGER, "cluster"));
  }

  @Test
  void refusesNodeOfAnotherClusterWithTheSameCa() {
    assertForeign(verdict("n1", NodeRole.MANAGER, "other"));
  }

  @Test
  void refusesCertificateThatNamesNoNode() {
    assertForeign(authorizer.authorize(ca.root()));
  }
}
