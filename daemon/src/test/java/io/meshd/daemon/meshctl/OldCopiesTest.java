package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No other service begins to use the copy of a volume that a move has left on a node. */
class OldCopiesTest extends MeshctlOnSimulation {
  private static final String ROWS = "src=rows,dst=/rows";
  private static final String UPDATE = "service update --no-resolve-image --replicas 1 ";
  private static final String FILES = "--mount src=files,dst=/files";
  private static final String UPDATE_MESSAGE =
      "service inspect --format {{.UpdateStatus.Message}} app";
  private static final String ON_HOST2 = "0/1/0";
  private static final String ON_HOST3 = "0/0/1";

  private void moveDatabaseToHost3(Runnable duringCopy) {
    String id = machine.service("db").id();
    String at = simulation.at();
    SlotMove move = new SlotMove(at, "n2", "n3", List.of("rows"), SlotMove.Phase.COPYING, at);
    machine.done(new Command.BeginMove(at, id, 1, move));
    pass(30);
    duringCopy.run();
    machine.done(new Command.EndMove(simulation.at(), id, 1, move.id(), false));
    pass(30);
    assertEquals(ON_HOST3, spread("db"));
  }

  private void createOnHost2(String name, String mount) {
    meshctl(
        "service create -d --no-resolve-image --name %s --constraint node.hostname==host2 --mount %s other v1"
            .formatted(name, mount));
    pass(30);
  }

  @ParameterizedTest
  @ValueSource(strings = {ROWS, ROWS + ",readonly"})
  void heldServiceCannotAddTheVolumeUntilItHasMovedToo(String mount) {
    givenOnHost2("db", "--mount " + ROWS);
    givenOnHost2("app", FILES);
    moveDatabaseToHost3(() -> {});

    run(UPDATE + "--mount-add " + mount + " app")
        .assertFails("copy of volume rows on host2", "`meshctl service move app.1 host3`");
    meshctl("service move --no-copy app host3");
    meshctl(UPDATE + "--mount-add " + mount + " app");
    assertEquals(ON_HOST3, spread("app"));
  }

