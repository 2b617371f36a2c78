package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.api.Containers;
import io.meshd.api.Services;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Updates of a task with a mount whose node does not stop it, in virtual time. */
class StopFirstTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final String WAITING =
      "node host1 has not stopped this task, which can write to its mounts: a replacement starts"
          + " only when it has stopped or the node is down";

  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  /** Starts a task on n1, which ignores it from then on, and updates its service. */
  private String update(boolean locked, String type, boolean readOnly) {
    Services.TaskSpec task = TestCluster.task(List.of("x"), null, null, null);
    String source = type.equals("tmpfs") ? null : "data";
    var mount = new Containers.Mount(type, source, "/data", readOnly, null, null, null, null);
    Services.ServiceSpec spec =
        with(
            spec("db", 1),
            task.with(task.containerSpec().withMounts(List.of(mount)), task.runtime()));
    cluster.done(createService("s", spec));
    sim.settle();
    String old = sim.running().getFirst().id();
    sim.stuck = each -> each.id().equals(old);
    if (locked) {
      cluster.done(
          new Command.SetNodeStatus(
              sim.at(), "n1", NodeState.UNKNOWN, NodeCondition.LOCKED.text()));
    }
    cluster.done(
        cluster.update("db", spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(1))));
    sim.settle();
    return old;
  }

  @Test
  void replacementWaitsUntilLockedManagerHasStoppedTheTask() {
    String old = update(/* locked= */ true, "volume", /* readOnly= */ false);
    sim.run(DAY);
    sim.newLeader();
    sim.run(DAY);
    assertEquals(1, cluster.state().tasks().size());
    assertEquals(WAITING, cluster.task(old).status().err());

    sim.stuck = _ -> false;
    cluster.status(1, NodeState.READY);
    sim.settle();
    assertEquals(1, sim.running().size());
    assertNull(cluster.task(old).status().err());
  }

  @Test
  void replacementWaitsUntilReadyNodeThatCannotStopTheTaskIsDown() {
    String old = update(/* locked= */ false, "volume", /* readOnly= */ false);
    assertNull(cluster.task(old).status().err(), "an ordinary stop is no error");
    sim.run(DAY);
    assertEquals(1, cluster.state().tasks().size());
    assertEquals(WAITING, cluster.task(old).status().err());

    long version = Objects.requireNonNull(cluster.state().cluster()).version();
    SwarmSettings noWait = SwarmSettings.NONE.withVolumeWait(Duration.ZERO, CommandFormat.CURRENT);
    cluster.done(new Command.UpdateCluster(sim.at(), version, 5, null, noWait));
    cluster.status(1, NodeState.DOWN);
    sim.settle();
    assertEquals(1, sim.running().size());
  }

  @Test
  void readOnlyMountDelaysReplacementOnlyForTheStopTimeout() {
    var _ = update(/* locked= */ true, "volume", /* readOnly= */ true);
    sim.run(Duration.ofMinutes(2));
    assertEquals(1, sim.running().size());
  }

  @Test
  void tmpfsDelaysReplacementOnlyForTheStopTimeout() {
    var _ = update(/* locked= */ true, "tmpfs", /* readOnly= */ false);
    sim.run(Duration.ofMinutes(2));
    assertEquals(1, sim.running().size());
  }
}
