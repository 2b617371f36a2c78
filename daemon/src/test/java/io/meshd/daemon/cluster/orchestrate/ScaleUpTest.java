package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Containers;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Scaling a service up while its earlier tasks still end, in virtual time. */
class ScaleUpTest {
  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  private static Services.ServiceSpec work(long replicas, Containers.Mount... mounts) {
    Services.TaskSpec task = TestCluster.task(List.of("x"), null, null, null);
    return with(
        spec("work", replicas),
        task.with(task.containerSpec().withMounts(List.of(mounts)), task.runtime()));
  }

  private void scaleDownAndUp(Containers.Mount... mounts) {
    cluster.done(createService("s", work(9, mounts)));
    sim.settle();
    sim.stuck = task -> task.desiredState() == TaskState.SHUTDOWN;
    cluster.done(cluster.update("work", work(2, mounts)));
    sim.run(Duration.ofSeconds(10));
    assertEquals(2, sim.running().size());
    cluster.done(cluster.update("work", work(9, mounts)));
    sim.settle();
  }

  private void availability(String availability) {
    NodeRecord node = Objects.requireNonNull(cluster.state().nodes().get("n3"));
    cluster.done(
        new Command.UpdateNodeSpec(
            AT,
            "n3",
            node.version(),
            new Nodes.NodeSpec(null, null, node.spec().role(), availability)));
    sim.settle();
  }

  @Test
  void newTasksDoNotWaitForSurplusOnes() {
    scaleDownAndUp();
    assertEquals("{n1=3, n2=3, n3=3}", sim.spread());
    // Tasks that end for another reason are replaced when they have ended, as before.
    availability("drain");
    availability("active");
    assertEquals("{n1=3, n2=3}", sim.spread());
    sim.run(Duration.ofMinutes(2));
    assertEquals("{n1=3, n2=3, n3=3}", sim.spread());
  }

  @Test
  void laterUpdateDoesNotWaitForSurplusTasks() {
    scaleDownAndUp();
    Set<String> surplus =
        sim.tasks(sim.stuck).stream().map(TaskRecord::id).collect(Collectors.toSet());
    assertEquals(7, surplus.size());
    sim.stuck = task -> surplus.contains(task.id());
    Services.ServiceSpec same = work(9);
    cluster.done(
        cluster.update("work", same.withTaskTemplate(same.taskTemplate().withForceUpdate(1))));
    sim.settle();
    assertEquals(9, sim.running().size());
    assertTrue(sim.running().stream().allMatch(cluster.service("work")::isUpToDate));
  }

  @Test
  void newTasksWaitForSurplusOnesWithVolumes() {
    scaleDownAndUp(new Containers.Mount("volume", "data", "/data", null, null, null, null, null));
    assertEquals(2, sim.running().size());
    sim.stuck = task -> false;
    sim.settle();
    assertEquals(9, sim.running().size());
  }
}
