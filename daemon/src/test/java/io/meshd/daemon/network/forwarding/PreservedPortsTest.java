package io.meshd.daemon.network.forwarding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.host.link.ReplyRoutes.Port;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.reconcile.LeaderState;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PreservedPortsTest {
  private final LeaderState cluster = new LeaderState();
  private final PreservedPorts ports = new PreservedPorts();
  private boolean uninformed;

  @Test
  void removedPortStaysWhileResetsAreSent() {
    publish(port("tcp", 80, "preserve"), port("udp", 53, "preserve"), port("tcp", 81, null));
    assertEquals(Set.of(new Port("tcp", 80), new Port("udp", 53)), at(0));
    publish(port("udp", 53, "preserve"));
    assertEquals(Set.of(new Port("tcp", 80), new Port("udp", 53)), at(3));
    assertEquals(Set.of(new Port("udp", 53)), at(4));
    publish(port("tcp", 80, "preserve"));
    assertEquals(Set.of(new Port("tcp", 80), new Port("udp", 53)), at(5));
    publish();
    assertEquals(Set.of(), at(9));
    assertEquals(Set.of(), ports.ofService("another"));
    assertEquals(Set.of(), ports.ofService(null));
  }

  @ParameterizedTest
  @ValueSource(strings = {"snat", "overlay"})
  void portStaysForANodeThatMayNotKnowItsNewMode(String mode) {
    Set<Port> kept = Set.of(new Port("tcp", 80));
    publish(port("tcp", 80, "preserve"));
    assertEquals(kept, at(0));
    publish(port("tcp", 80, mode));
    assertEquals(kept, at(20), "the managers have not noticed the node yet");
    uninformed = true;
    assertEquals(kept, at(100));
    uninformed = false;
    assertEquals(kept, at(120));
    assertEquals(Set.of(), at(130));
    uninformed = true;
    assertEquals(Set.of(), at(140));
  }

  @Test
  void uninformedNodeKeepsNoPortThatNowRefusesMore() {
    uninformed = true;
    long seconds = 0;
    for (Services.PortConfig next :
        List.of(
            port("udp", 80, "snat"),
            port("tcp", 80, "proxy-v2"),
            new Services.PortConfig(null, "tcp", 80, 8080, "host"),
            new Services.PortConfig(null, "tcp", 80, 9090, "ingress"),
            new Services.PortConfig(
                null, "tcp", 80, 8080, "ingress", null, "snat", List.of("192.0.2.0/24"), null))) {
      publish(port("tcp", 80, "preserve"));
      assertEquals(Set.of(new Port("tcp", 80)), at(seconds));
      publish(next);
      seconds += 4;
      assertEquals(Set.of(), at(seconds), next.toString());
    }
  }

  @Test
  void portOfTasksBeforeAnUpdateStaysUntilTheyHaveEnded() {
    TestCluster updated = TestCluster.of(1);
    updated.done(TestCluster.createService("web", serving(80)));
    updated.tasks("web", "n1", "old");
    updated.done(updated.update("web", serving(8000)));
    status(updated, "updating", null);
    ports.update(updated.state(), uninformed, TimeUnit.SECONDS.toNanos(10));
    assertEquals(Set.of(new Port("tcp", 80), new Port("tcp", 8000)), ports.ofService("web"));
    status(updated, "completed", TestCluster.AT);
    ports.update(updated.state(), uninformed, TimeUnit.SECONDS.toNanos(20));
    assertEquals(
        Set.of(new Port("tcp", 80), new Port("tcp", 8000)), ports.ofService("web"), "it drains");
    updated.report(TaskState.SHUTDOWN, "old");
    ports.update(updated.state(), uninformed, TimeUnit.SECONDS.toNanos(30));
    assertEquals(Set.of(new Port("tcp", 8000)), ports.ofService("web"));
  }

  @Test
  void portOfRemovedServiceStaysUntilItsTasksHaveEnded() {
    TestCluster removed = TestCluster.of(1);
    removed.done(TestCluster.createService("web", serving(80)));
    removed.tasks("web", "n1", "last");
    ports.update(removed.state(), uninformed, 0);
    removed.done(new Command.RemoveService(TestCluster.AT, "web"));
    ports.update(removed.state(), uninformed, TimeUnit.SECONDS.toNanos(10));
    assertEquals(Set.of(new Port("tcp", 80)), ports.ofService("web"));
    removed.report(TaskState.SHUTDOWN, "last");
    ports.update(removed.state(), uninformed, TimeUnit.SECONDS.toNanos(20));
    assertEquals(Set.of(), ports.ofService("web"));
  }

  private static Services.ServiceSpec serving(int target) {
    Services.PortConfig port =
        new Services.PortConfig(null, "tcp", target, 8080, "ingress", null, "preserve");
    Services.TaskSpec task = TestCluster.task(List.of("serve", "" + target), null, null, null);
    return TestCluster.with(TestCluster.with(TestCluster.spec("web", 1), task), null, port);
  }

  private static void status(TestCluster cluster, String state, @Nullable String completed) {
    cluster.done(
        new Command.SetUpdateStatus(
            TestCluster.AT,
            "web",
            new Services.UpdateStatus(state, TestCluster.AT, completed, state)));
  }

  private void publish(Services.PortConfig... published) {
    cluster.service("web", published);
  }

  private Set<Port> at(long seconds) {
    ports.update(cluster.state(), uninformed, TimeUnit.SECONDS.toNanos(seconds));
    return ports.ofService("web");
  }

  private static Services.PortConfig port(
      String protocol, int target, @Nullable String clientAddress) {
    return new Services.PortConfig(
        null, protocol, target, 8000 + target, "ingress", null, clientAddress);
  }
}
