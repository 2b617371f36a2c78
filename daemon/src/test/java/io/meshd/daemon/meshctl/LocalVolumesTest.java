package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When a task stays with its volume, and what users are told when it does not. */
class LocalVolumesTest extends MeshctlOnSimulation {
  private static final String VOLUME = "--mount src=rows,dst=/rows";
  private static final String HOME = "0/1/0";
  private static final String MOVED = "1/0/0";

  /**
   * Starts db on host2, which is then the node that the scheduler likes least. No history is kept.
   */
  private void givenDatabase(String flags) {
    long version = Objects.requireNonNull(machine.state().cluster()).version();
    machine.done(new Command.UpdateCluster(simulation.at(), version, 1, null, null));
    loseNode(1);
    givenService("db", flags, "v1");
    givenService("other", "--replicas 2 --constraint node.hostname==host2", "");
    returnNode(1);
    assertEquals(HOME, spread("db"));
  }

  private void change(String flags) {
    meshctl("service update -d --no-resolve-image " + flags + " db");
    pass(30);
  }

  @ParameterizedTest
  @ValueSource(strings = {"src=rows", "src=rows{{.Task.Slot}}", "src=rows,volume-driver=local"})
  void staysThroughRoutineChanges(String mount) {
    givenDatabase("--mount dst=/rows," + mount);
    for (String flags : List.of("--args v2", "--force", "--image other")) {
      change(flags);
      assertEquals(HOME, spread("db"), flags);
    }
    meshctl("service rollback -d db");
    pass(30);
    change("--replicas 0");
    simulation.newLeader();
    change("--replicas 1");
    assertEquals(HOME, spread("db"));
    assertFalse(findings().contains("has moved"), findings());
  }

  @ParameterizedTest
  @ValueSource(strings = {"exit=1", "rejected"})
  void staysThroughAnyNumberOfFailures(String script) {
    givenDatabase(VOLUME);
    change("--args " + script);
    pass(900);
    assertEquals(List.of(), simulation.tasks(task -> !task.nodeId().equals("n2")));
    change("--args v2");
    assertEquals(HOME, spread("db"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        VOLUME + ",readonly",
        VOLUME + ",volume-opt=type=nfs",
        "--mount dst=/rows",
        "--mount type=bind,src=/rows,dst=/rows"
      })
  void otherMountsArePlacedByLoadWithoutANote(String flags) {
    givenDatabase(flags);
    change("--force");
    assertEquals(MOVED, spread("db"));
    assertFalse(findings().contains("volume"), findings());
  }

  @ParameterizedTest
  @CsvSource({"80, " + HOME, "95, " + MOVED})
  void waitsTwoMinutesForItsEngine(int furtherSeconds, String spread) {
    givenDatabase(VOLUME);
    describeNode(2, NodeRecord.DOCKER, null);
    change("--force");
    run("service ps --no-trunc db")
        .assertPrints("waiting for node host2, which has its volume", "no Docker Engine");
    pass(furtherSeconds);
    describeNode(2, NodeRecord.DOCKER, "1.41");
    pass(2);
    assertEquals(spread, spread("db"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node update --availability drain host2",
        "service update -d --constraint-add node.hostname!=host2 db",
        "service update -d --update-order start-first --force db"
      })
  void doctorNamesTheNodeWithTheDataForAWeek(String command) {
    givenDatabase(VOLUME);
    assertTrue(findings().contains("add the constraint `node.hostname==host2`"), findings());
    meshctl(command);
    pass(5);
    assertEquals(MOVED, spread("db"));
    pass(6 * 86_400);
    assertTrue(findings().contains("is still on host2"), findings());
    pass(86_400);
    assertFalse(findings().contains("is still on"), findings());
  }

  @Test
  void returnsToItsVolumeIfItNeverRanElsewhere() {
    givenDatabase(VOLUME);
    scriptNewTasks("rejected");
    loseNode(2);
    pass(3);
    returnNode(2);
    scriptNewTasks("");
    pass(30);
    assertEquals(HOME, spread("db"));
  }

  @Test
  void deployNamesTheNodeWithTheDataAfterAFailure() {
    String file =
        "db: {TaskTemplate: {ContainerSpec: {Mounts: [{Type: volume, Source: rows, Target: /rows}]}}}";
    assertEquals("", deploy(file).err());
    loseNode(1);
    MeshctlResult result = deploy(file);
    result.orFail();
    assertTrue(
        result.err().matches("WARNING: s_db.1 has moved to host2.*rows.*still on host1"),
        result.err());
  }

  @Test
  void drainNamesOnlyServicesThatWillLeaveTheirVolume() {
    givenDatabase(VOLUME);
    givenService("pinned", VOLUME + " --constraint node.hostname==host2", "");
    givenService("agent", VOLUME + " --mode global", "");
    givenService("elsewhere", VOLUME, "");
    assertFalse(findings().contains("service pinned") || findings().contains("agent"), findings());
    MeshctlResult result = run("node drain host2");
    result.orFail();
    assertEquals(
        List.of(
            "WARNING: db will start on another node without its data, which stays in its local volume rows on host2"),
        result.err().lines().filter(line -> line.contains("volume")).toList());
  }

  @Test
  void eachReplicaReturnsToItsOwnNode() {
    givenService("db", "--replicas 3 --update-parallelism 0 " + VOLUME, "v1");
    String places = "service ps -f desired-state=running --format {{.Name}}{{.Node}} db";
    String before = meshctl(places);
    givenService("other", "--replicas 2", "");
    change("--replicas 0");
    change("--replicas 3");
    change("--force");
    assertEquals(before, meshctl(places));
  }

  @Test
  void scalingDownKeepsTheFirstSlotEvenWhileItRestarts() {
    givenDatabase(VOLUME);
    String first = running("db").getFirst();
    change("--replicas 2");
    machine.report(simulation.at(), TaskState.FAILED, first);
    change("--replicas 1");
    assertEquals(HOME, spread("db"));
  }

  @Test
  void drainNamesAServiceThatIsScaledToZero() {
    givenDatabase(VOLUME);
    change("--replicas 0");
    assertTrue(run("node drain host2").err().contains("WARNING: db will start on another node"));
  }

  @Test
  void drainDoesNotNameAServiceThatHasLeftTheDownNode() {
    givenDatabase(VOLUME);
    loseNode(2);
    pass(5);
    String errors = run("node drain host2").err();
    assertTrue(errors.contains("down"), errors);
    assertFalse(errors.contains("will start on another node"), errors);
  }

  @Test
  void rebalanceMovesTheSlotThatHasItsDataThere() {
    givenService("db", "--replicas 3 " + VOLUME, "");
    meshctl("node drain host1");
    pass(5);
    meshctl("node update --availability active host1");
    run("service rebalance --force db").assertPrints("db.1: moved from host2 to host1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--constraint node.hostname==host2", "--mode global"})
  void doctorNotesTwoWritersOfAServiceThatCannotMove(String placement) {
    givenService("db", VOLUME + " --update-order start-first " + placement, "");
    assertTrue(findings().contains("can write to volume rows concurrently"), findings());
    change("--update-order stop-first");
    assertFalse(findings().contains("volume"), findings());
  }

  @Test
  void doctorNamesTheVolumeOfTheSlotThatMoved() {
    givenDatabase("--mount dst=/rows,src=rows{{.Task.Slot}}");
    loseNode(2);
    pass(5);
    assertTrue(findings().contains("its local volume rows1 before"), findings());
  }
}
