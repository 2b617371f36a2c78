package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.rest.move.AbandonedMoves;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.format.Command;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code service move} decides and waits for. {@code ServiceMoveTest} copies real volumes. */
class MoveRulesTest extends MeshctlOnSimulation {
  private static final String ROWS = "--mount src=rows,dst=/rows";

  /** How the target's copy ends. */
  private volatile String lastReport = "{\"Step\":\"DONE\"}";

  private volatile boolean sourceHasVolume = true;
  private volatile boolean everyNodeHasVolume;
  private volatile String loss = "";
  private volatile boolean discarded;

  /** A container outside the cluster that uses the volume on host2; empty for none. */
  private volatile String users = "";

  private volatile String usersAfterCopy = "";

  /** The response of host2 to the check before a move. */
  private volatile String size = "{'usedBytes':9}";

  /** The responses of host3 to the check before a move. The last one stays. */
  private final Deque<String> readiness = new ConcurrentLinkedDeque<>(List.of("{'spareBytes':9}"));

  private volatile Runnable duringChecks = () -> {};
  private volatile Runnable duringCopy = () -> {};

  /** Only host2 has the volume. */
  @Override
  protected InputStream fromNode(NodeRecord node, String path, Duration limit) throws IOException {
    String response;
    if (path.contains("/volumes/receive?")) {
      users = usersAfterCopy;
      duringCopy.run();
      response = lastReport + "\n";
    } else if (path.contains("/volumes/check?")) {
      response = size;
      if (!node.id().equals("n2")) {
        duringChecks.run();
        response = readiness.size() > 1 ? readiness.removeFirst() : readiness.getFirst();
      }
      response = response.replace('\'', '"');
    } else if (path.contains("/used-sources/check?")) {
      response = "{\"loss\":\"%s\"}".formatted(loss);
    } else if (path.contains("/volumes/discard?")) {
      discarded = true;
      response = "[]";
    } else if (path.contains("/volumes?")) {
      response =
          "[{\"name\":\"rows\",\"exists\":%b,\"copyable\":true,\"users\":[%s]}]"
              .formatted(
                  everyNodeHasVolume || (sourceHasVolume && node.id().equals("n2")),
                  users.isEmpty() || !node.id().equals("n2") ? "" : "\"" + users + "\"");
    } else {
      return super.fromNode(node, path, limit);
    }
    return new ByteArrayInputStream(response.getBytes(StandardCharsets.UTF_8));
  }

  /** As after a command that was killed before the copy began. */
  private void givenUnfinishedMove() {
    givenOnHost2("db", ROWS);
    beginMoveToHost3();
  }

  private void beginMoveToHost3() {
    String at = simulation.at();
    SlotMove move = new SlotMove("m", "n2", "n3", List.of("rows"), SlotMove.Phase.COPYING, at);
    machine.done(new Command.BeginMove(at, machine.service("db").id(), 1, move));
    pass(10);
  }

  /** The old task keeps running, because host2 cannot pull the image that the command sets. */
  private void givenPausedBy(String command, String image) {
    simulation.pulls =
        (pulled, node) ->
            TaskScript.parse(pulled.startsWith(image) && node.equals("n2") ? "rejected" : "");
    meshctl(command);
    pass(60);
    assertTrue(machine.service("db").updatePaused());
    assertEquals("0/1/0", spread("db"));
  }

  private void removeLabels(String nodeId) {
    NodeRecord node = Objects.requireNonNull(machine.state().nodes().get(nodeId));
    Nodes.NodeSpec spec = new Nodes.NodeSpec(null, Map.of(), "worker", "active");
    machine.done(new Command.UpdateNodeSpec(simulation.at(), nodeId, node.version(), spec));
  }

  private void addLabel(String service) {
    ObjectNode spec = Json.MAPPER.valueToTree(machine.service(service).spec());
    spec.withObject("/Labels").put("at-" + simulation.at(), "");
    machine.done(
        machine.update(service, Json.MAPPER.convertValue(spec, Services.ServiceSpec.class)));
  }

