package io.meshd.daemon.cluster.orchestrate;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Members that are older than the previous release. UpgradeTest has a real one. */
class VersionFloorTest {
  private static final Map<String, String> PREVIOUS = format(VersionFloor.FORMAT);
  private static final Map<String, String> TOO_OLD = format(VersionFloor.FORMAT - 1);

  /** Not {@link CommandFormat#CURRENT}, which equals the floor until a new format is added. */
  private static final int NEXT_FORMAT = VersionFloor.FORMAT + 1;

  private static Map<String, String> format(int format) {
    return Map.of("meshd.log-format", Integer.toString(format));
  }

  @Test
  void floorIsThePreviousRelease() throws IOException {
    String last = Files.readAllLines(Path.of("../test-cluster/releases")).getLast();

    assertEquals(
        last.replaceFirst(" \\S+ ", " "),
        VersionFloor.RELEASE + " " + VersionFloor.FORMAT,
        "follow \"After a release\" in CONTRIBUTING.md");
  }

  /** As text, 0.10.0 would sort before 0.9.0. */
  @ParameterizedTest
  @CsvSource({"0.9.0, -1, true", "0.9.0, 0, false", "0.10.0, 1, false", "0.11.0, 2, false"})
  void formatDecidesWhetherANodeIsTooOldAndNotItsVersionText(
      String version, int formatsAboveFloor, boolean tooOld) {
    TestCluster cluster = TestCluster.of(2);
    Nodes.NodeDescription old = requireNonNull(cluster.state().nodes().get("n2")).description();
    Nodes.Engine engine =
        new Nodes.Engine(version, format(VersionFloor.FORMAT + formatsAboveFloor));
    cluster.done(
        new Command.DescribeNode(
            TestCluster.AT,
            "n2",
            new Nodes.NodeDescription(old.hostname(), old.platform(), old.resources(), engine)));

    assertEquals(tooOld ? "host2" : "", CommandFormat.tooOldNodes(cluster.state()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void workerBlocksNewFormatUntilItIsUpgradedOrRemoved(boolean removed) {
    TestCluster cluster = TestCluster.of(0);
    cluster.node(1, PREVIOUS);
    cluster.node(2, TOO_OLD);
    cluster.describe("n1", format(NEXT_FORMAT));
    cluster.done(TestCluster.createService("s", TestCluster.spec("web", 1)));

    assertEquals(VersionFloor.FORMAT, CommandFormat.agreed(cluster.state()));
    String refusal = CommandFormat.tooNew(NEXT_FORMAT, cluster.state()).message();
    assertTrue(refusal.contains("host2 is older than " + VersionFloor.RELEASE), refusal);

    if (removed) {
      cluster.done(new Command.RemoveNode(TestCluster.AT, "n2", true));
    } else {
      cluster.describe("n2", PREVIOUS);
    }
    assertEquals(NEXT_FORMAT, CommandFormat.agreed(cluster.state()));
  }

  @Test
  void downgradedWorkerKeepsItsTasksGetsNoNewOnesAndCannotLowerTheFormat() {
    Simulation sim = new Simulation(3);
    sim.cluster.done(TestCluster.createService("s", TestCluster.spec("web", 3)));
    sim.settle();

    sim.cluster.describe("n2", TOO_OLD);
    sim.cluster.describe("n3", PREVIOUS);
    sim.cluster.done(TestCluster.createService("s2", TestCluster.spec("other", 4)));
    sim.settle();

    assertEquals("{n1=3, n2=1, n3=3}", sim.spread());
    assertEquals(CommandFormat.CURRENT, CommandFormat.agreed(sim.cluster.state()));
  }

  @Test
  void nothingIsScheduledWhileAManagerIsTooOld() {
    Simulation sim = new Simulation(0);
    sim.cluster.node(1, TOO_OLD);
    sim.cluster.node(2);
    sim.cluster.done(TestCluster.createService("s", TestCluster.spec("web", 2)));
    sim.settle();
    assertTrue(sim.cluster.state().tasks().isEmpty());

    sim.cluster.describe("n1", PREVIOUS);
    sim.settle();

    assertFalse(CommandFormat.hasTooOldManager(sim.cluster.state()));
    assertEquals("{n1=1, n2=1}", sim.spread());
  }
}