  @ParameterizedTest
  @ValueSource(strings = {ROWS, ROWS + ",readonly"})
  void rollbackCannotMountTheVolumeThatHasMovedSince(String mount) {
    givenOnHost2("db", "--mount " + ROWS);
    givenOnHost2("app", "--mount " + mount);
    meshctl(UPDATE + "--mount-rm /rows app");
    moveDatabaseToHost3(() -> {});

    run("service rollback app")
        .assertFails("copy of volume rows on host2", "remove app and create");
    meshctl("service rm app");
    meshctl("service create -d --no-resolve-image --name app --mount %s other v1".formatted(mount));
    pass(30);
    if (mount.equals(ROWS)) {
      // A writer has had its own data on host2, so a person chooses.
      assertEquals(List.of(), running("app"));
      meshctl("service move --no-copy app host3");
    }
    assertEquals(ON_HOST3, spread("app"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"typo", "2"})
  void copyStaysOldAfterTheMovedServiceHasDroppedTheMount(String tag) {
    givenOnHost2("db", "--mount " + ROWS);
    givenOnHost2("app", FILES);
    moveDatabaseToHost3(() -> {});
    simulation.pulls = (image, _) -> TaskScript.parse(image.contains("typo") ? "rejected" : "");
    meshctl(UPDATE + "-d --mount-rm /rows --image image:" + tag + " db");
    pass(60);

    run(UPDATE + "--mount-add " + ROWS + " app").assertFails("copy of volume rows on host2");
    givenService("heir", "--mount " + ROWS, "v1");
    assertEquals(ON_HOST3, spread("heir"));
  }

  @Test
  void slotThatWaitsForALabelOfItsNodeCannotAddTheVolume() {
    givenOnHost2("db", "--mount " + ROWS);
    meshctl("node update --label-add disk=ssd host2");
    givenOnHost2("app", FILES + " --constraint node.labels.disk==ssd");
    moveDatabaseToHost3(() -> {});
    meshctl("node update --label-rm disk host2");
    pass(30);

    run(UPDATE + "-d --mount-add " + ROWS + " app").assertFails("copy of volume rows on host2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"start-first", "stop-first"})
  void updateThatMakesTheDataCountFailsIfItAlsoAddsTheVolume(String order) {
    givenOnHost2("db", "--mount " + ROWS);
    createOnHost2(
        "app",
        "src=files,dst=/files --label io.meshd.disposable-data=true --update-order " + order);
    moveDatabaseToHost3(() -> {});
    List<String> task = running("app");

    run(UPDATE + "--label-rm io.meshd.disposable-data --mount-add " + ROWS + " app")
        .assertFails("copy of volume rows on host2");
    assertEquals(task, running("app"));
  }

  @Test
  void pendingTaskOfAnEarlierSpecWaitsForTheMove() {
    givenOnHost2("db", "--mount " + ROWS);
    createOnHost2("app", ROWS + ",readonly");
    simulation.pulls = (image, _) -> TaskScript.parse(image.contains("typo") ? "rejected" : "");
    run(UPDATE + "--image image:typo --mount-rm /rows app").assertFails("paused");
    meshctl("node update --availability drain host2");
    pass(30);

    moveDatabaseToHost3(
        () -> run("service ps --no-trunc app").assertPrints("waiting for the move of db.1"));
  }

  /** The new task of app, which lacks the volume, fails after five minutes. */
  private void beginFailingUpdate() {
    meshctl(UPDATE + "-d --update-monitor 10m --mount-rm /rows --args run=300s app");
    pass(30);
  }

  @ParameterizedTest
  @ValueSource(strings = {ROWS, ROWS + ",readonly"})
  void failedUpdatePausesInsteadOfMountingTheVolumeThatHasMovedSince(String mount) {
    givenOnHost2("db", "--mount " + ROWS);
    givenOnHost2("app", "--update-failure-action rollback --mount " + mount);
    beginFailingUpdate();
    moveDatabaseToHost3(() -> {});
    pass(300);

    assertEquals(List.of("run=300s"), runningScripts("app"));
    run(UPDATE_MESSAGE)
        .assertPrints("update paused due to failure", "copy of volume rows on host2");
  }

  @Test
  void failedUpdateGetsTheVolumeBackIfItHasNotMoved() {
    givenOnHost2("db", "--mount " + ROWS);
    givenOnHost2("app", "--update-failure-action rollback --mount " + ROWS);
    beginFailingUpdate();
    pass(300);

    assertEquals(List.of("v1"), runningScripts("app"));
    assertEquals(ON_HOST2, spread("app"));
  }

  @Test
  void neitherUpdateNorRollbackMountsTheVolumeDuringItsCopy() {
    givenOnHost2("db", "--mount " + ROWS);
    givenOnHost2("app", "--update-failure-action rollback " + FILES + " --mount " + ROWS);
    beginFailingUpdate();
    moveDatabaseToHost3(
        () -> {
          run(UPDATE + "--mount-add " + ROWS + " app").assertFails("db is moving it to host3");
          pass(300);
        });

    assertEquals(List.of("run=300s"), runningScripts("app"));
    run(UPDATE_MESSAGE).assertPrints("update paused", "db is moving it to host3");
  }

  @Test
  void pausedUpdateThatAddsTheVolumeCannotBeRepeatedAfterTheMove() {
    givenOnHost2("db", "--mount " + ROWS);
    givenOnHost2("app", FILES);
    simulation.pulls = (image, _) -> TaskScript.parse(image.contains("typo") ? "rejected" : "");
    run(UPDATE + "--image image:typo --mount-add " + ROWS + " app").assertFails("paused");
    moveDatabaseToHost3(() -> {});

    run(UPDATE + "--image image:2 app").assertFails("copy of volume rows on host2");
    meshctl("service rollback app");
  }

  @Test
  void updateThatAddsTheVolumeFailsIfTheMoveBeginsDuringItsPull() {
    givenOnHost2("db", "--mount " + ROWS);
    givenOnHost2("app", FILES);
    List<String> task = running("app");
    simulation.pulls = (image, _) -> TaskScript.parse(image.contains("big") ? "start=200s" : "");
    meshctl(UPDATE + "-d --image image:big --mount-add " + ROWS + " app");
    pass(5);
    moveDatabaseToHost3(() -> {});
    pass(300);

    assertEquals(task, running("app"));
    run(UPDATE_MESSAGE).assertPrints("update paused", "db is moving it to host3");
  }

  @Test
  void serviceThatIsCreatedForTheOldNodeDuringTheMoveWaitsForAChoice() {
    givenOnHost2("db", "--mount " + ROWS);
    moveDatabaseToHost3(() -> createOnHost2("worker", ROWS));

    assertEquals(List.of(), running("worker"));
    String tasks = meshctl("service ps --no-trunc worker");
    assertTrue(tasks.contains("a choice between the nodes host2, host3"), tasks);
  }

  @Test
  void personCanAcceptTheOldCopyForANewServiceAndThenForOthers() {
    givenOnHost2("db", "--mount " + ROWS);
    givenOnHost2("app", FILES);
    moveDatabaseToHost3(() -> {});
    createOnHost2("staging", ROWS);
    assertEquals(List.of(), running("staging"));

    meshctl("service move --no-copy staging host2");
    meshctl("service update --force staging");
    meshctl(UPDATE + "--mount-add " + ROWS + " app");
    assertEquals(List.of(ON_HOST2, ON_HOST2), List.of(spread("staging"), spread("app")));
  }

  @Test
  void volumeOfTheSameNameOnAnUnrelatedNodeIsNoOldCopy() {
    givenOnHost2("db", "--mount " + ROWS);
    moveDatabaseToHost3(() -> {});
    givenService("other", "--constraint node.hostname==host1 --mount " + ROWS, "v1");
    assertEquals("1/0/0", spread("other"));
  }
}
