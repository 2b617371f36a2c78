package io.meshd.daemon.observe.doctor.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SubnetFindingsTest {
  private final TestCluster cluster = TestCluster.of(2);

  private List<String> findings() {
    return SubnetFindings.of("host1", cluster.state()).stream()
        .map(one -> one.result() + " " + one.code() + " " + one.subject() + ": " + one.text())
        .toList();
  }

  @Test
  void ingressFillsUpAndLeavesNewNodeWithoutAddress() {
    cluster.done(
        TestCluster.createService(
            "s", TestCluster.with(TestCluster.spec("web", 250), "vip", TestCluster.port(80, 80))));
    addTasks(0, 224);
    assertEquals(List.of(), findings());

    addTasks(224, 225);
    assertEquals(
        List.of(
            "WARNING subnet_nearly_full network/ingress: network ingress has 25 of 256 addresses free"),
        findings());

    addTasks(225, 250);
    cluster.node(3);
    assertEquals(
        List.of(
            "ERROR subnet_full network/ingress: network ingress has 0 of 256 addresses free, and"
                + " none for host3, whose published ports cannot reach its tasks"),
        findings());
  }

  @Test
  void fullIngressWithoutTasksOnlyChangesTheNewNodesAddress() {
    cluster.done(
        TestCluster.createService(
            "s", TestCluster.with(TestCluster.spec("web", 0), "vip", TestCluster.port(80, 80))));
    IntStream.rangeClosed(3, 253).forEach(cluster::node);

    assertEquals(
        List.of(
            "WARNING subnet_full network/ingress: network ingress has 0 of 256 addresses free, and"
                + " none for host253: tasks see the clients of its published ports come from 248.0.0.0/8"),
        findings());
  }

  private void addTasks(int from, int to) {
    cluster.done(
        new Command.CreateTasks(
            TestCluster.AT,
            "s",
            IntStream.range(from, to)
                .mapToObj(i -> new Command.NewTask("t" + i, i + 1L, "n1", TaskState.RUNNING, null))
                .toList()));
  }
}
