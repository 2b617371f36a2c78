package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Programs that cannot run on some nodes, in virtual time. */
class RecentFailuresTest {
  private final Simulation sim = new Simulation(4);
  private final TestCluster cluster = sim.cluster;

  @Test
  void crashingTaskTriesOtherNodes() {
    sim.crashing = task -> !task.nodeId().equals("n4");
    cluster.done(createService("s", spec("web", 1)));
    sim.run(Duration.ofMinutes(3));
    assertEquals("{n4=1}", sim.spread());
  }

  @Test
  void singleCrashesMoveNoTask() {
    cluster.done(createService("s", spec("web", 12)));
    sim.settle();
    sim.running().stream()
        .filter(task -> task.nodeId().equals("n1"))
        .forEach(task -> cluster.report(sim.at(), TaskState.FAILED, task.id()));
    sim.run(Duration.ofMinutes(1));
    assertEquals("{n1=3, n2=3, n3=3, n4=3}", sim.spread());
  }

  /** Fails the tasks that these nodes have not started, and waits for their restart. */
  private void failStarts(int times, String... nodeIds) {
    sim.stuck = task -> List.of(nodeIds).contains(task.nodeId());
    for (int i = 0; i < times; i++) {
      sim.run(Duration.ofSeconds(61));
      sim.tasks(task -> task.status().state() == TaskState.ASSIGNED)
          .forEach(task -> cluster.report(sim.at(), TaskState.FAILED, task.id()));
    }
    sim.stuck = task -> false;
    sim.run(Duration.ofSeconds(61));
  }

  @Test
  void fourFailuresLeaveTheSpreadEven() {
    cluster.done(createService("s", spec("web", 4)));
    failStarts(4, "n2", "n3");
    cluster.done(cluster.update("web", spec("web", 12)));
    sim.settle();
    assertEquals("{n1=3, n2=3, n3=3, n4=3}", sim.spread());
  }

  @Test
  void nodeIsAvoidedForFiveMinutesFromFifthFailureWhateverTheHistoryLimit() {
    long version = Objects.requireNonNull(cluster.state().cluster()).version();
    cluster.done(new Command.UpdateCluster(TestCluster.AT, version, 1, null, null));
    cluster.done(createService("s", spec("web", 4)));
    failStarts(5, "n2");
    cluster.done(cluster.update("web", spec("web", 6)));
    sim.settle();
    assertEquals("{n1=2, n3=2, n4=2}", sim.spread());
    sim.run(Duration.ofMinutes(5));
    cluster.done(cluster.update("web", spec("web", 8)));
    sim.settle();
    assertEquals("{n1=2, n2=2, n3=2, n4=2}", sim.spread());
  }

  /** Each bad node has too few failures in five minutes, as the restart delay grows. */
  @Test
  void crashLoopOverSeveralNodesEndsOnTheGoodOne() {
    sim.crashing = task -> !task.nodeId().equals("n1");
    cluster.done(createService("s", spec("web", 2)));
    sim.run(Duration.ofMinutes(15));
    assertEquals("{n1=2}", sim.spread());
  }

  private static Services.ServiceSpec running(String command) {
    return with(spec("web", 4), TestCluster.task(List.of(command), null, null, null));
  }

  @Test
  void tasksAreSpreadAfterMistypedUpdate() {
    cluster.done(createService("s", running("v1")));
    sim.settle();
    sim.stuck = task -> List.of("typo").equals(task.spec().containerSpec().command());
    cluster.done(cluster.update("web", running("typo")));
    sim.settle();
    cluster.report(sim.at(), TaskState.REJECTED, sim.tasks(sim.stuck).getFirst().id());
    sim.settle();
    cluster.done(cluster.update("web", running("v2")));
    sim.run(Duration.ofMinutes(1));
    assertEquals("{n1=1, n2=1, n3=1, n4=1}", sim.spread());
  }

  @Test
  void tasksSpreadAgainAfterCommonOutage() {
    sim.crashing = task -> true;
    cluster.done(createService("s", spec("web", 4)));
    sim.run(Duration.ofMinutes(10));
    sim.crashing = task -> false;
    sim.run(Duration.ofMinutes(2));
    assertEquals(Set.of(1L, 2L, 3L, 4L), sim.slots());
    assertEquals("{n1=1, n2=1, n3=1, n4=1}", sim.spread());
  }
}
