package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Replicated and global jobs, in virtual time. */
class JobsTest {
  private static final long SECOND = 1_000_000_000L;

  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  private static Services.ServiceSpec replicated(
      long concurrent, long total, Services.@Nullable RestartPolicy policy) {
    return with(
        with(spec("job", 1), TestCluster.task(List.of("x"), policy, null, null)),
        new Services.ServiceMode(new Services.ReplicatedJob(concurrent, total), null));
  }

  private static Services.ServiceSpec global() {
    return with(spec("job", 1), new Services.ServiceMode(null, new Services.GlobalJob()));
  }

  private void create(Services.ServiceSpec spec) {
    cluster.done(createService("s", spec));
    sim.settle();
  }

  private void availability(String nodeId, String availability) {
    NodeRecord node = Objects.requireNonNull(cluster.state().nodes().get(nodeId));
    cluster.done(
        new Command.UpdateNodeSpec(
            AT,
            nodeId,
            node.version(),
            new Nodes.NodeSpec(null, Map.of(), node.spec().role(), availability)));
    sim.settle();
  }

  private void endOne(TaskState how) {
    cluster.report(sim.at(), how, sim.running().getFirst().id());
    sim.settle();
  }

  private List<TaskRecord> completed() {
    return sim.tasks(t -> t.status().state() == TaskState.COMPLETE);
  }

  private static Set<Long> slots(List<TaskRecord> tasks) {
    return tasks.stream().map(TaskRecord::slot).collect(Collectors.toSet());
  }

  @Test
  void runsMaxConcurrentTasksUntilAllAreComplete() {
    create(replicated(2, 5, null));
    for (int done = 0; done < 5; done++) {
      assertEquals(done, completed().size());
      assertEquals(Math.min(2, 5 - done), sim.running().size());
      endOne(TaskState.COMPLETE);
    }
    sim.run(Duration.ofDays(1));
    assertEquals(Set.of(0L, 1L, 2L, 3L, 4L), slots(completed()));
    assertEquals(5, cluster.state().tasks().size());
  }

  /** Any, the default, means on-failure for a job. */
  @Test
  void failedTaskIsTriedAgainAfterDelayAndCompletedOneIsNot() {
    create(replicated(2, 2, new Services.RestartPolicy("any", 7 * SECOND, null, null)));
    endOne(TaskState.COMPLETE);
    endOne(TaskState.FAILED);
    sim.run(Duration.ofSeconds(6));
    assertEquals(0, sim.running().size());
    sim.run(Duration.ofSeconds(2));
    assertEquals(1, sim.running().size());
    endOne(TaskState.COMPLETE);
    sim.run(Duration.ofHours(1));
    assertEquals(Set.of(0L, 1L), slots(completed()));
    assertEquals(3, cluster.state().tasks().size());
  }

  @Test
  void slotIsGivenUpWhenItsAttemptsAreOver() {
    sim.crashing = task -> task.slot() == 0;
    sim.completing = task -> task.slot() > 0;
    create(replicated(1, 3, new Services.RestartPolicy("on-failure", SECOND, 2L, null)));
    sim.run(Duration.ofHours(1));
    assertEquals(Set.of(1L, 2L), slots(completed()));
    assertEquals(3, sim.tasks(t -> t.slot() == 0).size());
  }

  @Test
  void conditionNoneTriesOnce() {
    sim.crashing = task -> true;
    create(replicated(2, 2, new Services.RestartPolicy("none", null, null, null)));
    sim.run(Duration.ofHours(1));
    assertEquals(2, cluster.state().tasks().size());
  }

  @Test
  void historyLimitDeletesFailuresButNoCompletions() {
    sim.completing = task -> task.slot() != 1;
    sim.crashing = task -> task.slot() == 1;
    create(replicated(20, 20, null));
    sim.run(Duration.ofHours(1));
    assertEquals(19, completed().size());
    assertEquals(
        Objects.requireNonNull(cluster.state().cluster()).taskHistoryLimit(),
        sim.tasks(t -> t.slot() == 1).size());
  }

  /** As in Swarm, any update runs the job again, even if only a label changes. */
  @Test
  void updateEndsTasksAndStartsNextRun() {
    create(replicated(2, 3, null));
    endOne(TaskState.COMPLETE);
    String done = completed().getFirst().id();
    assertEquals(0L, cluster.service("job").jobIteration());
    cluster.done(cluster.update("job", cluster.service("job").spec()));
    sim.settle();
    assertEquals(1L, cluster.service("job").jobIteration());
    assertEquals(2, sim.running().size());
    assertTrue(sim.running().stream().allMatch(t -> Objects.equals(t.jobIteration(), 1L)));
    assertEquals(Set.of(0L, 1L), sim.slots());
    sim.completing = task -> true;
    sim.settle();
    assertEquals(4, completed().size());
    assertTrue(cluster.state().tasks().containsKey(done), "earlier runs are history");
  }

  @Test
  void historyOfManyRunsIsTrimmed() {
    sim.completing = task -> true;
    create(replicated(2, 2, null));
    for (int run = 0; run < 20; run++) {
      sim.run(Duration.ofMinutes(1));
      cluster.done(cluster.update("job", cluster.service("job").spec()));
      sim.settle();
    }
    long limit = Objects.requireNonNull(cluster.state().cluster()).taskHistoryLimit();
    assertEquals(2 * limit, cluster.state().tasks().size());
    assertEquals(2, sim.tasks(t -> Objects.equals(t.jobIteration(), 20L)).size());
    cluster.done(cluster.update("job", replicated(1, 1, null)));
    sim.settle();
    assertEquals(limit, cluster.state().tasks().size(), "of the only slot");
  }

  @Test
  void globalJobRunsOnceOnEachNodeAndOnLaterOnes() {
    availability("n3", "pause");
    create(global());
    assertEquals("{n1=1, n2=1}", sim.spread());
    sim.completing = task -> true;
    sim.run(Duration.ofHours(1));
    assertEquals(2, cluster.state().tasks().size());
    availability("n3", "active");
    assertEquals(3, completed().size());
    availability("n3", "drain");
    availability("n3", "active");
    assertEquals(3, cluster.state().tasks().size());
  }

  @Test
  void taskFinishesOnDrainedNode() {
    create(replicated(1, 2, new Services.RestartPolicy("none", null, null, null)));
    TaskRecord first = sim.running().getFirst();
    availability(first.nodeId(), "drain");
    sim.run(Duration.ofHours(1));
    assertEquals(List.of(first), sim.running());
    endOne(TaskState.COMPLETE);
    assertEquals("{n2=1}", sim.spread());
    endOne(TaskState.COMPLETE);
    assertEquals(2, completed().size());
  }

  @Test
  void taskThatFailsOnDrainedNodeStartsAgainElsewhere() {
    create(replicated(1, 1, null));
    availability("n1", "drain");
    endOne(TaskState.FAILED);
    assertEquals("{n2=1}", sim.spread());
  }

  /** A node that was cut off has completed the task that another node repeats. */
  @Test
  void lateCompletionEndsReplacement() {
    create(replicated(1, 1, null));
    TaskRecord first = sim.running().getFirst();
    int node = Integer.parseInt(first.nodeId().substring(1));
    cluster.status(node, NodeRecord.NodeState.DOWN);
    sim.settle();
    assertEquals(1, sim.running().size());
    cluster.report(sim.at(), TaskState.COMPLETE, first.id());
    sim.run(Duration.ofHours(1));
    assertEquals(0, sim.running().size());
    assertEquals(List.of(first.id()), completed().stream().map(TaskRecord::id).toList());
  }
}
