package io.meshd.daemon.state.machine;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A service whose update has removed a network that its tasks still have. */
class RemovedNetworksTest {
  private final TestCluster cluster = TestCluster.of(1);
  private Services.VirtualIp before;

  @BeforeEach
  void movedService() {
    cluster.done(TestCluster.createNetwork("old", "old"));
    cluster.done(TestCluster.createNetwork("new", "new"));
    cluster.done(TestCluster.createService("db", spec("db", 1, "old")));
    before = cluster.service("db").virtualIps().getFirst();
    cluster.tasks("db", "n1", "t1");
    cluster.report(TaskState.RUNNING, "t1");
    cluster.done(cluster.update("db", spec("db", 1, "new")));
  }

  private List<String> networks() {
    return cluster.service("db").virtualIps().stream().map(Services.VirtualIp::networkId).toList();
  }

  @Test
  void virtualIpStaysUntilLastTaskThereHasEnded() {
    cluster.done(cluster.update("db", spec("db", 2, "new")));
    assertEquals(List.of("new", "old"), networks());
    assertEquals(before, cluster.service("db").virtualIps().getLast());
    assertEquals(
        List.of("new"),
        cluster.service("db").ownVirtualIps().stream().map(vip -> vip.networkId()).toList());
    cluster.tasks("db", "n1", "t2");
    cluster.done(new Command.SetDesiredState(AT, List.of("t1"), TaskState.SHUTDOWN));
    assertEquals(List.of("new", "old"), networks());
    cluster.report(TaskState.SHUTDOWN, "t1");
    assertEquals(List.of("new"), networks());
  }

  @Test
  void othersNeverGetTheVirtualIp() {
    for (int i = 0; i < 300; i++) {
      String name = "s" + i;
      cluster.done(TestCluster.createService(name, spec(name, 1, "old")));
      assertNotEquals(before, cluster.service(name).virtualIps().getFirst());
      cluster.done(new Command.RemoveService(AT, name));
    }
  }

  @Test
  void rollbackRestoresTheVirtualIp() {
    long version = cluster.service("db").version();
    cluster.done(
        new Command.UpdateService(
            AT, "db", version, spec("db", 1, "old"), FixedText.ROLLBACK_BY_USER.text()));
    assertEquals(List.of(before), cluster.service("db").virtualIps());
  }

  @Test
  void removalOfTheNetworkFreesTheVirtualIp() {
    assertEquals(
        "network old is in use by task t1", cluster.refusal(new Command.RemoveNetwork(AT, "old")));
    cluster.done(new Command.SetDesiredState(AT, List.of("t1"), TaskState.SHUTDOWN));
    cluster.done(new Command.RemoveNetwork(AT, "old"));
    assertEquals(List.of("new"), networks());
  }
}
