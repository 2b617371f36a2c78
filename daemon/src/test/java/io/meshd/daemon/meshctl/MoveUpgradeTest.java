package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Paths;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.format.Command;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Moves in a cluster that begins as 0.9, which does not record where each source has its data. */
class MoveUpgradeTest extends MeshctlOnSimulation {
  MoveUpgradeTest() {
    super(1, CommandFormat.STORED_HOLDS - 1);
  }

  /** Only host2 has the volume pg16, and no node has a record of it. */
  @Override
  protected InputStream fromNode(NodeRecord node, String path, Duration limit) throws IOException {
    if (path.contains("/used-sources/check?") && asksForMissingVolume(node, path)) {
      return new ByteArrayInputStream(
          "{\"loss\":\"pg16 no longer exists there\"}".getBytes(StandardCharsets.UTF_8));
    }
    return super.fromNode(node, path, limit);
  }

  private static boolean asksForMissingVolume(NodeRecord node, String path) {
    byte[] ask = Base64.getUrlDecoder().decode(path.substring(path.indexOf('=') + 1));
    String query = new String(ask, StandardCharsets.UTF_8);
    return !node.id().equals("n2")
        && query.contains("pg16")
        && query.contains("\"mustExist\":true");
  }

  private void givenDatabaseOnHost2() {
    loseNode(1);
    loseNode(3);
    givenService("db", "--mount src=pg16,dst=/rows", "");
    returnNode(1);
    returnNode(3);
  }

  private void changeVolume() {
    meshctl("service update --no-resolve-image --replicas 1 --mount-add src=pg17,dst=/rows db");
  }

  private void copyToHost3(boolean cancel) {
    String id = machine.service("db").id();
    String at = simulation.at();
    SlotMove move = new SlotMove(at, "n2", "n3", List.of("pg17"), SlotMove.Phase.COPYING, at);
    machine.done(new Command.BeginMove(at, id, 1, move));
    pass(30);
    machine.done(new Command.EndMove(simulation.at(), id, 1, move.id(), cancel));
    pass(30);
  }

  private void upgrade(int... nodes) {
    for (int node : nodes) {
      machine.describe("n" + node, engineLabels(CommandFormat.CURRENT));
    }
    pass(30);
  }

  private void assertRefused(String command) {
    run(command).assertFails("may have stayed on host2", "pg16 no longer exists there");
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void stackRollbackToAnEarlierVolumeWaitsForTheManagersUpgrade() {
    String db =
        "db: {Script: v1, TaskTemplate: {ContainerSpec: {Mounts: [{Type: volume, Source: %s, Target: /rows}]}}}";
    givenStack(db.formatted("old"));
    deploy(db.formatted("new")).orFail();
    run("stack rollback s").assertFails("earlier volume", "upgrade meshd on host1");
    upgrade(1, 2, 3);
    meshctl("stack rollback s");
  }

  @Test
  void volumeThatAnEarlierMoveHasLeftIsNotCreatedEmpty() {
    givenDatabaseOnHost2();
    changeVolume();
    copyToHost3(false);
    upgrade(1, 2, 3);

    assertRefused("service rollback db");
    assertRefused("service update --no-resolve-image --mount-add src=pg16,dst=/rows db");
    meshctl("service update --no-resolve-image --mount-add src=pg16-new,dst=/rows db");
  }

  @Test
  void rollbackToZeroReplicasAfterAMoveWithoutACopyIsCheckedToo() {
    givenDatabaseOnHost2();
    meshctl("service scale db=0");
    changeVolume();
    meshctl("service move --no-copy db host3");
    upgrade(1, 2, 3);

    assertRefused("service rollback db");
  }

  @Test
  void earlierCancelledMoveDoesNotHideThatALaterOneLeavesAVolume() {
    givenDatabaseOnHost2();
    changeVolume();
    copyToHost3(true);
    upgrade(1, 2, 3);
    copyToHost3(false);

    assertRefused("service rollback db");
    meshctl("service move --no-copy db host2");
    meshctl("service rollback db");
    assertEquals("0/1/0", spread("db"));
  }

  @Test
  void presentVolumeMayChangeItsPathWithoutAConfirmation() {
    givenDatabaseOnHost2();
    meshctl("service move --no-copy db host3");
    meshctl("service update --no-resolve-image --mount-rm /rows --mount-add src=pg16,dst=/data db");
  }

  @Test
  void copyNeedsUpgradedManagersButAMoveWithoutOneDoesNot() throws IOException {
    givenDatabaseOnHost2();
    upgrade(2, 3);
    List<String> task = running("db");

    run("service move db host3").assertFails("upgrade meshd on host1", "scale the service to 0");
    String path = Paths.SLOT.replace("{id}", "db") + "move";
    String response = call("POST", path, "{\"Node\":\"host3\"}").text();
    assertTrue(response.contains("upgrade all managers"), response);
    assertEquals(task, running("db"));

    MeshctlResult moved = run("service move --no-copy db host3");
    assertTrue(moved.err().contains("share a volume with db may move too"), moved.err());
    assertEquals("0/0/1", spread("db"));
  }
}
