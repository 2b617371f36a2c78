package io.meshd.daemon.cluster.certs;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.cluster.command.AuditLines;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.rest.TestSwarm;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class AuthorityRotationTest {
  @Test
  void endOfRotationLeavesAuditLine() {
    ClusterCa ca = ClusterCa.create();
    Authority old = new Authority(ca.rootPem(), ca.keyPem(), null);
    TestCluster cluster = TestCluster.of(0, old);
    ClusterRecord record = Objects.requireNonNull(cluster.state().cluster());
    cluster.done(
        new Command.RotateAuthority(
            TestCluster.AT, record.version(), AuthorityRotation.next(old, null, null)));
    Proposer leading = TestSwarm.leader(cluster).proposer();

    try (AuditLines audit = new AuditLines();
        AuthorityRotation rotation = new AuthorityRotation(() -> leading)) {
      rotation.start();

      await().atMost(Duration.ofMinutes(1)).until(() -> !audit.all().isEmpty());
      assertEquals(
          List.of("accepted verb=finish kind=ca id=" + record.id() + " by=leader"), audit.all());
    }
  }
}