  private void givenReadiness(String... responses) {
    readiness.clear();
    readiness.addAll(List.of(responses));
  }

  private void assertRefused(String arguments, String... texts) {
    List<String> before = running("db");
    run("service move " + arguments).assertFails(texts);
    pass(10);
    assertEquals(before, running("db"));
  }

  @Test
  void movesTheSlotAndNamesTheOldCopy() {
    givenOnHost2("db", ROWS);
    run("service move db host3")
        .assertPrints(
            "running on host3",
            "old copy stays on host2; remove it with `meshctl volume rm --node host2 rows`");
    assertEquals("0/0/1", spread("db"));
    run("service move db.1 host3").assertPrints("db.1 is on host3 already");
  }

  @Test
  void failsIfTheNewTaskFails() {
    givenOnHost2("db", ROWS);
    scriptNewTasks("run=2s exit=3");
    MeshctlResult result = run("service move db host3");
    result.assertFails("does not run on host3", "old copy stays on host2", "--no-copy db.1 host2");
    assertFalse(result.err().contains("volume rm"), result.err());
    pass(600);
    assertEquals("n3", Objects.requireNonNull(machine.service("db").homes().get(1L)).nodeId());
  }

  @Test
  void advisesNoRemovalUnlessItHasSeenTheTaskRun() {
    givenOnHost2("db", ROWS);
    meshctl("service scale db=0");
    assertFalse(meshctl("service move db host3").contains("volume rm"));
    everyNodeHasVolume = true;
    assertRefused("db host2", "may be the only copy");
    meshctl("service scale db=1");
    assertRefused("db host2", "`meshctl volume rm --node host2 rows`");
  }

  @Test
  void copyThatWasLeftWithoutACopyIsNotCalledSuperseded() {
    givenOnHost2("db", ROWS);
    meshctl("service move --no-copy db host3");
    everyNodeHasVolume = true;
    assertRefused("db host2", "may be the only copy", "move --no-copy db.1 host2");
  }

  @Test
  void failedCopyStartsTheTaskOnItsOldNode() {
    givenOnHost2("db", ROWS);
    lastReport = "{\"Step\":\"FAILED\",\"Error\":\"no space left on device\"}";
    run("service move db host3").assertFails("no space left", "db.1 stays on host2");
    assertEquals("0/1/0", spread("db"));
    assertTrue(discarded);
  }

  @Test
  void cancelKeepsTheCopyWhileTheOriginalIsOutOfReach() {
    givenUnfinishedMove();
    loseNode(2);
    assertTrue(run("service move -d --cancel db").err().contains("host2 cannot confirm"));
    assertFalse(discarded);
  }

  @Test
  void cancelKeepsTheCopyIfTheOriginalIsGone() {
    givenUnfinishedMove();
    sourceHasVolume = false;

    assertTrue(run("service move -d --cancel db").err().contains("host2 cannot confirm"));

    assertFalse(discarded);
  }

  @Test
  void refusesAVolumeThatAnotherContainerUses() {
    givenOnHost2("db", ROWS);
    users = "psql";
    assertRefused("db host3", "container psql uses volume rows on host2");
  }

  @Test
  void containerThatStartsDuringTheCopyCancelsTheMove() {
    givenOnHost2("db", ROWS);
    usersAfterCopy = "psql";

    run("service move db host3").assertFails("container psql uses", "db.1 stays on host2");

    assertEquals("0/1/0", spread("db"));
  }

  @Test
  void stopsNothingUntilTheTargetIsPrepared() {
    givenOnHost2("db", ROWS);
    givenReadiness("{'pulling':true}", "{'problem':'it cannot get the image'}");
    assertRefused("db host3", "host3 is not prepared: it cannot get the image");
    assertRefused("--no-copy db host3", "it cannot get the image");
    givenReadiness("{'spareBytes':8}");
    assertRefused("db host3", "free some disk space");
    givenReadiness("{'spareBytes':9,'remap':'200000.200000'}");
    assertRefused("db host3", "differ in userns-remap");
    givenReadiness("{'pulling':true}", "{'spareBytes':9}");
    run("service move db host3").assertPrints("pulling on host3", "running on host3");
  }

