package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Replicas that bind to {@code hostname -i} must get addresses of one network. */
@SharesCluster(SharesCluster.Shape.DOCKER)
class ReplicaHostnamesTest {
  @Test
  void allReplicasHaveTheirHostnameOnOneNetwork() {
    try (Cluster cluster = Cluster.shared(ReplicaHostnamesTest.class)) {
      ServiceCommands services = new ServiceCommands(cluster);
      List.of("one", "two", "three").forEach(cluster::createNetwork);
      cluster.sh(
          "n1",
          """
          meshctl service create -d --no-resolve-image --init --name member --replicas 9 \
            --network one --network two --network three busybox sleep 100000
          """);
      List<String> subnets =
          services.awaitRunning("member", 9).stream()
              .map(task -> services.sh(task, "hostname -i | cut -d. -f1-3"))
              .distinct()
              .toList();
      assertEquals(1, subnets.size(), subnets.toString());
    }
  }
}
