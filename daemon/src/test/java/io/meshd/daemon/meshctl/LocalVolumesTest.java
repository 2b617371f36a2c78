package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
  @ValueSource(
      strings = {
        "src=rows",
        "src=rows{{.Task.Slot}}",
        "src=rows,volume-driver=local",
        "type=bind,src=/rows",
        "src=rows,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=/rows",
        "src=rows,volume-opt=type=ext4,volume-opt=device=/dev/sdb"
      })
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
        "--mount type=bind,src=/run/docker.sock,dst=/rows",
        VOLUME + ",volume-opt=type=tmpfs",
        VOLUME + " --label io.meshd.disposable-data=true"
      })
  void otherMountsArePlacedByLoadWithoutANote(String flags) {
    givenDatabase(flags);
    change("--force");
    assertEquals(MOVED, spread("db"));
    assertFalse(findings().contains("volume"), findings());
  }

  /** Two replicas that share a volume, both on host2. They are not held. */
  private void givenReplicas() {
    givenService("db", "--replicas 2 --constraint node.hostname==host2 " + VOLUME, "v1");
    change("--constraint-rm node.hostname==host2");
  }

  @ParameterizedTest
  @CsvSource({"80, 0/2/0", "95, 1/0/1"})
  void replicasThatShareAVolumeWaitTwoMinutesForTheirEngine(int furtherSeconds, String spread) {
    givenReplicas();
    describeNode(2, NodeRecord.DOCKER, null);
    change("--force --update-parallelism 0");
    run("service ps --no-trunc db")
        .assertPrints("waiting for node host2, which has its local volume", "no Docker Engine");
    pass(furtherSeconds);
    describeNode(2, NodeRecord.DOCKER, "1.41");
    pass(2);
    assertEquals(spread, spread("db"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node update --availability drain host2",
        "node rm --force host2",
        "service update -d --constraint-add node.hostname!=host2 db",
        "service update -d --update-order start-first --force db"
      })
  void replicasThatShareAVolumeLeaveItAndDoctorNamesItsNodeForAWeek(String command) {
    givenReplicas();
    assertTrue(findings().contains("with {{.Task.Slot}} in its name"), findings());
    meshctl(command);
    pass(5);
    assertEquals(2, running("db").size());
    pass(6 * 86_400);
    assertTrue(findings().contains("is still on host2"), findings());
    pass(86_400);
    assertFalse(findings().contains("is still on"), findings());
  }

  @Test
  void returnsToItsVolumeIfItNeverRanElsewhere() {
    givenDatabase(VOLUME);
    meshctl("swarm update --volume-wait 0");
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
    givenStack(file);
    meshctl("swarm update --volume-wait 0");
    loseNode(1);
    MeshctlResult result = deploy(file);
    result.orFail();
    assertTrue(
        result.err().matches("WARNING: s_db.1 has moved to host2.*rows.*still on host1"),
        result.err());
  }

  @Test
  void drainNamesOnlyServicesThatWillLeaveTheirVolume() {
    givenReplicas();
    givenService("pinned", VOLUME + " --replicas 2 --constraint node.hostname==host2", "");
    givenService("agent", VOLUME + " --mode global", "");
    givenService("elsewhere", "--mount src=other,dst=/rows", "");
    assertFalse(findings().contains("service pinned") || findings().contains("agent"), findings());
    MeshctlResult result = run("node drain host2");
    result.orFail();
    assertEquals(
        List.of(
            "WARNING: db will start on another node without its data, which stays in its local volume rows on host2"),
        result.err().lines().filter(line -> line.contains("its data")).toList());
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
  void drainDoesNotNameAServiceThatHasLeftTheDownNode() {
    givenReplicas();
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
    assertFalse(findings().contains("concurrently"), findings());
  }

  @Test
  void doctorNamesTheVolumeOfTheSlotThatMoved() {
    givenDatabase("--mount dst=/rows,src=rows{{.Task.Slot}}");
    meshctl("swarm update --volume-wait 0");
    loseNode(2);
    pass(5);
    assertTrue(findings().contains("its local volume rows1 before"), findings());
  }

  private void crash() {
    machine.report(simulation.at(), TaskState.FAILED, running("db").getFirst());
  }

  private void scriptOnHome(String script) {
    Set<String> existing = machine.state().tasks().keySet();
    simulation.scripts =
        task ->
            task.nodeId().equals("n2") && !existing.contains(task.id())
                ? TaskScript.parse(script)
                : TaskScript.of(task);
  }

  @ParameterizedTest
  @ValueSource(strings = {"src=rows", "type=bind,src=/rows"})
  void noErrorMovesASlot(String mount) {
    givenDatabase("--mount dst=/rows," + mount);
    scriptOnHome("rejected");
    crash();
    pass(600);
    assertEquals(List.of(), simulation.tasks(task -> !task.nodeId().equals("n2")));
    run("service ps --no-trunc db").assertPrints(mount.contains("bind") ? "mount" : "image");
  }

  @Test
  void mistypedMountMovesNothing() {
    givenDatabase("--mount type=bind,src=/rows,dst=/rows");
    scriptOnHome("rejected");
    change("--mount-add type=bind,src=/rwos,dst=/rows");
    pass(600);
    assertEquals(List.of(), simulation.tasks(task -> !task.nodeId().equals("n2")));
  }

  @Test
  void nodesReportOverrulesTheSpec() {
    givenDatabase(VOLUME);
    change("--args data=shared");
    change("--force");
    assertEquals(MOVED, spread("db"));
  }

  @Test
  void readerStaysWhereItRanWhileAnotherServiceWritesThere() {
    givenDatabase(VOLUME + ",readonly");
    givenService("writer", VOLUME + " --constraint node.hostname==host2", "");
    change("--force");
    assertEquals(HOME, spread("db"));
  }

  @Test
  void crashWithStartFirstMovesNothing() {
    givenDatabase(VOLUME + " --update-order start-first");
    crash();
    pass(30);
    assertEquals(HOME, spread("db"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      --reserve-cpu 1000 | insufficient resources
      --publish-add mode=host,published=81,target=81 | port already in use
      --image missing | cannot be pulled
      """)
  void updateThatCannotStartKeepsTheTaskAndItsSpec(String flags, String reason) {
    givenDatabase(VOLUME);
    givenService(
        "holder",
        "--constraint node.hostname==host2 --publish mode=host,published=81,target=81",
        "");
    simulation.pulls = (_, _) -> TaskScript.parse("rejected");
    List<String> old = running("db");
    run("service update --no-resolve-image --args v2 " + flags + " db")
        .assertFails("paused", reason);
    pass(600);
    assertEquals(old, running("db"));
    for (int crashes = 0; crashes < 2; crashes++) {
      crash();
      pass(60);
      assertEquals(List.of(HOME, List.of("v1")), List.of(spread("db"), runningScripts("db")));
    }
  }

  @Test
  void imageOfAnotherPlatformFailsTheUpdateAndKeepsTheTask() {
    String file =
        """
        db:
          TaskTemplate:
            ContainerSpec: {Image: %1$s, Mounts: [{Type: volume, Source: rows, Target: /rows}]}
            Placement: {Platforms: [{Architecture: %1$s, OS: linux}]}
        """;
    givenStack(file.formatted("amd64"));
    List<String> old = running("s_db");
    assertEquals(1, old.size());
    deploy(file.formatted("s390x")).assertFails("paused", "unsupported platform");
    pass(600);
    assertEquals(old, running("s_db"));
  }

  @Test
  void updateFailsOnAPausedNodeAndACrashedTaskWaitsThere() {
    givenDatabase(VOLUME + " --update-failure-action rollback");
    meshctl("node update --availability pause host2");
    change("--args v2");
    assertTrue(
        meshctl("service inspect --format {{.UpdateStatus.Message}} db")
            .contains("host2: it is paused"));
    assertEquals(List.of("v1"), runningScripts("db"));
    crash();
    pass(3600);
    run("service ps --no-trunc db")
        .assertPrints("it is paused; run `meshctl node update --availability active host2`");
  }

  @ParameterizedTest
  @CsvSource({
    "--mount dst=/rows;src=rows, " + HOME,
    "--mount dst=/rows;src=other, " + MOVED,
    "--mount dst=/rows;src=rows --constraint node.hostname!=host2, 0/0/0"
  })
  void newServiceReturnsToTheVolumeOfARemovedOne(String flags, String spread) {
    givenDatabase(VOLUME);
    meshctl("service rm db");
    simulation.newLeader();
    givenService("db", flags.replace(';', ','), "");
    assertEquals(spread, spread("db"));
    assertEquals(
        flags.contains("constraint"), findings().contains("waiting for node host2"), findings());
  }

  @Test
  void removalDoesNotHideTheNodeThatASlotHasLeft() {
    givenDatabase(VOLUME);
    meshctl("swarm update --volume-wait 0");
    loseNode(2);
    pass(30);
    meshctl("service rm db");
    MeshctlResult result =
        run("service create -q --no-resolve-image --name db " + VOLUME + " image");
    assertTrue(result.err().contains("is still on host2"), result::toString);
    assertTrue(findings().contains("is still on host2"), findings());
  }

  @Test
  void memoryOfRemovedVolumesIsBoundedAndKeepsTheNewest() {
    // Both forms have 260 volumes, but the simulation's work grows with the square of the tasks.
    int replicas = Boolean.getBoolean("meshd.long") ? 260 : 26;
    String mounts =
        IntStream.range(0, 260 / replicas)
            .mapToObj("--mount src=r%1$d-{{.Task.Slot}},dst=/d%1$d"::formatted)
            .collect(Collectors.joining(" "));
    givenService(
        "db", "--replicas %d --constraint node.hostname==host2 %s".formatted(replicas, mounts), "");
    meshctl("service rm db");
    givenService(
        "db", "--mount type=bind,src=/newest,dst=/d --constraint node.hostname==host2", "");
    meshctl("service rm db");
    givenService("db", "--mount type=bind,src=/newest,dst=/d", "");
    assertEquals(HOME, spread("db"));
    assertEquals(
        512,
        Objects.requireNonNull(
                Objects.requireNonNull(machine.state().nodes().get("n2")).removedVolumes())
            .size());
  }

  @Test
  void forcedUpdateSaysWhyItSpreadsNothing() {
    loseNode(1);
    loseNode(3);
    givenService("db", "--replicas 2 " + VOLUME, "");
    returnNode(1);
    String warning = run("service update -d --force db").err();
    assertTrue(
        Stream.of("local volume rows", "rebalance --force db", "disposable-data")
            .allMatch(warning::contains),
        warning);
    pass(60);
    change("--force --label-add io.meshd.disposable-data=true");
    assertEquals("1/1/0", spread("db"));
  }
}