  @Test
  void fullTargetIsRefusedAlsoIfTheSizeOfTheVolumesIsUnknown() {
    givenOnHost2("db", ROWS);
    size = "{}";
    givenReadiness("{'spareBytes':-1}");
    assertRefused("db host3", "the disk of host3 is almost full");
    givenReadiness("{'spareBytes':9}");
    assertTrue(run("service move db host3").err().contains("cannot measure the volumes"));
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void unfinishedMoveRunsNothingUntilItIsRepeated() {
    givenUnfinishedMove();
    pass(600);
    assertEquals("0/0/0", spread("db"));
    assertRefused("db host1", "its move to host3 is unfinished");
    assertRefused("--no-copy db host3", "its move to host3 is unfinished");
    meshctl("service move db host3");
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void rollbackDuringTheCopyCannotExcludeTheTarget() {
    meshctl("node update --label-add db=yes host2");
    givenOnHost2("db", ROWS + " --constraint node.labels.db==yes");
    meshctl("service update --no-resolve-image --constraint-rm node.labels.db==yes db");
    beginMoveToHost3();

    run("service rollback -d db").assertFails("db.1 is moving to host3");

    meshctl("service move db host3");
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void updateDuringTheCopyMayChangeNeitherConstraintsNorMounts() {
    givenUnfinishedMove();
    String update = "service update -d --no-resolve-image ";

    run(update + "--constraint-add node.hostname==host3 db").assertFails("move --cancel db.1");
    run(update + "--mount-rm /rows db").assertFails("move --cancel db.1");
    meshctl(update + "--args v2 db");

    meshctl("service move --cancel db");
    assertEquals("0/1/0", spread("db"));
  }

  @Test
  void targetThatNoLongerFitsAfterTheCopyCancelsTheMove() {
    meshctl("node update --label-add db=yes host2");
    meshctl("node update --label-add db=yes host3");
    givenOnHost2("db", ROWS + " --constraint node.labels.db==yes");
    duringCopy = () -> removeLabels("n3");

    run("service move db host3").assertFails("does not meet the constraint", "stays on host2");

    assertEquals("0/1/0", spread("db"));
    assertTrue(discarded);
  }

  @Test
  void checkedCopyIsKeptIfTheSourceCannotRunTheSlotEither() {
    meshctl("node update --label-add db=yes host2");
    meshctl("node update --label-add db=yes host3");
    givenOnHost2("db", ROWS + " --constraint node.labels.db==yes");
    meshctl("node update --availability drain host2");
    pass(30);
    duringCopy = () -> removeLabels("n3");

    run("service move db host3").assertFails("db.1 is on host3 now");

    assertFalse(discarded);
    meshctl("node update --label-add db=yes host3");
    pass(60);
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void refusesATargetThatExcludesAJobWhichWouldComeAlong() {
    meshctl("node update --label-add backup=yes host2");
    givenOnHost2("db", ROWS);
    givenService(
        "backup", "--mode replicated-job --constraint node.labels.backup==yes " + ROWS, "run=1s");

    assertRefused("db host3", "cannot move backup.", "node.labels.backup==yes");
  }

  @Test
  void changeDuringTheChecksStopsNothing() {
    meshctl("node update --label-add db=yes host2");
    meshctl("node update --label-add db=yes host3");
    givenOnHost2("db", ROWS + " --constraint node.labels.db==yes");

    duringChecks = () -> addLabel("db");
    assertRefused("db host3", "has changed during the checks");
    assertRefused("--no-copy db host3", "has changed during the checks");

    duringChecks = () -> removeLabels("n3");
    assertRefused("db host3", "does not meet the constraint");
  }

  @Test
  void leaderCancelsAMoveWhoseCopyNobodyAsksFor() throws IOException, InterruptedException {
    givenUnfinishedMove();
    pass(60);
    assertTrue(findings().contains("`meshctl service move --cancel db.1`"), findings());
    InstantSource time = simulation::now;
    AbandonedMoves moves =
        new AbandonedMoves(
            new ClusterAccess(leader, _ -> {}, this::fromNode, time.withZone(ZoneOffset.UTC)));

    for (int passes = 0; passes < 4; passes++) {
      assertEquals("0/0/0", spread("db"));
      moves.pass();
      pass(10);
    }

    assertEquals("0/1/0", spread("db"));
    assertTrue(discarded);
  }

  @Test
  void cancelRestartsTheTaskAndWarnsOfALostTarget() {
    givenUnfinishedMove();
    loseNode(3);
    MeshctlResult result = run("service move --cancel db");
    result.assertPrints("db.1 stays on host2");
    assertTrue(result.err().contains("may remain on host3"), result.err());
    assertEquals("0/1/0", spread("db"));
    assertRefused("--cancel db", "no unfinished move");
  }

  @Test
  void refusesATargetThatCannotRunTheTask() {
    givenOnHost2("db", ROWS + " --constraint node.hostname!=host1");
    assertRefused("db host1", "does not meet the constraint `node.hostname!=host1`");
    assertRefused("--no-copy db host1", "does not meet the constraint `node.hostname!=host1`");
    meshctl("node update --availability pause host3");
    assertRefused("db host3", "host3 is paused");
    loseNode(3);
    assertRefused("db host3", "host3 is not ready");
  }

  @Test
  void pausedUpdateMustBeRolledBackBeforeAMove() {
    givenOnHost2("db", ROWS + " --constraint node.hostname==host2");
    String update = "service update -d --no-resolve-image --image new db";
    givenPausedBy(update, "new");
    List<String> task = running("db");

    assertRefused("db host3", "`meshctl service rollback db`");
    assertRefused("--no-copy db host3", "`meshctl service rollback db`");

    meshctl("service rollback db");
    assertEquals(task, running("db"));
    meshctl("service move db host3");
    meshctl(update);
    pass(60);
    assertTrue(
        meshctl("service ps -f desired-state=running --format {{.Image}} db").contains("new"));
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void pausedRollbackMustBeUndoneBeforeAMove() {
    givenOnHost2("db", ROWS);
    meshctl("service update --no-resolve-image --image new db");
    givenPausedBy("service rollback -d db", "image");

    assertRefused("db host3", "`meshctl service rollback db`");

    meshctl("service rollback db");
    meshctl("service move db host3");
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void slotThatNoRollbackBringsUpToDateMovesAtZeroReplicas() {
    givenOnHost2("db", ROWS);
    givenPausedBy("service update -d --no-resolve-image --image new db", "new");
    givenPausedBy("service update -d --no-resolve-image --image newer db", "new");

    assertRefused("db host3", "scale db to 0");

    meshctl("service scale db=0");
    meshctl("service move db host3");
    meshctl("service scale db=1");
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void refusesOldNodesAndAMissingVolume() {
    givenOnHost2("db", ROWS);
    sourceHasVolume = false;
    assertRefused("db host3", "volume rows does not exist on host2");
    describeNode(3, "meshd.log-format", "17");
    assertRefused("db host3", "meshd on host3 is too old to copy volumes");
    describeNode(3, "meshd.log-format", "16");
    assertRefused("db host3", "meshd older than " + VersionFloor.RELEASE);
  }

  @Test
  void refusesToCopyTheMountPointOfAMissingDisk() {
    givenOnHost2("db", ROWS);
    loss = "rows was on a disk that is no longer mounted";
    assertRefused("db host3", "on host2, " + loss);
  }

  @Test
  void rollbackReturnsToAFormerNodeOnlyIfThatConfirmsTheData() {
    givenOnHost2("db", ROWS + " --constraint node.hostname==host2");
    meshctl(
        "service update --no-resolve-image --mount-add src=other,dst=/rows --constraint-rm node.hostname==host2 --constraint-add node.hostname==host3 db");

    loss = "rows no longer exists there";
    run("service rollback db").assertFails("db.1 would return to host2, but " + loss);
    loss = "\\"; // makes the response invalid
    run("service rollback db").assertFails("cannot confirm that it still has the data");

    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void namesTheRewrittenConstraintOfAJobThatComesAlong() {
    String pin = " --constraint node.hostname==host2";
    givenOnHost2("db", ROWS + pin);
    givenService("backup", "--mode replicated-job " + ROWS + pin, "exit=0");
    run("service move db host3")
        .assertPrints("db now has the constraint", "backup now has the constraint");
  }

  @Test
  void refusesWhatItCannotCopy() {
    givenOnHost2("db", ROWS + " --mount type=bind,src=/srv/db,dst=/files");
    assertRefused(
        "db host3",
        "/srv/db is a directory",
        "all its data yourself (",
        "rows",
        "--no-copy db.1 host3");
    givenOnHost2("named", "--mount src=rows-{{.Node.Hostname}},dst=/rows");
    assertRefused("named host3", "would be named rows-host3");
    givenOnHost2("project", "--label meshd.compose.node=n2 --mount src=other,dst=/rows");
    assertRefused("project host3", "Compose project");
    givenOnHost2("web", "--replicas 2");
    assertRefused("web host3", "name one, such as web.1");
    assertRefused("web.3 host3", "no such slot");
    assertRefused("--no-copy web.2 host3", "no data of its own");
    givenService("agent", "--mode global " + ROWS, "v1");
    assertRefused("agent host3", "is global");
    givenOnHost2("job", "--mode replicated-job --mount src=results,dst=/results");
    assertRefused("job.0 host3", "the job's task is running");
  }

  @Test
  void refusesAVolumeThatAnotherServiceWouldMiss() {
    givenOnHost2("db", ROWS);
    givenOnHost2("backup", ROWS + " --mount src=dumps,dst=/dumps");
    assertRefused("db host3", "task backup.1 uses volume rows on host2");
    meshctl("service scale backup=0");
    assertRefused("db host3", "move --no-copy backup.1 host3");
    meshctl("service move --no-copy backup.1 host3");
    meshctl("service move db host3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"start-first", "stop-first"})
  void waitsForAnUpdateByWhichAnotherServiceMountsTheVolumeAgain(String order) {
    givenOnHost2("db", ROWS);
    givenOnHost2("app", ROWS + " --update-order " + order);
    String update = "service update --no-resolve-image --replicas 1 ";
    meshctl(update + "--mount-rm /rows --constraint-add node.hostname==host2 app");
    simulation.pulls = (image, _) -> TaskScript.parse(image.contains("big") ? "start=200s" : "");
    meshctl(update + "-d --image image:big --mount-add src=rows,dst=/rows app");
    pass(5);

    assertRefused("db host3", "app.1", "volume rows");
    meshctl("service scale app=0");
    meshctl("service move db host3");
    meshctl("service scale app=1");
    assertEquals("0/0/1", spread("app"));
  }

  @Test
  void waitsForARollbackOfAServiceThatRunsElsewhereWithoutTheVolume() {
    givenOnHost2("db", ROWS);
    givenOnHost2("app", ROWS);
    meshctl(
        "service update --no-resolve-image --replicas 1 --image image:2 --mount-rm /rows --constraint-add node.hostname==host1 app");
    simulation.pulls = (_, _) -> TaskScript.parse("start=200s");
    meshctl("service rollback -d app");
    pass(5);
    assertEquals("1/0/0", spread("app"));

    assertRefused("db host3", "app.1 may mount volume rows on host2");
  }

  @Test
  void waitsForAPendingTaskWhoseEarlierSpecMountsTheVolume() {
    givenOnHost2("db", ROWS);
    givenOnHost2("app", ROWS + " --mount src=files,dst=/files");
    givenPausedAppUpdate("--mount-rm /rows");
    meshctl("node update --availability drain host2");
    pass(30);

    assertRefused("db host3", "app.1 may mount volume rows on host2");
  }

  @Test
  void rollbackOfTheOtherServiceClearsTheWay() {
    givenOnHost2("db", ROWS);
    givenOnHost2("app", "--mount src=files,dst=/files");
    givenPausedAppUpdate("--mount-add src=rows,dst=/rows");

    assertRefused("db host3", "`meshctl service rollback app`");
    meshctl("service rollback app");
    meshctl("service move db host3");
  }

  private void givenPausedAppUpdate(String change) {
    simulation.pulls = (image, _) -> TaskScript.parse(image.contains("typo") ? "rejected" : "");
    run("service update --no-resolve-image --replicas 1 --image image:typo " + change + " app")
        .assertFails("paused");
  }

  @Test
  void backupJobComesAlongWithItsOwnVolume() {
    givenOnHost2("db", ROWS);
    givenService("backup", "--mode replicated-job --mount src=dumps,dst=/b " + ROWS, "exit=0");
    run("service move db host3").assertPrints("volume dumps: copied", "volume rows: copied");
    assertEquals("n3", Objects.requireNonNull(machine.service("backup").homes().get(0L)).nodeId());
  }

  @Test
  void readerJoinsItsWriterWithOnlyItsOwnVolume() {
    givenOnHost2("reader", "--mount src=dumps,dst=/b " + ROWS + ",readonly");
    givenService("db", ROWS + " --constraint node.hostname==host3", "v1");
    String output = meshctl("service move reader host3");
    assertTrue(output.contains("volume dumps") && !output.contains("volume rows"), output);
  }

  @Test
  void dataThatTheSlotHasLeftUnaskedIsNotCalledAnOldCopy() {
    givenOnHost2("db", ROWS);
    meshctl("swarm update --volume-wait 0");
    loseNode(2);
    pass(5);
    returnNode(2);
    pass(5);
    everyNodeHasVolume = true;
    assertRefused("db host2", "may be the only copy", "move --no-copy db.1 host2");
  }

  @Test
  void idleSlotIsSentToTheMoveThatCopiesItsVolume() {
    givenOnHost2("db", ROWS);
    givenOnHost2("backup", ROWS + " --mount src=dumps,dst=/dumps");
    givenOnHost2("reader", ROWS + ",readonly");
    meshctl("service scale backup=0 db=0");
    assertRefused("reader host3", "writes to a volume that it reads");
    meshctl("service scale reader=0");
    assertRefused("db host3", "`meshctl service move backup.1 host3` moves both");
  }

  @Test
  void hostnameMeansTheNodeThatHasJoinedAgain() {
    givenOnHost2("db", ROWS);
    NodeRecord old = Objects.requireNonNull(machine.state().nodes().get("n2"));
    String at = simulation.at();
    machine.done(
        new Command.SetNodeStatus(at, "n2", NodeRecord.NodeState.DOWN, NodeCondition.LEFT.text()));
    machine.done(
        new Command.UpsertNode(
            at, "n4", old.spec(), old.description(), old.vtep(), old.controlAddress()));
    returnNode(4);
    pass(60);
    meshctl("service move --no-copy db host2");
    assertEquals("n4", Objects.requireNonNull(machine.service("db").homes().get(1L)).nodeId());
  }

  @Test
  void noCopyFreesOneSlotOfALostNode() {
    givenOnHost2("db", "--replicas 2 --mount src=rows{{.Task.Slot}},dst=/rows");
    loseNode(2);
    pass(60);
    assertRefused("db.2 host3", "its data is on host2", "--no-copy db.2 host3");
    MeshctlResult result = run("service move --no-copy db.2 host3");
    result.assertPrints("running on host3");
    result.assertTookSeconds(5, 30);
    meshctl("node rm --force host2");
    run("service move --no-copy db.1 host1").assertPrints("running on host1");
  }

  @Test
  void noCopyPlacesASlotBeforeItsFirstTaskAndAcceptsItsHome() {
    givenService("db", "--replicas 0 " + ROWS, "v1");
    meshctl("service move --no-copy db host3");
    meshctl("service scale db=1");
    assertEquals("0/0/1", spread("db"));
    meshctl("service move --no-copy db host3");
    assertEquals("0/0/1", spread("db"));
  }
}
