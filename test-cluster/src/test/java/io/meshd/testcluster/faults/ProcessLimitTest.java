package io.meshd.testcluster.faults;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** A pids cgroup denies a worker's daemon every new thread and process for a while. */
@LongTier
final class ProcessLimitTest {
  @Test
  void nodeKeepsForwardingAndHeals() throws IOException {
    try (Cluster cluster = Cluster.up(ProcessLimitTest.class, "--nodes", "2")) {
      ServiceCommands services = new ServiceCommands(cluster);
      cluster.createNetwork("net");
      services.startIdle("near", "--network=net", "--constraint=node.hostname==n1");
      services.startIdle("old", "--network=net", "--constraint=node.hostname==n2");
      Task near = services.awaitTask("near");
      Task old = services.awaitTask("old");
      String address = services.address(old, "eth0");

      try (ProcessLimit limit = ProcessLimit.of(cluster, "n2")) {
        services.startIdle("new", "--network=net", "--constraint=node.hostname==n2");
        await().until(() -> limit.refusals() >= 5);
        services.sh(near, "ping -c1 -w60 " + address);
      }

      Task created = services.awaitTask("new");
      services.sh(near, "ping -c1 -w60 " + services.address(created, "eth0"));
      assertEquals(old.id(), services.awaitTask("old").id());
    }
  }

  @Test
  void containerThatDiesMeanwhileIsReplaced() throws IOException {
    try (Cluster cluster = Cluster.up(ProcessLimitTest.class, "--nodes", "1", "--docker")) {
      cluster.sh(
          "n1",
          "meshctl service create -q --name db --no-resolve-image --init busybox sleep 1000000");
      String dead = cluster.engine("n1", "ps", "-q").orFail().strip();
      try (ProcessLimit limit = ProcessLimit.of(cluster, "n1")) {
        cluster.engine("n1", "kill", dead).orFail();
        long before = limit.refusals();
        await().until(() -> limit.refusals() >= before + 5);
      }
      await().until(() -> !cluster.engine("n1", "ps", "-q").orFail().isBlank());
      new ServiceCommands(cluster).awaitConverged("db");
    }
  }
}
