package io.meshd.daemon.peers;

import static io.meshd.daemon.state.TestCluster.AT;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.state.Command;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeploymentPaceTest {
  private final TestCluster cluster = TestCluster.of(2);
  private final DeploymentPace pace = new DeploymentPace(0);
  private long nowNanos;
  private int services;

  @BeforeEach
  void aServiceRuns() {
    cluster.done(TestCluster.createNetwork("netid", "net"));
    create();
    cluster.report(TaskState.RUNNING, "t0");
    assertPasses();
  }

  /** Creates the next service, sN, with the task tN. */
  private void create() {
    String name = "s" + services;
    cluster.done(TestCluster.createService(name, TestCluster.spec(name, 1, "net")));
    cluster.tasks(name, "n2", "t" + services++);
  }

  private void beginLargeDeployment() {
    for (int i = 0; i < DeploymentPace.FREE_SERVICES; i++) {
      create();
      assertPasses();
    }
    create();
    assertWaits(DeploymentPace.INTERVAL);
  }

  private void assertWaits(Duration time) {
    assertEquals(time, pace.offer(cluster.state(), nowNanos));
  }

  private void assertPasses() {
    assertWaits(Duration.ZERO);
  }

  @Test
  void servicesOfLargeDeploymentPassOnceInEachInterval() {
    beginLargeDeployment();
    nowNanos += DeploymentPace.INTERVAL.toNanos() / 4;
    create();
    cluster.report(TaskState.RUNNING, "t1");
    assertWaits(DeploymentPace.INTERVAL.multipliedBy(3).dividedBy(4));

    nowNanos = DeploymentPace.INTERVAL.toNanos();
    assertPasses();
    create();
    assertWaits(DeploymentPace.INTERVAL);
  }

  @Test
  void oneServiceInEachIntervalNeverWaits() {
    for (int i = 0; i < 3 * DeploymentPace.FREE_SERVICES; i++) {
      nowNanos += DeploymentPace.INTERVAL.toNanos();
      create();
      assertPasses();
      cluster.report(TaskState.RUNNING, "t" + (services - 1));
      assertPasses();
    }
  }

  @Test
  void nothingWaitsAfterTheDeployment() {
    beginLargeDeployment();
    nowNanos += DeploymentPace.AFTERMATH.toNanos();
    assertPasses();
    create();
    assertPasses();
  }

  @Test
  void servicesOfTheFirstStateAreNoDeployment() {
    beginLargeDeployment();
    DeploymentPace restarted = new DeploymentPace(0);
    assertEquals(Duration.ZERO, restarted.offer(cluster.state(), 0));
    create();
    assertEquals(Duration.ZERO, restarted.offer(cluster.state(), 0));
  }

  @Test
  void failedTaskPassesAtOnce() {
    beginLargeDeployment();
    cluster.report(TaskState.FAILED, "t0");
    assertPasses();
  }

  @Test
  void taskThatShouldEndPassesAtOnce() {
    beginLargeDeployment();
    cluster.done(new Command.SetDesiredState(AT, List.of("t0"), TaskState.SHUTDOWN));
    assertPasses();
  }

  @Test
  void laterTaskOfServicePassesAtOnceAndSoDoesItsStart() {
    beginLargeDeployment();
    String later = Times.format(Instant.parse(AT).plus(DeploymentPace.FIRST_TASKS));
    Command.NewTask task = new Command.NewTask("later", 2, "n2", TaskState.RUNNING, null);
    cluster.done(new Command.CreateTasks(later, "s0", List.of(task)));
    assertPasses();
    cluster.report(TaskState.RUNNING, "later");
    assertPasses();
  }

  @Test
  void updatedServicePassesAtOnce() {
    beginLargeDeployment();
    cluster.done(cluster.update("s0", TestCluster.spec("s0", 2, "net")));
    assertPasses();
  }

  @Test
  void lostNodePassesAtOnce() {
    beginLargeDeployment();
    cluster.status(2, NodeRecord.NodeState.DOWN);
    assertPasses();
  }
}
